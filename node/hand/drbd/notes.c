/*
 * notes.c: what a host must remember about a resource across a power cut, or until one.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/drbd/drbd_helper.h"

static const char *note_path(const char *name, enum note note)
{
	static const char *const suffixes[NOTES] = {
	    [NOTE_FAILED] = "failed",         [NOTE_SIZE] = "size",       [NOTE_UNUSED] = "unused",
	    [NOTE_UNREADABLE] = "unreadable", [NOTE_SCANNED] = "scanned", [NOTE_PAUSED] = "paused",
	    [NOTE_TAKEN] = "taken",
	};
	static char path[PATH_MAX];
	say(path, sizeof path, STATE_FOLDER "/%s.%s", name, suffixes[note]);
	return path;
}

bool folder_sync(const char *path)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return false;
	bool synced = fsync(fd) == 0;
	close(fd);
	return synced;
}

/* Without a value the file stays empty, which also works on a full file system. */
bool note_try_write(const char *name, enum note note, uint64_t value)
{
	int fd = open(note_path(name, note), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0)
		return false;
	bool written =
	    (value == 0 || dprintf(fd, "%llu\n", (unsigned long long)value) > 0) && fsync(fd) == 0;
	close(fd);
	return written && folder_sync(STATE_FOLDER);
}

void note_write(const char *name, enum note note, uint64_t value)
{
	if (!note_try_write(name, note, value))
		fail("cannot write %s: %s", note_path(name, note), strerror(errno));
}

bool note_exists(const char *name, enum note note)
{
	return access(note_path(name, note), F_OK) == 0 || errno != ENOENT;
}

uint64_t file_number(const char *path)
{
	char text[24] = "";
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 && errno == ENOENT)
		return 0;
	if (fd < 0 || read(fd, text, sizeof text - 1) < 0)
		fail("cannot read %s: %s", path, strerror(errno));
	close(fd);
	return strtoull(text, NULL, 10);
}

bool file_set_number(const char *path, uint64_t value)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0)
		return false;
	bool written = dprintf(fd, "%llu\n", (unsigned long long)value) > 0;
	close(fd);
	return written;
}

uint64_t note_value(const char *name, enum note note)
{
	return file_number(note_path(name, note));
}

void note_remove(const char *name, enum note note)
{
	if (!note_exists(name, note))
		return;
	if ((unlink(note_path(name, note)) != 0 && errno != ENOENT) || !folder_sync(STATE_FOLDER))
		fail("cannot remove %s: %s", note_path(name, note), strerror(errno));
}

const char *marker_path(const struct resource *resource, const char *kind)
{
	static char path[PATH_MAX];
	say(path, sizeof path, RUN_FOLDER "/%s.%s", resource->row.name, kind);
	return path;
}

int marker_open(const struct resource *resource, const char *kind)
{
	const char *path = marker_path(resource, kind);
	int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	if (fd < 0)
		fail("cannot create %s: %s", path, strerror(errno));
	return fd;
}

void marker_set(const struct resource *resource, const char *kind)
{
	close(marker_open(resource, kind));
}

bool marker_exists(const struct resource *resource, const char *kind)
{
	return access(marker_path(resource, kind), F_OK) == 0;
}

void marker_remove(const struct resource *resource, const char *kind)
{
	unlink(marker_path(resource, kind));
}
