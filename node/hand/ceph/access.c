/*
 * access.c: the files in CEPH_FOLDER. They let a host reach its pools while essaimd is down.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "actions/programs.h"
#include "node/hand/ceph/client.h"
#include "proto/records/vm.h"

#define ARRIVAL_POLLS 50
#define POLL_US 100000
#define PENDING ".new"

static const struct ceph_access *assumed;

void ceph_assume_access(const struct ceph_access *access)
{
	assumed = access;
}

const struct ceph_access *ceph_access_of(const char *source)
{
	static struct ceph_access found[VM_DISKS_MAX];
	static unsigned next;
	char path[PATH_MAX];
	struct ceph_image image;
	if (!ceph_image_parse(source, &image))
		return NULL;
	if (assumed != NULL)
		return assumed;
	say(path, sizeof path, CEPH_FOLDER "/%s", image.pool);
	json_t *object = json_load_file(path, 0, NULL);
	next = (next + 1) % VM_DISKS_MAX;
	bool read = ceph_access_read(object, &found[next]);
	json_decref(object);
	return read ? &found[next] : NULL;
}

const struct ceph_access *ceph_await_access(const char *source)
{
	const struct ceph_access *access = ceph_access_of(source);
	for (int i = 0; access == NULL && source_is_ceph(source) && i < ARRIVAL_POLLS; i++) {
		usleep(POLL_US);
		access = ceph_access_of(source);
	}
	return access;
}

static bool store(int folder, const char *pool, const json_t *access)
{
	int fd = openat(folder, PENDING, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0)
		return false;
	bool written = json_dumpfd(access, fd, JSON_COMPACT) == 0 && fsync(fd) == 0;
	close(fd);
	return written && renameat(folder, PENDING, folder, pool) == 0;
}

bool ceph_store_access(json_t *pools)
{
	const char *pool;
	json_t *access;
	if (json_object_size(pools) > 0)
		mkdir(CEPH_FOLDER, 0700);
	DIR *folder = opendir(CEPH_FOLDER);
	if (folder == NULL)
		return errno == ENOENT && json_object_size(pools) == 0;
	bool done = true;
	json_object_foreach(pools, pool, access)
	{
		errno = EINVAL;
		done = done && program_volume_name(pool) && store(dirfd(folder), pool, access);
	}
	for (const struct dirent *entry; done && (entry = readdir(folder)) != NULL;) {
		if (entry->d_name[0] != '.' && json_object_get(pools, entry->d_name) == NULL)
			done = unlinkat(dirfd(folder), entry->d_name, 0) == 0;
	}
	done = done && fsync(dirfd(folder)) == 0;
	int error = errno;
	closedir(folder);
	errno = error;
	return done;
}
