#include "actions/storage/disk_kept.h"

#include <errno.h>
#include <string.h>

#include "actions/storage/storage_rows.h"
#include "actions/storage/volume_rows.h"
#include "proto/records/vm.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

bool kept_has_disks(const struct disk_list *kept)
{
	for (uint32_t i = 0; i < kept->count; i++) {
		if (strcmp(kept->disks[i].from.path, NO_SOURCE) != 0)
			return true;
	}
	return false;
}

bool kept_latest(const struct engine_view *view, const char *owner, struct disk_list *out)
{
	char tag[VOLUME_TAG_MAX + 1] = "";
	uint64_t latest = 0;
	for (uint32_t cursor = 0; kept_next_plain(view, &cursor, out);) {
		if (strcmp(out->owner, owner) != 0 || kept_operation(out) < latest ||
		    out->remnant || is_snapshot(out) || !(out->whole || kept_has_disks(out)))
			continue;
		latest = kept_operation(out);
		memcpy(tag, out->tag, sizeof tag);
	}
	return tag[0] != '\0' && kept_find(view, tag, out);
}

bool kept_lock(const struct disk_list *kept, struct lock_list *locks)
{
	char lock[DISK_OWNER_SIZE + 16];
	say(lock, sizeof lock, "kept disks of %s", kept->owner);
	return locks_add(locks, false, lock);
}

bool kept_snapshot_is_on(const struct engine_view *view, const char *storage, struct step_why *why)
{
	static struct disk_list kept; /* too large for the stack */
	for (uint32_t cursor = 0; kept_next_about(view, &cursor, KEPT_TEXTS(storage), &kept);) {
		for (uint32_t i = 0; i < kept.count && is_snapshot(&kept) && !kept.remnant; i++) {
			if (strcmp(kept.disks[i].from.storage, storage) != 0)
				continue;
			verdict_why(why, STEP_FAILED,
			            "it still has the snapshot '%s'; to delete that: essaim vm "
			            "remove-snapshot %s %llu",
			            kept.snapshot, kept.owner,
			            (unsigned long long)kept_operation(&kept));
			return true;
		}
	}
	return false;
}

bool kept_exists(const struct engine_view *view, const char *tag)
{
	struct registry_row row;
	return view->row(view->context, REGISTRY_KEPT, text_bytes(tag), &row);
}

struct bytes kept_state(const struct engine_view *view, const char *tag)
{
	struct registry_row row;
	if (!view->row(view->context, REGISTRY_KEPT, text_bytes(tag), &row) || row.bytes.size == 0)
		return text_bytes("");
	size_t start = strnlen((const char *)row.bytes.data, row.bytes.size) + 1;
	return start < row.bytes.size
	           ? (struct bytes){row.bytes.data + start, row.bytes.size - start}
	           : text_bytes("");
}

/* An empty value removes the row. */
static bool change_row(struct verb_changes *changes, const char *tag, struct bytes value)
{
	struct registry_row row = {.kind = REGISTRY_KEPT,
	                           .name = changes_keep(changes, text_bytes(tag))};
	if (value.size > 0)
		row.bytes = changes_keep(changes, value);
	if (row.name.data == NULL || (value.size > 0 && row.bytes.data == NULL) ||
	    changes->count == VERB_CHANGES_MAX)
		return false;
	changes->list[changes->count++] =
	    (struct registry_change){row, value.size == 0, REGISTRY_ANY};
	return true;
}

bool kept_store(struct verb_changes *changes, const struct disk_list *kept, struct bytes state)
{
	static uint8_t
	    value[DISK_LIST_TEXT_MAX + 1 + OPERATION_BLOB_MAX]; /* too large for the stack */
	size_t size = disk_list_encode(kept, (char *)value, DISK_LIST_TEXT_MAX);
	if (size == 0 || state.size > OPERATION_BLOB_MAX)
		return false;
	if (state.size > 0) {
		value[size++] = '\0';
		memcpy(value + size, state.data, state.size);
	}
	return change_row(changes, kept_key(kept), (struct bytes){value, size + state.size});
}

bool kept_change(struct verb_changes *changes, const struct disk_list *kept, bool deleted)
{
	return deleted ? change_row(changes, kept_key(kept), text_bytes(""))
	               : kept_store(changes, kept, text_bytes(""));
}

const char *kept_deleted_name(const struct disk_list *kept)
{
	return kept->deleted[0] != '\0' ? kept->deleted : kept->deleted_since;
}

static bool owner_has_another_name(const struct engine_view *view, const struct disk_list *kept,
                                   const char *name)
{
	static alignas(16) uint8_t memory[VM_ROW_ARENA]; /* Both are too large for the stack. */
	static struct vm_row guest;
	struct registry_row row;
	struct vm_uuid owner;
	if (!vm_uuid_parse(kept->owner, &owner))
		return false;
	for (uint32_t cursor = 0; view->next_row(view->context, REGISTRY_MACHINE, &cursor, &row);) {
		struct arena arena = {memory, sizeof memory, 0};
		if (vm_row_decode(row.bytes, &arena, &guest) && vm_uuid_equal(&guest.uuid, &owner))
			return strcmp(guest.name, name) != 0;
	}
	return false;
}

bool kept_was_deleted_as(const struct engine_view *view, const struct disk_list *kept,
                         const char *name)
{
	return name[0] != '\0' && strcmp(name, kept_deleted_name(kept)) == 0 &&
	       !owner_has_another_name(view, kept, name);
}

bool kept_is_of_operation(const struct disk_list *kept, const char *title)
{
	uint64_t number;
	return strcmp(title, kept->tag) == 0 ||
	       (decimal_parse(title, UINT64_MAX, &number) && number == kept_operation(kept));
}

bool kept_is_meant(const struct engine_view *view, const struct disk_list *kept, const char *title)
{
	char source[DISK_OWNER_SIZE];
	const struct disk_end *first = &kept->disks[0].from;
	if (is_snapshot(kept))
		return false;
	say(source, sizeof source, "%s/%s", first->storage, first->volume);
	return strcmp(title, kept->owner) == 0 || kept_was_deleted_as(view, kept, title) ||
	       kept_is_of_operation(kept, title) ||
	       (kept->count == 1 && first->volume[0] != '\0' && strcmp(title, source) == 0);
}

bool kept_is_confirmed(const struct engine_view *view, const struct disk_list *kept,
                       const char *title)
{
	return kept_is_meant(view, kept, title) &&
	       (!kept->reverts || kept_is_of_operation(kept, title));
}

bool kept_present_path(const struct engine_view *view, const struct disk_list *kept, uint32_t index,
                       char out[DISK_KEPT_PATH_SIZE])
{
	struct volume_row volume;
	struct storage_row storage;
	return disk_kept_path(kept, index, out) ||
	       (kept_volume_find(view, kept, index, &volume) &&
	        storage_find(view, volume.storage, &storage, NULL) &&
	        storage_volume_path(&storage, volume.name, out, DISK_KEPT_PATH_SIZE));
}

bool kept_under_own_name(const struct disk_list *kept, uint32_t index)
{
	const struct disk_end *from = &kept->disks[index].from;
	return kept->keeps_volumes && from->kind == DISK_DEVICE && from->volume[0] != '\0';
}

bool kept_volume_name(const struct disk_list *kept, uint32_t index, char out[VOLUME_TITLE_MAX + 1])
{
	const char *volume = kept->disks[index].from.volume;
	if (kept_under_own_name(kept, index)) {
		say(out, VOLUME_TITLE_MAX + 1, "%s", volume);
		return true;
	}
	say(out, VOLUME_TITLE_MAX + 1, "%.70s.deleted-%08x", volume,
	    (unsigned)text_hash(kept->disks[index].from.tag, text_hash(volume, 0)));
	return kept->deleted[0] != '\0' && volume[0] != '\0';
}

bool kept_volume_find(const struct engine_view *view, const struct disk_list *kept, uint32_t index,
                      struct volume_row *out)
{
	char name[VOLUME_TITLE_MAX + 1];
	const struct disk_end *from = &kept->disks[index].from;
	bool anywhere = from->shared || from->kind == DISK_DEVICE;
	return kept_volume_name(kept, index, name) &&
	       volume_find(view, from->storage, name, anywhere ? 0 : kept->source, out, NULL) &&
	       strcmp(out->tag, from->tag) == 0;
}

int kept_volume_refuse(const struct engine_view *view, const struct volume_row *volume,
                       struct step_why *why)
{
	static struct disk_list kept; /* too large for the stack */
	struct volume_row found;
	for (uint32_t cursor = 0; kept_next_plain(view, &cursor, &kept);) {
		for (uint32_t i = 0; i < kept.count; i++) {
			if (!kept_volume_find(view, &kept, i, &found) ||
			    strcmp(found.tag, volume->tag) != 0 ||
			    strcmp(found.name, volume->name) != 0)
				continue;
			bool replaced = kept_under_own_name(&kept, i);
			verdict_why(
			    why, STEP_FAILED,
			    "it %s and will expire; to recover it: essaim volume rename %s/%s %s%s",
			    replaced ? "was replaced by a restore" : "belongs to a deleted machine",
			    found.storage, found.name, kept.disks[i].from.volume,
			    replaced ? "-old" : "");
			return -EBUSY;
		}
	}
	return 0;
}

static bool is_silent(const struct engine_view *view, node_id node)
{
	struct engine_member member;
	return view_member_by_id(view, node, &member) && member.state == UNREACHABLE;
}

duration kept_lifetime(const struct engine_view *view)
{
	return view->keep_sources != NULL ? view->keep_sources(view->context) : NEVER;
}

bool kept_has_expired(const struct engine_view *view, const struct disk_list *kept, duration keep,
                      instant now_wall)
{
	if (is_snapshot(kept))
		return kept->remnant && !is_silent(view, kept->source) &&
		       !is_silent(view, kept->peer);
	return !kept->reverts &&
	       now_wall / SECOND - keep / SECOND > (int64_t)kept->kept_at_seconds &&
	       !is_silent(view, kept->source) && !is_silent(view, kept->target);
}
