/*
 * recover_steps.h: the steps of `drbd recover` that concern the disks. They call the words of
 * node/hand/drbd/recover.h; actions/vm/replicas/verb_drbd_recover.c has the table.
 *
 * The memo
 *     resource, place, merge   from the plan
 *     name                     the machine of a per-disk resource, until it runs again
 *     resumes                  the number of the unfinished recovery that this operation continues
 *     victim                   the victim's latest report, reduced to what the survivor needs
 *     generations              of the split brain, once it is confirmed
 *     discarded                an earlier operation has passed the point of no return
 *     scope, fates             which parts to save; a digit of enum split_fate for each volume
 *     undo, rescue             the paths of the copies on the victim and on the survivor
 *     restored                 only the verification remains
 */
#ifndef ESSAIM_RECOVER_STEPS_H
#define ESSAIM_RECOVER_STEPS_H

#include "actions/drbd/drbd_call.h"

#define UNDO_VOLUMES_MAX                                                                           \
	10 /* that one `drbd undo` takes from each host; they must fit the memo                    \
	    */

enum recover_target { SURVIVOR, VICTIM };

typedef enum step_verdict recover_check(const struct step_context *context, struct step_why *why);
typedef bool recover_build(const struct step_context *context, struct command_line *out,
                           struct step_why *why);
typedef enum step_verdict recover_judge(const struct step_context *context,
                                        const struct command_result *result, struct step_why *why);

bool recover_noted(const struct step_context *context, const char *key);
bool recover_on_victim(const struct step_context *context);
/* The number that names the recovery and its undo copies. */
uint64_t recover_number(const struct step_context *context);
/* The row of the memo's resource. `out_version` may be NULL. */
bool recover_row(const struct step_context *context, struct drbd_row *out, uint64_t *out_version);
bool recover_call(const struct step_context *context, enum program program, const char *word,
                  struct command_line *out, struct step_why *why);

recover_check recover_when_known, recover_when_split, recover_when_quiescing, recover_when_saving,
    recover_when_estimating, recover_when_merging, recover_note_restored;

recover_build recover_inspect, recover_inspect_again, recover_room, recover_isolate,
    recover_release, recover_reopen, recover_allocate, recover_save, recover_seal, recover_drop,
    recover_offer, recover_discard, recover_disarm, recover_connect, recover_sync, recover_merge,
    recover_verify;

/* As drbd_call_done, but passes on the helper's remarks. */
recover_judge recover_done;
recover_judge recover_victim_seen, recover_split_seen, recover_decide, recover_sealed,
    recover_restarted, recover_discarded, recover_disarmed;

#endif
