/*
 * guests.h: virtual machines with `ha = restart` in a cluster run. Every decision is the daemon's own code
 * (actions/coupling/ha.h, actions/vm/ha/guard.h, the verbs). Only the surroundings are simulated:
 *
 *     guest_host.c  libvirt, the root process, and a watchdog that fires as late as it may
 *     guests.c      what the daemon carries between them and ha.h, and the users
 *
 * checks/availability.h has what must hold. A suspended host runs nothing, and when it wakes its root process runs before
 * its guests: docs/high-availability.md says that such a host must not be suspended.
 */
#ifndef ESSAIM_GUESTS_H
#define ESSAIM_GUESTS_H

#include "actions/coupling/ha.h"
#include "actions/vm/ha/guard.h"

#define GUESTS_MAX 32

struct machine;
struct world;

/* What checks/availability.h remembers of a guest. Instants are in true time; 0: never. */
struct guest_watch {
	instant due_since, started_at, stop_given_at, commanded_at;
	instant held_at;                 /* A start of a lower order was hanging. */
	instant promised_at;             /* Its host died while it was reported as protected. */
	const struct machine *lost_host; /* while its fail-over is timed */
	uint64_t hosts;                  /* that it depends on */
	const struct machine *ran_on;
	node_id placed_on;
	bool ill_placed;                 /* That host was known to be unable when it was chosen. */
	instant armed_at;                /* 0: it is not armed */
	enum vm_wanted recorded;
	uint64_t generation;
};

/* As the master finds a host. */
enum host_condition { HOST_LOST, HOST_CUT_OFF, HOST_HALF_BROKEN, HOST_CANNOT_WRITE, HOST_SOUND };

/* `vm VERB NAME [--OPTION VALUE] [--FLAG]` */
struct guest_order {
	const char *verb, *option, *value, *flag;
};

/* The state of a run. Here and below, a set of guests has one bit for each. Plays act on the first guest. */
struct guests {
	uint32_t more;                  /* guests beside the first */
	uint32_t first_host[GUESTS_MAX];
	uint32_t started, wanted;       /* have run at least once; and no user has stopped them since */
	bool unattended;                /* nobody keeps trying `virsh start` */
	bool named;                     /* a user's own machines: `expect` judges their availability */
	char labels[GUESTS_MAX][VM_NAME_MAX + 1]; /* the user's names */
	uint64_t digests[GUESTS_MAX][2]; /* of their definitions, before and after a rename */
	uint32_t pinned;                /* have `ha = no` */
	uint64_t allowed[GUESTS_MAX];   /* the hosts of `vm set --nodes`; 0: any */
	char apart[GUESTS_MAX][VM_GROUP_MAX + 1];
	bool fence;                     /* every node has one */
	bool describes;                 /* Hosts resolve what a guest needs, so guests can migrate. */
	uint64_t epoch, generation;     /* of the master at the last check */
	instant checked_at, times_changed;
	struct guest_watch watches[GUESTS_MAX];
};

/* The state of one host. */
struct guest {
	/* these outlive its daemon */
	uint32_t defined, runs, listed; /* listed: the root process knows that they need a permit */
	uint32_t paused, failed, renamed;
	uint32_t superseded;            /* Libvirt still has them, frozen, after a fast fail-over. */
	uint32_t sent, received;        /* A live migration has left from here, or waits here to be resumed. */
	bool dead;                      /* until its FAULT_DEATH ends */
	bool shuts_down, has_lied;
	enum host_condition condition;
	instant condition_since;
	instant disk_well_at;            /* when its daemon last knew of no trouble with its disk */
	instant served_since;           /* checks/harm.h */
	uint32_t watched_life;
	bool hangs;                     /* libvirt switches nothing off */
	bool broken;                    /* libvirt starts nothing */
	bool device_open;
	struct guard guard;
	instant petted_raw; /* as late as it may have been */
	instant due_at;     /* true time of its event in the queue; 0: none */
	instant permitted_at; /* true time at which the root process last got a later deadline */
	uint32_t boots;
	bool booting; /* the machines of this boot are still to be started */
	struct vm_ran *ran;
	/* its daemon; instants are in boot time */
	struct ha *ha;
	bool has_told;
	uint64_t told[4]; /* the state that its facts tell */
	instant user_at, boot_at, return_at, carry_at;
	uint64_t carried; /* coupling_carries */
};

/* ---- guests.c ---- */

/* A process begins, with the host as it is. */
void guest_begin(struct world *w, struct machine *m);
void guest_finish(struct machine *m);
void guest_effect(struct world *w, struct machine *m, const struct effect *effect);
/* EVENT_GUARD, on a host that has power. */
void guest_due(struct world *w, struct machine *m, instant at);
void guest_look_soon(struct world *w, struct machine *m);
/* For the coupling's view. */
bool guest_guarded(void *context, const uint8_t *uuid, struct step_why *why);
/* A guest's row in the ledger of `m`, valid until the next call. */
bool guest_row(const struct machine *m, uint32_t guest, struct vm_row *out);
bool guest_is_renamed(const struct machine *m, uint32_t guest); /* in the ledger of `m` */
void guest_publish(struct world *w, struct machine *m, const char *name, const uint8_t *value, size_t size);

/* One more guest, first placed on that host. False if there are GUESTS_MAX. */
bool guest_add(struct world *w, uint32_t host);
/* Asks through `m` for its start on that machine. */
void guest_start(struct world *w, struct machine *m, const struct machine *on);
void guest_order(struct world *w, struct machine *m, uint32_t guest, const struct guest_order *order);
/* Requests a `drbd` operation on that resource. `mark` may be NULL. */
void guest_ask_drbd(struct world *w, struct machine *m, const char *verb, const char *resource, const char *mark);
/* Somebody at `m` types the name of a host that is off. */
void guest_declare_dead(struct world *w, struct machine *m, const struct machine *host);

/* ---- guest_host.c ---- */

uint32_t guest_count(const struct world *w);
/* Its name in the ledger, and its name in reports. */
#define GUEST_RENAMED "-new" /* `vm rename` adds this to a guest's name, or takes it away */
const char *guest_name(uint32_t guest);
const char *guest_name_as(uint32_t guest, bool renamed);
const char *guest_label(const struct world *w, uint32_t guest);
struct vm_uuid guest_uuid(uint32_t guest);
uint32_t guest_of(const struct vm_uuid *uuid);
void guest_see(const struct world *w, const struct machine *m, uint32_t guest, struct vm_seen *out);
/* A command for libvirt has its effect: its exit code (programs.h), and what it says. */
int guest_command(struct world *w, struct machine *m, const char *word, uint32_t guest, char *out, size_t size);
/* `essaim-virt migrate` sends the guest to the host `target`. */
int guest_transfer(struct world *w, struct machine *m, uint32_t guest, node_id target);
/* The root process takes an order. */
void guest_guard(struct machine *m, const struct now *now, const struct ha_guard_effects *order);
/* The root process and the watchdog act. */
void guest_host_step(struct world *w, struct machine *m);
/* When they must act next, in true time, but no later than `latest`. */
instant guest_host_due(const struct world *w, const struct machine *m, instant latest);
/* The host has lost its power. */
void guest_crashed(struct machine *m);
void guest_fence(struct world *w, const char *host);

#endif
