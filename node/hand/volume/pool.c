#include "node/hand/volume/pool.h"

#include <stdio.h>
#include <string.h>

#include "actions/engine/verb.h"
#include "actions/storage/disk_kept.h"

#define TAG_HASH_DIGITS 16

/* ---- any volume ---- */

/* etc/essaim-owns-zvol recognizes this form too. */
bool pool_is_tag(const char *name)
{
	int end = 0, hash = 0;
	sscanf(name, "essaim-%*[0-9]-%n%*[0-9a-f]%n", &hash, &end);
	return end - hash == TAG_HASH_DIGITS &&
	       name[(size_t)end + strspn(name + end, ".-0123456789")] == '\0';
}

void pool_place_of(const char *source, char out[DISK_KEPT_PATH_SIZE])
{
	folder_of(source, out);
	out[strlen(out) - 1] = '\0';
}

struct pool_volume pool_require(const char *source, const char *tag)
{
	struct pool_volume volume = pool_kind_of(source)->look(source);
	if (!volume.exists)
		fail_with(CAUSE_EXIT(CAUSE_MISSING), "%s is missing", source);
	if (tag[0] != '\0' && strcmp(volume.tag, tag) != 0)
		fail_with(CAUSE_EXIT(CAUSE_EXISTS), NOT_RECORDED, source, tag);
	return volume;
}

void pool_require_deletable(const char *source)
{
	pool_kind_of(source)->require_own_snapshots(source);
	pool_kind_of(source)->require_unused(source);
}

bool pool_is_half_removed(const char *source)
{
	const struct pool_kind *kind = pool_kind_of(source);
	return kind->is_half_removed != NULL && kind->is_half_removed(source);
}

void pool_inspect(const struct disk_list *list, struct disk_copy *disk)
{
	const char *source = disk->from.path;
	const struct pool_kind *kind = pool_kind_of(source);
	if (disk->from.qcow2)
		fail("'%s' holds a qcow2 image, but essaim copies only raw disks from a pool",
		     source);
	disk->size_bytes = pool_require(source, disk->from.tag).size_bytes;
	if (list->move && disk->from.kind == DISK_POOLED)
		kind->require_own_snapshots(source);
	if (!source_may_be_used(list, disk) && !disk->shares)
		kind->require_unused(source);
	else if (!source_may_be_used(list, disk))
		require_no_writer(source);
	disk->data_bytes = kind->data_bytes(source);
}

static bool exists(const char *source)
{
	return pool_kind_of(source)->look(source).exists;
}

static bool lacks_tag(const char *source, const char *tag)
{
	struct pool_volume volume = pool_kind_of(source)->look(source);
	return volume.exists && strcmp(volume.tag, tag) != 0;
}

static bool require_deletable(const char *source)
{
	bool found = exists(source);
	if (found)
		pool_require_deletable(source);
	return found || pool_is_half_removed(source);
}

/* A repair or an undo does not know which operation's tag the volume has. */
static void rename_volume(const char *source, const char *new_source)
{
	if (pool_require(source, "").tag[0] == '\0')
		fail_with(CAUSE_EXIT(CAUSE_EXISTS), POOL_NO_TAG, source);
	pool_kind_of(source)->require_unused(source);
	pool_kind_of(source)->rename(source, new_source);
	pool_kind_of(source)->await(new_source);
}

static void remove_volume(const char *source)
{
	pool_kind_of(source)->remove(source);
}

static void activate(const struct disk_end *end, bool anew)
{
	pool_kind_of(end->path)->await(end->path);
}

static struct space space(const struct disk_end *end)
{
	char place[DISK_KEPT_PATH_SIZE];
	pool_place_of(end->path, place);
	return pool_kind_of(end->path)->space(place);
}

/* ---- targets ---- */

static const struct pool_kind *kind_of(const struct new_disk *t)
{
	return pool_kind_of(t->end->path);
}

static void staged_name(const struct new_disk *t, char out[DISK_KEPT_PATH_SIZE])
{
	say(out, DISK_KEPT_PATH_SIZE, "%s%s.new", t->folder, t->tag);
}

static bool is_published(const struct new_disk *t)
{
	return strcmp(kind_of(t)->look(t->end->path).tag, t->tag) == 0;
}

/* Returns whether this operation has published it already. */
static bool require_name(const struct new_disk *t)
{
	struct pool_volume volume = kind_of(t)->look(t->end->path);
	if (volume.exists && strcmp(volume.tag, t->tag) != 0)
		target_fail_taken(t);
	return volume.exists;
}

static void require_adoptable(const struct new_disk *t)
{
	struct pool_volume volume = pool_require(t->end->path, "");
	if (volume.tag[0] != '\0' && strcmp(volume.tag, t->tag) != 0)
		fail_with(CAUSE_EXIT(CAUSE_IN_USE),
		          "'%s' has the tag %s, so this or another cluster may need it: leave out "
		          "--in-place to copy it",
		          t->end->path, volume.tag);
	if (kind_of(t)->require_adoptable != NULL)
		kind_of(t)->require_adoptable(t->end->path);
}

static void create(const struct new_disk *t)
{
	char staged[DISK_KEPT_PATH_SIZE];
	staged_name(t, staged);
	if (t->disk->adopts)
		require_adoptable(t);
	if (t->disk->adopts || require_name(t))
		return;
	target_require_space(t);
	if (exists(staged))
		kind_of(t)->set_tag(staged, t->tag);
	else
		kind_of(t)->create(staged, disk_whole_sectors(t->disk->size_bytes), t->tag);
	if (t->list->live && kind_of(t)->look(staged).size_bytes != t->disk->size_bytes)
		fail(
		    "the pool rounds '%s' up to whole blocks, but a running guest's disk must keep "
		    "its size: use --offline",
		    t->end->path);
}

static void find(const struct new_disk *t, char out[DISK_KEPT_PATH_SIZE])
{
	staged_name(t, out);
	if (!exists(out)) {
		pool_require(t->end->path, t->tag);
		say(out, DISK_KEPT_PATH_SIZE, "%s", t->end->path);
	}
	kind_of(t)->await(out);
}

static void discard(const struct new_disk *t)
{
	char staged[DISK_KEPT_PATH_SIZE], place[DISK_KEPT_PATH_SIZE];
	staged_name(t, staged);
	if (t->disk->adopts) {
		if (is_published(t))
			kind_of(t)->set_tag(t->end->path, NULL);
		return;
	}
	if (exists(staged) || pool_is_half_removed(staged))
		kind_of(t)->remove(staged);
	if (is_published(t)) {
		kind_of(t)->require_unused(t->end->path);
		/* Only the staged name would prove that a half-removed volume is ours. */
		bool renames = kind_of(t)->is_half_removed != NULL;
		if (renames)
			kind_of(t)->rename(t->end->path, staged);
		kind_of(t)->remove(renames ? staged : t->end->path);
	}
	if (t->disk->shares && t->disk->from.kind == DISK_POOLED) {
		kind_of(t)->drop_snapshot(t->disk->from.path, t->tag);
	} else if (t->disk->shares) { /* The list names a DRBD volume, and not the zvol beneath. */
		pool_place_of(t->end->path, place);
		zvol_drop_snapshots(place, t->tag);
	}
}

static void require_snapshot_space(const struct new_disk *t)
{
	uint64_t needed = 0;
	for (const struct disk_copy *disk = t->list->disks; disk <= t->disk; disk++) {
		if (disk == t->disk ||
		    (disk->shares && strncmp(disk->from.path, t->folder, strlen(t->folder)) == 0))
			needed += kind_of(t)->require_snapshot_space(disk->from.path, needed);
	}
}

static struct sharing prepare_sharing(const struct new_disk *t)
{
	discard(t);
	require_name(t);
	target_require_space(t);
	if (kind_of(t)->require_snapshot_space != NULL)
		require_snapshot_space(t);
	return (struct sharing){0};
}

/* The clone is made after the guest has resumed. */
static void share(const struct new_disk *t, struct sharing prepared)
{
	kind_of(t)->take_snapshot(t->disk->from.path, t->tag);
}

static void publish(const struct new_disk *t)
{
	char staged[DISK_KEPT_PATH_SIZE];
	const struct pool_kind *kind = kind_of(t);
	staged_name(t, staged);
	if (t->disk->adopts) {
		require_adoptable(t);
		kind->set_tag(t->end->path, t->tag);
	} else if (!require_name(t)) {
		if (t->disk->shares && exists(staged))
			kind->remove(staged); /* It may be incomplete. */
		if (t->disk->shares)
			kind->clone(t->disk->from.path, t->tag, staged);
		if (t->disk->shares && !is_snapshot(t->list) && kind->limit_depth != NULL)
			kind->limit_depth(staged);
		kind->rename(staged, t->end->path);
	}
	if (t->disk->shares)
		kind->drop_snapshot(t->disk->from.path, t->tag);
	kind->await(t->end->path);
}

static void release(const struct new_disk *t)
{
	if (!t->disk->adopts || kind_of(t)->hide_contents == NULL)
		return;
	kind_of(t)->hide_contents(t->end->path);
	kind_of(t)->await(t->end->path);
}

const struct volume_driver pooled_driver = {
    .create = create,
    .prepare_sharing = prepare_sharing,
    .share = share,
    .find = find,
    .publish = publish,
    .is_published = is_published,
    .release = release,
    .discard = discard,
    .space = space,
    .activate = activate,
    .deactivate = skip_deactivation,
    .exists = exists,
    .lacks_tag = lacks_tag,
    .rename = rename_volume,
    .require_deletable = require_deletable,
    .remove = remove_volume,
};
