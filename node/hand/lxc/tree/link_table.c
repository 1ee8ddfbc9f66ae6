/*
 * link_table.c: a hash table in a scratch file, because a backup server can have many millions of
 * hard links. The file has the offset of each bucket's first record, and then the records.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/lxc/tree/tree.h"

#define BUCKETS 4194301 /* a prime; unused buckets are holes */

struct record {
	off_t next;
	uint64_t key[3], name_size; /* The name follows. */
};

int link_table_create(void)
{
	int table = open("/var/tmp", O_TMPFILE | O_EXCL | O_RDWR | O_CLOEXEC, 0600);
	return table >= 0 && ftruncate(table, BUCKETS * sizeof(off_t)) == 0 ? table : -1;
}

static bool link_to(int table, off_t at, size_t size, struct archive_entry *entry)
{
	char *name = calloc(1, size + 1);
	bool found = name != NULL && pread(table, name, size, at) == (ssize_t)size;
	archive_entry_copy_hardlink(entry, name);
	archive_entry_set_size(entry, 0);
	free(name);
	return found;
}

static bool append(int table, off_t bucket, const struct record *record, const char *name)
{
	off_t end = lseek(table, 0, SEEK_END);
	errno = ENOSPC; /* A short write sets none. */
	return write(table, record, sizeof *record) == sizeof *record &&
	       write(table, name, record->name_size) == (ssize_t)record->name_size &&
	       pwrite(table, &end, sizeof end, bucket) == sizeof end;
}

bool link_table_resolve(int table, size_t part, struct archive_entry *entry)
{
	const char *name = archive_entry_pathname(entry);
	uint64_t inode = (uint64_t)archive_entry_ino64(entry);
	struct record ours = {0, {part, archive_entry_dev(entry), inode}, strlen(name)}, other;
	off_t bucket = (off_t)(inode % BUCKETS * sizeof(off_t));
	if (pread(table, &ours.next, sizeof ours.next, bucket) != sizeof ours.next)
		return false;
	for (off_t at = ours.next; at != 0; at = other.next) {
		if (pread(table, &other, sizeof other, at) != sizeof other)
			return false;
		if (memcmp(other.key, ours.key, sizeof ours.key) == 0)
			return link_to(table, at + (off_t)sizeof other, other.name_size, entry);
	}
	return append(table, bucket, &ours, name);
}
