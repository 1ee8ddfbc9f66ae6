#include "node/hand/virt/presence.h"

#include <dirent.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <time.h>
#include <unistd.h>

#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/ceph/client.h"
#include "node/hand/virt/host.h"
#include "node/hand/virt/inspect.h"
#include "node/hand/volume/zfs.h"

#define ZFS_PATIENCE_MS 2000
#define POOLS_LIMIT_MS 2000 /* for a whole list: the daemon waits for HOST_QUERY_PATIENCE */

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
	json_t *info = NULL;
	int error = ceph_image_info(source, &info);
	if (error == 0 && tag[0] != '\0')
		error = ceph_image_tag(source, info, found, sizeof found);
	json_decref(info);
	if (error != 0)
		return error == ENOENT ? IS_MISSING : IS_UNKNOWN;
	return strcmp(found, tag) == 0 ? IS_PRESENT : IS_ANOTHER;
}

/* On a suspended pool, `zfs` can hang and not even die. */
static bool exits_soon(pid_t child)
{
	struct pollfd end = {pidfd_open(child, 0), POLLIN, 0};
	if (end.fd < 0)
		return false;
	bool exited = poll(&end, 1, ZFS_PATIENCE_MS) == 1;
	if (!exited)
		kill(child, SIGKILL);
	close(end.fd);
	return exited;
}

static enum presence check_zvol(const char *source, const char *tag)
{
	char found[VOLUME_TAG_MAX + 2] = "";
	int out = memfd_create("tag", MFD_CLOEXEC);
	if (out < 0)
		return IS_UNKNOWN;
	pid_t child = child_start(TAG_QUERY(DATASET(source)), CHILD_FILES(-1, out, -1));
	bool answered = exits_soon(child) && child_wait(child) == 0 &&
	                pread(out, found, sizeof found - 1, 0) >= 0;
	close(out);
	if (!answered)
		return IS_UNKNOWN;
	found[strcspn(found, "\n")] = '\0';
	return strcmp(found, tag) == 0 ? IS_PRESENT : IS_ANOTHER;
}

/* `late`: there is no time left to ask a pool. */
static enum presence presence_of(const char *path, const char *expected, bool late)
{
	struct inspection found;
	char *tag;
	long long least_bytes = strtoll(expected, &tag, 10);
	tag += *tag == ':';
	if (least_bytes < 0)
		return IS_UNKNOWN;
	if (source_is_ceph(path))
		return late ? IS_UNKNOWN : check_image(path, tag);
	if (!inspect_path(path, false, &found) || (found.error != 0 && found.error != ENOENT))
		return IS_UNKNOWN;
	if (found.error == ENOENT)
		return disk_path_is_below(path, VM_TPM_FOLDER) ||
		               disk_path_is_below(path, VM_NVRAM_FOLDER) || has_neighbours(path)
		           ? IS_MISSING
		           : IS_UNKNOWN;
	if (source_is_zvol(path) && tag[0] != '\0')
		return late ? IS_UNKNOWN : check_zvol(path, tag);
	return S_ISREG(found.status.st_mode) && found.status.st_size < least_bytes ? IS_TRUNCATED
	                                                                           : IS_PRESENT;
}

int presence_print_if_missing(const char *path, const char *expected)
{
	static const char *const answers[] = {
	    [IS_PRESENT] = "no",
	    [IS_MISSING] = "is missing",
	    [IS_TRUNCATED] = "was truncated after the snapshot was taken",
	    [IS_ANOTHER] = "is not the recorded volume, since it lacks the tag",
	};
	enum presence presence = presence_of(path, expected, false);
	if (presence == IS_UNKNOWN)
		return virt_fail(VIRT_FAILED,
		                 "the storage of %s does not answer, or is not mounted", path);
	fputs(answers[presence], stdout);
	return VIRT_DONE;
}

static int64_t now_ms(void)
{
	struct timespec now;
	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

int presence_print_missing(void)
{
	char *line = NULL, *path;
	size_t capacity = 0;
	int64_t end = now_ms() + POOLS_LIMIT_MS;
	json_t *missing = json_array(), *unknown = json_array();
	json_t *answer = json_pack("{s:o, s:o}", "missing", missing, "unknown", unknown);
	while (getdelim(&line, &capacity, '\0', stdin) > 1 && (path = strchr(line, ' ')) != NULL) {
		*path++ = '\0';
		enum presence presence = presence_of(path, line, now_ms() > end);
		if (presence != IS_PRESENT)
			json_array_append_new(presence == IS_UNKNOWN ? unknown : missing,
			                      json_string(path));
	}
	json_dumpf(answer, stdout, JSON_COMPACT);
	json_decref(answer);
	free(line);
	return VIRT_DONE;
}
