/*
 * interruption.h: the record of a revert, a restore in place or a deletion that has ended halfway,
 * because its host died, it was abandoned, or a step failed that cannot be undone. It is an
 * `interrupted` row of disk_kept.h, which `vm revert --repair` (verb_repair.c) works off.
 *
 * Before the commit, the guest's disks may have their kept names, older data may lie at their
 * paths, and its host may have the older definition. Each disk of the record goes `from` its own
 * path, and `to` is where the older disk at that path came from. A struct older_disks takes the
 * place of its state.
 *
 * In a `remnant`, the guest itself is intact or deleted. Only the older disks and the older
 * definition may be left, on the host `source`. `deleted_since` has the guest's name.
 *
 * After the commit, only the staged UEFI variables and TPM state may not be in place.
 *
 * Invariants
 *   1. While the record has data disks or is `committed`, the guest can only be stopped.
 *   2. Otherwise the guest can also leave that host once that is proven to be off, and so can
 *      get several records. It does not return while its firmware there may have its kept name.
 *   3. A remnant never keeps a guest from starting. It blocks changes of the guest's history, and
 *      the adoption of the older definition.
 *   4. Only the user can drop a record that has something to rename.
 *   5. A repair deletes only copies that are marked as that operation's.
 */
#ifndef ESSAIM_INTERRUPTION_H
#define ESSAIM_INTERRUPTION_H

#include "actions/storage/disk_list.h"
#include "actions/vm/vm_steps.h"

/* Ends the last leg that leaves the guest alone, so that the master knows which failures matter. */
#define REPLACEMENT_BEGINS(target)                                                                 \
	{.name = "begin to replace it",                                                            \
	 .where = (target),                                                                        \
	 .check = revert_note_beginning,                                                           \
	 .harmless = true,                                                                         \
	 .cancellable = true}
CHECK(revert_note_beginning);

struct older_disks {
	struct disk_list returning; /* those that go to free paths, on the host `target` */
	struct disk_list copies;    /* that the operation has made of a snapshot or a backup */
};

void revert_read_older(const struct engine_view *view, const struct disk_list *interrupted,
                       struct older_disks *out);
/* By its tag or the number of its operation. `id` may be NULL. */
bool revert_find_record(const struct engine_view *view, const char *id, struct disk_list *out,
                        struct older_disks *older);
bool revert_store_record(struct verb_changes *out, const struct disk_list *interrupted,
                         const struct older_disks *older);
bool revert_renames_older(const struct older_disks *older);
void revert_reduce_to_remnant(struct disk_list *interrupted, const struct older_disks *older);

/*
 * For the rows of an operation that ends without a commit. It changes `leaving`, in which `remnant`
 * means that the guest was not touched. The other two lists may be NULL.
 */
bool revert_record_interruption(CONTEXT, struct disk_list *leaving,
                                const struct disk_list *returning, const struct disk_list *copies,
                                struct verb_changes *out, struct step_why *why);
/* For one that was committed. `why` gets the advice if its last leg has failed, or else no text. */
bool revert_record_unfinished(CONTEXT, enum operation_state state, const struct disk_list *older,
                              struct verb_changes *out, struct step_why *why);
/* -EBUSY with the command that helps if such a record blocks the guest, and otherwise 0. */
int revert_refuse_interrupted(const struct engine_view *view, const struct vm_row *row,
                              struct step_why *why);
/* The same for placing it on that host. */
int revert_refuse_host(const struct engine_view *view, const struct vm_row *row, node_id host,
                       struct step_why *why);
/* The same for a change of the history of the guest with that UUID, which may be deleted. */
int revert_refuse_owner(const struct engine_view *view, const char *owner, struct step_why *why);
/* Whether the disks of that kept state may have other names until the repair. */
bool revert_has_displaced(const struct engine_view *view, const struct disk_list *kept);
/* The operation that may have left the older definition on the guest's host, or 0. */
uint64_t revert_interrupted_on_host(const struct engine_view *view, const struct vm_row *row);
/* It can be dropped, or reduced to a remnant if it has older disks to rename. */
bool revert_record_is_obsolete(const struct engine_view *view, const struct disk_list *interrupted);

extern const struct verb verb_revert_repair, verb_forget_interrupted;

#endif
