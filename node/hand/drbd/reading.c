#include "node/hand/drbd/reading.h"

#include <errno.h>
#include <glob.h>
#include <jansson.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "actions/drbd/drbd_access.h"
#include "node/hand/drbd/fence.h"
#include "proto/text/value.h"

#define WRITTEN " written:"

/* A link to the resource's name. Nothing says whether an unmanaged Secondary is current. */
static const char *permit_path(uint32_t minor)
{
	static char path[PATH_MAX];
	say(path, sizeof path, RUN_FOLDER "/%u.readable", minor);
	return path;
}

static struct drbd_local local_state(const struct resource *resource)
{
	struct drbd_local local = drbd_local_of(resource_report(resource->row.name));
	local.has_failed = resource_has_failed(resource);
	return local;
}

/* In KiB. It counts the peer's writes and a resync, but not DRBD's metadata. */
static json_int_t written_to(const char *name)
{
	uint64_t count = 0;
	const char *at =
	    strstr(run(WORDS("drbdsetup", "events2", "--now", "--statistics", name)), WRITTEN);
	const char *digits = at == NULL ? "" : at + strlen(WRITTEN);
	if (!decimal_scan(&digits, &count))
		fail("'drbdsetup events2' does not count the writes to '%s'", name);
	return (json_int_t)count;
}

/* It has one more than that count at the last `allow-read`, if the copies were in sync then. */
static const char *count_path(const char *name)
{
	static char path[PATH_MAX];
	say(path, sizeof path, RUN_FOLDER "/%s.written", name);
	return path;
}

bool is_unwritten_since_permit(const char *name)
{
	return file_number(count_path(name)) == (uint64_t)written_to(name) + 1;
}

static void note_count(const char *name, bool in_sync)
{
	unlink(count_path(name));
	FILE *out = in_sync ? fopen(count_path(name), "we") : NULL;
	if (out == NULL)
		return;
	fprintf(out, "%lld\n", (long long)written_to(name) + 1);
	fclose(out);
}

static int allow_read(const struct resource *resource, char **arguments)
{
	char title[DRBD_TITLE_SIZE];
	const char *name = resource->row.name, *path = permit_path(resource->row.minor);
	if (!resource_lock(resource).up)
		resource_up(resource);
	struct drbd_local local = local_state(resource);
	const char *obstacle = drbd_read_obstacle(&local);
	unlink(path);
	if (obstacle != NULL)
		refuse("%s cannot be read, because %s: essaim drbd show %s",
		       drbd_title(&resource->row, title), obstacle, name);
	if (symlink(name, path) != 0)
		refuse("cannot create %s: %s", path, strerror(errno));
	note_count(name, local.in_sync);
	return DRBD_EXIT_DONE;
}

/* The ledger's row may name another volume while a copy is being replaced. */
static json_t *backing_of(const struct resource *resource)
{
	char pattern[64];
	glob_t found;
	say(pattern, sizeof pattern, "/sys/block/drbd%u/slaves/*", resource->row.minor);
	if (glob(pattern, 0, NULL, &found) != 0 || found.gl_pathc != 1)
		fail("%s is not exactly one device", pattern);
	json_t *path = json_sprintf("/dev%s", strrchr(found.gl_pathv[0], '/'));
	globfree(&found);
	return path;
}

static json_t *describe(const struct resource *resource)
{
	const char *name = resource->row.name;
	uint64_t size_bytes = device_bytes(resource->row.minor);
	struct drbd_local local = local_state(resource);
	const char *obstacle =
	    local.primary ? "it was promoted meanwhile" : drbd_read_obstacle(&local);
	if (obstacle == NULL && (size_bytes == 0 || note_exists(name, NOTE_SIZE)))
		obstacle = "it does not have its full size yet";
	if (obstacle != NULL)
		return json_pack("{s:s++}", "obstacle", obstacle, ": essaim drbd show ", name);
	return json_pack("{s:o, s:I, s:I}", "backing", backing_of(resource), "size",
	                 (json_int_t)size_bytes, "written", written_to(name));
}

static int locate(const struct resource *none, char **arguments)
{
	struct resource resource = {.row.minor = (uint32_t)number_argument(arguments[0])};
	const char *permit = permit_path(resource.row.minor);
	json_t *answer =
	    readlink(permit, resource.row.name, sizeof resource.row.name - 1) > 0
		? describe(&resource)
		: json_pack("{s:s}", "obstacle",
	                    "it is a DRBD Secondary that is not known to be current: try again, or "
	                    "promote it if essaim does not manage it");
	int status = json_dumpf(answer, stdout, JSON_COMPACT);
	json_decref(answer);
	return status == 0 ? DRBD_EXIT_DONE : DRBD_EXIT_FAILED;
}

const struct helper_word reading_words[] = {
    {.name = "allow-read", .run = allow_read},
    {.name = "locate",
     .run = locate,
     .arguments_min = 1,
     .arguments_max = 1,
     .without_resource = true},
    {0},
};
