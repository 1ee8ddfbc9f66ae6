/*
 * ha_internal.h: the state that the parts of ha.h share. Instants are in boot time.
 */
#ifndef ESSAIM_HA_INTERNAL_H
#define ESSAIM_HA_INTERNAL_H

#include "actions/coupling/ha.h"
#include "actions/vm/ha/maintenance.h"
#include "actions/vm/ha/vm_failover.h"
#include "actions/vm/ha/vm_reconcile.h"
#include "proto/error.h"

#define HA_MACHINES_MAX (4 * VMS_MAX) /* that one node decides about at once */
#define HA_REQUESTS_PER_STEP 16
#define HA_SUSPECTS_MAX 32

/* A machine with `ha = restart` that is placed on this host, or is leaving it. */
struct ha_machine {
	struct vm_uuid uuid;
	char name[VM_NAME_MAX + 1];
	bool armed;            /* according to the ledger */
	bool fast, fast_armed; /* likewise */
	bool leaving; /* placed elsewhere but not armed there: if that start fails, it comes back */
	bool migrating;  /* from or to this host, which guards it wherever it is placed */
	bool in_transit; /* migrating, and to be restarted even if this host last reported it off */
	bool current_key; /* its row names this node's present key; until then nothing is committed
	                     about it */
	bool reported;    /* the audit log says why it cannot be armed */
	bool immovable;   /* it could not run on another host */
	bool exempt;      /* It is not armed and cannot become so, and runs without a permit. */
	bool ran;         /* it was seen running, and no user has stopped it since */
	bool interrupted; /* essaim has stopped it or is about to */
	bool powered_off; /* by its guest or by virsh, and that is not recorded yet */
	enum vm_wanted wanted;
	bool report_is_current; /* libvirt's report is newer than the last change of `wanted` */
	struct failover_options options;
	uint64_t hosts_mark;   /* of the list of hosts that `options` refers to */
	instant first_seen_at; /* in the list; 0: not tracked yet */
	instant halted_by;     /* The hand has begun to stop it, and it was not seen off since. */
	instant immovable_since, stable_at, current_at;
	instant arm_at, disarm_at, record_at, check_at, options_at; /* the earliest next attempts */
};

struct ha_maintenance {
	bool on;
	bool may_release; /* No `vm arm` of this host can succeed any more. */
	bool fact_due;
	instant since;                       /* 0: before this daemon guarded anything */
	char confirmed[MAINTENANCE_ID_SIZE]; /* the value of FACT_KEY_RELEASED */
};

struct ha_guard {
	bool rows_changed, wants_permits, shuts_down, any_migrating;
	bool stands_by; /* It could take over other hosts' machines. Its permit shows that it is in
	                   contact. */
	uint32_t foreign_count;    /* machines with `ha = restart` on other hosts */
	bool synced;               /* this process has had a permit, and a ledger as new as that */
	bool told, answered, good; /* the state of the last order to the hand */
	bool told_none, released;  /* That order lists no machine; the hand has taken it. */
	uint32_t unanswered, outdated; /* orders; those of them whose answers must not count */
	struct ha_maintenance maintenance;
	char why[ERROR_TEXT_SIZE];
	struct deadline offered,
	    accepted;    /* the last permit that was sent to the hand, and the last that it took */
	instant good_at; /* when the hand last guarded */
	instant seen_since; /* since when libvirt answers; NEVER while it does not */
	instant halted_at;  /* the last deadline at which the hand stopped its machines */
	instant synced_at;  /* An earlier daemon may have renewed the permit until then. */
	struct vm_ran ran;
	uint32_t count, interrupted_count;
	struct ha_machine list[VMS_MAX], previous[VMS_MAX];
	struct vm_uuid guarded[VMS_MAX], interrupted[VMS_MAX];
};

struct ha_operation {
	struct vm_uuid uuid;
	bool starts; /* It starts or moves the machine, and may stop it for that. */
};

struct ha_attempt {
	struct vm_uuid uuid;
	uint32_t count;
	instant first_at, last_at, again_at;
	bool fails_over; /* The last one was made as the master. */
	node_id target;  /* of the last fail-over */
	uint64_t tried;  /* the set of hosts that have had their turn */
	uint64_t memory;
};

/* A silent host that may be fenced. */
struct ha_suspect {
	node_id host;
	uint32_t knocks;
	instant knock_at, fence_at;
};

struct ha_task {
	struct vm_uuid uuid;
	char name[VM_NAME_MAX + 1];
	node_id host;
	uint32_t order;
	bool own, ha, armed, fast, at_boot;
	struct vm_decision decision;
};

struct ha_reconciler {
	bool has_fence;
	bool fast_host_fails; /* The verdict or DRBD's report on a fast guest's host is about to
	                         come. */
	uint32_t attempt_count, task_count;
	struct ha_suspect suspects[HA_SUSPECTS_MAX];
	struct placement_hosts *hosts; /* the survey of this step; NULL: none was needed yet */
	struct ha_attempt attempts[HA_MACHINES_MAX];
	struct ha_task tasks[HA_MACHINES_MAX]; /* in their start order */
};

struct ha_fact {
	bool due;
	uint32_t size;
	uint8_t value[HA_MACHINES_MAX * VM_ANSWER_SIZE];
};

struct ha_verdict {
	struct vm_answer answer;
	instant again_at; /* 0: never asked */
	bool needed;
};

struct ha_status {
	bool rows_changed, has_majority;
	instant update_at, recheck_at;
	uint32_t next_machine, answer_count, verdict_count;
	struct ha_fact plan, accepts;
	struct ha_answer answers[HA_MACHINES_MAX];
	struct ha_verdict verdicts[HA_MACHINES_MAX];
};

struct ha_ability {
	uint8_t lacking; /* a set of enum ability */
	bool fact_due, gives_up_permit;
	bool restarts_in_place; /* It keeps its permit, and restarts machines without a journal. */
	instant disk_well_at;
};

struct ha_boot {
	enum ha_boot_state state;
	char who[OPERATION_WHO_MAX + 1];
	bool caught_up; /* the ledger has every machine that was placed here before the boot */
	uint32_t rounds;
	uint32_t started_count;
	struct vm_uuid started[VMS_MAX];
};

/* `NOUN VERB [NAME] [--OPTION VALUE]` */
struct ha_request {
	const char *who, *noun, *verb, *option;
	char name[VM_NAME_MAX + 1], value[NAME_MAX_SIZE + 1];
	bool if_wanted;
	uint64_t version; /* of the row that the request was decided on; 0: none */
};

struct ha {
	const struct gossip *gossip;
	node_id self;
	bool permits_due, fact_due; /* inputs for ha_next_input() */
	node_id knock_due;
	bool libvirt_answers, containers_seen, operations_changed;
	uint32_t operation_count, failed_count;
	struct ha_operation operations[OPERATIONS_MAX];
	struct vm_uuid failed[VMS_MAX];
	uint32_t request_count, requests_sent;
	uint32_t alive_count;
	struct vm_uuid alive[VMS_MAX];
	struct ha_guard guard;
	struct ha_reconciler reconciler;
	struct ha_status status;
	struct ha_boot boot;
	struct ha_ability ability;
	struct ha_request requests[VMS_MAX];
	struct vm_kept kept;
};

/* Requests are repeated until they take effect, so one that finds the queue full is dropped. */
void ha_request(struct ha *ha, struct ha_request request, const char *name, const char *value);
/* Fills `alive` and `failed` from this node's own facts. False if its libvirt does not answer. */
bool ha_read_alive(struct ha *ha, const struct engine_view *view);
/* Does that reading tell this guest's state? */
bool ha_sees(const struct ha *ha, const struct vm_uuid *uuid);
void ha_read_operations(struct ha *ha, const struct engine_view *view);
/* An open operation on that machine, or NULL. */
const struct ha_operation *ha_operation_on(const struct ha *ha, const struct vm_uuid *uuid);
/* Is that machine of this host still to be started in this boot? */
bool ha_due_at_boot(const struct ha *ha, const struct vm_row *row);
/* Has every `vm arm` of this host ended that may have passed its check before that time? */
bool ha_arming_is_over(const struct ha *ha, const struct engine_view *view,
                       const struct permit_view *permit, instant since);
void ha_maintenance_notice(struct ha *ha, const struct engine_view *view, instant now);
/* Needs a ledger that is as new as the permit. */
void ha_maintenance_disarm(struct ha *ha, const struct engine_view *view,
                           const struct permit_view *permit, instant now);
void ha_maintenance_confirm(struct ha *ha, const struct engine_view *view);
void ha_ability_update(struct ha *ha, const struct engine_view *view,
                       const struct status_view *status, const struct now *now);
void ha_status_update(struct ha *ha, const struct engine_view *view, const struct now *now);
/* While this node changes its key, both ids are its own. */
bool ha_is_self(const struct ha *ha, node_id id);
bool ha_listed(const struct vm_uuid *list, uint32_t count, const struct vm_uuid *uuid);
/* NULL unless the machine has `ha = restart` and is in this host's list. */
struct ha_machine *ha_machine_of(struct ha *ha, const struct vm_uuid *uuid);

#endif
