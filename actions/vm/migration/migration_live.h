/*
 * migration_live.h: the steps that move a running guest.
 *
 * The transfer's own result decides nothing. After it both hosts are asked for the guest's state,
 * and migration_recovery.h decides, so a success and every failure take the same path.
 */
#ifndef ESSAIM_MIGRATION_LIVE_H
#define ESSAIM_MIGRATION_LIVE_H

#include "actions/vm/migration/migration_steps.h"

#define HAND_OVER_LEVEL 7
#define LIVE_TAG_SIZE 48

extern const struct verb verb_vm_hand_over;

/* The tag tells this migration's record on the source from an earlier one. Returns `out`. */
const char *live_tag(const struct operation_row *migration, char out[LIVE_TAG_SIZE]);

bool live_far_end(CONTEXT, node_id peer, const char *name, struct command_line *out,
                  struct step_why *why);

CHECK(live_prepare);
CHECK(live_first_attempt);
BUILD(live_transfer);
JUDGE(live_transferred);
BUILD(live_thaw_source);
BUILD(live_ask_source);
JUDGE(live_judge_source);
CHECK(live_is_undecided);
BUILD(live_ask_target);
JUDGE(live_judge_target);
CHECK(live_decide); /* STEP_OK: the source has yet to be stopped */
BUILD(live_stop_source);
JUDGE(live_source_stopped);
CHECK(live_may_resume);
BUILD(live_resume);
JUDGE(live_resumed);
/* The target's QEMU ended after the hand-over, so the guest has to boot again. */
CHECK(live_must_boot);
CHECK(live_must_copy_state);
BUILD(live_vacate);

#endif
