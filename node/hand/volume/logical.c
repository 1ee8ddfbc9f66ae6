/*
 * logical.c: logical volumes, through essaim-lvm, which hides DRBD's disks from LVM.
 * A target is this operation's if it has its tag. That of a stream is named after the tag until it
 * is complete.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "actions/storage/disk_kept.h"
#include "actions/storage/lvm.h"
#include "actions/storage/storage_reported.h"
#include "node/hand/common/child.h"
#include "node/hand/common/lvcreate.h"
#include "node/hand/volume/volume.h"

#define CLOSE_WAIT_S 5 /* about as long as lvremove waits */

static struct command_line command;

static void run_command(void)
{
	const char *words[COMMAND_WORDS_MAX + 2] = {helper_path("essaim-lvm")};
	memcpy(words + 1, command.words, command.word_count * sizeof words[0]);
	run_tool(words);
}

static struct lvm_name name_of(const char *path)
{
	struct lvm_name name;
	if (!lvm_name_from_path(path, &name))
		fail("'%s' is not the path of a logical volume", path);
	return name;
}

static const char *field(const json_t *row, const char *name)
{
	const char *text = json_string_value(json_object_get(row, name));
	if (text == NULL)
		fail("LVM's report lacks the field %s", name);
	return text;
}

static struct logical_volume look(const char *group, const char *name, const char *tag)
{
	struct logical_volume found = {0};
	json_t *report = run_tool_for_json(
	    WORDS(helper_path("essaim-lvm"), "lvs", "--reportformat", "json", "--units", "b",
	          "--nosuffix", "-o",
	          "lv_name,lv_attr,lv_tags,origin,lv_size,data_percent,metadata_percent", group));
	const json_t *rows =
	    json_object_get(json_array_get(json_object_get(report, "report"), 0), "lv");
	if (!json_is_array(rows))
		fail("LVM's report on '%s' lists no volumes", group);
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);
		const char *attributes = field(row, "lv_attr"),
			   *percent = field(row, "data_percent");
		bool thin = attributes[0] == 'V' || attributes[0] == 't';
		found.has_snapshots |= !thin && strcmp(field(row, "origin"), name) == 0;
		if (strcmp(field(row, "lv_name"), name) != 0)
			continue;
		found.exists = true;
		found.tagged = lvm_tags_include(field(row, "lv_tags"), tag);
		found.open = strlen(attributes) > 5 && attributes[5] == 'o';
		found.zeroes = strlen(attributes) > 7 && attributes[7] == 'z';
		found.size_bytes = found.data_bytes = strtoull(field(row, "lv_size"), NULL, 10);
		if (attributes[0] == 't')
			found.metadata_percent = strtod(field(row, "metadata_percent"), NULL);
		if (thin && percent[0] != '\0')
			found.data_bytes =
			    (uint64_t)((double)found.size_bytes * strtod(percent, NULL) / 100);
	}
	json_decref(report);
	return found;
}

struct logical_volume logical_look(const char *path, const char *tag)
{
	struct lvm_name name = name_of(path);
	return look(name.group, name.volume, tag);
}

struct logical_volume logical_pool(const struct disk_end *end)
{
	return look(name_of(end->path).group, end->pool, "");
}

static void logical_create(const struct disk_end *end, uint64_t size_bytes, const char *tag)
{
	struct lvm_name name = name_of(end->path);
	struct lvm_create create = {
	    .group = name.group,
	    .name = name.volume,
	    .pool = end->pool[0] != '\0' ? end->pool : NULL,
	    .bytes = disk_whole_sectors(size_bytes),
	    .tag = tag,
	    .no_autoactivation = end->shared,
	};
	lvm_create_call(&create, &command);
	run_command();
}

static void logical_activate(const struct disk_end *end, bool anew)
{
	char title[sizeof(struct lvm_name)];
	if (!anew && access(end->path, F_OK) == 0)
		return;
	struct lvm_name name = name_of(end->path);
	snprintf(title, sizeof title, "%s/%s", name.group, name.volume);
	run_tool(WORDS(helper_path("essaim-lvm"), "activate", title));
}

static void logical_deactivate(const char *path)
{
	struct lvm_name name = name_of(path);
	lvm_activate_call(name.group, name.volume, false, &command);
	run_command();
}

static void logical_rename(const char *path, const char *new_path)
{
	struct lvm_name name = name_of(path), new_name = name_of(new_path);
	lvm_rename_call(name.group, name.volume, new_name.volume, &command);
	run_command();
}

static void logical_remove(const char *path)
{
	struct lvm_name name = name_of(path);
	lvm_remove_call(name.group, name.volume, &command);
	run_command();
}

/* udev opens a logical volume briefly after each change. */
static void require_closed(const char *path)
{
	for (int waited = 0; logical_look(path, "").open; waited++) {
		if (waited == CLOSE_WAIT_S)
			fail_with(CAUSE_EXIT(CAUSE_IN_USE),
			          "'%s' is in use: check with fuser and lsblk on its node", path);
		sleep(1);
	}
}

void logical_inspect(const struct disk_list *list, struct disk_copy *disk)
{
	const struct disk_end *from = &disk->from;
	if (!disk->shares)
		logical_activate(from, from->shared && !list->live);
	struct logical_volume volume = logical_look(from->path, from->tag);
	if (!volume.exists)
		fail_with(CAUSE_EXIT(CAUSE_MISSING), "%s is missing", from->path);
	if (volume.open && !source_may_be_used(list, disk))
		require_closed(from->path);
	if (from->tag[0] != '\0' && !volume.tagged)
		fail_with(CAUSE_EXIT(CAUSE_EXISTS), NOT_RECORDED, from->path, from->tag);
	if (list->move && volume.has_snapshots)
		fail("'%s' has snapshots, which cannot be moved: remove them first (essaim volume "
		     "list)",
		     from->path);
	disk->size_bytes = volume.size_bytes;
	disk->data_bytes = volume.data_bytes;
}

static bool exists(const char *path)
{
	return logical_look(path, "").exists;
}

static bool lacks_tag(const char *path, const char *tag)
{
	struct logical_volume volume = logical_look(path, tag);
	return volume.exists && !volume.tagged;
}

static bool require_deletable(const char *path)
{
	struct logical_volume volume = logical_look(path, "");
	if (volume.has_snapshots)
		fail("'%s' has snapshots, which would be deleted with it: lvs lists them", path);
	if (volume.open)
		require_closed(path);
	return volume.exists;
}

static struct space space(const struct disk_end *end)
{
	if (end->pool[0] == '\0')
		return UNLIMITED_SPACE;
	struct logical_volume pool = logical_pool(end);
	return (struct space){pool.size_bytes - pool.data_bytes, disks_headroom(pool.size_bytes)};
}

/* ---- targets ---- */

static struct disk_end as_created(const struct new_disk *t)
{
	struct disk_end end = *t->end;
	if (t->list->stream_bytes > 0)
		say(end.path, sizeof end.path, "%s%s", t->folder, t->tag);
	return end;
}

static bool is_staged(const struct new_disk *t)
{
	return t->list->stream_bytes > 0 && logical_look(as_created(t).path, t->tag).tagged;
}

static bool is_published(const struct new_disk *t)
{
	return logical_look(t->end->path, t->tag).tagged;
}

static void create(const struct new_disk *t)
{
	const struct disk_end created = as_created(t);
	struct logical_volume volume = logical_look(t->end->path, t->tag);
	if (volume.exists && !volume.tagged)
		target_fail_taken(t);
	if (!volume.exists && !is_staged(t))
		logical_create(&created, t->disk->size_bytes, t->tag);
	logical_activate(&created, false);
	if (t->end->pool[0] != '\0') /* a pool reports its use only once it is active */
		target_require_space(t);
	if (t->list->live && logical_look(t->end->path, t->tag).size_bytes != t->disk->size_bytes)
		fail("LVM rounds '%s' up to whole extents, but a running guest's disk must keep "
		     "its size: use --offline",
		     t->end->path);
}

static void find(const struct new_disk *t, char out[DISK_KEPT_PATH_SIZE])
{
	const struct disk_end created = as_created(t);
	if (!logical_look(created.path, t->tag).tagged)
		fail("'%s' is no longer the volume that this operation created", created.path);
	logical_activate(&created, false);
	say(out, DISK_KEPT_PATH_SIZE, "%s", created.path);
}

static void publish(const struct new_disk *t)
{
	if (is_staged(t))
		logical_rename(as_created(t).path, t->end->path);
}

static void discard(const struct new_disk *t)
{
	if (is_staged(t))
		logical_remove(as_created(t).path);
	if (is_published(t))
		logical_remove(t->end->path);
}

/* ---- thin snapshots ---- */

/* A clone only needs the headroom of a copy. A pool reports its use once it is active. */
static void require_pool_room(const struct new_disk *t)
{
	struct logical_volume pool = logical_pool(t->end);
	if (pool.metadata_percent == 0) {
		logical_activate(&t->disk->from, false);
		pool = logical_pool(t->end);
	}
	double percent = 100.0 * (double)pool.data_bytes / (double)pool.size_bytes;
	if (pool.metadata_percent >= POOL_NEARLY_FULL ||
	    (is_snapshot(t->list) && percent >= POOL_NEARLY_FULL) ||
	    (pool.size_bytes - pool.data_bytes < disks_headroom(pool.size_bytes) &&
	     !kept_return_needs_no_space(t->list)))
		fail(POOL_FULL_TEXT, t->end->pool, (int)percent, (int)pool.metadata_percent);
}

static void await_lvcreate(struct sharing started)
{
	char reason[400] = "";
	if (child_wait(started.child) != 0)
		fail("lvcreate failed: %s", pread(started.out, reason, sizeof reason - 1, 0) > 0
		                                ? reason + strspn(reason, " ")
		                                : "it gave no reason");
	close(started.in);
	close(started.out);
}

static struct sharing prepare_sharing(const struct new_disk *t)
{
	char ready;
	int gate[2];
	const struct lvm_name from = name_of(t->disk->from.path), to = name_of(t->end->path);
	struct logical_volume earlier = logical_look(t->end->path, t->tag);
	if (earlier.exists && !earlier.tagged)
		target_fail_taken(t);
	if (earlier.exists)
		logical_remove(t->end->path);
	require_pool_room(t);
	int output = memfd_create("lvcreate", MFD_CLOEXEC);
	if (output < 0 || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, gate) != 0)
		fail_errno("run", "lvcreate");
	const struct lvm_create create = {.group = from.group,
	                                  .name = to.volume,
	                                  .origin = from.volume,
	                                  .thin = true,
	                                  .kept = is_snapshot(t->list),
	                                  .writable = !is_snapshot(t->list),
	                                  .tag = t->tag};
	const char **words = lvcreate_words(helper_path("essaim-lvm"), &create);
	words[1] = "lvcreate-when-told";
	const struct sharing started = {gate[0], output,
	                                child_start(words, CHILD_FILES(gate[1], -1, output))};
	close(gate[1]);
	if (read(gate[0], &ready, 1) != 1)
		await_lvcreate(started);
	return started;
}

static void share(const struct new_disk *t, struct sharing prepared)
{
	send(prepared.in, "+", 1, MSG_NOSIGNAL);
	await_lvcreate(prepared);
	if (!is_snapshot(t->list))
		logical_activate(t->end, false);
}

const struct volume_driver logical_driver = {
    .create = create,
    .prepare_sharing = prepare_sharing,
    .share = share,
    .find = find,
    .publish = publish,
    .is_published = is_published,
    .release = skip_target,
    .discard = discard,
    .space = space,
    .activate = logical_activate,
    .deactivate = logical_deactivate,
    .exists = exists,
    .lacks_tag = lacks_tag,
    .rename = logical_rename,
    .require_deletable = require_deletable,
    .remove = logical_remove,
};
