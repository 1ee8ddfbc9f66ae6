#include "node/observe/drbd_backing.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/engine/verb.h"
#include "actions/storage/disk_list.h"

#define LINE_SIZE 512

/* Positions in the kernel's Documentation/block/stat.rst. A pending discard counts as a write. */
enum { STAT_READS = 0, STAT_WRITES = 4, STAT_DISCARDS = 11, STAT_FIELDS };

static void read_line(const char *folder, const char *name, char out[LINE_SIZE])
{
	char path[LINE_SIZE];
	say(path, sizeof path, "%s/%s", folder, name);
	FILE *in = fopen(path, "re");
	if (in == NULL || fgets(out, LINE_SIZE, in) == NULL)
		out[0] = '\0';
	if (in != NULL)
		fclose(in);
}

static void read_numbers(const char *folder, const char *name, uint64_t *out, int count)
{
	char line[LINE_SIZE], *at = line;
	read_line(folder, name, line);
	for (int i = 0; i < count; i++)
		out[i] = strtoull(at, &at, 10);
}

static bool device_hangs(const char *folder, struct disk_progress *progress)
{
	uint64_t fields[STAT_FIELDS] = {0};
	struct disk_requests requests;
	read_numbers(folder, "inflight", requests.pending, DISK_DIRECTIONS);
	if (requests.pending[DISK_READS] + requests.pending[DISK_WRITES] > 0)
		read_numbers(folder, "stat", fields, STAT_FIELDS);
	requests.completed[DISK_READS] = fields[STAT_READS];
	requests.completed[DISK_WRITES] = fields[STAT_WRITES] + fields[STAT_DISCARDS];
	return disk_progress_note(progress, &requests);
}

/*
 * A logical volume does not count a write that waits for a flush, but the device beneath does.
 * The third level has the data and the metadata of a thin pool.
 */
static bool stack_hangs(uint32_t minor, struct backing_progress *progress)
{
	char pattern[80];
	bool hangs = false;
	glob_t devices = {0};
	say(pattern, sizeof pattern, "/sys/block/drbd%u/slaves/*{,/slaves/*,/slaves/*/slaves/*}",
	    minor);
	glob(pattern, GLOB_BRACE, NULL, &devices);
	for (size_t i = 0; i < devices.gl_pathc && i < BACKING_DEVICES_MAX; i++)
		hangs |= device_hangs(devices.gl_pathv[i], &progress->devices[i]);
	globfree(&devices);
	return hangs;
}

/*
 * Whether requests are open although I/O runs and none waits for the peer. In the state Ahead they
 * wait for it uncounted. DRBD 9 does not say.
 */
static bool waits_on_this_host(uint32_t minor)
{
	char start[24], line[LINE_SIZE];
	bool found = false;
	FILE *in = fopen("/proc/drbd", "re");
	if (in == NULL)
		return false;
	say(start, sizeof start, "%2u: cs:", minor);
	while (!found && fgets(line, sizeof line, in) != NULL)
		found = strncmp(line, start, strlen(start)) == 0;
	bool waits = found && strrchr(line, ' ')[1] == 'r' && strstr(line, "cs:Ahead") == NULL &&
	             fgets(line, sizeof line, in) != NULL && strstr(line, " pe:0 ") != NULL &&
	             strstr(line, " ap:0 ") == NULL;
	fclose(in);
	return waits;
}

/*
 * DRBD 8.4 never ends a flush that its disk completes while I/O is suspended, because it resumes
 * only the requests in its transfer log, and that log has no flushes.
 */
static bool has_lost_request(uint32_t minor, struct disk_progress *progress)
{
	char folder[40];
	say(folder, sizeof folder, "/sys/block/drbd%u", minor);
	bool hangs = device_hangs(folder, progress);
	bool waits =
	    progress->samples_waited[DISK_READS] > 0 || progress->samples_waited[DISK_WRITES] > 0;
	if (hangs || !waits || waits_on_this_host(minor))
		return hangs;
	*progress = (struct disk_progress){0};
	return false;
}

/* ZFS does not count a flush that waits, and the pool's idle volumes are as unusable. */
static bool is_in_suspended_pool(const char *backing)
{
	char folder[LINE_SIZE], state[LINE_SIZE];
	if (!source_is_zvol(backing))
		return false;
	const char *pool = backing + strlen(ZVOL_PREFIX);
	say(folder, sizeof folder, "/proc/spl/kstat/zfs/%.*s", (int)strcspn(pool, "/"), pool);
	read_line(folder, "state", state);
	return strcmp(state, "SUSPENDED\n") == 0;
}

bool drbd_backing_hangs(const struct drbd_volume *volume, struct backing_progress *progress)
{
	bool hangs = stack_hangs(volume->minor, progress) || is_in_suspended_pool(volume->backing);
	hangs |= has_lost_request(volume->minor, &progress->drbd);
	return hangs && strcmp(volume->disk, "Diskless") != 0;
}
