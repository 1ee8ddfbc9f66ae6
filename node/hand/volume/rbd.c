/*
 * rbd.c: images of Ceph (pool.h). The tag is an entry of the image's metadata.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "actions/programs.h"
#include "node/hand/ceph/client.h"
#include "node/hand/restic/launcher.h"
#include "node/hand/volume/pool.h"
#include "proto/records/inventory.h"
#include "proto/text/text.h"

#define SPEC_SIZE (DISK_KEPT_PATH_SIZE + VOLUME_TAG_MAX + 2)
#define EXAMINE_EVERY_S 45
#define DEPTH_MAX 8 /* Each ancestor slows reads down, and the kernel refuses more than 16. */
#define OBJECT_BYTES (4U << 20) /* of an image, by default */

#define RBD(source, ...) (&(struct ceph_command){source, CEPH_WORDS("rbd", __VA_ARGS__)})
#define SLOW_RBD(source, ...)                                                                      \
	(&(struct ceph_command){source, CEPH_WORDS("rbd", __VA_ARGS__), .slow = true})

static bool has_changed_something;

void rbd_check(int error)
{
	if (error != 0)
		fail_with(has_changed_something ? COPY_FAILED : LVM_NOT_RUN, "%s", ceph_reason());
}

static json_t *ask(const struct ceph_command *command)
{
	json_t *answer = NULL;
	rbd_check(ceph_run(command, &answer));
	return answer;
}

/* A change that times out may still happen, so it gets more time than a question. */
static int try_change(struct ceph_command *command)
{
	has_changed_something = command->slow = true;
	return ceph_run(command, NULL);
}

static void change(struct ceph_command *command)
{
	rbd_check(try_change(command));
}

static const char *text_at(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));
	return text != NULL ? text : "";
}

static uint64_t number_at(const json_t *object, const char *key)
{
	return (uint64_t)json_integer_value(json_object_get(object, key));
}

/* ---- the pool ---- */

/* The size is 0 if Ceph does not know it, as when it has no manager. */
static int measure(const char *place, uint64_t *out_size, uint64_t *out_free)
{
	json_t *report = NULL;
	const struct ceph_command command = {place,
	                                     CEPH_WORDS("ceph", "df", "detail", "--format=json")};
	int error = ceph_run(&command, &report);
	const json_t *pools = json_object_get(report, "pools");
	*out_size = *out_free = 0;
	for (size_t i = 0; i < json_array_size(pools); i++) {
		const json_t *pool = json_array_get(pools, i),
			     *use = json_object_get(pool, "stats");
		uint64_t stored = number_at(use, "stored"), quota = number_at(use, "quota_bytes");
		if (strcmp(text_at(pool, "name"), CEPH_SPEC(place)) != 0)
			continue;
		*out_free = number_at(use, "max_avail");
		if (quota != 0 && stored + *out_free > quota)
			*out_free = quota > stored ? quota - stored : 0;
		uint64_t objects = number_at(use, "objects"),
			 most = number_at(use, "quota_objects");
		if (most != 0 && objects + *out_free / OBJECT_BYTES >= most)
			*out_free = most > objects ? (most - objects) * OBJECT_BYTES : 0;
		*out_size = stored + *out_free;
	}
	json_decref(report);
	return error;
}

static struct space space(const char *place)
{
	uint64_t size, left;
	rbd_check(measure(place, &size, &left));
	return size == 0 ? UNLIMITED_SPACE : (struct space){left, disks_headroom(size)};
}

/* Ceph checks the right before it looks for the object, which does not exist. */
static bool may_not_write(const char *place)
{
	const struct ceph_command command = {
	    place, CEPH_WORDS("rados", "--pool", CEPH_SPEC(place), "rm", "essaim.absent")};
	return ceph_run(&command, NULL) == EACCES;
}

/* `ceph` takes much longer to start than `rbd`, so a good result is kept. False: it may not write.
 */
static bool examine(const char *place, uint64_t *out_size, uint64_t *out_free)
{
	char path[SPEC_SIZE];
	struct stat file;
	say(path, sizeof path, RESTIC_FOLDER "/space-%s", CEPH_SPEC(place));
	bool recent = stat(path, &file) == 0 && labs(time(NULL) - file.st_mtime) < EXAMINE_EVERY_S;
	json_t *kept = recent ? json_load_file(path, 0, NULL) : NULL;
	*out_size = number_at(kept, "size");
	*out_free = number_at(kept, "free");
	json_decref(kept);
	if (*out_free > 0)
		return true;
	measure(place, out_size, out_free);
	if ((*out_size == 0 || *out_free > 0) && may_not_write(place))
		return false;
	kept =
	    json_pack("{s:I, s:I}", "size", (json_int_t)*out_size, "free", (json_int_t)*out_free);
	json_dump_file(kept, path, 0);
	json_decref(kept);
	return true;
}

static int probe(const char *place)
{
	json_t *names = NULL;
	uint64_t size, left;
	int error = ceph_run(RBD(place, "ls", "--format=json", CEPH_SPEC(place)), &names);
	if (error == ENOPKG || error == EACCES) {
		printf("mounted no\n%s", error == ENOPKG ? "health " DIR_NO_TOOL "\n" : "");
		return FILE_DONE;
	}
	if (error != 0 || !json_is_array(names))
		fail_with(error == ETIMEDOUT ? FILE_STALE
		          : error == ENXIO   ? FILE_MISSING
		                             : FILE_FAILED,
		          "%s", ceph_reason());
	if (!examine(place, &size, &left)) {
		json_decref(names);
		puts("mounted no");
		return FILE_DONE;
	}
	printf("mounted yes\nsize %llu\nfree %llu\nwritable yes\n", (unsigned long long)size,
	       (unsigned long long)left);
	for (size_t i = 0; i < json_array_size(names); i++) {
		const char *name = json_string_value(json_array_get(names, i));
		if (name != NULL && program_volume_name(name))
			printf("volume %s\n", name);
	}
	puts("listed yes");
	json_decref(names);
	return FILE_DONE;
}

void rbd_verify(const char *place)
{
	char object[40];
	const char *pool = CEPH_SPEC(place);
	const struct ceph_command create = {place,
	                                    CEPH_WORDS("rados", "--pool", pool, "create", object)},
				  remove = {place,
	                                    CEPH_WORDS("rados", "--pool", pool, "rm", object)};
	say(object, sizeof object, "essaim.check.%08x", arc4random());
	json_decref(ask(RBD(place, "ls", "--format=json", pool)));
	rbd_check(ceph_run(&create, NULL));
	rbd_check(ceph_run(&remove, NULL));
	if (ceph_check_blocklisting(place) != 0)
		fail("%s", ceph_reason());
}

/* ---- reading ---- */

static struct pool_volume look(const char *source)
{
	json_t *info = NULL;
	int error = ceph_image_info(source, &info);
	if (error == ENOENT)
		return (struct pool_volume){0};
	rbd_check(error);
	struct pool_volume volume = {.exists = true,
	                             .size_bytes = number_at(info, "size"),
	                             .id = text_hash(text_at(info, "id"), 0) >> 1};
	rbd_check(ceph_image_tag(source, info, volume.tag, sizeof volume.tag));
	json_decref(info);
	return volume;
}

/* Ceph lists it until the removal is complete, and `rbd ls -l` fails for the whole pool. */
static bool is_half_removed(const char *source)
{
	char place[DISK_KEPT_PATH_SIZE];
	bool listed = false;
	pool_place_of(source, place);
	json_t *names = ask(RBD(place, "ls", "--format=json", CEPH_SPEC(place)));
	for (size_t i = 0; i < json_array_size(names); i++) {
		const char *name = json_string_value(json_array_get(names, i));
		listed |= name != NULL && strcmp(name, source + strlen(place) + 1) == 0;
	}
	json_decref(names);
	return listed && ceph_image_info(source, NULL) == ENOENT;
}

static void require_adoptable(const char *source)
{
	json_t *info = NULL;
	bool has_layering = false;
	rbd_check(ceph_image_info(source, &info));
	const json_t *features = json_object_get(info, "features");
	for (size_t i = 0; i < json_array_size(features); i++) {
		const char *feature = json_string_value(json_array_get(features, i));
		has_layering |= feature != NULL && strcmp(feature, "layering") == 0;
	}
	bool has_data_pool = json_object_get(info, "data_pool") != NULL;
	json_decref(info);
	if (has_data_pool || !has_layering)
		fail("'%s' %s: leave out --in-place to copy it", source,
		     has_data_pool ? "has a separate data pool, which a revert would leave"
		                   : "lacks the feature 'layering', which snapshots need");
}

/* Unlike `rbd du`, this includes the data of a clone's ancestors. */
static uint64_t data_bytes(const char *source)
{
	uint64_t sum = 0;
	json_t *objects =
	    ask(SLOW_RBD(source, "diff", "--whole-object", "--format=json", CEPH_SPEC(source)));
	for (size_t i = 0; i < json_array_size(objects); i++)
		sum += number_at(json_array_get(objects, i), "length");
	json_decref(objects);
	return sum;
}

static json_t *snapshots_of(const char *source)
{
	return ask(RBD(source, "snap", "ls", "--format=json", CEPH_SPEC(source)));
}

static bool is_ours(const json_t *snapshot)
{
	return pool_is_tag(text_at(snapshot, "name"));
}

static void require_own_snapshots(const char *source)
{
	json_t *snapshots = snapshots_of(source);
	bool found = false;
	for (size_t i = 0; i < json_array_size(snapshots); i++)
		found |= !is_ours(json_array_get(snapshots, i));
	json_decref(snapshots);
	if (found)
		fail_with(CAUSE_EXIT(CAUSE_IN_USE), OTHER_SNAPSHOTS, source, "rbd snap ls");
}

/* ---- changing ---- */

static void set_tag(const char *source, const char *tag)
{
	change(RBD(source, "image-meta", tag != NULL ? "set" : "remove", CEPH_SPEC(source),
	           CEPH_TAG_KEY, tag));
}

static void create(const char *source, uint64_t size_bytes, const char *tag)
{
	char size[32];
	say(size, sizeof size, "--size=%lluB", (unsigned long long)size_bytes);
	change(RBD(source, "create", size, CEPH_SPEC(source)));
	set_tag(source, tag);
}

static void extend(const char *source, uint64_t size_bytes)
{
	char size[32];
	say(size, sizeof size, "--size=%lluB", (unsigned long long)size_bytes);
	change(RBD(source, "resize", "--no-progress", size, CEPH_SPEC(source)));
}

static void rename_image(const char *source, const char *new_source)
{
	change(RBD(source, "rename", CEPH_SPEC(source), CEPH_SPEC(new_source)));
}

static const char *snapshot_spec(const char *source, const char *name, char out[SPEC_SIZE])
{
	say(out, SPEC_SIZE, "%s@%s", CEPH_SPEC(source), name);
	return out;
}

static void take_snapshot(const char *source, const char *tag)
{
	char spec[SPEC_SIZE];
	change(RBD(source, "snap", "create", "--no-progress", "--skip-quiesce",
	           snapshot_spec(source, tag, spec)));
}

/* A clone inherits its parent's tag. */
static void clone_image(const char *source, const char *tag, const char *new_source)
{
	char spec[SPEC_SIZE];
	change(RBD(source, "clone", snapshot_spec(source, tag, spec), CEPH_SPEC(new_source)));
	set_tag(new_source, tag);
}

static void drop_snapshot(const char *source, const char *tag)
{
	char spec[SPEC_SIZE];
	int error = try_change(
	    RBD(source, "snap", "rm", "--no-progress", snapshot_spec(source, tag, spec)));
	rbd_check(error == ENOENT ? 0 : error);
}

/* An image that is removed halfway keeps its space, so that command is never interrupted. */
static void remove_image(const char *source)
{
	struct ceph_command removal = {
	    source, CEPH_WORDS("rbd", "rm", "--no-progress", CEPH_SPEC(source)), .finishes = true};
	json_t *snapshots = NULL;
	int error =
	    ceph_run(RBD(source, "snap", "ls", "--format=json", CEPH_SPEC(source)), &snapshots);
	rbd_check(error == ENOENT ? 0 : error); /* A half-removed image cannot be opened. */
	for (size_t i = 0; i < json_array_size(snapshots); i++) {
		if (is_ours(json_array_get(snapshots, i)))
			drop_snapshot(source, text_at(json_array_get(snapshots, i), "name"));
	}
	json_decref(snapshots);
	error = try_change(&removal);
	/* A killed removal still counts as a client, and `rbd status` cannot open the image. */
	if (error != 0 && error != ETIMEDOUT && error != ENOSPC && is_half_removed(source))
		error = ceph_run_when_unused(&removal, is_half_removed);
	rbd_check(error);
}

/* A parent in the trash has no name, only its ID. */
static void limit_depth(const char *source)
{
	json_t *info = NULL;
	unsigned depth = 0;
	rbd_check(ceph_image_info(source, &info));
	for (const json_t *parent;
	     (parent = json_object_get(info, "parent")) != NULL && ++depth <= DEPTH_MAX;) {
		json_t *above =
		    ask(RBD(source, "info", "--format=json", "--pool", text_at(parent, "pool"),
		            "--image-id", text_at(parent, "id")));
		json_decref(info);
		info = above;
	}
	json_decref(info);
	if (depth > DEPTH_MAX)
		change(RBD(source, "flatten", "--no-progress", CEPH_SPEC(source)));
}

const struct pool_kind rbd_kind = {
    .probe = probe,
    .space = space,
    .look = look,
    .is_half_removed = is_half_removed,
    .data_bytes = data_bytes,
    .require_adoptable = require_adoptable,
    .require_unused = require_no_user,
    .require_own_snapshots = require_own_snapshots,
    .await = skip_deactivation,
    .create = create,
    .extend = extend,
    .set_tag = set_tag,
    .rename = rename_image,
    .remove = remove_image,
    .take_snapshot = take_snapshot,
    .clone = clone_image,
    .drop_snapshot = drop_snapshot,
    .limit_depth = limit_depth,
};
