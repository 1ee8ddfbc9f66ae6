#include "node/hand/copy/changes.h"

#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "node/hand/copy/image.h"
#include "node/hand/lxc/definition.h"

#define ATTEMPTS 2000
#define ATTEMPT_US 5000

static int open_file(const struct disk_list *list)
{
	char path[sizeof CONTAINER_RUN_FOLDER + DISK_OWNER_SIZE + sizeof CHANGES_SUFFIX];
	say(path, sizeof path, CONTAINER_RUN_FOLDER "/%s" CHANGES_SUFFIX, list->owner);
	return open(path, O_RDONLY | O_CLOEXEC);
}

static bool share_lock(int fd, off_t byte)
{
	struct flock lock = {.l_type = F_RDLCK, .l_start = byte, .l_len = 1};
	return fcntl(fd, F_OFD_SETLK, &lock) == 0;
}

void changes_keep_tracking(const struct disk_list *list)
{
	int fd = open_file(list);
	if (fd >= 0)
		share_lock(fd, CHANGES_LOCK_READERS);
}

static struct changes_file *map_when_ended(int fd, size_t size)
{
	struct stat file;
	for (int attempt = 1; !share_lock(fd, CHANGES_LOCK_TRACKER); attempt++) {
		if (attempt == ATTEMPTS)
			return NULL;
		usleep(ATTEMPT_US);
	}
	if (fstat(fd, &file) < 0 || (uint64_t)file.st_size != size)
		return NULL;
	void *map = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE, fd, 0);
	return map == MAP_FAILED ? NULL : map;
}

struct changes_file *changes_load(const struct disk_list *list, uint64_t stamp,
                                  const char **out_reason)
{
	uint64_t volume_bytes = list->disks[0].size_bytes;
	int fd = open_file(list);
	*out_reason = "its writes were not tracked to the end";
	if (fd < 0)
		return NULL;
	struct changes_file *file = map_when_ended(fd, changes_file_size(volume_bytes));
	close(fd);
	if (file == NULL || file->format != CHANGES_FORMAT || file->size_bytes != volume_bytes ||
	    list->count != 1 || strncmp(file->tag, list->tag, sizeof file->tag) != 0)
		return NULL;
	file->reason[sizeof file->reason - 1] = '\0';
	if (file->reason[0] != '\0')
		*out_reason = file->reason;
	else if (file->complete)
		*out_reason = "it was written to after the container had stopped";
	return file->complete && file->stamp == stamp ? file : NULL;
}

static bool is_changed(const struct changes_file *file, uint64_t block)
{
	return (file->bits[block / 8] >> block % 8 & 1) != 0;
}

uint64_t changes_run(const struct changes_file *file, uint64_t offset, bool changed, uint64_t limit)
{
	uint64_t end = offset + smaller(limit, file->size_bytes - offset), at = offset;
	while (at < end && is_changed(file, at / CHANGES_BLOCK) == changed)
		at += CHANGES_BLOCK - at % CHANGES_BLOCK;
	return smaller(at, end) - offset;
}

void changes_widen(struct changes_file *file, uint64_t unit)
{
	/* The chunks of a thin pool are multiples of a block. Any other unit says nothing. */
	if (unit <= CHANGES_BLOCK || unit % CHANGES_BLOCK != 0)
		return;
	unit = smaller(unit, file->size_bytes);
	for (uint64_t at = 0; at < file->size_bytes; at += unit) {
		if (changes_run(file, at, false, unit) < smaller(unit, file->size_bytes - at))
			changes_mark(file, at, unit);
	}
}
