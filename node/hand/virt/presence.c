#include "node/hand/virt/presence.h"

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/history/snapshot.h"
#include "node/hand/ceph/client.h"
#include "node/hand/common/image_file.h"
#include "node/hand/virt/ceph_disk.h"
#include "node/hand/virt/host.h"
#include "node/hand/virt/inspect.h"
#include "node/hand/volume/zfs.h"

#define PATIENCE_MS 2700       /* The daemon waits for HOST_QUERY_PATIENCE. */
#define PLAN_PATIENCE_MS 15000 /* A question of a plan has the 20 s of its tunnel. */
#define PARALLEL 8
#define RESULT_BASE 64 /* so that a failure's exit code is no result */

enum presence { IS_UNKNOWN, IS_PRESENT, IS_MISSING, IS_TRUNCATED, IS_ANOTHER };

/* A missing or empty folder may be a file system that is not mounted. */
static bool has_neighbours(const char *path)
{
	char folder[PATH_MAX];
	unsigned entries = 0;
	DIR *listing = path_beside(path, ".", folder) ? opendir(folder) : NULL;
	while (listing != NULL && entries <= 2 && readdir(listing) != NULL)
		entries++;
	if (listing != NULL)
		closedir(listing);
	return entries > 2;
}

static enum presence check_image(const char *source, const char *tag)
{
	char found[VOLUME_TAG_MAX + 1] = "";
	int error =
	    tag[0] != '\0' ? ceph_disk_read_tag(source, found) : ceph_image_info(source, NULL);
	if (error != 0)
		return error == ENOENT ? IS_MISSING : IS_UNKNOWN;
	return strcmp(found, tag) == 0 ? IS_PRESENT : IS_ANOTHER;
}

static enum presence check_zvol(const char *source, const char *tag)
{
	char found[VOLUME_TAG_MAX + 2] = "";
	int out = memfd_create("tag", MFD_CLOEXEC);
	if (out < 0)
		return IS_UNKNOWN;
	pid_t child = child_start(TAG_QUERY(DATASET(source)), CHILD_FILES(-1, out, -1));
	bool answered = child_wait(child) == 0 && pread(out, found, sizeof found - 1, 0) >= 0;
	close(out);
	if (!answered)
		return IS_UNKNOWN;
	found[strcspn(found, "\n")] = '\0';
	return strcmp(found, tag) == 0 ? IS_PRESENT : IS_ANOTHER;
}

static enum presence presence_of(const char *path, const char *expected)
{
	struct inspection found;
	char *tag;
	long long least_bytes = strtoll(expected, &tag, 10);
	tag += *tag == ':';
	if (least_bytes < 0)
		return IS_UNKNOWN;
	if (source_is_ceph(path))
		return check_image(path, tag);
	if (!inspect_path(path, false, &found) || (found.error != 0 && found.error != ENOENT))
		return IS_UNKNOWN;
	if (found.error == ENOENT)
		return disk_path_is_below(path, VM_TPM_FOLDER) ||
		               disk_path_is_below(path, VM_NVRAM_FOLDER) || has_neighbours(path)
		           ? IS_MISSING
		           : IS_UNKNOWN;
	if (source_is_zvol(path) && tag[0] != '\0')
		return check_zvol(path, tag);
	return S_ISREG(found.status.st_mode) && found.status.st_size < least_bytes ? IS_TRUNCATED
	                                                                           : IS_PRESENT;
}

/* A pool is asked in a process of its own, which ends in time: its programs are slow to start, and
 * `zfs` can hang on a suspended pool. */
static pid_t start_check(const char *path, const char *expected, int64_t limit_ms)
{
	pid_t child = limit_ms > 0 ? fork() : -1;
	if (child != 0)
		return child;
	const struct itimerval timer = {.it_value = {limit_ms / 1000, limit_ms % 1000 * 1000}};
	signal(SIGALRM, SIG_DFL);
	setitimer(ITIMER_REAL, &timer, NULL);
	_exit(RESULT_BASE + (int)presence_of(path, expected));
}

static enum presence await_check(pid_t child)
{
	int result = child_wait(child) - RESULT_BASE;
	return result > IS_UNKNOWN && result <= IS_ANOTHER ? (enum presence)result : IS_UNKNOWN;
}

int presence_print_if_missing(const char *path, const char *expected)
{
	static const char *const answers[] = {
	    [IS_PRESENT] = "no",
	    [IS_MISSING] = "is missing",
	    [IS_TRUNCATED] = "was truncated after the snapshot was taken",
	    [IS_ANOTHER] = KEPT_IS_ANOTHER,
	};
	enum presence presence = source_is_zvol(path)
	                             ? await_check(start_check(path, expected, PLAN_PATIENCE_MS))
	                             : presence_of(path, expected);
	if (presence == IS_UNKNOWN)
		return virt_fail(VIRT_FAILED,
		                 "the storage of %s does not answer, or is not mounted", path);
	bool needs_data = presence == IS_PRESENT && strtoll(expected, NULL, 10) > 0;
	fputs(needs_data && image_file_fault(path) != NULL ? KEPT_IS_UNREADABLE : answers[presence],
	      stdout);
	return VIRT_DONE;
}

struct batch {
	size_t count;
	pid_t children[PARALLEL];
	char paths[PARALLEL][DISK_KEPT_PATH_SIZE];
};

static void note(json_t *answer, const char *path, enum presence presence)
{
	if (presence != IS_PRESENT)
		json_array_append_new(
		    json_object_get(answer, presence == IS_UNKNOWN ? "unknown" : "missing"),
		    json_string(path));
}

static void finish_batch(struct batch *batch, json_t *answer)
{
	for (size_t i = 0; i < batch->count; i++)
		note(answer, batch->paths[i], await_check(batch->children[i]));
	batch->count = 0;
}

int presence_print_missing(void)
{
	char *line = NULL, *path;
	size_t capacity = 0;
	struct batch batch = {0};
	int64_t end = monotonic_ms() + PATIENCE_MS;
	json_t *answer = json_pack("{s:[], s:[]}", "missing", "unknown");
	while (getdelim(&line, &capacity, '\0', stdin) > 1 && (path = strchr(line, ' ')) != NULL) {
		*path++ = '\0';
		if (!source_is_ceph(path) && !source_is_zvol(path)) {
			note(answer, path, presence_of(path, line));
			continue;
		}
		say(batch.paths[batch.count], DISK_KEPT_PATH_SIZE, "%s", path);
		batch.children[batch.count++] = start_check(path, line, end - monotonic_ms());
		if (batch.count == PARALLEL)
			finish_batch(&batch, answer);
	}
	finish_batch(&batch, answer);
	json_dumpf(answer, stdout, JSON_COMPACT);
	json_decref(answer);
	free(line);
	return VIRT_DONE;
}
