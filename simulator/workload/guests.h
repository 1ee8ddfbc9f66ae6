/*
 * guests.h: one virtual machine, `ha = restart`, in a cluster run: its hosts' libvirt, root processes and watchdogs, and who
 * asks for its start. The verbs, the engine, the permits and the rules of the guard are the real ones.
 *
 *     row 'm' --placed here--> permits are asked for --a permit--> guarded (actions/vm/guard.h) --`vm arm`--> it counts
 *     the permit is over: libvirt switches it off, or hangs: then the watchdog does it, as late as it may
 *     a master: vm_elsewhere --> `vm start web --on …`;  somebody at its host: virsh start, if libvirt's hook lets him
 *
 * What must hold, in true time, unless clocks are beyond the bound: it never runs on two hosts. A host that sleeps runs nothing, and when it wakes its root
 * process comes before its guests: docs/vms.md says that nobody should suspend such a host.
 */
#ifndef ESSAIM_GUESTS_H
#define ESSAIM_GUESTS_H

#include "gossip/gossip.h"
#include "actions/vm/guard.h"
#include "actions/engine/verb.h"

struct machine;
struct world;

struct guest {
	/* the host: what its daemon's end does not touch */
	bool defined, runs, listed; /* listed: its root process knows that it needs a permit */
	bool hangs;         /* its libvirt switches nothing off */
	struct guard guard;
	instant petted_raw; /* as late as it may have been */
	instant due_at;     /* true time of its event in the queue; 0: none */
	/* its daemon */
	bool news;          /* rows may have changed, or there is a permit */
	bool wanted, here, armed, guarded;
	bool sure;          /* its ledger is as new as a permit of this life: before, what is listed stays so (node/upkeep/vm_guard.h) */
	instant until;      /* boot clock: of the permit that the root process knows */
	instant ask_at;     /* boot clock: not before */
	uint32_t told;      /* the state that its facts tell, and one */
	uint32_t tried;     /* as master: hosts */
	instant carry_at;   /* as master: boot clock: not before */
	uint64_t carried;   /* as master: coupling_carries */
};

/* A process begins, with the host as it is. */
void guest_begin(struct world *w, struct machine *m);
void guest_effect(struct world *w, struct machine *m, const struct effect *effect);
/* Asks through `m` for its start on that machine. */
void guest_start(struct world *w, struct machine *m, const struct machine *on);
/* `vm set --ha`: "restart" or "no". */
void guest_set_ha(struct world *w, struct machine *m, const char *ha);
/* Somebody at `m` types the name of a host that is off. */
void guest_declare_dead(struct world *w, struct machine *m, const struct machine *host);
/* EVENT_GUARD, on a host that has power. */
void guest_due(struct world *w, struct machine *m, instant at);
/* The host has lost its power. */
void guest_crashed(struct machine *m);

/* A command for libvirt has its effect: its exit code (programs.h), and what it says. */
int guest_command(struct world *w, struct machine *m, const char *word, char *out, size_t size);
/* For the coupling's view. */
bool guest_guarded(void *context, const uint8_t *uuid, struct step_why *why);

#endif
