/*
 * run.c: runs system tools and reports to the daemon.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "node/hand/drbd/drbd_helper.h"

const char *helper_folder(void)
{
	static char path[PATH_MAX];
	if (path[0] != '\0')
		return path;
	char *slash =
	    readlink("/proc/self/exe", path, sizeof path - 1) > 0 ? strrchr(path, '/') : NULL;
	if (slash == NULL)
		fail("cannot read /proc/self/exe: %s", strerror(errno));
	*slash = '\0';
	return path;
}

static void locate(const char *tool, char out[PATH_MAX])
{
	static const char *const folders[] = {"/usr/sbin", "/sbin", "/usr/bin", "/bin"};
	if (strcmp(tool, "lvm") == 0 || strcmp(tool, "virt") == 0 || strcmp(tool, "copy") == 0) {
		say(out, PATH_MAX, "%s/essaim-%s", helper_folder(), tool);
		return;
	}
	for (size_t i = 0; i < sizeof folders / sizeof folders[0]; i++) {
		say(out, PATH_MAX, "%s/%s", folders[i], tool);
		if (access(out, X_OK) == 0)
			return;
	}
	fail("'%s' is not installed%s", tool,
	     strncmp(tool, "drbd", 4) == 0 ? ": apt install drbd-utils" : "");
}

/* drbdadm repeats the whole command line of a drbdsetup that failed. */
static void conceal_secrets(char *text)
{
	static const char option[] = "shared-secret";
	for (char *at = text; (at = strstr(at, option)) != NULL;) {
		at += strlen(option);
		at += strspn(at, "= \t");
		memset(at, '*', strcspn(at, at[0] == '"' ? "\n" : " ;\n"));
	}
}

static const char *run_once(const char *const *words, bool *out_succeeded)
{
	static char *output;
	char path[PATH_MAX];
	const char *line[PROGRAM_ARGUMENTS_MAX + 1] = {path};
	locate(words[0], path);
	for (size_t i = 1; i < PROGRAM_ARGUMENTS_MAX && words[i] != NULL; i++)
		line[i] = words[i];
	char *previous = output; /* the words may point into it */
	output = tool_run(line, out_succeeded);
	free(previous);
	conceal_secrets(output);
	return output;
}

/* ---- drbdadm, when another file has an error ---- */

#define DRBDADM_REGISTRY "/run/drbd"
#define LINE_MAX_WORDS 16

/* A resource that has a generated file; the name is "" for an adopted one. */
static struct {
	char name[DRBD_NAME_MAX + 1];
	uint32_t minor;
} isolated;

void run_isolate(const struct resource *resource)
{
	say(isolated.name, sizeof isolated.name, "%s",
	    resource->row.adopted ? "" : resource->row.name);
	isolated.minor = resource->row.minor;
}

static bool is_for_isolated(const char *const *words)
{
	size_t last = 0, length = strlen(isolated.name);
	while (words[last + 1] != NULL)
		last++;
	return length > 0 && strcmp(words[0], "drbdadm") == 0 && last + 3 < LINE_MAX_WORDS &&
	       strncmp(words[last], isolated.name, length) == 0 &&
	       (words[last][length] == '\0' || words[last][length] == '/');
}

/* The kernel runs its handlers through drbdadm, which finds the configuration by these links. */
static bool register_configuration(const char *path)
{
	char links[2][PATH_MAX];
	mkdir(DRBDADM_REGISTRY, 0755);
	say(links[0], PATH_MAX, DRBDADM_REGISTRY "/drbd-minor-%u.conf", isolated.minor);
	say(links[1], PATH_MAX, DRBDADM_REGISTRY "/drbd-resource-%s.conf", isolated.name);
	for (int i = 0; i < 2; i++) {
		unlink(links[i]);
		if (symlink(path, links[i]) != 0 && errno != EEXIST)
			return false;
	}
	return true;
}

static bool write_isolated_configuration(char path[PATH_MAX])
{
	char draft[PATH_MAX];
	mkdir(RUN_FOLDER, 0700);
	say(path, PATH_MAX, RUN_FOLDER "/%s.conf", isolated.name);
	say(draft, sizeof draft, RUN_FOLDER "/.conf-XXXXXX");
	int fd = mkostemp(draft, O_CLOEXEC);
	if (fd < 0)
		return false;
	bool written =
	    dprintf(fd, "global { usage-count no; }\ninclude \"" CONFIG_FOLDER "/%s.res\";\n",
	            isolated.name) > 0;
	return close(fd) == 0 && written && rename(draft, path) == 0 &&
	       register_configuration(path);
}

/* The whole configuration comes first, because its `common` section applies to our resources. */
const char *run_try(const char *const *words, bool *out_succeeded)
{
	static char first_output[1024];
	char path[PATH_MAX];
	const char *line[LINE_MAX_WORDS] = {"drbdadm", "-c", path};
	bool has_fallback = is_for_isolated(words), readable;
	const char *output = run_once(words, out_succeeded);
	if (*out_succeeded || !has_fallback)
		return output;
	say(first_output, sizeof first_output, "%s", output);
	run_once(WORDS("drbdadm", "-c", "/etc/drbd.conf", "sh-minor", isolated.name), &readable);
	if (readable || !write_isolated_configuration(path))
		return first_output;
	for (size_t i = 1; words[i] != NULL; i++)
		line[i + 2] = words[i];
	return run_once(line, out_succeeded);
}

const char *run(const char *const *words)
{
	bool succeeded;
	const char *output = run_try(words, &succeeded);
	if (!succeeded)
		fail("'%s %s' failed: %s", words[0], words[1], output + strspn(output, " "));
	return output;
}

uint64_t number_argument(const char *text)
{
	size_t digits = strspn(text, "0123456789");
	if (digits == 0 || digits > 19 || text[digits] != '\0')
		refuse("'%.40s' is not a number", text);
	return strtoull(text, NULL, 10);
}

void report_progress(uint64_t done, uint64_t total)
{
	printf("progress %llu %llu\n", (unsigned long long)done, (unsigned long long)total);
	fflush(stdout);
}

void sleep_ms(unsigned milliseconds)
{
	nanosleep(&(struct timespec){milliseconds / 1000, milliseconds % 1000 * 1000000L}, NULL);
}

instant monotonic_now(void)
{
	struct timespec now;
	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * SECOND + now.tv_nsec;
}
