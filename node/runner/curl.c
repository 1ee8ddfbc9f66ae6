#include "node/runner/curl.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define OPTIONS_MAX 8

/* The URL may contain a password, so it is not on the command line. */
static const char settings[] = "silent\nshow-error\nfail\nlocation\ngloboff\n"
			       "proto = \"=http,https,ftp\"\nproto-redir = \"=http,https,ftp\"\n"
			       "connect-timeout = 30\nspeed-limit = 1\nspeed-time = 60\n";

bool curl_url_is_legal(const char *url)
{
	for (const char *at = url; *at != '\0'; at++) {
		if ((unsigned char)*at <= ' ' || strchr("\"\\\x7f", *at) != NULL)
			return false;
	}
	return strlen(url) <= CURL_URL_MAX &&
	       (strncasecmp(url, "http://", 7) == 0 || strncasecmp(url, "https://", 8) == 0 ||
	        strncasecmp(url, "ftp://", 6) == 0);
}

static int spawn(const char *const *options, const int descriptors[3], pid_t *out)
{
	const char *words[OPTIONS_MAX + 5] = {"curl", "--disable", "--config", "-"};
	union {
		const char **given;
		char **taken; /* posix_spawn does not write to them. */
	} argv = {words};
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attributes;
	sigset_t all, none;
	for (size_t i = 0; i < OPTIONS_MAX && options[i] != NULL; i++)
		words[4 + i] = options[i];
	sigfillset(&all);
	sigemptyset(&none);
	posix_spawnattr_init(&attributes);
	posix_spawnattr_setsigdefault(&attributes, &all);
	posix_spawnattr_setsigmask(&attributes, &none);
	posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK);
	posix_spawn_file_actions_init(&files);
	for (int fd = 0; fd < 3; fd++)
		posix_spawn_file_actions_adddup2(&files, descriptors[fd], fd);
	posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
	int code = posix_spawn(out, "/usr/bin/curl", &files, &attributes, argv.taken, environ);
	posix_spawn_file_actions_destroy(&files);
	posix_spawnattr_destroy(&attributes);
	return code;
}

int curl_start(const char *url, const char *const *options, struct curl *out)
{
	int data[2] = {-1, -1}, errors[2] = {-1, -1}, code = EINVAL;
	int input = curl_url_is_legal(url) ? memfd_create("curl", MFD_CLOEXEC) : -1;
	if (input < 0)
		return code;
	if (dprintf(input, "%surl = \"%s\"\n", settings, url) < 0 ||
	    lseek(input, 0, SEEK_SET) < 0 || pipe2(data, O_CLOEXEC) < 0 ||
	    pipe2(errors, O_CLOEXEC) < 0)
		code = errno;
	else
		code = spawn(options, (const int[]){input, data[1], errors[1]}, &out->pid);
	const int unused[] = {input, data[1], errors[1], code != 0 ? data[0] : -1,
	                      code != 0 ? errors[0] : -1};
	for (size_t i = 0; i < sizeof unused / sizeof unused[0]; i++) {
		if (unused[i] >= 0)
			close(unused[i]);
	}
	out->out = data[0];
	out->errors = errors[0];
	return code;
}

void curl_stop(pid_t pid)
{
	if (pid > 0 && kill(pid, SIGKILL) == 0)
		waitpid(pid, NULL, 0);
}
