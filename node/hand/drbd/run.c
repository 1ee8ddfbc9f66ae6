/*
 * run.c: runs system tools and reports to the daemon.
 */
#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "node/hand/drbd/drbd_helper.h"

void fail(const char *format, ...)
{
	char text[1024];
	va_list list;
	va_start(list, format);
	vsnprintf(text, sizeof text, format, list);
	va_end(list);
	for (char *at = text; (at = strchr(at, '\n')) != NULL;)
		*at = ' ';
	fprintf(stderr, "%s\n", text);
	_exit(DRBD_EXIT_FAILED);
}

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
	if (strcmp(tool, "lvm") == 0 || strcmp(tool, "virt") == 0) {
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

const char *run_try(const char *const *words, bool *out_succeeded)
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
