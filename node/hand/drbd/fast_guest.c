/*
 * fast_guest.c: pauses, continues and ends a guest with fast fail-over through its cgroup. libvirt
 * cannot do that, because QEMU first waits for its frozen requests.
 *
 * A guest may continue as soon as one of the volumes that paused it is connected or claimed,
 * because a takeover needs all of them.
 */
#include <fcntl.h>
#include <glob.h>
#include <jansson.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "actions/drbd/drbd_takeover.h"
#include "node/hand/drbd/copies.h"
#include "node/hand/drbd/fence.h"
#include "node/hand/lxc/definition.h"
#include "proto/records/vm.h"

#define GUEST "guest"   /* This marker is a symbolic link to the guest's UUID. */
#define PAUSED "paused" /* This one exists while the resource keeps that guest paused. */
#define QEMU_PID_FILES "/run/libvirt/qemu/*.pid"
#define CGROUPS "/sys/fs/cgroup"
#define POLL_MS 1000

/* ---- the guest's cgroup ---- */

/* Finds the first record of /proc/PID/FILE with that prefix, and returns the rest of it. */
static bool process_record(uint64_t pid, const char *file, int separator, const char *prefix,
                           char out[PATH_MAX])
{
	char *record = NULL;
	size_t room = 0;
	bool found = false;
	say(out, PATH_MAX, "/proc/%llu/%s", (unsigned long long)pid, file);
	FILE *in = fopen(out, "re");
	if (in == NULL)
		return false;
	while (!found && getdelim(&record, &room, separator, in) > 0)
		found = strncmp(record, prefix, strlen(prefix)) == 0;
	if (found)
		say(out, PATH_MAX, "%s", record + strlen(prefix));
	free(record);
	fclose(in);
	return found;
}

enum search { NO_GUEST, NO_CGROUP, FOUND };

/* libvirt puts QEMU's main thread into a child of the machine's cgroup. */
static enum search cgroup_of_qemu(uint64_t pid, const char *uuid, char out[PATH_MAX])
{
	char text[PATH_MAX];
	if (!process_record(pid, "cmdline", '\0', uuid, text))
		return NO_GUEST;
	const char *child =
	    process_record(pid, "cgroup", '\n', "0::", text) ? strstr(text, "/emulator\n") : NULL;
	if (child == NULL)
		return NO_CGROUP;
	say(out, PATH_MAX, CGROUPS "%.*s", (int)(child - text), text);
	return FOUND;
}

/* `vm pause` freezes the parent, which the record of essaim-lxc names. */
static enum search cgroup_of_container(const char *uuid, char out[PATH_MAX])
{
	say(out, PATH_MAX, CONTAINER_RUN_FOLDER "/%s.run", uuid);
	json_t *record = json_load_file(out, 0, NULL);
	const char *parent = json_string_value(json_object_get(record, "cgroup"));
	enum search otherwise = record != NULL ? NO_CGROUP : NO_GUEST;
	say(out, PATH_MAX, "%s/lxc.payload.%s", parent != NULL ? parent : CGROUPS, uuid);
	json_decref(record);
	return access(out, F_OK) == 0 ? FOUND : otherwise;
}

static enum search find_cgroup(const char *uuid, char out[PATH_MAX])
{
	enum search result = NO_GUEST;
	glob_t paths;
	if (vm_names_container(uuid))
		return cgroup_of_container(uuid, out);
	if (glob(QEMU_PID_FILES, GLOB_NOSORT, NULL, &paths) != 0)
		return NO_GUEST;
	for (size_t i = 0; i < paths.gl_pathc && result == NO_GUEST; i++)
		result = cgroup_of_qemu(file_number(paths.gl_pathv[i]), uuid, out);
	globfree(&paths);
	return result;
}

static bool read_guest(const struct resource *resource, char out[VM_UUID_TEXT])
{
	memset(out, 0, VM_UUID_TEXT);
	return readlink(marker_path(resource, GUEST), out, VM_UUID_TEXT - 1) > 0;
}

/* False: no such guest runs here. */
static bool control_guest(const struct resource *resource, const char *file, bool value)
{
	char uuid[VM_UUID_TEXT], cgroup[PATH_MAX], path[PATH_MAX];
	if (!read_guest(resource, uuid) || find_cgroup(uuid, cgroup) != FOUND)
		return false;
	say(path, sizeof path, "%s/%s", cgroup, file);
	return file_set_number(path, value);
}

/* ---- pausing; the caller holds this lock ---- */

static int lock_pausing(const struct resource *resource)
{
	int fd = marker_open(resource, "pausing");
	flock(fd, LOCK_EX);
	return fd;
}

static bool pause_guest(const struct resource *resource)
{
	marker_set(resource, PAUSED);
	return control_guest(resource, "cgroup.freeze", true);
}

static void continue_guest(const struct resource *resource)
{
	if (marker_exists(resource, PAUSED))
		control_guest(resource, "cgroup.freeze", false);
	marker_remove(resource, PAUSED);
}

/* An attachment that waits for a frozen request blocks every drbdsetup. A handler has no minor. */
static bool is_cut_off(const struct resource *resource)
{
	if (resource->minor[0] != '\0' && module_version() == 8)
		return glance_is_cut_off(resource);
	struct drbd_local local = drbd_local_of(resource_report(resource->row.name));
	return drbd_is_cut_off(&local);
}

/* Returns whether the guest stays paused. */
static bool continue_unless_cut_off(const struct resource *resource)
{
	bool stays = marker_exists(resource, PAUSED) && is_cut_off(resource);
	if (!stays)
		continue_guest(resource);
	return stays;
}

/* DRBD calls no handler when the peer returns, and the daemon may be dead. */
[[noreturn]] static void await_end_of_freeze(const struct resource *resource)
{
	int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	for (int fd = 0; null >= 0 && fd <= STDERR_FILENO; fd++)
		dup2(null, fd);
	closefrom(STDERR_FILENO + 1);
	setsid();
	for (bool paused = true; paused;) {
		sleep_ms(POLL_MS);
		int lock = lock_pausing(resource);
		paused = continue_unless_cut_off(resource);
		close(lock);
	}
	_exit(0);
}

/* ---- for the other words ---- */

bool has_fast_guest(const struct resource *resource)
{
	char uuid[VM_UUID_TEXT];
	return read_guest(resource, uuid);
}

void fast_guest_pause(const struct resource *resource)
{
	if (!has_fast_guest(resource))
		return;
	int lock = lock_pausing(resource);
	bool paused = pause_guest(resource);
	close(lock);
	if (paused && fork() == 0)
		await_end_of_freeze(resource);
}

void fast_guest_continue(const struct resource *resource)
{
	if (!has_fast_guest(resource))
		return;
	int lock = lock_pausing(resource);
	continue_guest(resource);
	close(lock);
}

void fast_guest_renew_pause(const struct resource *resource)
{
	int lock = lock_pausing(resource);
	if (continue_unless_cut_off(resource))
		pause_guest(resource);
	close(lock);
}

void fast_guest_kill(const struct resource *resource)
{
	control_guest(resource, "cgroup.kill", true);
}

void fast_guest_name(const struct resource *resource, const char *uuid)
{
	char known[VM_UUID_TEXT];
	if (uuid != NULL && !vm_uuid_parse(uuid, &(struct vm_uuid){0}))
		refuse("'%.40s' is not a UUID", uuid);
	if (uuid != NULL && read_guest(resource, known) && strcmp(known, uuid) == 0)
		return;
	fast_guest_continue(resource);
	marker_remove(resource, GUEST);
	if (uuid != NULL && symlink(uuid, marker_path(resource, GUEST)) != 0)
		fail("cannot create %s", marker_path(resource, GUEST));
}

/* DRBD calls no handler on a Primary that has no complete disk, so the daemon pauses too. */
int watch_guest(const struct resource *resource, char **arguments)
{
	char cgroup[PATH_MAX];
	const char *state = arguments[0] != NULL && arguments[1] != NULL ? arguments[1] : "";
	fast_guest_name(resource, arguments[0]);
	int lock = lock_pausing(resource);
	if (strcmp(state, "cut-off") == 0 && is_cut_off(resource))
		pause_guest(resource);
	else if (continue_unless_cut_off(resource))
		refuse("its I/O is frozen");
	close(lock);
	enum search result =
	    strcmp(state, "running") == 0 ? find_cgroup(arguments[0], cgroup) : FOUND;
	if (result == NO_CGROUP)
		dprintf(STDOUT_FILENO, DRBD_UNPAUSABLE_KEY "=yes\n");
	if (result != FOUND)
		refuse("its guest cannot be paused, because it has no cgroup of version 2");
	return DRBD_EXIT_DONE;
}
