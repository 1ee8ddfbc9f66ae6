/*
 * device_users.c: finds what holds a DRBD device open, which DRBD 8.4 does not say.
 */
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "node/hand/drbd/stack.h"

#define LAYERS_MAX 1024
#define TEXT_MAX 600

/* The DRBD device, then the devices above it, by their names in /sys/block. */
struct layers {
	size_t count;
	char names[LAYERS_MAX][32];
	bool on_top[LAYERS_MAX];
};

/* The first line of FOLDER/NAME/FILE, or "". */
static void read_line(const char *folder, const char *name, const char *file, char out[NAME_MAX])
{
	char path[PATH_MAX];
	say(path, sizeof path, "%s/%s/%s", folder, name, file);
	FILE *in = fopen(path, "re");
	if (in == NULL || fgets(out, NAME_MAX, in) == NULL)
		out[0] = '\0';
	out[strcspn(out, "\n")] = '\0';
	if (in != NULL)
		fclose(in);
}

static void find_layers(const struct resource *resource, struct layers *out)
{
	char pattern[PATH_MAX];
	glob_t found;
	out->count = 1;
	say(out->names[0], sizeof out->names[0], "drbd%s", resource->minor);
	for (size_t i = 0; i < out->count; i++) {
		say(pattern, sizeof pattern, "/sys/block/%s/holders/*", out->names[i]);
		out->on_top[i] = glob(pattern, 0, NULL, &found) != 0;
		for (size_t k = 0; k < found.gl_pathc && out->count < LAYERS_MAX; k++)
			say(out->names[out->count++], sizeof out->names[0], "%s",
			    strrchr(found.gl_pathv[k], '/') + 1);
		globfree(&found);
	}
}

bool device_has_mapping(const struct resource *resource, const char *prefix)
{
	struct layers layers;
	char uuid[NAME_MAX];
	find_layers(resource, &layers);
	for (size_t i = 1; i < layers.count; i++) {
		read_line("/sys/block", layers.names[i], "dm/uuid", uuid);
		if (strncmp(uuid, prefix, strlen(prefix)) == 0)
			return true;
	}
	return false;
}

/* `number` is "MAJOR:MINOR". */
static void add_mounts(const char *number, char text[TEXT_MAX])
{
	char line[PATH_MAX], device[32], place[256], item[300];
	FILE *in = fopen("/proc/self/mountinfo", "re");
	if (in == NULL)
		return;
	while (fgets(line, sizeof line, in) != NULL) {
		if (sscanf(line, "%*s %*s %31s %*s %255s", device, place) != 2 ||
		    strcmp(device, number) != 0)
			continue;
		say(item, sizeof item, "the mount on %s", place);
		say_more(text, TEXT_MAX, item);
	}
	fclose(in);
}

/* The hand's sandbox hides many processes. Links are read first: a file on dead NFS would block. */
static void add_processes(const char *number, char text[TEXT_MAX])
{
	char device[32], process[16], name[NAME_MAX], item[300], start[5];
	struct stat file;
	glob_t found;
	if (glob("/proc/[0-9]*/fd/*", GLOB_NOSORT, NULL, &found) != 0)
		return;
	for (size_t i = 0; i < found.gl_pathc; i++) {
		const char *path = found.gl_pathv[i];
		if (readlink(path, start, sizeof start) != sizeof start ||
		    memcmp(start, "/dev/", 5) != 0 || stat(path, &file) != 0 ||
		    !S_ISBLK(file.st_mode))
			continue;
		say(device, sizeof device, "%u:%u", major(file.st_rdev), minor(file.st_rdev));
		if (strcmp(device, number) != 0 || sscanf(path, "/proc/%15[0-9]", process) != 1)
			continue;
		read_line("/proc", process, "comm", name);
		say(item, sizeof item, "process %s (%s)", process, name);
		if (strstr(text, item) == NULL)
			say_more(text, TEXT_MAX, item);
	}
	globfree(&found);
}

void fail_naming_users(const struct resource *resource, const char *fallback)
{
	struct layers layers;
	char text[TEXT_MAX] = "", value[NAME_MAX], item[300];
	find_layers(resource, &layers);
	for (size_t i = 0; i < layers.count; i++) {
		read_line("/sys/block", layers.names[i], "dev", value);
		add_mounts(value, text);
		add_processes(value, text);
	}
	for (size_t i = 1; i < layers.count; i++) {
		read_line("/sys/block", layers.names[i], "dm/name", value);
		say(item, sizeof item, "the device %s", value[0] != '\0' ? value : layers.names[i]);
		if (layers.on_top[i])
			say_more(text, sizeof text, item);
	}
	if (text[0] == '\0')
		fail("cannot release %s, see 'fuser -v %s': %s", resource->device, resource->device,
		     fallback);
	fail("%s is held open by %s", resource->device, text);
}
