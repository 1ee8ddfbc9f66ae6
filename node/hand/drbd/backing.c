/*
 * backing.c: the volume beneath a copy, and DRBD's metadata at its end.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "actions/storage/disk_list.h"
#include "node/hand/drbd/copies.h"

#define WIPED_BYTES (1U << 20) /* partition tables and the signatures that drbdmeta looks for */
#define SUPERBLOCK_SIZE 4096
#define MAGIC_OFFSET 60 /* the same in the metadata of DRBD 8 and 9 */

const struct backing_kind *backing_kind_of(const struct resource *resource)
{
	return source_is_zvol(resource->own->backing) ? &zvol_backing : &logical_backing;
}

static const struct backing_kind *kind_to_change(const struct resource *resource)
{
	if (resource->row.adopted)
		refuse("essaim did not create the disk of '%s'", resource->row.name);
	return backing_kind_of(resource);
}

bool backing_exists(const struct resource *resource)
{
	char *text = backing_kind_of(resource)->tagged(resource), *rest = text;
	bool found = false;
	for (const char *path; (path = strsep(&rest, "\n")) != NULL;)
		found |= path[0] != '\0' && strcmp(path, resource->own->backing) == 0;
	free(text);
	return found;
}

static uint64_t superblock_offset(int fd)
{
	return ((uint64_t)lseek(fd, 0, SEEK_END) / SUPERBLOCK_SIZE - 1) * SUPERBLOCK_SIZE;
}

/* O_EXCL fails while DRBD has the volume attached, so this never writes beneath DRBD. */
bool backing_wipe(const char *path, bool also_start)
{
	int fd = open(path, O_WRONLY | O_EXCL | O_CLOEXEC);
	if (fd < 0)
		return false;
	uint64_t start[2] = {0, WIPED_BYTES}, end[2] = {superblock_offset(fd), SUPERBLOCK_SIZE};
	bool wiped = (!also_start || ioctl(fd, BLKZEROOUT, start) == 0) &&
	             ioctl(fd, BLKZEROOUT, end) == 0 && fsync(fd) == 0;
	close(fd);
	return wiped;
}

static void initialize(const struct resource *resource, bool blank)
{
	const char *path = resource->own->backing;
	bool nine = module_version() == 9;
	if (!backing_wipe(path, blank))
		fail("cannot initialize %s: %s", path, strerror(errno));
	/* The copy that a replacement supersedes may still be attached under the minor. */
	const char *minor = resource->row.phase == DRBD_BUILDING ? resource->minor : "-";
	run(WORDS("drbdmeta", "--force", minor, nine ? "v09" : "v08", path, "internal", "create-md",
	          nine ? "1" : NULL));
}

void backing_create(const struct resource *resource)
{
	kind_to_change(resource)->create(resource);
	initialize(resource, true);
}

void backing_clone(const struct resource *resource, const char *origin)
{
	kind_to_change(resource)->clone(resource, origin);
	initialize(resource, false);
}

void backing_remove(const struct resource *resource, enum backing_choice which)
{
	const struct backing_kind *kind = kind_to_change(resource);
	char *text = kind->tagged(resource), *rest = text;
	for (const char *path; (path = strsep(&rest, "\n")) != NULL;) {
		bool current = strcmp(path, resource->own->backing) == 0;
		if (path[0] != '\0' && (which & (current ? BACKING_CURRENT : BACKING_EARLIER)))
			kind->remove(resource, path);
	}
	free(text);
	if (kind->remove_leftovers != NULL)
		kind->remove_leftovers(resource);
}

static uint64_t present_bytes(const struct resource *resource)
{
	int fd = open(resource->own->backing, O_RDONLY | O_CLOEXEC);
	off_t present = fd < 0 ? -1 : lseek(fd, 0, SEEK_END);
	if (present < 0)
		refuse("cannot open %s: %s", resource->own->backing, strerror(errno));
	close(fd);
	return (uint64_t)present;
}

static uint64_t missing_bytes(const struct resource *resource, uint64_t size)
{
	uint64_t needed = drbd_backing_size(size), present = present_bytes(resource);
	return needed > present ? needed - present : 0;
}

bool backing_is_too_small(const struct resource *resource, uint64_t size)
{
	return access(resource->own->backing, F_OK) == 0 && missing_bytes(resource, size) > 0;
}

void backing_require_room(const struct resource *resource, uint64_t size)
{
	kind_to_change(resource)->require_growth(resource, missing_bytes(resource, size));
}

void backing_extend(const struct resource *resource, uint64_t size)
{
	const struct backing_kind *kind = kind_to_change(resource);
	if (missing_bytes(resource, size) == 0)
		return;
	/* Until DRBD has moved its metadata, only the size noted here finds it after a crash. */
	if (backing_ends_with_metadata(resource))
		backing_note_size(resource);
	kind->extend(resource, drbd_backing_size(size));
}

static bool size_is_noted(const struct resource *resource)
{
	char path[64], size[24] = "";
	say(path, sizeof path, "/var/lib/drbd/drbd-minor-%s.lkbd", resource->minor);
	FILE *in = fopen(path, "re");
	if (in == NULL)
		return false;
	bool has_size = fscanf(in, "%23s", size) == 1;
	fclose(in);
	return has_size && strtoull(size, NULL, 10) == present_bytes(resource);
}

void backing_note_size(const struct resource *resource)
{
	/* If the disk is detached, drbdsetup deletes the note and reports success. */
	if (!size_is_noted(resource))
		run(WORDS("drbdsetup", "check-resize", resource->minor));
	if (!size_is_noted(resource))
		fail("DRBD has not recorded the size of %s: essaim drbd show %s",
		     resource->own->backing, resource->row.name);
	int fd = open("/var/lib/drbd", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0 || syncfs(fd) != 0)
		fail("cannot write /var/lib/drbd: %s", strerror(errno));
	close(fd);
}

/* NULL, with errno: the disk cannot be read. */
static const uint8_t *read_last_block(const struct resource *resource)
{
	static alignas(SUPERBLOCK_SIZE) uint8_t block[SUPERBLOCK_SIZE];
	int fd = open(resource->own->backing, O_RDONLY | O_DIRECT | O_CLOEXEC);
	if (fd < 0)
		return NULL;
	ssize_t got = pread(fd, block, sizeof block, (off_t)superblock_offset(fd));
	close(fd);
	return got == sizeof block ? block : NULL;
}

static bool is_superblock(const uint8_t *block)
{
	static const uint8_t magic[] = {0x83, 0x74, 0x02}; /* a fourth byte gives the version */
	return memcmp(block + MAGIC_OFFSET, magic, sizeof magic) == 0;
}

bool backing_ends_with_metadata(const struct resource *resource)
{
	const uint8_t *block = read_last_block(resource);
	if (block == NULL)
		fail("cannot read %s: %s", resource->own->backing, strerror(errno));
	return is_superblock(block);
}

void backing_require_readable(const struct resource *resource)
{
	if (resource->own->backing[0] != '\0' && read_last_block(resource) == NULL)
		refuse("cannot read %s: %s", resource->own->backing, strerror(errno));
}

/* The superblock begins with the number of sectors, in big-endian order. */
uint64_t backing_recorded_size(const struct resource *resource)
{
	const uint8_t *block = read_last_block(resource);
	uint64_t sectors = 0;
	for (int i = 0; block != NULL && is_superblock(block) && i < 8; i++)
		sectors = sectors << 8 | block[i];
	return sectors * 512;
}
