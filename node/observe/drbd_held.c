#include "node/observe/drbd_held.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DRBD_MAJOR 147 /* Documentation/admin-guide/devices.txt */

/* What device-mapper calls the device that sysfs calls "dm-3"; its own name if it is none of those. */
static void name_of(const char *folder, const char *device, char out[DRBD_HOLDER_MAX + 1])
{
	char path[600], line[DRBD_HOLDER_MAX + 1] = "";
	snprintf(path, sizeof path, "%s/%.255s/dm/name", folder, device);
	FILE *in = fopen(path, "re");
	if (in != NULL && fgets(line, sizeof line, in) != NULL)
		line[strcspn(line, "\n")] = '\0';
	if (in != NULL)
		fclose(in);
	snprintf(out, DRBD_HOLDER_MAX + 1, "%.*s", DRBD_HOLDER_MAX, line[0] != '\0' ? line : device);
}

static void look_above(uint32_t minor, char out[DRBD_HOLDER_MAX + 1])
{
	char folder[64], first[DRBD_HOLDER_MAX + 1] = "", name[DRBD_HOLDER_MAX + 1];
	uint32_t count = 0;
	struct dirent *entry;
	snprintf(folder, sizeof folder, "/sys/block/drbd%u/holders", minor);
	DIR *dir = opendir(folder);
	while (dir != NULL && (entry = readdir(dir)) != NULL) {
		if (entry->d_name[0] == '.')
			continue;
		name_of(folder, entry->d_name, name);
		if (count++ == 0 || strcmp(name, first) < 0)
			memcpy(first, name, sizeof first);
	}
	if (dir != NULL)
		closedir(dir);
	if (count > 1)
		snprintf(out, DRBD_HOLDER_MAX + 1, "%.100s and %u more", first, count - 1);
	else
		memcpy(out, first, sizeof first);
}

static void look_mounted(uint32_t minor, char out[DRBD_HOLDER_MAX + 1])
{
	char *line = NULL, point[DRBD_HOLDER_MAX + 1];
	size_t room = 0;
	unsigned at_major, at_minor;
	FILE *in = fopen("/proc/self/mountinfo", "re");
	while (in != NULL && out[0] == '\0' && getline(&line, &room, in) > 0) {
		if (sscanf(line, "%*u %*u %u:%u %*s %127s", &at_major, &at_minor, point) == 3 && at_major == DRBD_MAJOR &&
		    at_minor == minor)
			memcpy(out, point, sizeof point);
	}
	if (in != NULL)
		fclose(in);
	free(line);
}

void drbd_held_by(uint32_t minor, char out[DRBD_HOLDER_MAX + 1])
{
	memset(out, 0, DRBD_HOLDER_MAX + 1);
	look_above(minor, out);
	if (out[0] == '\0')
		look_mounted(minor, out);
}
