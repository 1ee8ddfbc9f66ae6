/*
 * recover_users.c: takes machines, volumes and the Primary role off a resource, and restores them.
 * Each is recorded before it is taken away.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/vm/driver.h"
#include "actions/vm/replicas/vm_replicas.h"
#include "node/hand/drbd/recover.h"
#include "node/hand/drbd/stack.h"
#include "proto/text/text.h"

#define SHUTDOWN_PATIENCE (180 * SECOND) /* as in `vm shutdown` */
#define ASK_AGAIN (20 * SECOND)          /* a guest that is booting misses its power button */

/* Nothing can close a device whose I/O is frozen. The pending writes go to the local copy. */
static void thaw(const struct resource *resource)
{
	if (resource_state(resource->row.name).suspended)
		run(WORDS("drbdadm", "resume-io", resource->row.name));
}

static bool next_uuid(const char **list, char out[VM_UUID_TEXT])
{
	struct bytes item;
	if (!list_next(list, &item))
		return false;
	say(out, VM_UUID_TEXT, "%.*s", (int)item.size, (const char *)item.data);
	return true;
}

/* NULL: it is off, or libvirt does not have it. */
static const struct vm_seen *running_machine(const char *uuid)
{
	static struct vm_seen vm;
	const char *line = run(WORDS("virt", "show", uuid));
	enum driver_answer answer = driver_read(text_bytes(line), &vm);
	if (answer == DRIVER_GARBLED)
		fail("cannot read the state of the machine %s: %s", uuid, line);
	return answer == DRIVER_VM && vm_state_alive(vm.state) ? &vm : NULL;
}

/* Returns whether it still runs. */
static bool shut_down(const char *uuid, bool ask, bool force)
{
	const struct vm_seen *vm = running_machine(uuid);
	bool succeeded;
	if (vm == NULL)
		return false;
	if (force || (vm->state != VM_RUNNING && vm->state != VM_STOPPING)) {
		run(WORDS("virt", "stop", uuid));
		fprintf(stderr, "'%s' did not shut down and was switched off\n", vm->name);
		return false;
	}
	if (ask)
		run_try(WORDS("virt", "shutdown", uuid), &succeeded);
	return true;
}

WORD(word_stop_machines)
{
	json_t *record = record_load(resource);
	char uuid[VM_UUID_TEXT];
	thaw(resource);
	for (const char *list = arguments[0]; next_uuid(&list, uuid);) {
		const struct vm_seen *vm = running_machine(uuid);
		if (vm != NULL && vm->state == VM_RUNNING && strstr(arguments[1], uuid) != NULL)
			json_object_set_new(json_object_get(record, "machines"), uuid,
			                    json_string(vm->name));
		else if (vm != NULL)
			fprintf(stderr, "'%s' is not started again\n", vm->name);
	}
	record_save(resource, record);
	instant deadline = monotonic_now() + SHUTDOWN_PATIENCE, next_request = 0;
	for (;; sleep_ms(1000)) {
		instant now = monotonic_now();
		bool running = false;
		for (const char *list = arguments[0]; next_uuid(&list, uuid);)
			running |= shut_down(uuid, now >= next_request, now >= deadline);
		if (!running)
			return DRBD_EXIT_DONE;
		if (now >= next_request)
			next_request = now + ASK_AGAIN;
	}
}

/* A machine that does not start is reported, and does not hold up the others. */
WORD(word_start_machines)
{
	json_t *machines = json_object_get(record_load(resource), "machines"), *name;
	const char *uuid;
	bool started;
	json_object_foreach(machines, uuid, name)
	{
		const char *output = run_try(WORDS("virt", "start", uuid), &started);
		if (!started)
			fprintf(stderr, "'%s' did not start: %.*s\n", json_string_value(name),
			        (int)strcspn(output, "\t\n"), output);
	}
	return DRBD_EXIT_DONE;
}

/* ---- the stack ---- */

static json_t *active_volumes(const struct resource *resource)
{
	json_t *paths = allocated(json_array());
	if (resource->row.group[0] == '\0' || !device_has_mapping(resource, "LVM-"))
		return paths;
	char *text = allocated(strdup(run(WORDS("lvm", "lvs", "--noheadings", "-o", "lv_path", "-S",
	                                        "lv_active=active", resource->row.group))));
	for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;) {
		line += strspn(line, " ");
		if (line[0] == '/')
			json_array_append_new(paths, json_stringn(line, strcspn(line, " ")));
	}
	free(text);
	return paths;
}

static void detach_state(const struct resource *resource)
{
	char uuid[VM_UUID_TEXT];
	struct vm_uuid owner;
	if (!replica_state_owner(&resource->row, &owner))
		return;
	vm_uuid_text(&owner, uuid);
	if (running_machine(uuid) != NULL)
		fail("the machine whose UEFI variables and TPM state it holds is still running");
	run(WORDS("virt", "drop-state", uuid));
}

WORD(word_release)
{
	json_t *record = record_load(resource);
	thaw(resource);
	if (json_object_get(record, "active") == NULL) {
		json_object_set_new(record, "active", active_volumes(resource));
		record_save(resource, record);
	}
	detach_state(resource);
	stack_release(resource);
	return DRBD_EXIT_DONE;
}

static void bring_up(const struct resource *resource, const json_t *record)
{
	const json_t *active = json_object_get(record, "active");
	bool succeeded;
	run(WORDS("drbdadm", "primary", resource->row.name));
	stack_up(resource);
	for (size_t i = 0; i < json_array_size(active); i++) {
		const char *path = json_string_value(json_array_get(active, i));
		run_try(WORDS("lvm", "lvchange", "--yes", "-ay", "-K", path), &succeeded);
		if (!succeeded)
			fprintf(stderr, "%s could not be activated again\n", path);
	}
}

WORD(word_reopen)
{
	const json_t *record = record_load_unharmed(resource);
	if (json_is_true(json_object_get(record, "primary")))
		bring_up(resource, record);
	return DRBD_EXIT_DONE;
}

WORD(word_restore)
{
	const json_t *record = record_load(resource);
	struct resource_state state = resource_state(resource->row.name);
	bool succeeded;
	if (!state_is_current(&state))
		fail("'%s' has lost its connection again", resource->row.name);
	if (strcmp(arguments[0], "yield") == 0) /* DRBD refuses this while the device is open. */
		run_try(WORDS("drbdadm", "secondary", resource->row.name), &succeeded);
	else if (resource->row.kind == DRBD_CLASSIC ||
	         (json_is_true(json_object_get(record, "primary")) && !state.peer_primary))
		bring_up(resource, record);
	return DRBD_EXIT_DONE;
}
