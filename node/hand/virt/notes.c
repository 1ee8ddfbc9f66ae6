/*
 * notes.c: are machines off, when libvirtd cannot be asked? While a host shuts down systemd stops libvirtd as soon as the
 * last machine is off, often before the hand has looked: its watchdog would count on into the next boot.
 *
 * libvirt finds its machines again by notes: NAME.xml, with uuid and pid, is there before a machine's QEMU does anything,
 * and until it has ended. Who is in none of them, or whose process is gone, is off; what cannot be read counts as running.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/virt/virt.h"

#define NOTE_MAX (1 << 20)
#define PID " pid='"

static bool read_note(int folder, const char *name, char out[NOTE_MAX])
{
	size_t size = 0;
	ssize_t got = 0;
	int fd = openat(folder, name, O_RDONLY | O_CLOEXEC);
	while (fd >= 0 && size < NOTE_MAX - 1 && (got = read(fd, out + size, NOTE_MAX - 1 - size)) > 0)
		size += (size_t)got;
	if (fd >= 0)
		close(fd);
	out[size] = '\0';
	return (fd >= 0 && got == 0 && size < NOTE_MAX - 1) || (fd < 0 && errno == ENOENT); /* it has just ended */
}

static bool names_one(const char *note, const char *uuids)
{
	struct vm_uuid uuid;
	char text[VM_UUID_TEXT];
	for (const char *at = uuids; *at != '\0'; at += strcspn(at, "\n"), at += *at == '\n') {
		snprintf(text, sizeof text, "%.*s", (int)strcspn(at, "\n"), at);
		if (!vm_uuid_parse(text, &uuid))
			return true;
		vm_uuid_text(&uuid, text);
		if (strstr(note, text) != NULL)
			return true;
	}
	return false;
}

static bool has_ended(const char *note)
{
	const char *at = strstr(note, PID);
	long pid = at == NULL ? 0 : strtol(at + strlen(PID), NULL, 10);
	return pid > 0 && kill((pid_t)pid, 0) < 0 && errno == ESRCH;
}

int virt_noted_off(const char *path, const char *uuids)
{
	static char note[NOTE_MAX];
	DIR *folder = opendir(path);
	const struct dirent *entry;
	bool off = folder != NULL;
	while (off && (entry = readdir(folder)) != NULL) {
		size_t size = strlen(entry->d_name);
		if (size > 4 && strcmp(entry->d_name + size - 4, ".xml") == 0)
			off = read_note(dirfd(folder), entry->d_name, note) && (!names_one(note, uuids) || has_ended(note));
	}
	if (folder != NULL)
		closedir(folder);
	return off ? VIRT_DONE : virt_fail(VIRT_AWAY, "libvirt does not answer, and its status files show that the machines may be running");
}
