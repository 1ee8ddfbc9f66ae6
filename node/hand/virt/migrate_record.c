/*
 * migrate_record.c: libvirt forgets why a guest stopped when libvirtd restarts, so the source keeps
 * its own record of a hand-over.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/virt/migrate.h"

#define FOLDER "/var/lib/libvirt"
#define PATH_SIZE 96

static void path_of(const struct vm_uuid *uuid, char out[PATH_SIZE])
{
	char text[VM_UUID_TEXT];
	vm_uuid_text(uuid, text);
	say(out, PATH_SIZE, FOLDER "/essaim-migrated-%s", text);
}

/* A symbolic link is written whole with one sync, and the guest is paused meanwhile. */
bool handover_record(virDomainPtr domain, const char *tag)
{
	char path[PATH_SIZE];
	struct vm_uuid uuid;
	if (virDomainGetUUID(domain, uuid.bytes) < 0)
		return false;
	path_of(&uuid, path);
	unlink(path);
	int folder = open(FOLDER, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (folder < 0)
		return false;
	bool durable = symlink(tag, path) == 0 && fsync(folder) == 0;
	close(folder);
	return durable;
}

int handover_is_recorded(const struct vm_uuid *uuid, const char *tag)
{
	char path[PATH_SIZE], recorded[64] = "";
	path_of(uuid, path);
	if (readlink(path, recorded, sizeof recorded - 1) < 0)
		return errno == ENOENT ? 0 : -1;
	return strcmp(recorded, tag) == 0;
}

void handover_forget(const struct vm_uuid *uuid)
{
	char path[PATH_SIZE];
	path_of(uuid, path);
	unlink(path);
}
