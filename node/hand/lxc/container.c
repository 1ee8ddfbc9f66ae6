/*
 * container.c: the containers that this host has, as files CONTAINER_FOLDER/UUID.xml.
 */
#include <errno.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actions/vm/definition/vm_definition.h"
#include "node/hand/devices/host_devices.h"
#include "node/hand/lxc/host_mounts.h"
#include "node/hand/lxc/lxc.h"
#include "node/hand/network/vlan_build.h"
#include "proto/text/text.h"

#define UUID_PATTERN "????????[-]????[-]????[-]????[-]????????????"
#define DEFINITION_PATH CONTAINER_FOLDER "/%s.xml"

int container_parse(const char *uuid, const char *xml, struct container *out)
{
	const char *wrong = container_definition_read(text_bytes(xml), &out->definition);
	if (wrong != NULL)
		return virt_fail(VIRT_REFUSED, "the definition is not valid: %s", wrong);
	vm_uuid_text(&out->definition.uuid, out->uuid);
	if (strcmp(uuid, out->uuid) != 0 || strlen(xml) > VM_DEFINITION_MAX)
		return virt_fail(VIRT_USAGE, "the definition is too long, or has another UUID");
	memmove(out->xml, xml, strlen(xml) + 1);
	return VIRT_DONE;
}

int container_rewrite(struct container *container)
{
	char uuid[VM_UUID_TEXT], *xml = container_definition_write(&container->definition);
	vm_uuid_text(&container->definition.uuid, uuid);
	int code = container_parse(uuid, xml != NULL ? xml : "", container);
	free(xml);
	return code;
}

int container_load(const char *uuid, struct container *out)
{
	char path[PATH_MAX];
	say(path, sizeof path, DEFINITION_PATH, uuid);
	if (!file_read(path, out->xml, sizeof out->xml))
		return errno == ENOENT ? VIRT_MISSING : fail_errno(VIRT_FAILED, "read", path);
	return container_parse(uuid, out->xml, out);
}

int container_save(const struct container *container)
{
	char path[PATH_MAX];
	say(path, sizeof path, DEFINITION_PATH, container->uuid);
	mkdir(CONTAINER_FOLDER, 0700);
	return file_replace(path, container->xml, true) ? VIRT_DONE
	                                                : fail_errno(VIRT_FAILED, "write", path);
}

int container_remove(const struct container *container)
{
	char path[PATH_MAX];
	say(path, sizeof path, DEFINITION_PATH, container->uuid);
	if (unlink(path) < 0)
		return fail_errno(VIRT_FAILED, "remove", path);
	run_forget(container->uuid);
	return VIRT_DONE;
}

int container_each(container_visit *visit, void *context)
{
	static struct container container; /* too large for the stack */
	char uuid[VM_UUID_TEXT];
	glob_t found = {0};
	if (access(CONTAINER_FOLDER, R_OK) < 0 && errno == ENOENT)
		return VIRT_DONE;
	int result = glob(CONTAINER_FOLDER "/" UUID_PATTERN ".xml", GLOB_ERR, NULL, &found);
	int code = result == 0 || result == GLOB_NOMATCH
	               ? VIRT_DONE
	               : fail_errno(VIRT_FAILED, "list", CONTAINER_FOLDER);
	for (size_t i = 0; result == 0 && i < found.gl_pathc; i++) {
		say(uuid, sizeof uuid, "%s", found.gl_pathv[i] + sizeof CONTAINER_FOLDER);
		int loaded = container_load(uuid, &container);
		int one = loaded == VIRT_MISSING
		              ? VIRT_DONE
		              : visit(context, uuid, loaded == VIRT_DONE ? &container : NULL);
		code = one != VIRT_DONE ? one : code;
	}
	globfree(&found);
	return code;
}

/* ---- descriptions ---- */

static void add_disk(const char *path, unsigned flags, struct vm_needs *needs)
{
	struct inspection found;
	char reason[VM_NEED_TEXT_MAX + 1];
	bool answered = inspect_path(path, false, &found);
	json_t *utf8 = answered ? json_string(found.path) : NULL;
	vm_needs_add(needs, &(struct vm_need){NEED_DISK, flags, CONTAINER_DISK,
	                                      utf8 != NULL ? found.path : path});
	if (utf8 == NULL) {
		needs->state = NEEDS_PARTIAL;
	} else if (found.error != 0 && found.error != ENOENT) {
		say(reason, sizeof reason, "cannot examine its root volume: %s",
		    strerror(found.error));
		vm_needs_add(needs, &(struct vm_need){NEED_UNKNOWN, flags, CONTAINER_DISK, reason});
	}
	json_decref(utf8);
}

void container_describe(const struct container *container, bool resolve, struct vm_seen *out)
{
	static struct vm_definition read; /* too large for the stack */
	const struct container_definition *d = &container->definition;
	vm_definition_read(text_bytes(container->xml), &read);
	*out = read.vm;
	out->persistent = true;
	if (!resolve)
		return;
	out->digest = vm_digest(text_bytes(container->xml));
	out->needs = (struct vm_needs){.state = NEEDS_RESOLVED};
	if (d->disk[0] != '\0')
		add_disk(d->disk, 0, &out->needs);
	host_mounts_add_needs(&d->attachments, 0, &out->needs);
	for (uint32_t i = 0; i < d->card_count; i++)
		vm_needs_add(&out->needs,
		             &(struct vm_need){NEED_BRIDGE, 0, "", d->cards[i].bridge});
}

void container_see(const struct container *container, bool resolve, struct vm_seen *out)
{
	const char *uuid = container->uuid;
	struct run_record record;
	container_describe(container, resolve, out);
	out->state = run_state(uuid);
	out->failed = out->state == VM_OFF && run_has(uuid, RUN_FAILED) && !run_has(uuid, RUN_STOP);
	if (out->state == VM_OFF || !run_record_read(uuid, &record))
		return;
	out->memory = record.memory_bytes;
	out->cpus = record.cpus;
	out->io_error = volume_has_failed(uuid, &record);
	if (resolve && record.volume[0] != '\0' &&
	    strcmp(record.volume, container->definition.disk) != 0)
		add_disk(record.volume, NEED_LIVE, &out->needs);
	if (resolve)
		host_mounts_add_detached(container, &out->needs);
}

int container_ready(const struct container *container, bool starting)
{
	const struct container_definition *d = &container->definition;
	int code = virt_has_memory(d->memory_bytes, 0);
	if (d->disk[0] != '\0' &&
	    virt_has_file(&(struct vm_need){NEED_DISK, 0, CONTAINER_DISK, d->disk}, starting) !=
	        VIRT_DONE)
		code = VIRT_REFUSED;
	for (uint32_t i = 0; i < d->card_count; i++) {
		if (virt_has_link(&(struct vm_need){NEED_BRIDGE, 0, "", d->cards[i].bridge}) !=
		    VIRT_DONE)
			code = VIRT_REFUSED;
	}
	if (host_has_attachments(container->xml, d->name) != VIRT_DONE)
		code = VIRT_REFUSED;
	if (access(CGROUP_ROOT "/cgroup.controllers", F_OK) < 0)
		code = virt_fail(
		    VIRT_REFUSED,
		    "containers need a host that uses only cgroup v2\tfindmnt " CGROUP_ROOT);
	if (access(SERVICE_SOCKET, F_OK) < 0)
		code = virt_fail(VIRT_REFUSED, "the service for containers does not "
		                               "listen\tsystemctl start essaim-lxc.socket");
	for (uint32_t i = 0; starting && code == VIRT_DONE && i < d->card_count; i++)
		code = vlan_build(d->cards[i].bridge);
	return code;
}
