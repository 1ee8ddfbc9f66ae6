/*
 * recover_record.c: one JSON file for each resource, which outlives a failed operation so that the
 * next one can finish the recovery.
 *
 *     recovery, generation   which recovery this is, and the version that the disk held
 *     primary, active        the role and the active volumes before the stack was released
 *     machines               UUIDs of the machines to start again
 *     copies, use_bitmap     the undo copies by part, and how they were chosen
 *     checked, merged        the copies were equal to the disk; the write-back is complete
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actions/drbd/split_plan.h"
#include "node/hand/drbd/recover.h"

#define FOLDER "/var/lib/drbd"
#define RECORD_PATH FOLDER "/essaim-recovery-%s.json"

static json_t *loaded; /* lives as long as the process */

static json_int_t current_generation(const struct resource *resource)
{
	return (json_int_t)(generation_now(resource).current >> 1); /* without the role */
}

void ensure_up(const struct resource *resource)
{
	char path[64];
	say(path, sizeof path, "/sys/block/drbd%s", resource->minor);
	if (access(path, F_OK) != 0)
		resource_up(resource);
}

static bool load(const struct resource *resource)
{
	char path[PATH_MAX];
	if (resource->row.recovery == 0)
		refuse("no recovery of '%s' is under way", resource->row.name);
	ensure_up(resource);
	say(path, sizeof path, RECORD_PATH, resource->row.name);
	json_decref(loaded);
	loaded = json_load_file(path, 0, NULL);
	return json_integer_value(json_object_get(loaded, "recovery")) ==
	       (json_int_t)resource->row.recovery;
}

json_t *record_begin(const struct resource *resource)
{
	if (load(resource))
		return loaded;
	json_decref(loaded);
	loaded = allocated(json_pack("{s:I, s:I, s:b, s:{}}", "recovery",
	                             (json_int_t)resource->row.recovery, "generation",
	                             current_generation(resource), "primary",
	                             resource_state(resource->row.name).primary, "machines"));
	record_save(resource, loaded);
	return loaded;
}

json_t *record_load(const struct resource *resource)
{
	const char *name = resource->row.name;
	if (!load(resource))
		fail(RECORD_PATH
		     " does not describe this recovery: essaim drbd recover %s --abandon",
		     name, name);
	return loaded;
}

void record_save(const struct resource *resource, const json_t *record)
{
	char path[PATH_MAX], draft[PATH_MAX];
	say(path, sizeof path, RECORD_PATH, resource->row.name);
	say(draft, sizeof draft, "%s.new", path);
	mkdir(FOLDER, 0700);
	int folder = open(FOLDER, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int fd = open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (folder < 0 || fd < 0 || json_dumpfd(record, fd, JSON_INDENT(1)) != 0 ||
	    fsync(fd) != 0 || rename(draft, path) != 0 || fsync(folder) != 0)
		fail("cannot write %s: %s", path, strerror(errno));
	close(fd);
	close(folder);
}

/* DRBD replaces the current identifier before it writes the first block of a resync. */
static bool is_own_version(const struct resource *resource, const struct resource_state *state,
                           const json_t *record)
{
	return split_disk_is_whole(state->disk) &&
	       current_generation(resource) ==
	           json_integer_value(json_object_get(record, "generation"));
}

bool holds_own_version(const struct resource *resource, const json_t *record)
{
	struct resource_state state = resource_state(resource->row.name);
	return is_own_version(resource, &state, record);
}

json_t *record_load_unharmed(const struct resource *resource)
{
	json_t *record = record_load(resource);
	struct resource_state state = resource_state(resource->row.name);
	if (state.connected || !is_own_version(resource, &state, record))
		fail("'%s' was connected, or has a new generation, since the recovery began",
		     resource->row.name);
	return record;
}
