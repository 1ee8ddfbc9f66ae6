/*
 * drbd_build.h: the steps that build DRBD resources, for every verb that needs new ones.
 *
 *     plan        drbd_build_plan
 *     steps       DRBD_BUILD_STEPS: survey both hosts, then build, connect and synchronize
 *     leg_rows    if drbd_build_due: drbd_reserve or drbd_reserve_volume for each resource
 *     rows        drbd_build_rows
 *
 * The steps work on all rows in DRBD_BUILDING that carry the operation's number. They leave them
 * connected, UpToDate and Secondary on both hosts; undone, they leave nothing. Without
 * drbd_build_plan they are skipped. If a host is absent, its copy is recorded as missing, and the
 * other host takes its place among the targets and skips its steps. Their memo keys start with "d."
 * and take about 700 bytes.
 */
#ifndef ESSAIM_DRBD_BUILD_H
#define ESSAIM_DRBD_BUILD_H

#include "actions/drbd/drbd_steps.h"

#define DRBD_ONE_COPY "there is only one copy until the other host is back or replaced"
/* In the memo: resources that share blocks with their sources need a full synchronization. */
#define DRBD_CLONES_DIFFER "d.differ"
#define DRBD_TOO_LARGE "a DRBD volume can have at most 512T"

/* One bit for each slot (proto/records/drbd_row.h). */
struct drbd_slots {
	uint8_t taken[DRBD_SLOTS / 8];
};

/* Marks the slot of a minor or port, if it has one. `first` is that of slot 0. */
void drbd_slots_take(struct drbd_slots *slots, uint64_t number, uint32_t first);
bool drbd_slot_is_taken(const struct drbd_slots *slots, uint32_t slot);

/* The host that builds the second copy, or `node` itself if that is absent. */
node_id drbd_build_partner(const struct engine_view *view, const struct storage_row *storage,
                           node_id node);

/*
 * Checks the level and both hosts. `storage` is of type drbd; it need not be in the ledger. The
 * caller sets the targets. Returns 0, or -errno with the reason.
 */
int drbd_build_plan(const struct plan_context *context, const struct storage_row *storage,
                    struct operation_plan *plan, struct step_why *why);
/* Whether both hosts have been surveyed and nothing has been reserved yet. */
bool drbd_build_due(const struct step_context *context);
/*
 * Adds `row` to the changes. The caller sets kind, size and what lies on top, and may set the name.
 * This function fills in the rest.
 */
bool drbd_reserve(const struct step_context *context, const struct storage_row *storage,
                  struct drbd_row *row, struct verb_changes *out, struct step_why *why);
bool drbd_reserve_volume(const struct step_context *context, const char *storage,
                         const char *volume, uint64_t size, struct verb_changes *out,
                         struct step_why *why);
/* Done: the resources become ready and per-disk ones get their volume rows. Undone: they go. */
bool drbd_build_rows(const struct step_context *context, enum operation_state state,
                     struct verb_changes *out, struct step_why *why);

/* Gives drbd_survey its arguments. `pool` is GROUP/POOL or "". False: the memo is full. */
bool drbd_survey_plan(char *memo, const struct storage_row *storage, const char *pool);
#define DRBD_POOL_SIZE (2 * VOLUME_NAME_MAX + 2)
/* The `pool` beneath that storage: "GROUP/POOL", "" or the folder of zvols. True: the latter. */
bool drbd_survey_pool(const struct engine_view *view, const struct storage_row *storage,
                      char out[DRBD_POOL_SIZE]);
/* Whether they differ and are of one family. */
bool drbd_addresses_fit(const char *first, const char *second, struct step_why *why);
/* Puts that copy on a surveyed node, in a new volume in `folder`, and takes the node's secret. */
bool drbd_place_copy(CONTEXT, struct drbd_row *row, int side, node_id node, const char *folder,
                     struct step_why *why);

CHECK(drbd_build_planned);
CHECK(drbd_builds_both);
CHECK(drbd_survey_due);
BUILD(drbd_survey);
JUDGE(drbd_surveyed_last);
BUILD(drbd_create_copy);
JUDGE(drbd_copy_created);
BUILD(drbd_start_copy);
BUILD(drbd_first_sync);
BUILD(drbd_open_new);
/* The master watches the space, since the host that copies cannot measure its peer's pool. */
bool drbd_targets_lack_space(CONTEXT, struct step_why *why);

#define DRBD_SURVEY_STEP(at, judge)                                                                \
	{.name = "check the host for DRBD",                                                        \
	 .where = (at),                                                                            \
	 .check = drbd_survey_due,                                                                 \
	 .act = {drbd_survey, judge},                                                              \
	 .repeatable = true,                                                                       \
	 .harmless = true,                                                                         \
	 .cancellable = true,                                                                      \
	 .timeout = LVM_TIMEOUT}
#define DRBD_CREATE_STEP(at, when)                                                                 \
	{.name = "create a DRBD copy",                                                             \
	 .where = (at),                                                                            \
	 .check = (when),                                                                          \
	 .act = {drbd_create_copy, drbd_copy_created},                                             \
	 .undo = {drbd_destroy, drbd_each_done},                                                   \
	 .resumable = true,                                                                        \
	 .timeout = LVM_TIMEOUT}
/* Undoing DRBD_CREATE_STEP also removes the effects of these. */
#define DRBD_NEW_STEP_IF(when, title, at, ...)                                                     \
	DRBD_STEP(title, at, __VA_ARGS__, .check = (when), .harmless = true, .cancellable = true,  \
	          .timeout = DRBD_LONG_TIMEOUT)
#define DRBD_NEW_STEP(title, at, build) DRBD_NEW_STEP_IF(drbd_build_planned, title, at, build)

/* `first` and `second` are the positions of the two hosts among the targets. */
#define DRBD_BUILD_STEPS(first, second)                                                            \
	DRBD_SURVEY_STEP(first, drbd_answered), DRBD_SURVEY_STEP(second, drbd_surveyed_last),      \
	    DRBD_CREATE_STEP(first, drbd_builds_both),                                             \
	    DRBD_NEW_STEP_IF(drbd_builds_both, "start DRBD", first, drbd_start_copy,               \
	                     .must_cancel = drbd_targets_lack_space),                              \
	    DRBD_CREATE_STEP(second, drbd_build_planned),                                          \
	    DRBD_NEW_STEP("synchronize the copies", second, drbd_first_sync)

/* Around the steps that fill the new volumes. */
#define DRBD_OPEN_STEP(at) DRBD_NEW_STEP("promote the new DRBD volume", at, drbd_open_new)
#define DRBD_CLOSE_STEP(at) DRBD_NEW_STEP("demote the new DRBD volume", at, drbd_release)

#endif
