/*
 * disk_steps.h: the steps that copy an operation's list of disks. All skip an empty list.
 *
 *     source: INSPECT                   KEEP
 *     target:          CREATE -> COPY          RELEASE
 *
 * Invariants
 *   1. Each command can be interrupted and repeated.
 *   2. Undoing CREATE removes only what carries this operation's tag.
 *   3. COPY succeeds only when every target is synced and has been read back and compared.
 *   4. No step writes to a source or deletes it.
 */
#ifndef ESSAIM_DISK_STEPS_H
#define ESSAIM_DISK_STEPS_H

#include "actions/storage/disk_list.h"
#include "actions/storage/volume_steps.h"

/* The operation's list, with its tag and what INSPECT found. False: the blob is not here yet. */
bool disks_of(const struct step_context *context, struct disk_list *out);
/* The ID that a new volume inherits as a target of this operation, or 0. */
uint64_t disks_inherited_id(const struct step_context *context, const struct volume_row *volume);
/* The guest's former state, which ends the blob; the memo has its size. Empty: there is none. */
struct bytes disks_blob_state(const struct step_context *context);
#define DISKS_STATE_SIZE "state_size"
/* The operation's blob without its list and that state. Valid as a row of the view is. */
struct bytes disks_blob_rest(const struct step_context *context);
/* After DISKS_CREATE: is that target of a live copy thin, and does it read as zeros? */
bool disks_is_empty(const struct step_context *context, const struct disk_list *disks,
                    uint32_t index);
/* Builds `essaim-copy WORD`. */
bool disks_call(const struct disk_list *disks, const char *word, struct command_line *out);
/* STEP_WAIT while a declared folder or pool of the sources or targets is not ready on this node. */
enum step_verdict disks_folders_ready(CONTEXT, const struct disk_list *disks, bool targets,
                                      struct step_why *why);
/* A verb's `far_end` for the names that begin with "disk ". */
bool disks_far_end(const struct step_context *context, node_id peer, const char *name,
                   struct command_line *out, struct step_why *why);
/* The same for a verb that also uses disks_pull_early. */
bool disks_far_end_early(const struct step_context *context, node_id peer, const char *name,
                         struct command_line *out, struct step_why *why);
/* Records the new volumes, and after a move the kept sources. It may set out->more. */
bool disks_rows(const struct step_context *context, struct verb_changes *out, struct step_why *why);

CHECK(disks_any);
CHECK(disks_storages_ready);
CHECK(disks_may_create);
CHECK(disks_offline);
CHECK(disks_moved);
BUILD(disks_inspect);
BUILD(disks_create);
BUILD(disks_remove);
BUILD(disks_pull);
/* A copy of sources that are in use proves nothing. disks_pull_changes completes it once they are
 * not. */
BUILD(disks_inspect_early);
BUILD(disks_pull_early);
BUILD(disks_pull_changes);
BUILD(disks_keep);
BUILD(disks_restore);
BUILD(disks_release);
JUDGE(disks_inspected);
JUDGE(disks_created);
JUDGE(disks_done);
JUDGE(disks_pulled);
/* Notes DISKS_SHORTAGE in the memo if a live copy had run short of space. */
JUDGE(disks_removed);
#define DISKS_SHORTAGE "shortage"
/* With this key in the memo, the sources of a move are neither renamed nor recorded as kept. */
#define DISKS_SOURCES_STAY "sources_stay"

#define DISKS_COPY_TIMEOUT (24 * 3600 * SECOND) /* of one attempt */
#define DISKS_DEADLINE (14 * DISKS_COPY_TIMEOUT)

#define DISKS_STEP(title, at, ...) {.name = (title), .where = (at), .resumable = true, __VA_ARGS__}
#define DISKS_INSPECT(source)                                                                      \
	DISKS_STEP("inspect the disks", source, .check = disks_any,                                \
	           .act = {disks_inspect, disks_inspected}, .harmless = true, .cancellable = true, \
	           .timeout = LVM_TIMEOUT)
#define DISKS_CREATE(target)                                                                       \
	DISKS_STEP("create the new disks", target, .check = disks_may_create,                      \
	           .act = {disks_create, disks_created}, .cancellable = true,                      \
	           .undo = {disks_remove, disks_removed}, .timeout = LVM_TIMEOUT)
#define DISKS_COPY(target)                                                                         \
	DISKS_STEP("copy and verify", target, .check = disks_offline,                              \
	           .act = {disks_pull, disks_pulled}, .harmless = true, .cancellable = true,       \
	           .timeout = DISKS_COPY_TIMEOUT)
#define DISKS_KEEP(source)                                                                         \
	DISKS_STEP("rename the old disks", source, .check = disks_moved,                           \
	           .act = {disks_keep, disks_done}, .undo = {disks_restore, disks_done},           \
	           .timeout = LVM_TIMEOUT)
/* After this step, undoing CREATE no longer removes files. */
#define DISKS_RELEASE(target)                                                                      \
	DISKS_STEP("finish the new disks", target, .check = disks_any,                             \
	           .act = {disks_release, disks_done}, .optional = true, .harmless = true,         \
	           .timeout = LVM_TIMEOUT)

/* Whether `keep` renames any of the sources. */
bool disks_are_renamed(const struct disk_list *disks);

/* Remember a kept disk that `delete` has not found, and add it to the outcome. */
void disks_note_absent(CONTEXT, const struct command_result *result);
void disks_report_absent(CONTEXT, struct step_why *why);

/* For an operation that was neither committed nor undone: says where the present data may be. */
void disks_report_interruption(const struct disk_list *disks, struct step_why *why);

#endif
