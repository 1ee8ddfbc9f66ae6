#include "actions/vm/history/interruption.h"

#include <errno.h>
#include <string.h>

#include "actions/storage/disk_kept.h"
#include "actions/storage/disk_steps.h"
#include "actions/vm/history/guest_state.h"
#include "actions/vm/replicas/fast_failover.h"
#include "proto/text/shell.h"

/* All are large, and used for the length of one call. */
static struct disk_list record;
static struct older_disks rest;
static struct vm_kept guest;

/* ---- the older disks ---- */

void revert_read_older(const struct engine_view *view, const struct disk_list *interrupted,
                       struct older_disks *out)
{
	struct bytes text = kept_state(view, kept_key(interrupted));
	size_t first = text.size == 0 ? 0 : strnlen((const char *)text.data, text.size) + 1;
	if (first >= text.size || !disk_list_decode(text, &out->returning) ||
	    !disk_list_decode((struct bytes){text.data + first, text.size - first}, &out->copies))
		*out = (struct older_disks){.returning.target = interrupted->source};
	out->returning.source = out->returning.target = view_known_as(view, out->returning.target);
}

bool revert_find_record(const struct engine_view *view, const char *id, struct disk_list *out,
                        struct older_disks *older)
{
	for (uint32_t cursor = 0; id != NULL && kept_next_interrupted(view, "", &cursor, out);) {
		if (kept_is_of_operation(out, id)) {
			revert_read_older(view, out, older);
			return true;
		}
	}
	return false;
}

bool revert_store_record(struct verb_changes *out, const struct disk_list *interrupted,
                         const struct older_disks *older)
{
	static char text[2 * DISK_LIST_TEXT_MAX + 1]; /* too large for the stack */
	size_t first = disk_list_encode(&older->returning, text, DISK_LIST_TEXT_MAX);
	text[first] = '\0';
	size_t second = disk_list_encode(&older->copies, text + first + 1, DISK_LIST_TEXT_MAX);
	return first > 0 && second > 0 &&
	       kept_store(out, interrupted,
	                  (struct bytes){(const uint8_t *)text, first + 1 + second});
}

bool revert_renames_older(const struct older_disks *older)
{
	for (uint32_t i = 0; i < older->returning.count; i++) {
		const struct disk_copy *disk = &older->returning.disks[i];
		if (strcmp(disk->from.path, disk->to.path) != 0)
			return true;
	}
	return false;
}

void revert_reduce_to_remnant(struct disk_list *interrupted, const struct older_disks *older)
{
	interrupted->remnant = true;
	interrupted->count = 0;
	interrupted->source = older->returning.target;
}

/* ---- the record ---- */

static void advise(const char *name, const struct disk_list *interrupted, struct step_why *why)
{
	const char *operation = interrupted->reverts ? "revert" : "restore";
	const char *danger = "the guest could start with older data";
	if (interrupted->deleted[0] != '\0') {
		operation = "deletion";
		danger = "the guest could start without its files";
	}
	if (interrupted->committed)
		danger = "the guest could start with the wrong UEFI variables or TPM state";
	if (interrupted->remnant)
		danger = "a host may have parts of the older state";
	verdict_why(why, STEP_FAILED,
	            "the %s %llu was interrupted, so %s. To %s that: essaim vm revert %s --repair",
	            operation, (unsigned long long)kept_operation(interrupted), danger,
	            interrupted->committed ? "complete" : "undo", SHELL_WORD(name));
}

/* Local UEFI variables and TPM state matter only on their host. */
static bool affects_every_host(const struct disk_list *interrupted)
{
	char kept[DISK_KEPT_PATH_SIZE];
	for (uint32_t i = 0; i < interrupted->count; i++) {
		const struct disk_end *disk = &interrupted->disks[i].from;
		if (disk_kept_path(interrupted, i, kept) &&
		    (disk->shared || !path_is_hypervisor_state(disk->path)))
			return true;
	}
	return interrupted->committed;
}

/* Other operations only copy it. */
static bool renames_firmware(const struct disk_list *interrupted)
{
	return interrupted->deleted[0] != '\0' && interrupted->count > 0 &&
	       disk_list_has_firmware(interrupted);
}

static bool is_placed_there(const struct engine_view *view, const struct disk_list *interrupted,
                            const struct vm_row *row)
{
	return !interrupted->remnant &&
	       view_known_as(view, row->node) == view_known_as(view, interrupted->source);
}

static bool blocks(const struct engine_view *view, const struct disk_list *interrupted,
                   const struct vm_row *row)
{
	return affects_every_host(interrupted) || (is_placed_there(view, interrupted, row) &&
	                                           !leave_is_sure(leave_proof_to_start(view, row)));
}

static bool find_owner(const struct engine_view *view, const struct disk_list *kept)
{
	struct vm_uuid owner;
	return vm_uuid_parse(kept->owner, &owner) && vm_find_by_uuid(view, &owner, &guest);
}

static bool host_answers(const struct engine_view *view, const struct disk_list *interrupted)
{
	struct engine_member host;
	return view_member_by_id(view, interrupted->source, &host) && host.state != UNREACHABLE;
}

/* Needs `rest`. */
static bool blocks_history(const struct engine_view *view, const struct disk_list *interrupted)
{
	return revert_renames_older(&rest) || host_answers(view, interrupted) ||
	       (find_owner(view, interrupted) && blocks(view, interrupted, &guest.row));
}

CHECK(revert_note_beginning)
{
	return memo_set(context->memo, "replacing", "yes") ? STEP_OK : STEP_FAILED;
}

bool revert_record_interruption(CONTEXT, struct disk_list *leaving,
                                const struct disk_list *returning, const struct disk_list *copies,
                                struct verb_changes *out, struct step_why *why)
{
	if (leaving->deleted[0] == '\0' && !volume_memo_is(context, "replacing", "yes"))
		return true;
	rest = (struct older_disks){.returning.target = leaving->target};
	if (returning != NULL)
		rest.returning = *returning;
	if (copies != NULL)
		rest.copies = *copies;
	leaving->count = disks_are_renamed(leaving) ? leaving->count : 0;
	leaving->interrupted = true;
	memo_get(context->memo, "name", leaving->deleted_since, sizeof leaving->deleted_since);
	if (leaving->remnant)
		revert_reduce_to_remnant(leaving, &rest);
	if (leaving->remnant || leaving->count > 0 || blocks_history(context->view, leaving))
		advise(leaving->deleted_since, leaving, why);
	return revert_store_record(out, leaving, &rest);
}

bool revert_record_unfinished(CONTEXT, enum operation_state state, const struct disk_list *older,
                              struct verb_changes *out, struct step_why *why)
{
	char name[VM_NAME_MAX + 1] = "";
	why->text[0] = '\0';
	if (state == OPERATION_DONE || !disk_list_has_firmware(older))
		return true;
	record = (struct disk_list){.source = older->target,
	                            .target = older->target,
	                            .reverts = older->origin[0] != '\0',
	                            .interrupted = true,
	                            .committed = true,
	                            .blank_firmware = older->blank_firmware};
	memcpy(record.tag, older->tag, sizeof record.tag);
	memcpy(record.firmware, older->firmware, sizeof record.firmware);
	memo_get(context->memo, "uuid", record.owner, sizeof record.owner);
	memo_get(context->memo, "name", name, sizeof name);
	advise(name, &record, why);
	return kept_change(out, &record, false);
}

static bool next_of(const struct engine_view *view, const struct vm_row *row, uint32_t *cursor)
{
	char uuid[VM_UUID_TEXT];
	vm_uuid_text(&row->uuid, uuid);
	return kept_next_interrupted(view, uuid, cursor, &record);
}

static int refuse(const char *name, struct step_why *why)
{
	advise(name, &record, why);
	return -EBUSY;
}

int revert_refuse_interrupted(const struct engine_view *view, const struct vm_row *row,
                              struct step_why *why)
{
	for (uint32_t cursor = 0; next_of(view, row, &cursor);) {
		if (blocks(view, &record, row))
			return refuse(row->name, why);
	}
	return 0;
}

int revert_refuse_host(const struct engine_view *view, const struct vm_row *row, node_id host,
                       struct step_why *why)
{
	for (uint32_t cursor = 0; next_of(view, row, &cursor);) {
		if (record.source == host && renames_firmware(&record))
			return refuse(row->name, why);
	}
	return 0;
}

static bool load_next(const struct engine_view *view, const char *owner, uint32_t *cursor)
{
	while (kept_next_interrupted(view, owner, cursor, &record)) {
		revert_read_older(view, &record, &rest);
		if (strcmp(record.owner, owner) == 0)
			return true;
	}
	return false;
}

int revert_refuse_owner(const struct engine_view *view, const char *owner, struct step_why *why)
{
	for (uint32_t cursor = 0; load_next(view, owner, &cursor);) {
		if (blocks_history(view, &record))
			return refuse(
			    find_owner(view, &record) ? guest.row.name : record.deleted_since, why);
	}
	return 0;
}

bool revert_has_displaced(const struct engine_view *view, const struct disk_list *kept)
{
	for (uint32_t cursor = 0; !is_snapshot(kept) && load_next(view, kept->owner, &cursor);) {
		if (strcmp(rest.returning.origin, kept->tag) == 0 &&
		    (revert_renames_older(&rest) || affects_every_host(&record)))
			return true;
	}
	return false;
}

uint64_t revert_interrupted_on_host(const struct engine_view *view, const struct vm_row *row)
{
	for (uint32_t cursor = 0; next_of(view, row, &cursor);) {
		if (is_placed_there(view, &record, row))
			return kept_operation(&record);
	}
	return 0;
}

bool revert_record_is_obsolete(const struct engine_view *view, const struct disk_list *interrupted)
{
	struct engine_member host;
	if (!interrupted->remnant)
		return !affects_every_host(interrupted) && !renames_firmware(interrupted) &&
		       !(find_owner(view, interrupted) &&
		         is_placed_there(view, interrupted, &guest.row));
	revert_read_older(view, interrupted, &rest);
	return !revert_renames_older(&rest) && !view_member_by_id(view, interrupted->source, &host);
}
