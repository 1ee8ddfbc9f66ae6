/*
 * Has this host what a machine needs? Looked at just before it is started, and all that is missing is said at once.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/hand/network/vlan_build.h"
#include "node/hand/virt/describe.h"
#include "node/hand/virt/inspect.h"
#include "node/hand/virt/volumes.h"
#include "proto/text/shell.h"
#include "node/hand/devices/host_devices.h"
#include "node/hand/virt/ceph_secrets.h"
#include "proto/text/text.h"

static int look_at_medium(const struct vm_need *medium, const char *machine, bool starting)
{
	if (access(medium->source, F_OK) == 0 || errno != ENOENT || virt_volume_is_inactive(medium->source))
		return virt_has_file(medium, starting);
	return virt_fail(CAUSE_EXIT(CAUSE_MISSING), "its CD image %s is missing: copy the file, or eject it\tessaim vm set %s --iso none", medium->source,
	                 SHELL_WORD(machine));
}

static int look_at_folder(const struct vm_need *file)
{
	char folder[PATH_MAX];
	if (!path_beside(file->source, "", folder) || folder[0] != '/' || access(folder, F_OK) == 0)
		return VIRT_DONE;
	return virt_fail(VIRT_REFUSED, "there is no folder for its %s %s\tmkdir -p %s", vm_need_kind_name(file->kind), file->source,
	                 SHELL_WORD(folder));
}

static int look_at_network(virConnectPtr libvirt, const char *name)
{
	virNetworkPtr network = virNetworkLookupByName(libvirt, name);
	if (network == NULL)
		return virt_fail(VIRT_REFUSED, "libvirt has no network '%s'\tvirsh net-list --all", name);
	bool active = virNetworkIsActive(network) == 1;
	virNetworkFree(network);
	return active ? VIRT_DONE : virt_fail(VIRT_REFUSED, "the network '%s' is not active\tvirsh net-start %s", name, SHELL_WORD(name));
}

/* libvirt learns of a volume that another host made in a shared pool only when the pool is refreshed. */
static int look_at_pool(virConnectPtr libvirt, const char *source)
{
	char name[VM_NEED_TEXT_MAX + 1];
	say(name, sizeof name, "%.*s", (int)strcspn(source, "/"), source);
	virStoragePoolPtr pool = virStoragePoolLookupByName(libvirt, name);
	if (pool == NULL)
		return virt_fail(VIRT_REFUSED, "libvirt has no storage pool '%s'\tvirsh pool-list --all", name);
	bool active = virStoragePoolIsActive(pool) == 1;
	virStorageVolPtr volume = virStorageVolLookupByName(pool, source + strlen(name) + 1);
	if (volume != NULL)
		virStorageVolFree(volume);
	else if (active)
		virStoragePoolRefresh(pool, 0);
	virStoragePoolFree(pool);
	return active ? VIRT_DONE : virt_fail(VIRT_REFUSED, "the storage pool '%s' is not active\tvirsh pool-start %s", name, SHELL_WORD(name));
}

static int look_at_secret(virConnectPtr libvirt, const char *name)
{
	struct vm_uuid wanted, uuid;
	virSecretPtr *list = NULL;
	bool found = false, by_uuid = vm_uuid_parse(name, &wanted);
	ceph_secret_ensure(libvirt, name);
	int count = virConnectListAllSecrets(libvirt, &list, 0);
	for (int i = 0; i < count; i++) {
		const char *usage = virSecretGetUsageID(list[i]);
		found = found || (usage != NULL && strcmp(usage, name) == 0) ||
		        (by_uuid && virSecretGetUUID(list[i], uuid.bytes) == 0 && vm_uuid_equal(&uuid, &wanted));
		virSecretFree(list[i]);
	}
	free(list);
	return found ? VIRT_DONE : virt_fail(VIRT_REFUSED, "libvirt has no secret '%s'\tvirsh secret-list", name);
}

static int look_at(virConnectPtr libvirt, const struct vm_need *need, bool starting)
{
	switch (need->kind) {
	case NEED_DISK:
	case NEED_FILE:
		return virt_has_file(need, starting);
	case NEED_POOL_VOLUME:
		return look_at_pool(libvirt, need->source);
	case NEED_BRIDGE:
	case NEED_INTERFACE:
		return virt_has_link(need);
	case NEED_NETWORK:
		return look_at_network(libvirt, need->source);
	case NEED_SECRET:
		return look_at_secret(libvirt, need->source);
	case NEED_NVRAM:
	case NEED_LOG:
		return look_at_folder(need);
	case NEED_UNKNOWN: /* a start destroys nothing, so libvirt may try */
	case NEED_REMOTE_DISK:
	case NEED_TPM:
	case NEED_SNAPSHOT:
	case NEED_CHECKPOINT:
	case NEED_SAVED_MEMORY:
	case NEED_HOST_DEVICE:
	case NEED_KINDS:
		break;
	}
	return VIRT_DONE;
}

int virt_has_need(virConnectPtr libvirt, const struct vm_need *need)
{
	return look_at(libvirt, need, false);
}

int virt_ready(virConnectPtr libvirt, const char *xml, bool starting, struct vm_definition *out)
{
	struct vm_need need;
	vm_definition_read(text_bytes(xml), out);
	out->vm.digest = vm_digest(text_bytes(xml));
	describe_definition(libvirt, xml, &out->vm.needs);
	/* Huge pages are not part of MemAvailable, and a hook of libvirt may reserve them only at the start. */
	int code = out->huge_pages ? VIRT_DONE : virt_has_memory(out->current_memory != 0 ? out->current_memory : out->vm.memory, 0);
	for (uint32_t cursor = 0; vm_needs_next(&out->vm.needs, &cursor, &need);) {
		bool medium = need.kind == NEED_DISK && (need.flags & NEED_REMOVABLE);
		if (need.flags & NEED_OPTIONAL)
			continue;
		int status = medium ? look_at_medium(&need, out->vm.name, starting) : look_at(libvirt, &need, starting);
		if (status != VIRT_DONE && code == VIRT_DONE)
			code = cause_of_exit(status) != CAUSE_OTHER ? status : VIRT_REFUSED;
	}
	if (host_has_attachments(xml, out->vm.name) != VIRT_DONE && code == VIRT_DONE)
		code = VIRT_REFUSED;
	return code == VIRT_DONE && starting ? vlan_build_for_machine(xml) : code;
}

int virt_has_disks(virConnectPtr libvirt, const char *xml)
{
	struct vm_needs needs;
	struct vm_need need;
	describe_definition(libvirt, xml, &needs);
	if (needs.state != NEEDS_RESOLVED)
		return virt_fail(VIRT_REFUSED, "a file system does not answer");
	int code = VIRT_DONE;
	for (uint32_t cursor = 0; code == VIRT_DONE && vm_needs_next(&needs, &cursor, &need);) {
		bool may_be_empty = (need.flags & (NEED_READONLY | NEED_OPTIONAL)) || strcmp(need.label, "memory") == 0;
		if (need.kind == NEED_DISK && !(need.flags & NEED_REMOVABLE))
			code = may_be_empty ? virt_disk_exists(need.source) : virt_disk_has_data(need.source);
	}
	return code;
}
