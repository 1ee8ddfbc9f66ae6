/*
 * all_guests.c: the commands about all guests of this host. The containers come first, so that a
 * libvirt that hangs cannot delay them. The rest is essaim-virt's, if that is installed.
 */
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "node/hand/devices/host_devices.h"
#include "node/hand/lxc/lxc.h"
#include "node/hand/network/vlan_build.h"
#include "node/hand/virt/presence.h"
#include "proto/text/text.h"

#define STOP_MS 45000 /* within the hand's deadline; an unmount first writes the cached data */
#define POLL_US 5000

/* Goes on as essaim-virt with the same arguments. */
static int continue_with_machines(int code, char **argv)
{
	char helper[PATH_MAX];
	if (code != VIRT_DONE || !virt_find_helper("essaim-virt", helper))
		return code;
	fflush(stdout);
	execv(helper, argv);
	return fail_errno(VIRT_FAILED, "run", helper);
}

/* ---- halt, off ---- */

/* Returns one that is not off, or NULL. */
static const char *find_alive(const json_t *uuids, bool kill)
{
	const char *alive = NULL;
	for (size_t i = 0; i < json_array_size(uuids); i++) {
		const char *uuid = json_string_value(json_array_get(uuids, i));
		if (run_state(uuid) == VM_OFF)
			continue;
		alive = uuid;
		if (kill)
			run_kill(uuid);
	}
	return alive;
}

static int still_alive(const char *uuid)
{
	return virt_fail(VIRT_FAILED,
	                 "the container %s still has processes or holds its volume; its I/O may be "
	                 "frozen\tessaim doctor",
	                 uuid);
}

int containers_stop(const json_t *uuids)
{
	const char *alive = NULL;
	for (int64_t end = monotonic_ms() + STOP_MS;
	     (alive = find_alive(uuids, true)) != NULL && monotonic_ms() < end;)
		usleep(POLL_US);
	return alive == NULL ? VIRT_DONE : still_alive(alive);
}

/* Containers go to the array, and all other lines to the file. False: that cannot be written. */
static bool split_kinds(char *lines, json_t *containers, int machines)
{
	char text[VM_UUID_TEXT];
	struct vm_uuid uuid;
	bool written = true;
	for (const char *line; (line = strsep(&lines, "\n")) != NULL;) {
		if (vm_uuid_parse(line, &uuid) && vm_is_container(&uuid)) {
			vm_uuid_text(&uuid, text);
			written =
			    json_array_append_new(containers, json_string(text)) == 0 && written;
		} else if (line[0] != '\0') {
			written = dprintf(machines, "%s\n", line) > 0 && written;
		}
	}
	return written;
}

static int halt(const char *word, bool stop)
{
	static char lines[PROGRAM_INPUT_MAX + 1];
	char helper[PATH_MAX] = "essaim-virt";
	size_t size = 0;
	if (!virt_read_input(lines, sizeof lines, &size))
		return virt_fail(VIRT_USAGE, "too many machines");
	json_t *containers = json_array();
	int machines = memfd_create("machines", MFD_CLOEXEC);
	int code = split_kinds(lines, containers, machines)
	               ? VIRT_DONE
	               : virt_fail(VIRT_FAILED, "out of memory");
	const char *alive = find_alive(containers, stop);
	bool has_machines = lseek(machines, 0, SEEK_END) > 0 && lseek(machines, 0, SEEK_SET) == 0;
	virt_find_helper("essaim-virt", helper);
	pid_t virt = has_machines ? tool_start(WORDS(helper, word),
	                                       CHILD_FILES(machines, STDOUT_FILENO, STDERR_FILENO))
	                          : 0;
	if (alive != NULL && (stop ? containers_stop(containers) : still_alive(alive)) != VIRT_DONE)
		code = VIRT_FAILED;
	if (has_machines && child_wait(virt) != VIRT_DONE)
		code = VIRT_FAILED;
	json_decref(containers);
	return code;
}

/* ---- running, users, other-users, grow ---- */

static int print_if_alive(void *context, const char *uuid, const struct container *container)
{
	if (run_state(uuid) != VM_OFF)
		puts(uuid);
	return VIRT_DONE;
}

static int running(char **argv)
{
	return continue_with_machines(container_each(print_if_alive, NULL), argv);
}

struct search {
	struct inspection wanted;
	const char *node;
	const char *except; /* the UUID of a guest that does not count, or "none" */
	enum disk_use use;
	struct step_why why;
};

static int consider_user(void *context, const char *uuid, const struct container *container)
{
	struct search *s = context;
	struct vm_seen vm;
	const char *reason = "its definition cannot be read";
	enum disk_use use = DISK_USE_UNKNOWN;
	if (strcmp(uuid, s->except) == 0)
		return VIRT_DONE;
	if (container != NULL) {
		container_see(container, true, &vm);
		use = inspection_use_by(&vm, &s->wanted, &reason);
	}
	if (use > s->use) {
		s->use = use;
		disk_use_say(use, container != NULL ? container->definition.name : uuid, s->node,
		             reason, &s->why);
	}
	return VIRT_DONE;
}

static int grow_if_user(void *context, const char *uuid, const struct container *container)
{
	struct search *s = context;
	struct inspection disk;
	if (container == NULL || !inspect_path(container->definition.disk, false, &disk) ||
	    !inspections_match(&disk, &s->wanted))
		return VIRT_DONE;
	s->use = DISK_USED; /* No virtual machine has a container's root. */
	if (run_state(uuid) != VM_OFF)
		return service_call(WORDS("grow", uuid));
	printf("the file system of '%s' grows at its next start\n", container->definition.name);
	return VIRT_DONE;
}

static int search_path(struct search *s, const char *path, container_visit *visit)
{
	if (!inspect_path(path, false, &s->wanted))
		return virt_fail(VIRT_FAILED, "the file system of %s does not answer", path);
	return container_each(visit, s);
}

/* `users PATH NODE` and `grow PATH NODE` */
static int search_one(char **argv, container_visit *visit)
{
	static struct search s = {.except = "none"}; /* too large for the stack */
	s.node = argv[3];
	int code = search_path(&s, argv[2], visit);
	fputs(s.why.text, stdout);
	return s.use == DISK_UNUSED ? continue_with_machines(code, argv) : code;
}

/* `other-users NODE UUID|none PATH...` */
static int search_others(char **argv)
{
	static struct search s; /* too large for the stack */
	int code = VIRT_DONE;
	s.node = argv[2];
	s.except = argv[3];
	for (char **path = argv + 4; *path != NULL && code == VIRT_DONE; path++) {
		code = search_path(&s, *path, consider_user);
		if (s.use != DISK_UNUSED) {
			printf("%s: %s", *path, s.why.text);
			return code;
		}
	}
	return continue_with_machines(code, argv);
}

/* ---- usage ---- */

static int count_alive(void *context, const char *uuid, const struct container *container)
{
	*(int *)context += run_state(uuid) != VM_OFF;
	return VIRT_DONE;
}

/* Both drivers print a JSON object. They take their samples side by side. */
static int usage(char **argv)
{
	char helper[PATH_MAX];
	int alive = 0, outputs[2];
	int code = container_each(count_alive, &alive);
	if (!virt_find_helper("essaim-virt", helper))
		return alive > 0 ? service_call(WORDS("usage")) : (puts("{}"), code);
	if (alive == 0)
		return continue_with_machines(code, argv);
	outputs[0] = memfd_create("machines", MFD_CLOEXEC);
	outputs[1] = memfd_create("containers", MFD_CLOEXEC);
	int answer = dup(STDOUT_FILENO);
	pid_t virt = tool_start(WORDS(helper, "usage"), CHILD_FILES(-1, outputs[0], STDERR_FILENO));
	dup2(outputs[1], STDOUT_FILENO);
	code = service_call(WORDS("usage"));
	code = child_wait(virt) != VIRT_DONE ? VIRT_FAILED : code;
	json_t *all = json_object();
	for (int i = 0; i < 2; i++) {
		lseek(outputs[i], 0, SEEK_SET);
		json_object_update_new(all, json_loadfd(outputs[i], 0, NULL));
	}
	json_dumpfd(all, answer, JSON_COMPACT | JSON_REAL_PRECISION(12));
	json_decref(all);
	return code;
}

int all_guests_perform(const struct guest_word *word, char **argv)
{
	switch (word->line) {
#define WORD(name, programs, count, virt, lxc) lxc
#define CT(flags, function)
#define ALL(call)                                                                                  \
	case __LINE__:                                                                             \
		return call;
#include "actions/guest_words.inc"
	}
	return VIRT_USAGE;
}
