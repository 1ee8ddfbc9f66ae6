#include "node/store/data_folder.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/random_bytes.h"

void data_folder_path(const char *folder, const char *name, char out[FOLDER_PATH_SIZE])
{
	snprintf(out, FOLDER_PATH_SIZE, "%s/%s", folder, name);
}

/* ---- the lock ---- */

static int refuse_second(int fd, const char *folder, struct error *error)
{
	char pid[16] = "";
	ssize_t size = pread(fd, pid, sizeof pid - 1, 0);
	pid[size > 0 ? strcspn(pid, "\n") : 0] = '\0';
	close(fd);
	return error_set(error, -EBUSY,
	                 "data folder '%s' is in use by the essaimd with process id %s: stop that one first, or give this one its own --data",
	                 folder, pid[0] != '\0' ? pid : "unknown");
}

static int write_pid(int fd)
{
	char pid[16];
	int length = snprintf(pid, sizeof pid, "%d\n", (int)getpid());
	if (ftruncate(fd, 0) < 0 || pwrite(fd, pid, (size_t)length, 0) != length)
		return -EIO;
	return 0;
}

int data_folder_lock(const char *folder, struct error *error)
{
	if (mkdir(folder, 0700) < 0 && errno != EEXIST)
		return error_set(error, -errno, "cannot create data folder '%s': %s", folder,
		                 strerror(errno));
	char path[FOLDER_PATH_SIZE];
	data_folder_path(folder, "lock", path);
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return error_set(error, -errno, "cannot open '%s': %s", path, strerror(errno));
	if (flock(fd, LOCK_EX | LOCK_NB) < 0) {
		if (errno == EWOULDBLOCK)
			return refuse_second(fd, folder, error);
		int code = -errno;
		close(fd);
		return error_set(error, code, "cannot lock '%s': %s", path, strerror(-code));
	}
	/* The pid only makes a sentence better: a full disk must not keep a voter from starting. */
	(void)write_pid(fd);
	return fd;
}

/* ---- key and store together ---- */

bool data_folder_has(const char *folder, const char *name)
{
	char path[FOLDER_PATH_SIZE];
	struct stat st;
	data_folder_path(folder, name, path);
	return stat(path, &st) == 0 && st.st_size > 0;
}

int data_folder_check(const char *folder, bool had_store, bool initialised, struct error *error)
{
	bool key = data_folder_has(folder, "node.key");
	if (key && !had_store)
		return error_set(error, -EINVAL,
		                 "'%s' has a node.key but no store.db: without its record of votes the node is unsafe; restore the file, or empty the folder and join as a new node",
		                 folder);
	if (initialised && !key)
		return error_set(error, -EINVAL,
		                 "'%s' has a store.db but no node.key: restore the key, or empty the folder and join as a new node",
		                 folder);
	return 0;
}

/* ---- the key ---- */

static int sync_folder(const char *folder)
{
	int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	int status = fsync(fd) < 0 ? -errno : 0;
	close(fd);
	return status;
}

static int write_synced(const char *path, const uint8_t *data, size_t size)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;
	int status = 0;
	ssize_t written = write(fd, data, size);
	if (written < 0 || fsync(fd) < 0)
		status = -errno;
	else if ((size_t)written != size)
		status = -ENOSPC;
	close(fd);
	return status;
}

#define UNFINISHED "node.key.new" /* a key being written: whoever finds it forgets it */

/* Under another name first: a crash leaves a whole key or none. */
static int seed_create(const char *folder, const char *path, uint8_t seed[NODE_SEED_SIZE],
                       struct error *error)
{
	char fresh[FOLDER_PATH_SIZE];
	data_folder_path(folder, UNFINISHED, fresh);
	random_bytes(seed, NODE_SEED_SIZE);
	int status = write_synced(fresh, seed, NODE_SEED_SIZE);
	if (status == 0 && rename(fresh, path) < 0)
		status = -errno;
	if (status == 0)
		status = sync_folder(folder);
	if (status < 0)
		return error_set(error, status, "cannot create '%s': %s", path, strerror(-status));
	return 0;
}

static int seed_check(int fd, const char *path, struct error *error)
{
	struct stat st;
	if (fstat(fd, &st) < 0)
		return error_set(error, -errno, "cannot read '%s': %s", path, strerror(errno));
	if ((st.st_mode & 077) != 0)
		return error_set(error, -EPERM,
		                 "'%s' can be read by others: anyone with this key can impersonate the node; chmod 600 it, or remove this node and join again if it may have been copied",
		                 path);
	if (st.st_size != NODE_SEED_SIZE)
		return error_set(error, -EINVAL, "'%s' holds %lld bytes instead of %d: it is damaged", path,
		                 (long long)st.st_size, NODE_SEED_SIZE);
	return 0;
}

/* 1: read; 0: there is none; or -errno. */
static int seed_read(const char *path, uint8_t out_seed[NODE_SEED_SIZE], struct error *error)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 && errno == ENOENT)
		return 0;
	if (fd < 0)
		return error_set(error, -errno, "cannot open '%s': %s", path, strerror(errno));
	int status = seed_check(fd, path, error);
	if (status == 0 && read(fd, out_seed, NODE_SEED_SIZE) != NODE_SEED_SIZE)
		status = error_set(error, -EIO, "cannot read '%s'", path);
	close(fd);
	return status < 0 ? status : 1;
}

static int seed_take(const char *folder, const char *name, bool make,
                     uint8_t out_seed[NODE_SEED_SIZE], struct error *error)
{
	char path[FOLDER_PATH_SIZE];
	data_folder_path(folder, name, path);
	int status = seed_read(path, out_seed, error);
	if (status != 0 || !make)
		return status;
	status = seed_create(folder, path, out_seed, error);
	return status < 0 ? status : 1;
}

#define OFFERED "join.started"

int node_seed_drop_unused(const char *folder, struct error *error)
{
	char path[FOLDER_PATH_SIZE];
	data_folder_path(folder, OFFERED, path);
	if (access(path, F_OK) == 0 || errno != ENOENT)
		return 0;
	data_folder_path(folder, "node.key", path);
	if (unlink(path) < 0 && errno != ENOENT)
		return error_set(error, -errno, "cannot remove '%s': %s", path, strerror(errno));
	return 0;
}

int node_seed_keep(const char *folder, struct error *error)
{
	char path[FOLDER_PATH_SIZE];
	data_folder_path(folder, OFFERED, path);
	int status = write_synced(path, (const uint8_t *)"", 0);
	if (status == 0)
		status = sync_folder(folder);
	return status < 0 ? error_set(error, status, "cannot create '%s': %s", path, strerror(-status)) : 0;
}

int node_seed_load(const char *folder, uint8_t out_seed[NODE_SEED_SIZE], struct error *error)
{
	int status = seed_take(folder, "node.key", true, out_seed, error);
	return status < 0 ? status : 0;
}

int node_seed_next(const char *folder, bool make, uint8_t out_seed[NODE_SEED_SIZE],
                   struct error *error)
{
	return seed_take(folder, "key.new", make, out_seed, error);
}

int node_seed_switch(const char *folder, struct error *error)
{
	char from[FOLDER_PATH_SIZE], to[FOLDER_PATH_SIZE];
	data_folder_path(folder, "key.new", from);
	data_folder_path(folder, "node.key", to);
	int status = rename(from, to) < 0 ? -errno : sync_folder(folder);
	if (status < 0)
		return error_set(error, status, "cannot rename '%s' to '%s': %s", from, to,
		                 strerror(-status));
	return 0;
}

/* ---- wiping ---- */

/* A link needs no free space, and a crash before the wipe leaves the node as it was. */
static int link_aside(const char *folder, const char *name, int number)
{
	char from[FOLDER_PATH_SIZE], to[FOLDER_PATH_SIZE], kept[32];
	snprintf(kept, sizeof kept, "reset-%d%s", number, strchr(name, '.'));
	data_folder_path(folder, name, from);
	data_folder_path(folder, kept, to);
	return link(from, to) < 0 ? -errno : 0;
}

int data_folder_set_aside(const char *folder, bool with_key, struct error *error)
{
	int number = 0, status;
	do {
		status = link_aside(folder, "store.db", ++number);
		if (status == 0 && data_folder_has(folder, "store.db-wal"))
			status = link_aside(folder, "store.db-wal", number);
		if (status == 0 && with_key)
			status = link_aside(folder, "node.key", number);
	} while (status == -EEXIST);
	if (status == 0)
		status = sync_folder(folder);
	if (status < 0)
		return error_set(error, status, "the node was not reset, because its store cannot be kept in '%s': %s; move store.db and node.key away yourself",
		                 folder, strerror(-status));
	return number;
}

int data_folder_wipe(const char *folder, struct error *error)
{
	/* The key goes first: from then on nobody can speak as this node any more. */
	static const char *const ours[] = {"node.key", "key.new", UNFINISHED, "vm.boot", "vm.ran", "vm.ran.new", "store.db", "store.db-wal",
	                                   "store.db-shm", OFFERED};
	for (size_t i = 0; i < sizeof ours / sizeof ours[0]; i++) {
		char path[FOLDER_PATH_SIZE];
		data_folder_path(folder, ours[i], path);
		if (unlink(path) < 0 && errno != ENOENT)
			return error_set(error, -errno, "cannot remove '%s': %s", path, strerror(errno));
	}
	int status = sync_folder(folder);
	if (status < 0)
		return error_set(error, status, "cannot sync '%s': %s", folder, strerror(-status));
	return 0;
}

static int finish_copy(const char *folder, const char *copy)
{
	char path[FOLDER_PATH_SIZE], earlier[FOLDER_PATH_SIZE], name[32];
	int number = 0;
	do
		snprintf(name, sizeof name, "diverged-%d.db", ++number);
	while (data_folder_has(folder, name));
	data_folder_path(folder, name, earlier);
	data_folder_path(folder, DIVERGED_STORE, path);
	if ((rename(path, earlier) < 0 && errno != ENOENT) || rename(copy, path) < 0)
		return -errno;
	return sync_folder(folder);
}

int data_folder_keep_store(const char *folder, struct error *error)
{
	char from[FOLDER_PATH_SIZE], to[FOLDER_PATH_SIZE];
	data_folder_path(folder, "store.db", from);
	data_folder_path(folder, DIVERGED_UNFINISHED, to);
	int in = open(from, O_RDONLY | O_CLOEXEC);
	int out = in < 0 ? -1 : open(to, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	ssize_t copied = out < 0 ? -1 : 1;
	while (copied > 0)
		copied = sendfile(out, in, NULL, 1 << 20);
	int status = copied < 0 || fsync(out) < 0 ? -errno : 0;
	if (status == 0)
		status = finish_copy(folder, to);
	else if (out >= 0 && ftruncate(out, 0) < 0)
		status = -errno;
	if (in >= 0)
		close(in);
	if (out >= 0)
		close(out);
	return status < 0 ? error_set(error, status, "cannot copy the store to '%s': %s", to, strerror(-status)) : 0;
}
