/*
 * volume_steps.h: what the steps of the volumes' verbs do (verb_volume.c puts them in order): to LVM, and to
 * the files of a folder by essaim-files. Each kind's checks skip what is of the other kind.
 *
 *     LVM    made with the operation's tag, and found by that tag ever after: by probes, to remove, to undo
 *     files  made pending under the operation's number, then given their name
 */
#ifndef ESSAIM_VOLUME_STEPS_H
#define ESSAIM_VOLUME_STEPS_H

#include "proto/records/inventory.h"
#include "actions/storage/lvm.h"
#include "actions/storage/volume_plan.h"

#define CONTEXT const struct step_context *context
#define CHECK(name) enum step_verdict name(CONTEXT, struct step_why *why)
#define BUILD(name) bool name(CONTEXT, struct command_line *out, struct step_why *why)
#define JUDGE(name) enum step_verdict name(CONTEXT, const struct command_result *result, struct step_why *why)

#define FORGET_ADVICE "If it is lost for good, essaim volume forget --missing deletes its record"

/* Is the storage still declared, and, if it is a folder, there by the word of the node itself? Waits for that. */
CHECK(volume_storage);
/* The tool's own last line. */
enum step_verdict volume_failed(const struct command_result *result, struct step_why *why, enum step_verdict verdict);
/* Numbers of the memo; 0: none. */
uint64_t volume_memo_number(CONTEXT, const char *name);
bool volume_memo_is(CONTEXT, const char *name, const char *value);

/* ---- volume_lvm.c ---- */

CHECK(lvm_no_check);
CHECK(lvm_exclusive);    /* no other host has the shared volume active */
BUILD(lvm_version);
CHECK(lvm_only);
/* Finds it by its tag: memo actual=, open=, snapshots=. */
BUILD(lvm_look);
JUDGE(lvm_looked);
CHECK(lvm_unused);       /* refuses what is in use, by what its node knows; or lets the mounts be looked at */
BUILD(lvm_mounts);
JUDGE(lvm_mounted);
BUILD(lvm_make);
BUILD(lvm_snapshot);
JUDGE(lvm_made);
BUILD(lvm_find);         /* what has the operation's own tag */
JUDGE(lvm_found);
JUDGE(lvm_found_new);    /* the same; whether it was wiped, too, nobody knows: memo wipe=yes */
CHECK(lvm_unwiped);      /* only then */
BUILD(lvm_activate);
BUILD(lvm_wipe);
BUILD(lvm_unmake);
CHECK(lvm_too_small);
BUILD(lvm_grow);
BUILD(lvm_find_old);     /* what has the volume's tag */
JUDGE(lvm_has_size);
BUILD(lvm_rename);
BUILD(lvm_rename_back);
JUDGE(lvm_is_renamed);
BUILD(lvm_remove);
JUDGE(lvm_is_gone);

/* What the node that runs it says of itself; false: nothing. */
bool lvm_own_fact(CONTEXT, const char *key, struct bytes *out);
/* Of that, LVM's pages (0 to LVM_PAGES_MAX - 1) and groups; NULL: it told none. What it returned last is gone with the next call. */
const struct lvm_page *lvm_own_page(CONTEXT, uint32_t number);
const struct lvm_group *lvm_own_group(CONTEXT, const char *name);

/* ---- volume_room.c ---- */

CHECK(room_doubtful);    /* its facts say that there is too little */
BUILD(room_ask);
JUDGE(room_told);        /* memo missing=, free=, give=, had= */
CHECK(room_missing);
BUILD(room_signature);
JUDGE(room_looked);      /* memo block= */
BUILD(room_minimum);
CHECK(room_resizable);
JUDGE(room_computed);    /* refuses, with the commands; or the next largest is asked */

/* ---- volume_files.c ---- */

/* What this node has seen of that storage's folder; NULL: nothing yet. */
const struct dir_seen *files_folder(CONTEXT, const char *storage);
/* files_room.c: behind the helper's "N bytes are missing": what would make the room. */
void files_say_room(CONTEXT, const struct command_result *result, struct step_why *why);

CHECK(files_only);
JUDGE(files_done);
BUILD(files_look);       /* memo inode= */
JUDGE(files_looked);
JUDGE(files_is_missing); /* STEP_THERE: it is */
BUILD(files_make);
BUILD(files_copy);
BUILD(files_state);      /* of the new name, with the operation's number */
JUDGE(files_is_pending);
BUILD(files_drop);
BUILD(files_place);
JUDGE(files_is_placed);
BUILD(files_withdraw);
BUILD(files_grow);
BUILD(files_state_old);
JUDGE(files_has_size);
BUILD(files_rename);
BUILD(files_rename_back);
JUDGE(files_is_renamed);
BUILD(files_take);       /* the volume becomes pending: nobody can open it by its name */
JUDGE(files_taken);
JUDGE(files_is_taken);
BUILD(files_give_back);
BUILD(files_forget);
JUDGE(files_is_gone);

/* ---- steps that several verbs have ---- */

#define SEE_STORAGE {.name = "check the storage", .check = volume_storage, .harmless = true, .cancellable = true, \
		     .timeout = LOOKED_AT}
/*
 * Journals number the steps, so every released verb has this one. Its checks never start the command: that only runs
 * when an older daemon, which asked lvm at this position, left the step open.
 */
#define LVM_HOSTS(when) {.name = "check the other hosts", .check = when, .act = {lvm_version, NULL}, \
			 .repeatable = true, .harmless = true, .cancellable = true}
#define LVM_CONFIG LVM_HOSTS(lvm_no_check)
#define LVM_LOOK {.name = "find the volume", .check = lvm_only, .act = {lvm_look, lvm_looked}, .repeatable = true, \
		  .harmless = true, .cancellable = true}
#define LVM_UNUSED {.name = "check that the volume is unused", .check = lvm_unused, .act = {lvm_mounts, lvm_mounted}, .repeatable = true, \
		    .harmless = true, .cancellable = true}
#define LVM_ROOM(title, when, how, means) {.name = title, .check = when, .act = {how, means}, .repeatable = true, \
					   .harmless = true, .cancellable = true}
#define LVM_ROOM_OF(which) LVM_ROOM("inspect " which " for free space", room_missing, room_signature, room_looked), \
			   LVM_ROOM("find how far " which " can shrink", room_resizable, room_minimum, room_computed)
#define LVM_ROOMS LVM_ROOM("check the free space", room_doubtful, room_ask, room_told), \
		  LVM_ROOM_OF("the largest volume"), LVM_ROOM_OF("the second largest volume"), LVM_ROOM_OF("the third largest volume")
#define FILES_LOOK {.name = "find the volume's file", .check = files_only, .act = {files_look, files_looked}, .repeatable = true, \
		    .harmless = true, .cancellable = true}
#define FILES_PLACE {.name = "give the file its final name", .check = files_only, .act = {files_place, files_done}, \
		     .probe = {files_state, files_is_placed}, .undo = {files_withdraw, files_done}}
#define FILES_MAKE(what, how, limit) {.name = what, .check = files_only, .act = {how, files_done}, \
				      .probe = {files_state, files_is_pending}, .undo = {files_drop, files_done}, \
				      .timeout = limit, .cancellable = true}
#define LOOKED_AT (15 * SECOND) /* a node looks at its folders every 5 s: one may just have been mounted */
#define LVM_TIMEOUT (5 * 60 * SECOND)
#define WRITING (4 * 3600 * SECOND) /* a file's room, or a whole copy */

/* All that makes a volume, or leaves nothing of it. */
#define VOLUME_CREATE_STEPS \
	SEE_STORAGE, LVM_CONFIG, LVM_ROOMS, \
	{.name = "create the volume", .check = lvm_only, .act = {lvm_make, lvm_made}, .probe = {lvm_find, lvm_found_new}, \
	 .undo = {lvm_unmake, NULL}, .timeout = LVM_TIMEOUT}, \
	FILES_MAKE("create the file", files_make, WRITING), FILES_PLACE, \
	/* Only if its making was cut off: else LVM has wiped it. */ \
	{.name = "activate the volume", .check = lvm_unwiped, .act = {lvm_activate, NULL}, .repeatable = true, .harmless = true, \
	 .timeout = LVM_TIMEOUT}, \
	{.name = "wipe the volume's old contents", .check = lvm_unwiped, .act = {lvm_wipe, NULL}, .repeatable = true, \
	 .harmless = true}

/* The rows of what they made: verb_volume.c. */
bool volume_created_rows(const struct step_context *context, enum operation_state state, struct verb_changes *out,
                         struct step_why *why);

#endif
