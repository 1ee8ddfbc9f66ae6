#include "node/hand/watchdog_state.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define HEADER_SIZE                                                                                \
	(WATCHDOG_PATH_SIZE + 48) /* two numbers of at most 19 digits follow the device */

/* Cuts the last word off `line`. */
static bool take_instant(char *line, instant *out)
{
	char *blank = strrchr(line, ' ');
	char *end = NULL;
	if (blank == NULL)
		return false;
	*blank = '\0';
	errno = 0;
	*out = strtoll(blank + 1, &end, 10);
	return errno == 0 && end != blank + 1 && *end == '\0' && *out >= 0;
}

static bool is_uuid_list(const char *text, size_t size)
{
	if (size % GUARDED_TEXT != 0)
		return false;
	for (size_t at = 0; at < size; at += GUARDED_TEXT) {
		char line[GUARDED_TEXT + 1] = "";
		memcpy(line, text + at, GUARDED_TEXT);
		if (strspn(line, "0123456789abcdef") != GUARDED_TEXT - 1 ||
		    line[GUARDED_TEXT - 1] != '\n')
			return false;
	}
	return true;
}

bool watchdog_state_parse(struct bytes text, struct watchdog_state *out)
{
	char header[HEADER_SIZE] = "";
	struct deadline until;
	const uint8_t *end = text.size > 0 ? memchr(text.data, '\n', text.size) : NULL;
	if (end == NULL || end - text.data >= HEADER_SIZE)
		return false;
	size_t header_size = (size_t)(end - text.data);
	size_t size = text.size - header_size - 1;
	memcpy(header, text.data, header_size);
	if (!take_instant(header, &until.raw) || !take_instant(header, &until.boot) ||
	    header[0] == '\0' || strlen(header) >= sizeof out->device)
		return false;
	if (size > sizeof out->machines || !is_uuid_list((const char *)end + 1, size))
		return false;
	memcpy(out->device, header, strlen(header) + 1);
	memcpy(out->machines, end + 1, size);
	out->until = until;
	out->size = size;
	return true;
}

/* The lock lasts until the process ends. A second hand would stop the machines at a deadline that
 * was renewed. */
static bool lock(const char *path)
{
	static int fd = -1;
	char name[PATH_MAX];
	if (fd < 0) {
		snprintf(name, sizeof name, "%s", path);
		mkdir(dirname(name), 0755);
		snprintf(name, sizeof name, "%s.lock", path);
		fd = open(name, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	}
	return fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0;
}

bool watchdog_state_load(const char *path, struct watchdog_state *out)
{
	uint8_t text[HEADER_SIZE + sizeof out->machines + 1];
	FILE *in = access(path, F_OK) == 0 && lock(path) ? fopen(path, "re") : NULL;
	if (in == NULL)
		return false;
	size_t size = fread(text, 1, sizeof text, in);
	fclose(in);
	if (watchdog_state_parse((struct bytes){text, size}, out))
		return true;
	fprintf(stderr,
	        "essaim-hand: '%s' is damaged: without a new permit the watchdog will reset this "
	        "host\n",
	        path);
	return false;
}

static bool write_file(const char *path, const struct watchdog_state *state)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0)
		return false;
	int written =
	    dprintf(fd, "%s %" PRId64 " %" PRId64 "\n%.*s", state->device, state->until.boot,
	            state->until.raw, (int)state->size, state->machines);
	return close(fd) == 0 && written > 0;
}

bool watchdog_state_save(const char *path, const struct watchdog_state *state)
{
	char fresh[PATH_MAX];
	snprintf(fresh, sizeof fresh, "%s.new", path);
	if (lock(path) && write_file(fresh, state) && rename(fresh, path) == 0)
		return true;
	watchdog_state_remove(path);
	return false;
}

void watchdog_state_remove(const char *path)
{
	if (lock(path))
		unlink(path);
}
