/*
 * disk_kept.h: the ledger's record of the sources that migrations have left behind. Each row of
 * table 'k' is one operation's list of disks, under that operation's tag.
 * For a guest, a NUL and its state (actions/vm/history/guest_state.h) may follow.
 *
 * `vm delete` writes such a row too. The machine's volumes stay volumes, and are part of the record
 * only while they have the name that kept_volume_name gives. Renaming one recovers it. The same
 * holds for the DRBD volumes that a restore has replaced, which keep their own names.
 *
 * A snapshot is such a row too. It is never the latest record, and no confirmation means it.
 * The row of an interrupted revert is stored under its guest's UUID.
 */
#ifndef ESSAIM_DISK_KEPT_H
#define ESSAIM_DISK_KEPT_H

#include "actions/engine/verb.h"
#include "actions/storage/disk_list.h"

/* Start with *cursor = 0. The nodes have their present IDs. */
bool kept_next(const struct engine_view *view, uint32_t *cursor, struct disk_list *out);
/*
 * A cluster can have thousands of snapshots, and decoding all of them in a plan would cost the
 * master its lease. These two leave out whole snapshots: all, or those that contain none of the
 * texts.
 */
bool kept_next_plain(const struct engine_view *view, uint32_t *cursor, struct disk_list *out);
bool kept_next_about(const struct engine_view *view, uint32_t *cursor, const char *const *texts,
                     struct disk_list *out);
/* Only this finds the records of interruptions, so nothing deletes their disks. `owner` may be "".
 */
bool kept_next_interrupted(const struct engine_view *view, const char *owner, uint32_t *cursor,
                           struct disk_list *out);
/* The name of its row. Valid until the next call. */
const char *kept_key(const struct disk_list *kept);
/* A text that each record contains for which kept_is_of_operation holds. */
void kept_tag_prefix(const char *title, char out[VOLUME_TAG_MAX + 1]);
#define KEPT_TEXTS(...) ((const char *const[]){__VA_ARGS__, NULL})
typedef bool kept_test(const struct engine_view *view, const struct disk_list *kept,
                       const void *context);
/* A position among the records of one guest. One search of the ledger finds KEPT_BATCH of them. */
#define KEPT_BATCH 64
struct kept_order {
	char last[VOLUME_TAG_MAX + 1]; /* Set it to start after that tag. The rest is private. */
	char owner_field[DISK_OWNER_SIZE + 16];
	kept_test *wanted;
	const void *context;
	char tags[KEPT_BATCH][VOLUME_TAG_MAX + 1];
	uint32_t count, next;
	bool complete;
};
struct kept_order kept_of_guest(const char *uuid);
/* From the oldest to the newest. */
bool kept_next_in_order(const struct engine_view *view, struct kept_order *order,
                        struct disk_list *out);
/*
 * The same for the records that `wanted` accepts, except whole snapshots. Start with `out->tag`
 * empty. Each call searches the ledger, so it should accept few.
 */
bool kept_next_wanted(const struct engine_view *view, kept_test *wanted, const void *context,
                      struct disk_list *out);
bool kept_find(const struct engine_view *view, const char *tag, struct disk_list *out);
/* That owner's latest record with disks, or of a whole revert. `owner` must not point into `out`.
 */
bool kept_latest(const struct engine_view *view, const char *owner, struct disk_list *out);
/* Keeps operations on one owner's kept disks apart. False: no room. */
bool kept_lock(const struct disk_list *kept, struct lock_list *locks);
bool kept_has_disks(const struct disk_list *kept);
/* If so, `why` has the command that removes it. */
bool kept_snapshot_is_on(const struct engine_view *view, const char *storage, struct step_why *why);
bool kept_exists(const struct engine_view *view, const char *tag);
/* The encoded state of that record, valid as a row of the view is. Empty: it has none. */
struct bytes kept_state(const struct engine_view *view, const char *tag);
/* False: there is no room for the change. */
bool kept_store(struct verb_changes *changes, const struct disk_list *kept, struct bytes state);
/* The same without a state, or its removal. */
bool kept_change(struct verb_changes *changes, const struct disk_list *kept, bool deleted);
/* The number of the migration. */
uint64_t kept_operation(const struct disk_list *kept);
/* The name of its machine if that is deleted, and otherwise "". */
const char *kept_deleted_name(const struct disk_list *kept);
/* Whether that is this name. It does not count once the guest is back and has another. */
bool kept_was_deleted_as(const struct engine_view *view, const struct disk_list *kept,
                         const char *name);
/* Is `title` its operation's number or tag? */
bool kept_is_of_operation(const struct disk_list *kept, const char *title);
/* Does `volume confirm TITLE` mean this record? */
bool kept_is_meant(const struct engine_view *view, const struct disk_list *kept, const char *title);
/* Does it also delete it? What a revert has kept goes only by its number. */
bool kept_is_confirmed(const struct engine_view *view, const struct disk_list *kept,
                       const char *title);
/* Where that disk is now. False: it is no longer part of the record. */
bool kept_present_path(const struct engine_view *view, const struct disk_list *kept, uint32_t index,
                       char out[DISK_KEPT_PATH_SIZE]);
/* Is it a DRBD volume that a restore has replaced? */
bool kept_under_own_name(const struct disk_list *kept, uint32_t index);
/* False: that disk is neither such a volume nor a deleted machine's. */
bool kept_volume_name(const struct disk_list *kept, uint32_t index, char out[VOLUME_TITLE_MAX + 1]);
/* False also if it was removed or recovered. */
bool kept_volume_find(const struct engine_view *view, const struct disk_list *kept, uint32_t index,
                      struct volume_row *out);
/* Returns -EBUSY with the reason if that volume is going to expire, and otherwise 0. */
int kept_volume_refuse(const struct engine_view *view, const struct volume_row *volume,
                       struct step_why *why);
/* How long a record is kept. */
duration kept_lifetime(const struct engine_view *view);
/* Is its time over? While the new disks' node is away, the old ones may be all that is left. */
bool kept_has_expired(const struct engine_view *view, const struct disk_list *kept, duration keep,
                      instant now_wall);

/* A revert that only shares a snapshot's blocks is the way out of a storage that is full. */
static inline bool kept_return_needs_no_space(const struct disk_list *copies)
{
	bool shares = copies->origin[0] != '\0';
	for (uint32_t i = 0; i < copies->count; i++)
		shares = shares && copies->disks[i].shares;
	return shares;
}

#endif
