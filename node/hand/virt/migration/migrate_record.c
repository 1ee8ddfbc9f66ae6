/*
 * migrate_record.c: libvirt forgets why a guest stopped when libvirtd restarts, so the source keeps
 * its own record of a hand-over.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/virt/migration/migrate.h"

#define FOLDER "/var/lib/libvirt"
#define PATH_SIZE 96
#define RECORD_SIZE 64
#define SUSPENDED " paused" /* after the tag */

static void path_of(const struct vm_uuid *uuid, char out[PATH_SIZE])
{
	char text[VM_UUID_TEXT];
	vm_uuid_text(uuid, text);
	say(out, PATH_SIZE, FOLDER "/essaim-migrated-%s", text);
}

/* A symbolic link is written whole with one sync, and the guest is paused meanwhile. */
bool handover_record(virDomainPtr domain, const char *tag, bool suspended)
{
	char path[PATH_SIZE], record[RECORD_SIZE];
	struct vm_uuid uuid;
	if (virDomainGetUUID(domain, uuid.bytes) < 0)
		return false;
	path_of(&uuid, path);
	unlink(path);
	int folder = open(FOLDER, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (folder < 0)
		return false;
	say(record, sizeof record, "%s%s", tag, suspended ? SUSPENDED : "");
	bool durable = symlink(record, path) == 0 && fsync(folder) == 0;
	close(folder);
	return durable;
}

enum handover handover_read(const struct vm_uuid *uuid, const char *tag)
{
	char path[PATH_SIZE], record[RECORD_SIZE] = "";
	path_of(uuid, path);
	if (readlink(path, record, sizeof record - 1) < 0)
		return errno == ENOENT ? HANDOVER_NONE : HANDOVER_UNREADABLE;
	if (strcmp(record, tag) == 0)
		return HANDOVER_DONE;
	return strncmp(record, tag, strlen(tag)) == 0 &&
	               strcmp(record + strlen(tag), SUSPENDED) == 0
	           ? HANDOVER_SUSPENDED
	           : HANDOVER_NONE;
}

void handover_forget(const struct vm_uuid *uuid)
{
	char path[PATH_SIZE];
	path_of(uuid, path);
	unlink(path);
}
