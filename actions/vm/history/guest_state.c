#include "actions/vm/history/guest_state.h"

#include <string.h>

#include "actions/storage/decode_cache.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/disk_steps.h"
#include "actions/storage/storage_rows.h"
#include "actions/vm/attachments/attachment.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/migration/vm_portable.h"
#include "proto/text/text.h"

/* ---- the format ---- */

static bool read_disk(json_t *object, struct state_disk *out)
{
	const char *label, *moved_to;
	json_int_t id, size;
	int flags, allocated;
	if (json_unpack(object, "{s:s, s:i, s:s, s:I, s:I, s:b}", "label", &label, "flags", &flags,
	                "moved_to", &moved_to, "id", &id, "size", &size, "allocated",
	                &allocated) != 0)
		return false;
	*out = (struct state_disk){.flags = (unsigned)flags,
	                           .id = (uint64_t)id,
	                           .size_bytes = (uint64_t)size,
	                           .allocated = allocated};
	say(out->label, sizeof out->label, "%s", label);
	say(out->moved_to, sizeof out->moved_to, "%s", moved_to);
	return (moved_to[0] == '\0' || disk_source_is_legal(moved_to)) &&
	       disk_end_read(object, &out->end);
}

static_assert(offsetof(struct guest_state, count) < offsetof(struct guest_state, disks) &&
                  offsetof(struct guest_state, disks) < offsetof(struct guest_state, guest),
              "the cache keeps the count, and not the pointers of the guest");

static bool read_disks(struct bytes text, struct guest_state *out)
{
	static struct decode_cache cache;
	if (decode_cache_get(&cache, text, out))
		return true;
	json_t *all = json_loadb((const char *)text.data, text.size, 0, NULL), *disks = NULL;
	bool legal = json_unpack(all, "{s:o}", "disks", &disks) == 0 &&
	             json_array_size(disks) <= STATE_DISKS_MAX;
	for (out->count = 0; legal && out->count < json_array_size(disks); out->count++)
		legal = read_disk(json_array_get(disks, out->count), &out->disks[out->count]);
	json_decref(all);
	if (legal)
		decode_cache_put(&cache, text, out,
		                 offsetof(struct guest_state, disks) +
		                     out->count * sizeof out->disks[0]);
	return legal;
}

bool state_decode(struct bytes encoded, struct guest_state *out)
{
	size_t size = encoded.size == 0 ? 0 : strnlen((const char *)encoded.data, encoded.size);
	if (size == encoded.size)
		return false;
	struct arena arena = {out->guest.memory, sizeof out->guest.memory, 0};
	return read_disks((struct bytes){encoded.data, size}, out) &&
	       vm_row_decode((struct bytes){encoded.data + size + 1, encoded.size - size - 1},
	                     &arena, &out->guest.row);
}

struct bytes state_encode(const struct guest_state *state)
{
	static uint8_t encoded[OPERATION_BLOB_MAX];
	json_t *disks = json_array();
	bool complete = true;
	for (const struct state_disk *disk = state->disks; disk < state->disks + state->count;
	     disk++) {
		json_t *object = disk_end_json(&disk->end);
		complete &=
		    json_object_update_new(
			object,
			json_pack("{s:s, s:i, s:s, s:I, s:I, s:b}", "label", disk->label, "flags",
		                  (int)disk->flags, "moved_to", disk->moved_to, "id",
		                  (json_int_t)disk->id, "size", (json_int_t)disk->size_bytes,
		                  "allocated", disk->allocated)) == 0;
		json_array_append_new(disks, object);
	}
	json_t *all = json_pack("{s:o}", "disks", disks);
	size_t size = complete ? json_dumpb(all, (char *)encoded, sizeof encoded, JSON_COMPACT) : 0;
	json_decref(all);
	if (size == 0 || size >= sizeof encoded)
		return text_bytes("");
	encoded[size++] = '\0';
	size_t row_size = vm_row_encode(&state->guest.row, encoded + size, sizeof encoded - size);
	return (struct bytes){encoded, row_size == 0 ? 0 : size + row_size};
}

bool state_of_record(const struct engine_view *view, const struct disk_list *record,
                     struct guest_state *out)
{
	return state_decode(kept_state(view, record->tag), out);
}

/* ---- where a disk is ---- */

const struct state_disk *state_disk_at(const struct guest_state *state, const char *path)
{
	for (const struct state_disk *disk = state->disks; disk < state->disks + state->count;
	     disk++) {
		if (strcmp(disk->end.path, path) == 0)
			return disk;
	}
	return NULL;
}

const char *state_tag_of(const struct engine_view *view, const struct disk_list *record,
                         uint32_t index)
{
	static struct guest_state state; /* too large for the stack */
	const struct disk_end *from = &record->disks[index].from;
	const struct state_disk *disk =
	    from->volume[0] == '\0' && state_of_record(view, record, &state)
		? state_disk_at(&state, from->path)
		: NULL;
	return disk != NULL ? disk->end.tag : from->tag;
}

bool state_drop(const struct engine_view *view, struct disk_list *record, struct verb_changes *out)
{
	for (uint32_t i = 0; i < record->count; i++)
		memmove(record->disks[i].from.tag, state_tag_of(view, record, i),
		        VOLUME_TAG_MAX + 1);
	return kept_change(out, record, false);
}

static bool find_owner(const struct engine_view *view, const char *tag, struct disk_location *out)
{
	static struct disk_list record; /* too large for the stack */
	struct registry_row row;
	for (uint32_t cursor = 0; view->next_row(view->context, REGISTRY_KEPT, &cursor, &row);) {
		if (memmem(row.bytes.data, row.bytes.size, tag, strlen(tag)) == NULL)
			continue;
		say(out->record, sizeof out->record, "%.*s", (int)row.name.size,
		    (const char *)row.name.data);
		if (!kept_find(view, out->record, &record))
			continue;
		for (uint32_t i = 0; i < record.count; i++) {
			if (strcmp(state_tag_of(view, &record, i), tag) != 0 ||
			    !kept_present_path(view, &record, i, out->path))
				continue;
			memcpy(out->end.path, record.disks[i].from.path, sizeof out->end.path);
			memcpy(out->end.volume, record.disks[i].from.volume,
			       sizeof out->end.volume);
			out->of_deleted = record.deleted[0] != '\0' && out->end.volume[0] != '\0';
			return true;
		}
	}
	out->record[0] = '\0';
	return false;
}

static bool follow_volume(const struct engine_view *view, struct disk_end *end)
{
	struct volume_row volume;
	struct storage_row storage;
	for (uint32_t cursor = 0; volume_next(view, &cursor, &volume);) {
		if (strcmp(volume.tag, end->tag) != 0 || strcmp(volume.storage, end->storage) != 0)
			continue;
		memcpy(end->volume, volume.name, sizeof end->volume);
		return storage_find(view, volume.storage, &storage, NULL) &&
		       storage_volume_path(&storage, volume.name, end->path, sizeof end->path);
	}
	return false;
}

bool state_locate(const struct engine_view *view, const struct state_disk *disk,
                  struct disk_location *out)
{
	*out = (struct disk_location){.end = disk->end};
	if (find_owner(view, disk->end.tag, out) && !out->of_deleted)
		return true;
	say(out->end.path, sizeof out->end.path, "%s", state_disk_path(disk));
	bool found = disk->end.volume[0] == '\0' || follow_volume(view, &out->end);
	say(out->path, sizeof out->path, "%s", out->end.path);
	return found;
}

/* ---- a new state ---- */

void state_archive_path(const char *uuid, char out[DISK_PATH_SIZE])
{
	say(out, DISK_PATH_SIZE,
	    vm_names_container(uuid) ? CONTAINER_ARCHIVE_PATH : VM_ARCHIVE_PATH, uuid);
}

bool path_is_hypervisor_state(const char *path)
{
	return strncmp(path, VM_ARCHIVE_PREFIX, strlen(VM_ARCHIVE_PREFIX)) == 0 ||
	       disk_path_is_below(path, VM_NVRAM_FOLDER) ||
	       disk_path_is_below(path, VM_TPM_FOLDER) ||
	       disk_path_is_below(path, CONTAINER_FOLDER);
}

const char *need_is_not_own(const struct vm_need *need)
{
	if (need->kind == NEED_REMOTE_DISK)
		return "a network disk";
	if (need->flags & NEED_BACKING)
		return "a backing file";
	if (need->flags & NEED_REMOVABLE)
		return "a CD image";
	if (strcmp(need->label, "filesystem") == 0 || strcmp(need->label, "memory") == 0)
		return "attached from the host";
	if (need->flags & (NEED_READONLY | NEED_SHAREABLE))
		return "read-only or shareable";
	if (need->kind == NEED_TPM && !disk_path_is_below(need->source, VM_TPM_FOLDER))
		return "outside of libvirt's folder";
	return strlen(need->source) + DISK_KEPT_SUFFIX_MAX < DISK_PATH_SIZE
	           ? NULL
	           : "its path is too long";
}

bool need_is_kept_firmware(const struct vm_need *need)
{
	return vm_need_is_state(need) && vm_need_at_next_start(need) &&
	       need_is_not_own(need) == NULL && need->source[0] == '/' &&
	       !disk_path_is_device(need->source);
}

void state_list_firmware(const struct vm_seen *vm, struct disk_list *list)
{
	struct vm_need need;
	for (uint32_t cursor = 0; vm_needs_next(&vm->needs, &cursor, &need);) {
		if (need_is_kept_firmware(&need))
			say(list->firmware[need.kind == NEED_TPM], DISK_PATH_SIZE, "%s",
			    need.source);
	}
}

static void tag_file(const struct plan_context *context, node_id node, struct disk_end *end)
{
	static struct disk_list record; /* Both are too large for the stack. */
	static struct guest_state other;
	const struct engine_view *view = context->view;
	struct disk_location location;
	for (uint32_t cursor = 0; kept_next_about(view, &cursor, KEPT_TEXTS(end->path), &record);) {
		if ((!end->shared && record.source != node) ||
		    !state_of_record(view, &record, &other))
			continue;
		for (const struct state_disk *disk = other.disks; disk < other.disks + other.count;
		     disk++) {
			if (disk->end.volume[0] == '\0' &&
			    strcmp(state_disk_path(disk), end->path) == 0 &&
			    !find_owner(view, disk->end.tag, &location)) {
				memcpy(end->tag, disk->end.tag, sizeof end->tag);
				return;
			}
		}
	}
	say(end->tag, sizeof end->tag, "file-%llu-%016llx",
	    (unsigned long long)view->applied(view->context),
	    (unsigned long long)text_hash(end->path, end->shared ? 0 : node));
}

static bool is_source(const struct disk_list *list, const char *path)
{
	for (uint32_t i = 0; i < list->count; i++) {
		if (strcmp(list->disks[i].from.path, path) == 0)
			return true;
	}
	return false;
}

/* A state does not hold on to a CD image, nor to what essaim never deletes. False: there is no
 * room. */
static bool add_disk(const struct plan_context *context, const struct disk_list *list,
                     const struct vm_need *need, struct guest_state *state)
{
	struct disk_copy found = {0};
	disks_describe_source(context->view, list->source, need->source, &found);
	if (!disk_source_is_legal(need->source) ||
	    (found.from.kind == DISK_DEVICE && found.from.volume[0] == '\0') ||
	    ((need->flags & (NEED_REMOVABLE | NEED_OPTIONAL)) && !is_source(list, found.from.path)))
		return true;
	if (state->count == STATE_DISKS_MAX)
		return false;
	if (found.from.volume[0] == '\0')
		tag_file(context, list->source, &found.from);
	struct state_disk *disk = &state->disks[state->count++];
	*disk = (struct state_disk){.flags = need->flags,
	                            .end = found.from,
	                            .id = found.id,
	                            .size_bytes = found.size_bytes,
	                            .allocated = found.allocate};
	say(disk->label, sizeof disk->label, "%s", need->label);
	return true;
}

static void note_format(void *context, const struct written_need *written)
{
	struct guest_state *state = context;
	for (struct state_disk *disk = state->disks; disk < state->disks + state->count; disk++) {
		if (!((disk->flags | written->need.flags) & NEED_BACKING) &&
		    strcmp(disk->label, written->need.label) == 0)
			disk->end.qcow2 |= strcmp(written->format, "qcow2") == 0;
	}
}

/* It also notes the paths of the firmware's state in `list`. */
static struct bytes describe(const struct plan_context *context, const struct vm_row *row,
                             struct disk_list *list)
{
	static struct guest_state state; /* too large for the stack */
	struct vm_seen vm;
	struct vm_need need;
	state.count = 0;
	state.guest.row = *row;
	vm_described_as_recorded(context->view, row, &vm);
	for (uint32_t cursor = 0; vm_needs_next(&vm.needs, &cursor, &need);) {
		if (!vm_need_at_next_start(&need))
			continue;
		if (need.kind == NEED_DISK && strcmp(need.label, FOLDER_LABEL) != 0 &&
		    !add_disk(context, list, &need, &state))
			return text_bytes("");
	}
	state_list_firmware(&vm, list);
	vm_needs_walk(row->definition, note_format, &state);
	return state_encode(&state);
}

bool state_plan(const struct plan_context *context, const struct vm_row *row,
                struct operation_plan *plan)
{
	static struct disk_list list; /* Both are too large for the stack. */
	static char text[DISK_LIST_TEXT_MAX - DISK_LIST_GROWTH];
	if (view_level(context->view) < HISTORY_LEVEL ||
	    !disk_list_decode((struct bytes){plan->blob, plan->blob_size}, &list))
		return false;
	struct bytes state = describe(context, row, &list);
	char number[24];
	say(number, sizeof number, "%zu", state.size);
	size_t old_size = strnlen((const char *)plan->blob, plan->blob_size),
	       rest = plan->blob_size - old_size;
	size_t size = disk_list_encode(&list, text, sizeof text);
	if (size == 0 || state.size == 0 || size + rest + state.size > sizeof plan->blob ||
	    !memo_set(plan->memo, DISKS_STATE_SIZE, number)) {
		say_more(
		    plan->told, sizeof plan->told,
		    "keep only its disks, because its definition is too large for its history");
		return false;
	}
	memmove(plan->blob + size, plan->blob + old_size, rest);
	memcpy(plan->blob, text, size);
	memcpy(plan->blob + size + rest, state.data, state.size);
	plan->blob_size = (uint32_t)(size + rest + state.size);
	return true;
}
