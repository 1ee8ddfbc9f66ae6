#include "actions/storage/disk_kept.h"

#include <errno.h>
#include <string.h>

#include "actions/storage/storage_rows.h"
#include "actions/storage/volume_rows.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

static bool decode(const struct engine_view *view, struct bytes value, struct disk_list *out)
{
	if (!disk_list_decode(value, out))
		return false;
	out->source = view_known_as(view, out->source);
	out->target = view_known_as(view, out->target);
	return true;
}

bool kept_next(const struct engine_view *view, uint32_t *cursor, struct disk_list *out)
{
	struct registry_row row;
	while (view->next_row(view->context, REGISTRY_KEPT, cursor, &row)) {
		if (decode(view, row.bytes, out))
			return true;
	}
	return false;
}

static uint64_t number_in(const char *tag)
{
	const char *digits = tag + strcspn(tag, "0123456789");
	uint64_t number;
	return decimal_scan(&digits, &number) ? number : 0;
}

static bool is_older(const char *a, const char *b)
{
	return number_in(a) != number_in(b) ? number_in(a) < number_in(b) : strcmp(a, b) < 0;
}

bool kept_next_in_order(const struct engine_view *view, struct disk_list *out)
{
	char last[VOLUME_TAG_MAX + 1], next[VOLUME_TAG_MAX + 1], tag[VOLUME_TAG_MAX + 1];
	struct registry_row row;
	memcpy(next, out->tag, sizeof next);
	do {
		memcpy(last, next, sizeof last);
		next[0] = '\0';
		for (uint32_t cursor = 0;
		     view->next_row(view->context, REGISTRY_KEPT, &cursor, &row);) {
			say(tag, sizeof tag, "%.*s", (int)row.name.size,
			    (const char *)row.name.data);
			if (is_older(last, tag) && (next[0] == '\0' || is_older(tag, next)))
				memcpy(next, tag, sizeof next);
		}
	} while (next[0] != '\0' && !(kept_find(view, next, out) && strcmp(out->tag, next) == 0));
	return next[0] != '\0';
}

bool kept_find(const struct engine_view *view, const char *tag, struct disk_list *out)
{
	struct registry_row row;
	return view->row(view->context, REGISTRY_KEPT, text_bytes(tag), &row) &&
	       decode(view, row.bytes, out);
}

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
	for (uint32_t cursor = 0; kept_next(view, &cursor, out);) {
		if (strcmp(out->owner, owner) != 0 || kept_operation(out) < latest ||
		    out->remnant || !(out->whole || kept_has_disks(out)))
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
	return change_row(changes, kept->tag, (struct bytes){value, size + state.size});
}

bool kept_change(struct verb_changes *changes, const struct disk_list *kept, bool deleted)
{
	return deleted ? change_row(changes, kept->tag, text_bytes(""))
	               : kept_store(changes, kept, text_bytes(""));
}

uint64_t kept_operation(const struct disk_list *kept)
{
	return number_in(kept->tag);
}

const char *kept_deleted_name(const struct disk_list *kept)
{
	return kept->deleted[0] != '\0' ? kept->deleted : kept->deleted_since;
}

bool kept_is_of_operation(const struct disk_list *kept, const char *title)
{
	uint64_t number;
	return strcmp(title, kept->tag) == 0 ||
	       (decimal_parse(title, UINT64_MAX, &number) && number == kept_operation(kept));
}

bool kept_is_meant(const struct disk_list *kept, const char *title)
{
	char source[DISK_OWNER_SIZE];
	const struct disk_end *first = &kept->disks[0].from;
	say(source, sizeof source, "%s/%s", first->storage, first->volume);
	return strcmp(title, kept->owner) == 0 ||
	       (title[0] != '\0' && strcmp(title, kept_deleted_name(kept)) == 0) ||
	       kept_is_of_operation(kept, title) ||
	       (kept->count == 1 && first->volume[0] != '\0' && strcmp(title, source) == 0);
}

bool kept_is_confirmed(const struct disk_list *kept, const char *title)
{
	return kept_is_meant(kept, title) && (!kept->reverts || kept_is_of_operation(kept, title));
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
	for (uint32_t cursor = 0; kept_next(view, &cursor, &kept);) {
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
	return !kept->reverts &&
	       now_wall / SECOND - keep / SECOND > (int64_t)kept->kept_at_seconds &&
	       !is_silent(view, kept->source) && !is_silent(view, kept->target);
}
