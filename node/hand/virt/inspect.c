#include "node/hand/virt/inspect.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <jansson.h>
#include <linux/fs.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/sysmacros.h>
#include <time.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "actions/storage/disk_list.h"
#include "node/hand/ceph/client.h"
#include "node/hand/virt/host.h"
#include "proto/records/storage.h"

#define PATIENCE_S 5 /* well below the 15 s after which `watch` gives up */
#define LINKS_MAX 40 /* as in the kernel */
#define MAPPING_SIZE 256
#define REFLINK_PROBE 65536 /* a multiple of every block size */
#define BY_NAME "/dev/disk/by-id/dm-name-"

/* Static, because a thread that hangs outlives the call that started it. */
static struct {
	pthread_t thread;
	bool hangs, with_header;
	struct inspection result;
} work;

bool path_beside(const char *path, const char *name, char out[PATH_MAX])
{
	const char *slash = name[0] == '/' ? NULL : strrchr(path, '/');
	return snprintf(out, PATH_MAX, "%.*s%s", slash == NULL ? 0 : (int)(slash + 1 - path), path,
	                name) < PATH_MAX;
}

/* A link to an inactive logical volume dangles, but still tells which volume is meant. */
static void resolve_missing(char path[PATH_MAX])
{
	char target[PATH_MAX], next[PATH_MAX];
	for (int i = 0; i < LINKS_MAX; i++) {
		ssize_t size = readlink(path, target, sizeof target - 1);
		if (size < 0)
			break;
		target[size] = '\0';
		if (!path_beside(path, target, next))
			return;
		say(path, PATH_MAX, "%s", next);
	}
	say(next, sizeof next, "%s", path);
	if (strncmp(next, BY_NAME, strlen(BY_NAME)) == 0) {
		say(path, PATH_MAX, "/dev/mapper/%s", next + strlen(BY_NAME));
		return;
	}
	/* Resolves the longest beginning that exists. */
	for (char *slash = strrchr(next, '/'); slash != NULL; slash = strrchr(next, '/')) {
		*slash = '\0';
		if (realpath(next, target) == NULL)
			continue;
		say(next, sizeof next, "%s%s", strcmp(target, "/") == 0 ? "" : target,
		    path + (slash - next));
		say(path, PATH_MAX, "%s", next);
		return;
	}
}

static bool read_mapping(const struct stat *device, const char *attribute, char out[MAPPING_SIZE])
{
	say(out, MAPPING_SIZE, "/sys/dev/block/%u:%u/dm/%s", major(device->st_rdev),
	    minor(device->st_rdev), attribute);
	FILE *in = fopen(out, "re");
	if (in == NULL)
		return false;
	bool found = fgets(out, MAPPING_SIZE, in) != NULL;
	out[strcspn(out, "\n")] = '\0';
	fclose(in);
	return found;
}

/* The number in /dev/dm-N differs from host to host. */
static void name_mapped_device(struct inspection *found)
{
	char name[MAPPING_SIZE];
	if (read_mapping(&found->status, "name", name))
		say(found->path, PATH_MAX, "/dev/mapper/%s", name);
}

/* A volume of a drbd storage is known by its link, which names the storage. */
static void name_replicated_volume(struct inspection *found)
{
	glob_t links;
	if (strncmp(found->path, "/dev/drbd", 9) != 0 ||
	    glob(STORAGE_DRBD_LINKS "/*/*", 0, NULL, &links) != 0)
		return;
	for (size_t i = 0; i < links.gl_pathc; i++) {
		struct stat device;
		if (stat(links.gl_pathv[i], &device) == 0 &&
		    device.st_rdev == found->status.st_rdev)
			say(found->path, PATH_MAX, "%s", links.gl_pathv[i]);
	}
	globfree(&links);
}

static void read_header(struct inspection *found)
{
	uint8_t start[QCOW2_HEADER_SIZE];
	int fd = open(found->path, O_RDONLY | O_CLOEXEC);
	ssize_t size = fd < 0 ? -1 : read(fd, start, sizeof start);
	if (size < 0)
		found->error = errno;
	else
		found->format =
		    qcow2_header_read((struct bytes){start, (size_t)size}, &found->header);
	if (fd >= 0)
		close(fd);
}

static void *inspect(void *unused)
{
	struct inspection *found = &work.result;
	char real[PATH_MAX];
	if (realpath(found->path, real) == NULL || stat(real, &found->status) < 0) {
		found->error = errno;
		resolve_missing(found->path);
		if (found->error == ENOENT && path_beside(found->path, ".", real))
			stat(real, &found->folder);
		return NULL;
	}
	if (!source_is_zvol(found->path)) /* The number in /dev/zdN changes. */
		say(found->path, PATH_MAX, "%s", real);
	if (work.with_header && (S_ISREG(found->status.st_mode) || S_ISBLK(found->status.st_mode)))
		read_header(found);
	if (S_ISBLK(found->status.st_mode))
		name_mapped_device(found);
	name_replicated_volume(found);
	return NULL;
}

bool inspect_path(const char *path, bool with_header, struct inspection *out)
{
	struct timespec until;
	if (source_is_ceph(path)) { /* It has no other name, and Ceph is not asked. */
		*out = (struct inspection){.error = ENOENT, .format = QCOW2_OTHER_FORMAT};
		say(out->path, PATH_MAX, "%s", path);
		return true;
	}
	if (work.hangs && pthread_tryjoin_np(work.thread, NULL) != 0)
		return false;
	work.hangs = false;
	work.with_header = with_header;
	work.result = (struct inspection){.format = QCOW2_OTHER_FORMAT};
	say(work.result.path, PATH_MAX, "%s", path);
	if (pthread_create(&work.thread, NULL, inspect, NULL) != 0)
		return false;
	clock_gettime(CLOCK_MONOTONIC, &until);
	until.tv_sec += PATIENCE_S;
	work.hangs = pthread_clockjoin_np(work.thread, NULL, CLOCK_MONOTONIC, &until) != 0;
	if (!work.hangs)
		*out = work.result;
	return !work.hangs;
}

static int print_image_identity(const char *source)
{
	json_t *info = NULL;
	int error = ceph_image_info(source, &info);
	const char *id = json_string_value(json_object_get(info, "block_name_prefix"));
	if (id != NULL)
		printf("%s %s", id, id);
	json_decref(info);
	return id != NULL || error == ENOENT ? VIRT_DONE
	                                     : virt_fail(VIRT_FAILED, "%s", ceph_reason());
}

int inspect_print_identity(const char *path)
{
	char uuid[MAPPING_SIZE];
	struct inspection found;
	if (source_is_ceph(path))
		return print_image_identity(path);
	if (!inspect_path(path, false, &found) || (found.error != 0 && found.error != ENOENT))
		return virt_fail(VIRT_FAILED, "the file system of %s does not answer", path);
	if (found.error == ENOENT)
		return VIRT_DONE;
	/* Whole seconds, because network file systems round times. */
	if (!S_ISBLK(found.status.st_mode))
		printf("%llu %lld", (unsigned long long)found.status.st_ino,
		       (long long)found.status.st_ctim.tv_sec);
	else if (read_mapping(&found.status, "uuid", uuid))
		printf("%s %s", uuid, uuid);
	else if (source_is_zvol(path)) /* No other host reaches it. */
		printf("%08x %08x", arc4random(), arc4random());
	else
		return virt_fail(VIRT_REFUSED, "the device %s has no UUID", path);
	return VIRT_DONE;
}

static bool is_same_missing_file(const struct inspection *a, const struct inspection *b)
{
	return S_ISDIR(a->folder.st_mode) && a->folder.st_dev == b->folder.st_dev &&
	       a->folder.st_ino == b->folder.st_ino &&
	       strcmp(basename(a->path), basename(b->path)) == 0;
}

/* Hard links, bind mounts and second device nodes do not show in a path. */
enum disk_use inspection_use_by(const struct vm_seen *vm, const struct inspection *wanted,
                                const char **out_reason)
{
	struct inspection found;
	struct vm_need need;
	enum disk_use use = disk_use_by(vm, wanted->path, out_reason);
	for (uint32_t cursor = 0; use != DISK_USED && vm_needs_next(&vm->needs, &cursor, &need);) {
		if (!vm_need_has_path(&need))
			continue;
		if (!inspect_path(need.source, false, &found)) {
			*out_reason = VM_PARTIAL_REASON;
			return DISK_USE_UNKNOWN;
		}
		if (inspections_match(&found, wanted) || is_same_missing_file(&found, wanted))
			use = DISK_USED;
	}
	return use;
}

bool inspections_match(const struct inspection *a, const struct inspection *b)
{
	if (a->error != 0 || b->error != 0)
		return source_is_ceph(a->path) && strcmp(a->path, b->path) == 0;
	if (S_ISBLK(a->status.st_mode) && S_ISBLK(b->status.st_mode))
		return a->status.st_rdev == b->status.st_rdev;
	return a->status.st_dev == b->status.st_dev && a->status.st_ino == b->status.st_ino;
}

int inspect_print_reflinks(const char *path, const char *folder)
{
	struct inspection found;
	if (!inspect_path(folder, false, &found) || !inspect_path(path, false, &found))
		return virt_fail(VIRT_FAILED, "the file system of %s or %s does not answer", path,
		                 folder);
	if (found.error != 0 || !S_ISREG(found.status.st_mode))
		return VIRT_DONE;
	int from = open(path, O_RDONLY | O_CLOEXEC),
	    to = open(folder, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
	const struct file_clone_range start = {
	    .src_fd = from, .src_length = found.status.st_size > REFLINK_PROBE ? REFLINK_PROBE : 0};
	if (ioctl(to, FICLONERANGE, &start) == 0)
		fputs("yes", stdout);
	close(from);
	close(to);
	return VIRT_DONE;
}
