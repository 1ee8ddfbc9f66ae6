/*
 * ha.h: what a node decides by itself to keep virtual machines running. The daemon and the
 * simulator both run it.
 *
 *     ha_guard.c      on a host: permits, the hand's list, arming, and why a machine is off
 *     ha_ability.c    on every node: what it cannot do at present
 *     ha_boot.c       on a host: which machines are due after a boot
 *     ha_maintenance.c  on a host: disarming for the setting ha-maintenance
 *     ha_reconcile.c  the steps of actions/vm/ha/vm_reconcile.h: starts, records and fences
 *     ha_status.c     whether each machine is protected
 *
 * There is no clock and no I/O here. After each step the caller gives the protocol core every input
 * of ha_next_input().
 *
 * Invariants
 *   1. A machine is armed only while the hand guards it, and the hand guards only under a live
 * permit.
 *   2. An armed machine is started on a host only while it is guarded there.
 *   3. A new daemon leaves the hand's list alone until its ledger is as new as a permit: the ledger
 * that it loaded may be older than what it armed.
 *   4. Every start is requested from the master as a user would request it, so a node without a
 * master starts nothing.
 *   5. A host publishes a machine as interrupted before it stops it, and until the machine runs
 * again.
 */
#ifndef ESSAIM_HA_H
#define ESSAIM_HA_H

#include "actions/engine/verb.h"
#include "gossip/gossip.h"
#include "proto/records/vm_status.h"

struct ha;

/* The machines that should run on this host, saved for the next daemon of the same boot. */
struct vm_ran {
	instant until; /* the end of their permit in boot time; it may have been renewed since */
	uint32_t count;
	struct vm_uuid list[VMS_MAX];
};

struct ha_settings {
	const struct gossip *gossip;
	node_id self;
	bool has_fence;
	const char *boot; /* the id of this boot; NULL if its machines have been started already */
	const struct vm_ran *ran; /* what the previous daemon saved */
};

size_t ha_size(void);
/* `memory` is ha_size() zeroed bytes and stays the caller's. */
struct ha *ha_init(void *memory, const struct ha_settings *settings);
/* Takes an effect of the protocol core. True if ha_guard_step() is due now. */
bool ha_effect(struct ha *ha, const struct effect *effect);
/* `out` is valid until the next call. The caller sets the client of a request; nobody needs the
 * answer. */
bool ha_next_input(struct ha *ha, struct input *out);

/* ---- guarding ---- */

struct ha_guard_effects {
	bool recheck; /* A start may be waiting for the guard: call coupling_recheck(). */
	bool save;    /* ha_ran() has changed */
	bool tell; /* send the rest to the hand, and report the result with ha_guard_answered() */
	struct deadline until;
	duration watchdog;
	uint32_t count;
	const struct vm_uuid *machines;
};

/* Call it every second, and after a good answer of the hand. */
struct ha_guard_effects ha_guard_step(struct ha *ha, const struct engine_view *view,
                                      const struct now *now);
/* Also call it, with `good` false, when the hand cannot be reached. */
void ha_guard_answered(struct ha *ha, bool good, const char *why);
/* The orders that the hand has not answered are lost. */
void ha_guard_disconnected(struct ha *ha);
/* From now on a guest that stops was stopped by the host's shutdown, and belongs on another host.
 */
void ha_host_shuts_down(struct ha *ha);
const struct vm_ran *ha_ran(const struct ha *ha);
/* Is the machine permitted here, and will the hand stop it when the permit expires? */
bool ha_guards(const struct ha *ha, const struct now *now, const struct vm_uuid *uuid,
               const char **out_why);
/* Has the hand been told that it guards nothing? */
bool ha_guard_idle(const struct ha *ha);

/* The answer to libvirt's hook. */
enum ha_start {
	HA_START_ALLOWED,
	HA_START_UNGUARDED, /* *out_why has the reason */
	HA_START_PLACED_ELSEWHERE,
	HA_START_ASK_MASTER, /* the machine may be about to leave, or this node's ledger may be
	                        behind */
	HA_START_NO_MASTER,
};

/* `ordered`: an operation or `vm start --without-master` is starting it. */
enum ha_start ha_judge_start(const struct ha *ha, const struct now *now, const struct vm_row *row,
                             bool ordered, const char **out_why);
/* The same for a guest that `vm migrate` sends here. */
enum ha_start ha_judge_arrival(const struct ha *ha, const struct now *now, const struct vm_row *row,
                               const char **out_why);

/* ---- reconciling ---- */

/* Call it after each ha_guard_step(). Returns the longest time until the next call of both. */
duration ha_reconcile_step(struct ha *ha, const struct engine_view *view, const struct now *now);

struct ha_answer {
	char name[VM_NAME_MAX + 1];
	enum vm_status status;
};

/* What this node publishes about its own machines, and as master about those that are down. */
const struct ha_answer *ha_answers(const struct ha *ha, uint32_t *out_count);
/* The next definition that this host's libvirt should check, or NULL. Copy it for the answer. */
const struct vm_answer *ha_next_question(struct ha *ha, instant now);
void ha_question_answered(struct ha *ha, const struct vm_answer *question, bool accepted,
                          instant now);

/* ---- after a boot ---- */

enum ha_boot_state { HA_BOOT_DONE, HA_BOOT_STARTING, HA_BOOT_GAVE_UP };

/* Call it every second while it returns HA_BOOT_STARTING. */
enum ha_boot_state ha_boot_step(struct ha *ha, const struct engine_view *view,
                                const struct now *now);

#define HA_RETURN_EVERY (2 * SECOND)
/* Asks for this node to be taken back if it was declared dead. */
void ha_return_step(struct ha *ha, const struct engine_view *view, const struct now *now);

#endif
