/*
 * guest_freezer.c: pauses the guests that use a device. The marker NAME.frozen lists their cgroups.
 */
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/drbd/bad_sector.h"
#include "node/hand/drbd/fence.h"

#define DRBD_MAJOR 147
#define GUEST_CGROUPS "/sys/fs/cgroup/{machine.slice/*.scope,{*/*,*/*/*,*/*/*/*}/lxc.payload.*}"

static bool may_use_device(const struct resource *resource, const char *cgroup)
{
	char path[PATH_MAX], device[24], line[512];
	bool found = false;
	say(path, sizeof path, "%s/io.stat", cgroup);
	say(device, sizeof device, "%d:%s ", DRBD_MAJOR, resource->minor);
	FILE *in = fopen(path, "re");
	if (in == NULL)
		return true;
	while (fgets(line, sizeof line, in) != NULL)
		found |= strstr(line, device) != NULL;
	fclose(in);
	return found;
}

void guests_freeze(const struct resource *resource)
{
	char path[PATH_MAX];
	glob_t cgroups;
	if (glob(GUEST_CGROUPS, GLOB_BRACE | GLOB_NOSORT, NULL, &cgroups) != 0)
		return;
	int list = marker_open(resource, "frozen");
	for (size_t i = 0; i < cgroups.gl_pathc; i++) {
		say(path, sizeof path, "%s/cgroup.freeze", cgroups.gl_pathv[i]);
		if (may_use_device(resource, cgroups.gl_pathv[i]) && file_number(path) == 0 &&
		    dprintf(list, "%s\n", path) > 0)
			file_set_number(path, 1);
	}
	globfree(&cgroups);
	close(list);
}

void guests_thaw(const struct resource *resource)
{
	char path[PATH_MAX];
	FILE *in = fopen(marker_path(resource, "frozen"), "re");
	if (in == NULL)
		return;
	while (fgets(path, sizeof path, in) != NULL) {
		path[strcspn(path, "\n")] = '\0';
		file_set_number(path, 0);
	}
	fclose(in);
	fast_guest_renew_pause(resource);
	marker_remove(resource, "frozen");
}
