/*
 * backing.c: the logical volume beneath a copy, and DRBD's metadata at its end.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "node/hand/common/lvcreate.h"
#include "node/hand/drbd/copies.h"

#define WIPED_BYTES (1U << 20) /* partition tables and the signatures that drbdmeta looks for */
#define SUPERBLOCK_SIZE 4096
#define MAGIC_OFFSET 60 /* the same in the metadata of DRBD 8 and 9 */

/* The arguments that LVM needs, from the path /dev/GROUP/NAME. */
struct volume_words {
	char group[DEVICE_PATH_MAX + 1], size[24];
	const char *name;
};

static struct volume_words words_for(const struct resource *resource, uint64_t size)
{
	struct volume_words words;
	const char *group = resource->own->backing + strlen("/dev/");
	const char *slash = resource->row.adopted ? NULL : strchr(group, '/');
	if (slash == NULL || group[0] == '-' || !volume_name_legal(slash + 1))
		refuse("essaim did not create the disk of '%s'", resource->row.name);
	words.name = slash + 1;
	say(words.group, sizeof words.group, "%.*s", (int)(slash - group), group);
	say(words.size, sizeof words.size, "%llub", (unsigned long long)drbd_backing_size(size));
	return words;
}

/* The output of lvs, with a path for each volume that has the tag. The caller frees it. */
static char *tagged_volumes(const struct resource *resource)
{
	char tag[VOLUME_TAG_MAX + 2];
	say(tag, sizeof tag, "@%s", resource->own->tag);
	return allocated(strdup(
	    run(WORDS("lvm", "lvs", "--noheadings", "--nameprefixes", "-o", "lv_path", tag))));
}

static const char *next_path(char **text)
{
	static const char key[] = "LVM2_LV_PATH='";
	*text = *text == NULL ? NULL : strstr(*text, key);
	if (*text == NULL)
		return NULL;
	*text += strlen(key);
	return strsep(text, "'");
}

bool backing_exists(const struct resource *resource)
{
	char *text = tagged_volumes(resource), *rest = text;
	bool found = false;
	for (const char *path; (path = next_path(&rest)) != NULL;)
		found |= strcmp(path, resource->own->backing) == 0;
	free(text);
	return found;
}

static void require_free(const struct resource *resource, const char *group, uint64_t needed)
{
	static const char key[] = "LVM2_VG_FREE='";
	char has[SIZE_SAID], needs[SIZE_SAID];
	if (resource->own->pool[0] != '\0')
		return;
	const char *field = strstr(run(WORDS("lvm", "vgs", "--noheadings", "--nameprefixes",
	                                     "--units", "b", "-o", "vg_free", group)),
	                           key);
	uint64_t available = field == NULL ? 0 : strtoull(field + strlen(key), NULL, 10);
	if (available < needed)
		refuse(
		    "not enough space: the volume group '%s' has %s free, and %s are needed with "
		    "DRBD's metadata: vgextend %s DEVICE, or essaim help volume shrink",
		    group, size_say(available, false, has), size_say(needed, true, needs), group);
}

/* As after a reinstallation that kept the data disk. */
static void refuse_second_copy(const struct resource *resource)
{
	char *text = tagged_volumes(resource), *rest = text;
	const char *path = next_path(&rest);
	if (path != NULL && !resource_state(resource->row.name).exists)
		refuse("the volume group has no space left beside this host's earlier copy %s; "
		       "reuse that with 'essaim drbd reclaim', or delete it: lvremove %s",
		       path, path);
	free(text);
}

static void create_volume(const struct resource *resource)
{
	struct volume_words words = words_for(resource, resource->row.size);
	const struct lvm_create create = {
	    .group = words.group,
	    .name = words.name,
	    .pool = resource->own->pool[0] != '\0' ? resource->own->pool : NULL,
	    .bytes = drbd_backing_size(resource->row.size),
	    .tag = resource->own->tag};
	bool created;
	char reason[512];
	say(reason, sizeof reason, "%s", run_try(lvcreate_words("lvm", &create), &created));
	if (created)
		return;
	if (!backing_exists(resource)) {
		if (strstr(reason, "nsufficient free") != NULL)
			refuse_second_copy(resource);
		require_free(resource, words.group, drbd_backing_size(resource->row.size));
		fail("'lvcreate' failed: %s", reason);
	}
	run(WORDS("lvm", "lvchange", "--yes", "-ay", "-K", resource->own->backing));
}

static uint64_t superblock_offset(int fd)
{
	return ((uint64_t)lseek(fd, 0, SEEK_END) / SUPERBLOCK_SIZE - 1) * SUPERBLOCK_SIZE;
}

/* O_EXCL fails while DRBD has the volume attached, so this never writes beneath DRBD. */
static bool wipe(const char *path, bool also_start)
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
	if (!wipe(path, blank))
		fail("cannot initialize %s: %s", path, strerror(errno));
	/* The copy that a replacement supersedes may still be attached under the minor. */
	const char *minor = resource->row.phase == DRBD_BUILDING ? resource->minor : "-";
	run(WORDS("drbdmeta", "--force", minor, nine ? "v09" : "v08", path, "internal", "create-md",
	          nine ? "1" : NULL));
}

void backing_create(const struct resource *resource)
{
	create_volume(resource);
	initialize(resource, true);
}

void backing_clone(const struct resource *resource, const char *origin)
{
	struct volume_words words = words_for(resource, resource->row.size);
	struct lvm_name from;
	if (!lvm_name_from_path(origin, &from) || strcmp(from.group, words.group) != 0)
		refuse("%s is not in the volume group '%s'", origin, words.group);
	const struct lvm_create create = {.group = words.group,
	                                  .name = words.name,
	                                  .origin = from.volume,
	                                  .thin = true,
	                                  .writable = true,
	                                  .tag = resource->own->tag};
	run(lvcreate_words("lvm", &create));
	resource_activate(resource);
	initialize(resource, false);
}

void backing_remove(const struct resource *resource, enum backing_choice which)
{
	words_for(resource, 0);
	char *text = tagged_volumes(resource), *rest = text;
	for (const char *path; (path = next_path(&rest)) != NULL;) {
		bool current = strcmp(path, resource->own->backing) == 0;
		if (!(which & (current ? BACKING_CURRENT : BACKING_EARLIER)))
			continue;
		/* Another volume may later grow to end here. A broken disk is removed anyway. */
		wipe(path, false);
		run(WORDS("lvm", "lvremove", "--yes", path));
	}
	free(text);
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
	struct volume_words words = words_for(resource, size);
	require_free(resource, words.group, missing_bytes(resource, size));
	thin_require_room(resource, missing_bytes(resource, size), 0);
}

void backing_extend(const struct resource *resource, uint64_t size)
{
	struct volume_words words = words_for(resource, size);
	if (missing_bytes(resource, size) == 0)
		return;
	/* Until DRBD has moved its metadata, only the size noted here finds it after a crash. */
	if (backing_ends_with_metadata(resource))
		backing_note_size(resource);
	run(WORDS("lvm", "lvextend", "-L", words.size, resource->own->backing));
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
	static _Alignas(SUPERBLOCK_SIZE) uint8_t block[SUPERBLOCK_SIZE];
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
