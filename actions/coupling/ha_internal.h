/*
 * ha_internal.h: the state that the parts of ha.h share. Instants are in boot time.
 */
#ifndef ESSAIM_HA_INTERNAL_H
#define ESSAIM_HA_INTERNAL_H

#include "actions/coupling/ha.h"
#include "actions/vm/vm_rows.h"
#include "proto/error.h"

/* A machine with `ha = restart` that is placed on this host, or is leaving it. */
struct ha_machine {
	struct vm_uuid uuid;
	char name[VM_NAME_MAX + 1];
	bool armed;   /* according to the ledger */
	bool leaving; /* placed elsewhere but not armed there: if that start fails, it comes back */
	bool migrating;  /* from or to this host, which guards it wherever it is placed */
	bool in_transit; /* migrating, and to be restarted even if this host last reported it off */
	bool current_key; /* its row names this node's present key; until then nothing is committed
	                     about it */
	bool reported;    /* the audit log says why it cannot be armed */
	bool immovable;   /* it could not run on another host */
	bool exempt;      /* immovable and certainly not armed, so it runs without a permit */
	bool ran;         /* it was seen running, and no user has stopped it since */
	bool interrupted; /* essaim has stopped it or is about to */
	uint32_t restarts, boot_starts; /* requests so far */
	instant immovable_since, stable_at;
	instant arm_at, start_at, check_at; /* the earliest next attempts */
};

struct ha_guard {
	bool rows_changed, wants_permits, shuts_down, any_migrating;
	bool synced;               /* this process has had a permit, and a ledger as new as that */
	bool told, answered, good; /* the state of the last order to the hand */
	char why[ERROR_TEXT_SIZE];
	struct deadline offered,
	    accepted;    /* the last permit that was sent to the hand, and the last that it took */
	instant good_at; /* when the hand last guarded */
	instant seen_since; /* since when libvirt answers; NEVER while it does not */
	struct vm_ran ran;
	uint32_t count, interrupted_count;
	struct ha_machine list[VMS_MAX], previous[VMS_MAX];
	struct vm_uuid guarded[VMS_MAX], interrupted[VMS_MAX];
};

struct ha_attempt {
	struct vm_uuid uuid;
	uint32_t tried;
	instant again_at;
};

struct ha_failover {
	bool has_fence;
	instant fence_at, scan_at;
	uint32_t count;
	struct ha_attempt attempts[VMS_MAX];
};

struct ha_autostart {
	struct vm_uuid uuid;
	char name[VM_NAME_MAX + 1];
	uint32_t order;
};

struct ha_boot {
	enum ha_boot_state state;
	char who[OPERATION_WHO_MAX + 1];
	bool caught_up; /* the ledger has every machine that was placed here before the boot */
	uint32_t rounds;
	uint32_t turn,
	    turn_since; /* the highest order that is being started, and since which round */
	uint32_t started_count, due_count;
	struct vm_uuid started[VMS_MAX];
	struct ha_autostart due[VMS_MAX];
};

/* `NOUN VERB [NAME] [--OPTION VALUE]` */
struct ha_request {
	const char *who, *noun, *verb, *option;
	char name[VM_NAME_MAX + 1], value[NAME_MAX_SIZE + 1];
};

struct ha {
	const struct gossip *gossip;
	node_id self;
	bool permits_due, fact_due; /* inputs for ha_next_input() */
	uint32_t request_count, requests_sent;
	uint32_t alive_count;
	struct vm_uuid alive[VMS_MAX];
	struct ha_guard guard;
	struct ha_failover failover;
	struct ha_boot boot;
	struct ha_request requests[VMS_MAX];
	struct vm_kept kept;
};

/* Requests are repeated until they take effect, so one that finds the queue full is dropped. */
void ha_request(struct ha *ha, struct ha_request request, const char *name, const char *value);
/* `host` NULL: where it is placed. "": on the best other host. */
void ha_request_start(struct ha *ha, const char *who, const char *name, const char *host);
/* Fills `alive` from this node's own facts. False if its libvirt does not answer. */
bool ha_read_alive(struct ha *ha, const struct engine_view *view);
/* While this node changes its key, both ids are its own. */
bool ha_is_self(const struct ha *ha, node_id id);
bool ha_listed(const struct vm_uuid *list, uint32_t count, const struct vm_uuid *uuid);
/* NULL unless the machine has `ha = restart` and is in this host's list. */
struct ha_machine *ha_machine_of(struct ha *ha, const struct vm_uuid *uuid);

#endif
