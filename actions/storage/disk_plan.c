#include "actions/storage/disk_plan.h"

#include <errno.h>
#include <string.h>

#include "actions/engine/preflight.h"
#include "actions/storage/disk_kept.h"
#include "actions/storage/disk_targets.h"
#include "actions/storage/storage_reported.h"
#include "actions/storage/volume_hosts.h"
#include "actions/storage/volume_names.h"
#include "actions/storage/volume_steps.h"
#include "actions/view_names.h"
#include "proto/text/value.h"

#define REFUSE(code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))
#define COPY_TEXT(field, text) say(field, sizeof(field), "%s", text)

#define RATE_MIN ((uint64_t)64 * 1024) /* one message every four seconds */
#define NAME_ATTEMPTS 20
#define RATE_MAX ((uint64_t)1 << 40)
#define RETRY_DEFAULT (600 * SECOND) /* a server's reboot */
#define LVM_NAMES_MAX 124            /* of a group and a volume together */

/* ---- the source ---- */

/* Sets kind, path and pool. A logical volume gets the path /dev/GROUP/NAME. */
static const struct lvm_volume *locate(const struct engine_view *view, node_id node,
                                       const char *path, struct disk_end *out)
{
	struct lvm_name name;
	out->kind = disk_path_is_device(path) || source_is_ceph(path) ? DISK_DEVICE : DISK_FILE;
	COPY_TEXT(out->path, path);
	if (out->kind == DISK_FILE || !lvm_name_from_path(path, &name) ||
	    lvm_own_group(&(struct step_context){.view = view, .self = node}, name.group) == NULL)
		return NULL;
	const struct lvm_volume *volume =
	    logical_volume_reported(view, node, name.group, name.volume);
	out->kind = DISK_LVM;
	say(out->path, sizeof out->path, "/dev/%s/%s", name.group, name.volume);
	COPY_TEXT(out->pool, volume != NULL && volume->kind == LV_THIN ? volume->pool : "");
	return volume;
}

static bool find_volume(const struct engine_view *view, node_id node, const char *path,
                        struct storage_row *storage, struct volume_row *out)
{
	char other[DISK_PATH_SIZE];
	for (uint32_t cursor = 0; volume_next(view, &cursor, out);) {
		if ((out->node == 0 || out->node == node) && strstr(path, out->name) != NULL &&
		    storage_find(view, out->storage, storage, NULL) && storage_on(storage, node) &&
		    storage_volume_path(storage, out->name, other, sizeof other) &&
		    strcmp(other, path) == 0)
			return true;
	}
	return false;
}

/* 0: the storage does not hold it. Of nested folders the innermost fits best. */
static size_t fit(const struct storage_row *storage, const struct disk_end *end)
{
	struct lvm_name name;
	size_t size = strlen(storage->path);
	if (storage_is_pooled(storage))
		return storage_driver(storage)->holds(storage, end->path);
	if (end->kind == DISK_LVM)
		return lvm_name_from_path(end->path, &name) &&
		       strcmp(storage->group, name.group) == 0 &&
		       strcmp(storage->pool, end->pool) == 0;
	return strncmp(end->path, storage->path, size) == 0 && end->path[size] == '/' ? size : 0;
}

bool disk_storage_of(const struct engine_view *view, node_id node, const char *path,
                     struct storage_row *out)
{
	struct disk_end end = {0};
	struct volume_row volume;
	struct storage_row storage;
	size_t best = 0;
	locate(view, node, path, &end);
	if (find_volume(view, node, end.path, out, &volume))
		return true;
	for (uint32_t cursor = 0; storage_next(view, &cursor, &storage);) {
		if (storage_on(&storage, node) && fit(&storage, &end) > best) {
			best = fit(&storage, &end);
			*out = storage;
		}
	}
	return best > 0;
}

void disks_describe_source(const struct engine_view *view, node_id node, const char *path,
                           struct disk_copy *disk)
{
	struct disk_end *from = &disk->from;
	struct storage_row storage;
	struct volume_row volume;
	const struct lvm_volume *logical = locate(view, node, path, from);
	disk->id = disk_id_from(from->path);
	if (logical != NULL && !from->qcow2) {
		disk->size_bytes = disk->data_bytes = logical->size;
		if (logical->kind == LV_THIN)
			disk->data_bytes =
			    logical->data_fill < 0
				? 0
				: logical->size / 10000 * (uint64_t)logical->data_fill;
	}
	if (!disk_storage_of(view, node, path, &storage))
		return;
	COPY_TEXT(from->storage, storage.name);
	from->shared = storage.shared;
	if (!find_volume(view, node, from->path, &storage, &volume))
		return;
	COPY_TEXT(from->volume, volume.name);
	COPY_TEXT(from->tag, volume.tag);
	disk->id = disk_id_of(&volume);
	from->kind = storage_driver(&storage)->disk_kind;
	if (logical == NULL && from->kind == DISK_LVM) /* A new volume is not reported yet. */
		COPY_TEXT(from->pool, storage.pool);
	disk->allocate = from->kind == DISK_FILE && !from->qcow2 && !volume.sparse;
	if (disk->size_bytes == 0 && !from->qcow2)
		disk->size_bytes = volume.size;
}

/* ---- the target ---- */

/* "/srv/My disk.img" becomes "My_disk". */
static void derive_name(const struct disk_end *from, char out[VOLUME_TITLE_MAX + 1])
{
	say(out, VOLUME_TITLE_MAX + 1, "%s", strrchr(from->path, '/') + 1);
	char *dot = from->kind == DISK_FILE ? strrchr(out, '.') : NULL;
	if (dot != NULL && dot != out &&
	    (strcmp(dot, ".raw") == 0 || strcmp(dot, ".img") == 0 || strcmp(dot, ".qcow2") == 0))
		*dot = '\0';
	volume_name_make_legal(out);
}

static int place_on_storage(const struct engine_view *view, const struct disk_request *request,
                            struct disk_copy *disk, struct step_why *why)
{
	struct disk_end *to = &disk->to;
	struct storage_row storage;
	if (!storage_find(view, request->storage, &storage, NULL))
		return refuse_unknown_storage(view, request->storage, why);
	if (storage_awaits_upgrade(view, &storage, why))
		return -EOPNOTSUPP;
	bool on_stack = storage_has(&storage, CAPABILITY_REPLICATED_GROUP);
	if (on_stack && view_level(view) < STACK_TARGET_LEVEL)
		return REFUSE(-EOPNOTSUPP, "a classic stack can be the target of this command once "
		                           "every member is upgraded: essaim node list --wide");
	*to = (struct disk_end){.kind = storage_driver(&storage)->disk_kind,
	                        .qcow2 = to->qcow2,
	                        .shared = storage.shared,
	                        .on_stack = on_stack};
	COPY_TEXT(to->storage, storage.name);
	COPY_TEXT(to->pool, to->kind == DISK_LVM ? storage.pool : "");
	if (request->name != NULL && !volume_name_legal(request->name))
		return REFUSE(-EINVAL, "'%s' cannot be the name of a volume: choose a shorter name",
		              request->name);
	if (request->name != NULL)
		COPY_TEXT(to->volume, request->name);
	else
		derive_name(&disk->from, to->volume);
	if (!storage_volume_path(&storage, to->volume, to->path, sizeof to->path))
		return REFUSE(-ENAMETOOLONG, "the path of '%s' on '%s' would be too long",
		              to->volume, storage.name);
	if (to->kind == DISK_FILE && to->qcow2) { /* the volume commands work on raw files only */
		say(to->path, sizeof to->path, "%s/%s.qcow2", storage.path, to->volume);
		to->volume[0] = '\0';
	}
	return 0;
}

static int read_format(const char *format, const char *path, bool *out_qcow2, struct step_why *why)
{
	*out_qcow2 = strcmp(format, "qcow2") == 0;
	if (*out_qcow2 || strcmp(format, "raw") == 0)
		return 0;
	return REFUSE(-EOPNOTSUPP,
	              "'%s' cannot be copied as %.20s, only as raw or qcow2: qemu-img convert "
	              "changes the format",
	              path, format);
}

/* A converted file must not pass for its old format: the volume commands take NAME.raw as raw. */
static void rename_converted(const struct engine_view *view, struct disk_end *to)
{
	char path[DISK_PATH_SIZE];
	struct storage_row storage;
	char *dot = strrchr(to->path, '.');
	if (dot == NULL || strcmp(dot, to->qcow2 ? ".raw" : ".qcow2") != 0)
		return;
	say(dot, sizeof to->path - (size_t)(dot - to->path), "%s", to->qcow2 ? ".qcow2" : ".raw");
	derive_name(to, to->volume);
	if (!storage_find(view, to->storage, &storage, NULL) ||
	    !storage_volume_path(&storage, to->volume, path, sizeof path) ||
	    strcmp(path, to->path) != 0)
		to->volume[0] = '\0';
}

/* Outside of the declared storages, a copy with a new name lies beside its source. */
static int place_beside(const char *name, struct disk_end *to, struct step_why *why)
{
	char *file = strrchr(to->path, '/') + 1;
	const char *suffix = to->kind != DISK_FILE ? "" : to->qcow2 ? ".qcow2" : ".raw";
	size_t room = sizeof to->path - DISK_KEPT_SUFFIX_MAX - (size_t)(file - to->path);
	if (strlen(name) + strlen(suffix) >= room)
		return REFUSE(-ENAMETOOLONG, "the path of '%s' would be too long", name);
	say(file, room, "%s%s", name, suffix);
	return 0;
}

/* A folder may be a link on one host and not on the other. A declared storage is on both. */
static void follow_written_folder(const struct disk_request *request, struct disk_end *to)
{
	const char *written = request->written_path;
	if (written != NULL && written[0] == '/' && !disk_path_is_device(written) &&
	    to->storage[0] == '\0' && strlen(written) + DISK_KEPT_SUFFIX_MAX < DISK_PATH_SIZE &&
	    strcmp(strrchr(written, '/'), strrchr(to->path, '/')) == 0)
		COPY_TEXT(to->path, written);
}

static int choose_target(const struct engine_view *view, const struct disk_request *request,
                         struct disk_copy *disk, struct step_why *why)
{
	struct disk_end *to = &disk->to;
	*to = disk->from;
	int status = request->to_format != NULL
	                 ? read_format(request->to_format, request->path, &to->qcow2, why)
	                 : 0;
	if (status < 0)
		return status;
	if (request->storage != NULL)
		status = place_on_storage(view, request, disk, why);
	else if (to->kind == DISK_DEVICE)
		return REFUSE(-EINVAL,
		              "the device '%s' cannot be created on the target: choose a storage "
		              "with --storage",
		              to->path);
	else if (request->name != NULL)
		status = place_beside(request->name, to, why);
	else if (to->kind == DISK_FILE)
		follow_written_folder(request, to);
	if (request->storage == NULL && to->kind == DISK_FILE && to->qcow2 != disk->from.qcow2)
		rename_converted(view, to);
	if (status == 0 && to->kind != DISK_FILE && to->qcow2 && request->to_format != NULL)
		return REFUSE(-EINVAL,
		              "'%s' is a block device, which gets a raw disk: leave out --format",
		              to->path);
	to->qcow2 = to->qcow2 && to->kind == DISK_FILE;
	disk->allocate = disk->allocate && to->kind == DISK_FILE && !to->qcow2;
	return status;
}

/* A guest's disk keeps its name, unless another volume has that on the target. */
static int avoid_clash(const struct engine_view *view, const struct disk_list *list,
                       struct disk_request request, struct disk_copy *disk, struct step_why *why)
{
	char name[VOLUME_TITLE_MAX + 1];
	struct volume_row other;
	if (request.name != NULL ||
	    !volume_find(view, disk->to.storage, disk->to.volume,
	                 disk->to.shared ? 0 : list->target, &other, NULL) ||
	    strcmp(other.tag, disk->from.tag) == 0)
		return 0;
	volume_name_choose(view, other.storage, other.name, name);
	request.storage = other.storage;
	request.name = name;
	return choose_target(view, &request, disk, why);
}

int disks_add(const struct engine_view *view, struct disk_list *list,
              const struct disk_request *request, struct step_why *why)
{
	struct disk_copy disk = {0};
	if (list->count == DISKS_MAX)
		return REFUSE(-E2BIG, "one operation copies at most %d disks", DISKS_MAX);
	if (!disk_source_is_legal(request->path) ||
	    strlen(request->path) + DISK_KEPT_SUFFIX_MAX >= DISK_PATH_SIZE)
		return REFUSE(-ENAMETOOLONG, "'%s' must be an absolute path of at most %d bytes",
		              request->path, DISK_PATH_SIZE - 1 - DISK_KEPT_SUFFIX_MAX);
	int status = read_format(request->format, request->path, &disk.from.qcow2, why);
	if (status < 0)
		return status;
	disks_describe_source(view, list->source, request->path, &disk);
	if (list->move && disk.from.kind == DISK_LVM &&
	    strlen(disk.from.path) - strlen("/dev//") + DISK_KEPT_SUFFIX_MAX > LVM_NAMES_MAX)
		return REFUSE(-ENAMETOOLONG,
		              "'%s' is too long to be kept under another name: rename it first",
		              disk.from.path);
	disk.id = list->move ? disk.id : 0;
	status = choose_target(view, request, &disk, why);
	if (status == 0)
		status = avoid_clash(view, list, *request, &disk, why);
	if (status < 0)
		return status;
	if (list->source == list->target && strcmp(disk.from.path, disk.to.path) == 0)
		return REFUSE(-EEXIST, "%s is already there: essaim storage list", disk.from.path);
	for (uint32_t i = 0; i < list->count; i++) {
		if (strcmp(list->disks[i].to.path, disk.to.path) == 0)
			return REFUSE(-EEXIST,
			              "'%s' and '%s' would both become '%s': rename one of them",
			              list->disks[i].from.path, disk.from.path, disk.to.path);
	}
	list->disks[list->count++] = disk;
	return 0;
}

int disks_adopt(const struct engine_view *view, struct disk_list *list, const char *source,
                uint64_t size_bytes, struct step_why *why)
{
	struct disk_copy disk = {.adopts = true};
	struct storage_row storage;
	if (!disk_storage_of(view, list->source, source, &storage) || !storage_is_pooled(&storage))
		return 0;
	disks_describe_source(view, list->source, source, &disk);
	if (disk.from.volume[0] != '\0')
		return 0;
	const struct disk_request request = {.storage = storage.name,
	                                     .name = disk_file_name(source)};
	int status = place_on_storage(view, &request, &disk, why);
	if (status == 0 && list->count == DISKS_MAX)
		return REFUSE(-E2BIG, "one operation copies at most %d disks", DISKS_MAX);
	disk.id = 0;
	disk.size_bytes = size_bytes;
	if (status == 0)
		list->disks[list->count++] = disk;
	return status;
}

static bool last_target_is_taken(const struct plan_context *context, const struct disk_list *list)
{
	const struct disk_end *to = &list->disks[list->count - 1].to;
	struct bytes answer;
	return to->storage[0] == '\0' &&
	       (path_is_mentioned(context->view, to->path) ||
	        (preflight_identify(context, list->target, to->path, &answer) == 0 &&
	         answer.size > 0));
}

int disks_add_free(const struct plan_context *context, struct disk_list *list,
                   const struct disk_request *request, struct step_why *why)
{
	char name[VOLUME_TITLE_MAX + 1];
	struct disk_request numbered = *request;
	numbered.name = name;
	int status = disks_add(context->view, list, request, why);
	for (unsigned number = 2;
	     number <= NAME_ATTEMPTS &&
	     (status == -EEXIST || (status == 0 && last_target_is_taken(context, list)));
	     number++) {
		list->count -= status == 0;
		say(name, sizeof name, "%s-%u", request->name, number);
		status = disks_add(context->view, list, &numbered, why);
	}
	return status;
}

/* ---- the plan ---- */

static int read_options(const struct arguments *arguments, struct disk_list *list,
                        struct step_why *why)
{
	const char *rate = arguments_get(arguments, "limit_rate"),
		   *retry = arguments_get(arguments, "retry_for");
	duration patience = RETRY_DEFAULT;
	struct error error;
	char size[64];
	if (retry != NULL && duration_parse(retry, &patience, &error) < 0)
		return REFUSE(-EINVAL, "--retry-for: %s", error.text);
	list->retry_seconds = (uint64_t)(patience / SECOND);
	if (rate == NULL || strcmp(rate, "0") == 0)
		return 0;
	size_t length = strlen(rate);
	say(size, sizeof size, "%.*s",
	    (int)(length > 2 && strcmp(rate + length - 2, "/s") == 0 ? length - 2 : length), rate);
	if (size_parse(size, &list->rate_bytes, &error) < 0 || list->rate_bytes < RATE_MIN ||
	    list->rate_bytes > RATE_MAX)
		return REFUSE(-EINVAL,
		              "'%.40s' is not a rate: --limit-rate takes bytes per second from 64K "
		              "to 1T, such as 50M",
		              rate);
	return 0;
}

/* LVM serializes the changes on one host, so only a shared group needs the lock of volume_plan. */
static bool lock_group(const struct disk_end *end, struct lock_list *locks)
{
	char lock[NAME_MAX_SIZE + VOLUME_NAME_MAX + 32];
	struct lvm_name name;
	const char *held;
	bool waits;
	if (end->kind != DISK_LVM || !end->shared || !lvm_name_from_path(end->path, &name))
		return true;
	say(lock, sizeof lock, "volume group %s of %s", name.group, end->storage);
	for (uint32_t cursor = 0; locks_next(locks, &cursor, &waits, &held);) {
		if (strcmp(held, lock) == 0)
			return true;
	}
	return locks_add(locks, true, lock);
}

bool disks_lock_groups(const struct disk_list *list, bool targets, struct lock_list *locks)
{
	for (uint32_t i = 0; i < list->count; i++) {
		if (!lock_group(targets ? &list->disks[i].to : &list->disks[i].from, locks))
			return false;
	}
	return true;
}

int disks_plan(const struct plan_context *context, struct disk_list *list,
               struct operation_plan *out, struct step_why *why)
{
	int status = read_options(context->arguments, list, why);
	if (status == 0)
		status = disks_check_targets(context->view, list, NULL, why);
	if (status < 0)
		return status;
	size_t size =
	    disk_list_encode(list, (char *)out->blob, DISK_LIST_TEXT_MAX - DISK_LIST_GROWTH);
	if (size == 0 || !disks_lock_groups(list, true, &out->locks) ||
	    (list->move && !disks_lock_groups(list, false, &out->locks)))
		return REFUSE(-ENAMETOOLONG,
		              "the names of the disks are too long together, or are not UTF-8");
	out->blob[size] = '\0';
	out->blob_size = (uint32_t)size + 1;
	return 0;
}
