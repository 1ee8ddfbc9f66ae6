/*
 * run_state.c: tells a container's state from its files in RUN_FOLDER and from the kernel, and
 * stops and freezes it. What cannot be read never counts as off.
 */
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actions/storage/ceph.h"
#include "node/hand/copy/changes.h"
#include "node/hand/lxc/lxc.h"

#define OPEN_FOLDERS_MAX 16
#define FREEZE_MS 10000
#define POLL_US 5000

const char *run_path(const char *uuid, const char *suffix)
{
	static char path[PATH_MAX];
	say(path, sizeof path, RUN_FOLDER "/%s%s", uuid, suffix);
	return path;
}

bool run_has(const char *uuid, const char *suffix)
{
	return access(run_path(uuid, suffix), F_OK) == 0 || errno != ENOENT;
}

/* ---- the record ---- */

bool run_record_write(const char *uuid, const struct run_record *record)
{
	char text[2 * sizeof *record];
	json_t *object = json_pack("{s:s, s:s, s:s, s:s, s:I, s:i}", "cgroup", record->cgroup,
	                           "volume", record->volume, "device", record->device,
	                           "loop_sequence", record->loop_sequence, "memory",
	                           (json_int_t)record->memory_bytes, "cpus", (int)record->cpus);
	size_t size = object == NULL ? 0 : json_dumpb(object, text, sizeof text, 0);
	json_decref(object);
	if (size == 0 || size >= sizeof text)
		return false;
	text[size] = '\0';
	return file_replace(run_path(uuid, RUN_RECORD), text, false);
}

bool run_record_read(const char *uuid, struct run_record *out)
{
	json_t *object = json_load_file(run_path(uuid, RUN_RECORD), 0, NULL);
	say(out->cgroup, sizeof out->cgroup, "%s", text_at(object, "cgroup"));
	say(out->volume, sizeof out->volume, "%s", text_at(object, "volume"));
	say(out->device, sizeof out->device, "%s", text_at(object, "device"));
	say(out->loop_sequence, sizeof out->loop_sequence, "%s", text_at(object, "loop_sequence"));
	out->memory_bytes = (uint64_t)json_integer_value(json_object_get(object, "memory"));
	out->cpus = (uint32_t)json_integer_value(json_object_get(object, "cpus"));
	json_decref(object);
	return strncmp(out->cgroup, CGROUP_ROOT "/", sizeof CGROUP_ROOT) == 0;
}

/* ---- the cgroup and the device ---- */

/* A cgroup that is gone has no processes. */
static bool has_event(const struct run_record *record, const char *event)
{
	char path[PATH_MAX], text[128];
	say(path, sizeof path, "%s/cgroup.events", record->cgroup);
	if (!file_read(path, text, sizeof text) && (errno == ENOENT || errno == ENODEV))
		say(text, sizeof text, "populated 0");
	return strstr(text, event) != NULL;
}

static bool set_control(const struct run_record *record, const char *name, const char *value)
{
	char path[PATH_MAX];
	say(path, sizeof path, "%s/%s", record->cgroup, name);
	return file_write(path, value);
}

bool run_cgroup_is_empty(const struct run_record *record)
{
	return has_event(record, "populated 0");
}

void run_cgroup_kill(const struct run_record *record)
{
	set_control(record, "cgroup.kill", "1");
}

static int remove_folder(const char *path, const struct stat *file, int type, struct FTW *where)
{
	if (type == FTW_DP)
		rmdir(path);
	return 0;
}

void run_cgroup_remove(const struct run_record *record)
{
	nftw(record->cgroup, remove_folder, OPEN_FOLDERS_MAX, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
}

/* A loop device detaches when its last user closes it. */
static bool loop_is_detached(const struct run_record *record)
{
	char path[PATH_MAX], sequence[sizeof record->loop_sequence];
	say(path, sizeof path, "/sys/block/%s/diskseq", record->device + strlen("/dev/"));
	if (!file_read(path, sequence, sizeof sequence))
		return errno == ENOENT;
	return strcmp(sequence, record->loop_sequence) != 0;
}

/* A file system claims its device until the end of the unmount, which waits for frozen I/O. */
bool run_device_is_closed(const struct run_record *record)
{
	if (record->device[0] == '\0')
		return true;
	if (record->loop_sequence[0] != '\0')
		return loop_is_detached(record);
	if (source_is_ceph(record->volume) && !rbd_device_is(record->device, record->volume))
		return true;
	int fd = open(record->device, O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0) /* The last is a DRBD Secondary. */
		return errno == ENOENT || errno == ENXIO || errno == ENODEV || errno == EMEDIUMTYPE;
	close(fd);
	return true;
}

/* ---- the state ---- */

pid_t run_supervisor(const char *uuid)
{
	struct flock lock = {.l_type = F_WRLCK};
	int fd = open(run_path(uuid, RUN_LOCK), O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return errno == ENOENT ? 0 : -1;
	bool known = fcntl(fd, F_GETLK, &lock) == 0;
	close(fd);
	if (known && lock.l_type == F_UNLCK)
		return 0;
	return known && lock.l_pid > 0 ? lock.l_pid : -1;
}

enum vm_state run_state(const char *uuid)
{
	struct run_record record;
	bool supervised = run_supervisor(uuid) != 0, recorded = run_record_read(uuid, &record);
	if (supervised && run_has(uuid, RUN_STOP))
		return VM_STOPPING;
	if (supervised)
		return recorded && has_event(&record, "frozen 1") ? VM_PAUSED : VM_RUNNING;
	/* A record without a supervisor is that of one that was killed. */
	bool released = recorded ? run_cgroup_is_empty(&record) && run_device_is_closed(&record)
	                         : !run_has(uuid, RUN_RECORD);
	return released ? VM_OFF : VM_STOPPING;
}

pid_t run_init(const char *uuid)
{
	char pid[32] = "";
	if (run_state(uuid) == VM_RUNNING)
		tool_run(WORDS("lxc-info", "-P", RUN_FOLDER, "-n", uuid, "--pid", "-H"), pid,
		         sizeof pid);
	return (pid_t)strtol(pid, NULL, 10);
}

void run_kill(const char *uuid)
{
	struct run_record record;
	if (!run_has(uuid, RUN_STOP))
		file_write(run_path(uuid, RUN_STOP), "");
	if (run_record_read(uuid, &record))
		run_cgroup_kill(&record);
}

int run_freeze(const char *uuid, bool frozen)
{
	struct run_record record;
	if (!run_record_read(uuid, &record) ||
	    !set_control(&record, "cgroup.freeze", frozen ? "1" : "0"))
		return virt_fail(CAUSE_EXIT(CAUSE_NOT_RUNNING), "it is not running");
	for (int64_t end = monotonic_ms() + FREEZE_MS;
	     !has_event(&record, frozen ? "frozen 1" : "frozen 0"); usleep(POLL_US)) {
		if (monotonic_ms() < end)
			continue;
		set_control(&record, "cgroup.freeze", "0");
		return virt_fail(VIRT_FAILED,
		                 "some of its processes are waiting for I/O\tessaim doctor");
	}
	utimensat(AT_FDCWD, run_path(uuid, RUN_RECORD), NULL, 0); /* `watch` notices this. */
	return VIRT_DONE;
}

static int remove_entry(const char *path, const struct stat *file, int type, struct FTW *where)
{
	remove(path);
	return 0;
}

void run_forget(const char *uuid)
{
	static const char *const suffixes[] = {RUN_RECORD,   RUN_FAILED, RUN_STOP,      RUN_RESET,
	                                       RUN_LOG,      RUN_LOCK,   RUN_ENDING,    RUN_AGAIN,
	                                       RUN_RESERVED, RUN_ERRORS, CHANGES_SUFFIX};
	struct run_record record;
	if (run_record_read(uuid, &record))
		run_cgroup_remove(&record);
	for (size_t i = 0; i < sizeof suffixes / sizeof suffixes[0]; i++)
		unlink(run_path(uuid, suffixes[i]));
	nftw(run_path(uuid, ""), remove_entry, OPEN_FOLDERS_MAX, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
}
