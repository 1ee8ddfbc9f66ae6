#include "node/hand/copy/stamp.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/sysmacros.h>

/* Fields of /sys/block/NAME/stat. */
#define SECTORS_WRITTEN 7
#define SECTORS_DISCARDED 14

bool stamp_of_device(dev_t device, uint64_t *out_sectors)
{
	char path[64], line[512], *at = line;
	snprintf(path, sizeof path, "/sys/dev/block/%u:%u/stat", major(device), minor(device));
	FILE *in = fopen(path, "re");
	if (in == NULL)
		return false;
	bool known = fgets(line, sizeof line, in) != NULL;
	fclose(in);
	*out_sectors = 0;
	for (int field = 1; known && field <= SECTORS_DISCARDED; field++) {
		uint64_t value = strtoull(at, &at, 10);
		*out_sectors += field == SECTORS_WRITTEN || field == SECTORS_DISCARDED ? value : 0;
	}
	return known;
}

bool stamp_of(const struct stat *file, uint64_t *out)
{
	*out = (uint64_t)file->st_mtim.tv_sec * 1000000000 + (uint64_t)file->st_mtim.tv_nsec;
	return !S_ISBLK(file->st_mode) || stamp_of_device(file->st_rdev, out);
}
