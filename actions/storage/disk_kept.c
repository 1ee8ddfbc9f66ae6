#include "actions/storage/disk_kept.h"

#include <errno.h>
#include <string.h>

#include "actions/storage/decode_cache.h"
#include "actions/storage/storage_rows.h"
#include "actions/storage/volume_rows.h"
#include "proto/records/vm.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

#define INTERRUPTED "interrupted/"
#define KEY_SIZE (REGISTRY_NAME_MAX + 1)

_Static_assert(offsetof(struct disk_list, disks) + DISKS_MAX * sizeof(struct disk_copy) ==
                   sizeof(struct disk_list),
               "the cache keeps nothing that follows the disks");

static bool decode_any(const struct engine_view *view, struct bytes value, struct disk_list *out)
{
	static struct decode_cache cache;
	value.size = value.size == 0 ? 0 : strnlen((const char *)value.data, value.size);
	memset(out, 0, sizeof *out);
	if (!decode_cache_get(&cache, value, out)) {
		if (!disk_list_decode(value, out))
			return false;
		decode_cache_put(&cache, value, out,
		                 offsetof(struct disk_list, disks) +
		                     out->count * sizeof out->disks[0]);
	}
	out->source = view_known_as(view, out->source);
	out->target = view_known_as(view, out->target);
	out->peer = out->peer != 0 ? view_known_as(view, out->peer) : 0;
	return true;
}

static bool decode(const struct engine_view *view, struct bytes value, struct disk_list *out)
{
	return decode_any(view, value, out) && !out->interrupted;
}

static uint64_t number_in(const char *tag)
{
	const char *digits = tag + strcspn(tag, "0123456789");
	uint64_t number;
	return decimal_scan(&digits, &number) ? number : 0;
}

static bool is_older(const char *a, const char *b)
{
	uint64_t first = number_in(a), second = number_in(b);
	return first != second ? first < second : strcmp(a, b) < 0;
}

/* This is much faster than decoding. A quote inside a JSON string is escaped, so it cannot match.
 */
static bool has_field(struct bytes record, const char *field)
{
	return record.size > 0 &&
	       memmem(record.data, strnlen((const char *)record.data, record.size), field,
	              strlen(field)) != NULL;
}

static bool is_whole_snapshot(struct bytes record)
{
	return has_field(record, "\"snapshot\":") && !has_field(record, "\"remnant\":");
}

/* Only the start of a text is compared, as far as JSON writes it unchanged. */
static bool may_contain(struct bytes record, const char *const *texts)
{
	for (; *texts != NULL; texts++) {
		size_t size = 0;
		while ((*texts)[size] >= ' ' && strchr("\"\\", (*texts)[size]) == NULL)
			size++;
		if (size == 0 || memmem(record.data, record.size, *texts, size) != NULL)
			return true;
	}
	return false;
}

bool kept_next_about(const struct engine_view *view, uint32_t *cursor, const char *const *texts,
                     struct disk_list *out)
{
	struct registry_row row;
	while (view->next_row(view->context, REGISTRY_KEPT, cursor, &row)) {
		if ((!is_whole_snapshot(row.bytes) || may_contain(row.bytes, texts)) &&
		    decode(view, row.bytes, out))
			return true;
	}
	return false;
}

bool kept_next_interrupted(const struct engine_view *view, const char *owner, uint32_t *cursor,
                           struct disk_list *out)
{
	char prefix[KEY_SIZE];
	struct registry_row row;
	say(prefix, sizeof prefix, INTERRUPTED "%s", owner);
	size_t size = strlen(prefix);
	while (view->next_row(view->context, REGISTRY_KEPT, cursor, &row)) {
		if (row.name.size > size && memcmp(row.name.data, prefix, size) == 0 &&
		    decode_any(view, row.bytes, out))
			return true;
	}
	return false;
}

bool kept_next_plain(const struct engine_view *view, uint32_t *cursor, struct disk_list *out)
{
	return kept_next_about(view, cursor, KEPT_TEXTS(NULL), out);
}

bool kept_next(const struct engine_view *view, uint32_t *cursor, struct disk_list *out)
{
	return kept_next_about(view, cursor, KEPT_TEXTS(""), out);
}

/* Without `wanted`, the context is a field that the record must have. */
static bool next_in_order(const struct engine_view *view, kept_test *wanted, const void *context,
                          struct disk_list *out)
{
	char last[VOLUME_TAG_MAX + 1], next[VOLUME_TAG_MAX + 1];
	struct registry_row row;
	memcpy(next, out->tag, sizeof next);
	do {
		memcpy(last, next, sizeof last);
		next[0] = '\0';
		for (uint32_t cursor = 0;
		     view->next_row(view->context, REGISTRY_KEPT, &cursor, &row);) {
			char tag[VOLUME_TAG_MAX + 1] = "";
			if (row.name.size < sizeof tag)
				memcpy(tag, row.name.data, row.name.size);
			if (is_older(last, tag) && (next[0] == '\0' || is_older(tag, next)) &&
			    (wanted == NULL
			         ? has_field(row.bytes, context)
			         : !is_whole_snapshot(row.bytes) && decode(view, row.bytes, out) &&
			               wanted(view, out, context)))
				memcpy(next, tag, sizeof next);
		}
	} while (next[0] != '\0' && !(kept_find(view, next, out) && strcmp(out->tag, next) == 0));
	return next[0] != '\0';
}

bool kept_next_in_order(const struct engine_view *view, const char *guest, struct disk_list *out)
{
	char owner[DISK_OWNER_SIZE + 16];
	say(owner, sizeof owner, "\"owner\":\"%s\"", guest);
	return next_in_order(view, NULL, owner, out);
}

bool kept_next_wanted(const struct engine_view *view, kept_test *wanted, const void *context,
                      struct disk_list *out)
{
	return next_in_order(view, wanted, context, out);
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

/* Every plan for a guest looks for its interruptions, so their keys suffice to find them. */
const char *kept_key(const struct disk_list *kept)
{
	static char key[KEY_SIZE];
	say(key, sizeof key, INTERRUPTED "%s/%s", kept->owner, kept->tag);
	return kept->interrupted ? key : kept->tag;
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

uint64_t kept_operation(const struct disk_list *kept)
{
	return number_in(kept->tag);
}

const char *kept_deleted_name(const struct disk_list *kept)
{
	return kept->deleted[0] != '\0' ? kept->deleted : kept->deleted_since;
}

static bool owner_has_another_name(const struct engine_view *view, const struct disk_list *kept,
                                   const char *name)
{
	static _Alignas(16) uint8_t memory[VM_ROW_ARENA]; /* Both are too large for the stack. */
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

void kept_tag_prefix(const char *title, char out[VOLUME_TAG_MAX + 1])
{
	say(out, VOLUME_TAG_MAX + 1, "essaim-%llu-", (unsigned long long)number_in(title));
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
