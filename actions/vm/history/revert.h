/*
 * revert.h: `vm revert` returns a guest to a kept state (guest_state.h), and keeps the present one.
 *
 * A whole revert takes the state's definition, disks and firmware. Without --to, only the disks
 * that the state's record owns take the places of their successors.
 *
 * The blob has the list of the disks that leave, a NUL, the list of those that return, a NUL, and
 * the present state. A returning disk goes `from` its present path `to` its own. In the memo,
 * `labels` has the drives that change: first one for each of the first returning disks, `repointed`
 * in all, and then those that are detached.
 *
 * A snapshot's disks are first copied, and the copies return. Their list and a NUL then begin the
 * blob, and the memo has REVERT_COPIES. A DRBD volume becomes a new resource.
 *
 * Invariants
 *   1. The guest is off: its host has undefined it, or is proven to be off (vm_leave.h).
 *   2. No disk is deleted or replaced. The present state never expires.
 *   3. The placement and the definition change together, at the end. Until the commit, all is
 * undone.
 *   4. UEFI variables and TPM state are replaced only after the ledger has the commit, because
 *      their replica on DRBD or Ceph follows them at once.
 */
#ifndef ESSAIM_REVERT_H
#define ESSAIM_REVERT_H

#include "actions/vm/definition/disk_rewrite.h"
#include "actions/vm/history/guest_state.h"
#include "actions/vm/vm_steps.h"

#define REVERT_LEAVES_FIRMWARE                                                                     \
	"its UEFI variables or TPM state do not return, because it had none yet or they are lost"
#define REVERT_COPIES "copies"

/*
 * Positions among the targets. If the guest was deleted or its host is dead, all are the same
 * host. READER is OLDER again, since a copy needs what an earlier leg has found. 2 is
 * DRBD_DISKS_PEER. FINISHER is OLDER too: its leg begins once the ledger has the commit.
 */
enum { NEWER, OLDER, READER = 3, FINISHER = READER };

struct revert {
	const struct plan_context *context;
	struct step_why *why;
	struct disk_list record;
	struct guest_state state;
	bool has_state, whole;
	bool firmware_lost;    /* of a snapshot */
	struct vm_place place; /* without a row if the guest was deleted */
	struct vm_row deleted; /* then the state's row, under the guest's last name */
	struct vm_seen present;
	struct disk_list leaving, returning, copies;
	uint32_t repointed;
	char labels[DISK_LABELS_SIZE], detached[DISK_LABELS_SIZE];
	struct step_why remarks;
	struct lock_list *locks;
};

/* ---- revert_disks.c ---- */

/* Fills the lists, the labels and the remarks. 0 or -errno. */
int revert_choose_disks(struct revert *r);
/* A name for a volume of that state, whose own name is taken. */
void revert_other_name(const struct revert *r, const struct disk_end *end,
                       char out[VOLUME_TITLE_MAX + 1]);

/* ---- revert_snapshot.c; an int is 0 or -errno ---- */

/* Adds the copy of a snapshot's disk, and makes that the disk which returns to `at->end`. */
int revert_copy_disk(struct revert *r, struct state_disk *disk, struct disk_location *at);
/* Where the snapshot is from before the first boot, the present UEFI variables or TPM state go. */
void revert_blank_firmware(struct revert *r);
/* Adds the copies to a plan that is otherwise complete. */
int revert_plan_copies(struct revert *r, struct operation_plan *out);

/* ---- revert_plan.c ---- */

bool revert_is_to_snapshot(const struct plan_context *context);
int revert_plan(const struct plan_context *context, struct operation_plan *out,
                struct step_why *why);
/* `row` with the name and the drives of the memo. Valid until the next call. NULL: it does not fit.
 */
struct vm_row *revert_rewrite(const struct engine_view *view, const struct vm_row *row,
                              const struct disk_list *returning, const char *memo);

/* For revert_workflow.c: what the last call of revert_plan has chosen. */
struct revert *revert_planned(void);

/* ---- revert_rows.c ---- */

/* What an operation's blob and the ledger say. It is large, and valid until the next load. */
struct revert_lists {
	struct disk_list copies, leaving, returning, record;
	struct guest_state kept;
};

extern struct revert_lists revert_lists;

bool revert_load(CONTEXT, struct step_why *why);
/* The disk of `returning` that this copy becomes, or NULL. */
struct disk_copy *revert_returning_copy(uint32_t index);
/* Loads, and gives the guest's row after the revert, as revert_rewrite does. */
struct vm_row *revert_new_row(CONTEXT, struct step_why *why);
bool revert_is_of_deleted(CONTEXT);
bool revert_rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why);

extern const struct verb verb_revert_workflow, verb_revert_state, verb_revert_snapshot;

/* ---- verb_revert_level6.c, for both ---- */

/* Refuses a guest that runs, or whose name was not confirmed. */
int revert_check_guest(const struct plan_context *context, const struct vm_row *row,
                       struct step_why *why);
/* Moves `place` to the host of the old disks. */
int revert_place_at(const struct plan_context *context, const struct engine_member *older,
                    struct vm_place *place, struct step_why *why);
/* Such as "3 days". Valid until the next call. */
const char *revert_age(const struct plan_context *context, const struct disk_list *record);
BUILD(revert_describe);
JUDGE(revert_judge_off);
JUDGE(revert_judge_newer);
CHECK(revert_is_still_off);
enum silence_action revert_silence(CONTEXT, node_id node, struct step_why *why);
/* For a job: the state of --to must exist. */
int revert_validate(const struct plan_context *context, struct step_why *why);

#endif
