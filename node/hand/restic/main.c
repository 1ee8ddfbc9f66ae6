/*
 * main.c: essaim-restic (launcher.h) starts restic and watches it.
 */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "node/hand/common/child.h"
#include "node/hand/restic/launcher.h"
#include "node/runner/stream_request.h"

#define HELPER STDIN_FILENO
#define LISTENER_FD 3
#define WORDS_MAX 512
#define LINE_SIZE 64
#define SAMPLE_MS 100
#define INTERRUPT_PATIENCE_MS 10000
#define UNLOCK_IDLE_MS 5000

struct command {
	const char *words[WORDS_MAX];
	json_t *environment;
	const char *owner, *program, *settings;
	int network, fuse, idle_ms, finishes;
	int root; /* of FUSE_REPOSITORY */
	bool locks;
};

static bool choose_program(struct command *command)
{
	static const char *const paths[] = {"/usr/bin/rbd", "/usr/bin/rados", "/usr/bin/ceph",
	                                    "/usr/bin/qemu-nbd"};
	command->locks = false;
	for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
		command->words[0] = paths[i];
		if (strcmp(basename(paths[i]), command->program) == 0)
			return true;
	}
	return false;
}

static bool read_command(json_t *request, struct command *out)
{
	json_t *words;
	*out = (struct command){.words = {RESTIC_PATH}, .locks = true};
	if (json_unpack(request, "{s:o, s:o, s:s, s:b, s?i, s?i, s?s, s?s, s?b}", "words", &words,
	                "environment", &out->environment, "owner", &out->owner, "network",
	                &out->network, "fuse", &out->fuse, "idle_ms", &out->idle_ms, "program",
	                &out->program, "settings", &out->settings, "finishes",
	                &out->finishes) < 0 ||
	    (out->program != NULL && !choose_program(out)) ||
	    json_array_size(words) + 2 > WORDS_MAX)
		return false;
	for (size_t i = 0; i < json_array_size(words); i++) {
		const char *word = json_string_value(json_array_get(words, i));
		if (word == NULL)
			return false;
		out->words[i + 1] = word;
		out->locks = out->locks && strcmp(word, "--no-lock") != 0;
	}
	return true;
}

static bool set_environment(json_t *variables)
{
	const char *name;
	json_t *value;
	clearenv();
	json_object_foreach(variables, name, value)
	{
		if (!json_is_string(value) || setenv(name, json_string_value(value), 1) < 0)
			return false;
	}
	return true;
}

/* True if `test` holds for the beginning of that file of one of the process's threads. */
static bool any_thread(long pid, const char *name, bool (*test)(const char *text))
{
	char text[LINE_SIZE];
	glob_t threads;
	bool found = false;
	snprintf(text, sizeof text, "/proc/%ld/task/*/%s", pid, name);
	if (glob(text, GLOB_NOSORT, NULL, &threads) != 0)
		return false;
	for (size_t i = 0; !found && i < threads.gl_pathc; i++) {
		FILE *file = fopen(threads.gl_pathv[i], "re");
		if (file == NULL)
			continue;
		found = fgets(text, sizeof text, file) != NULL && test(text);
		fclose(file);
	}
	globfree(&threads);
	return found;
}

static bool wants_cpu(const char *stat)
{
	return strstr(stat, ") R ") != NULL;
}

/* The first line counts the bytes that it has read. */
static bool has_read_more(const char *io)
{
	static char last[LINE_SIZE];
	bool changed = strcmp(io, last) != 0;
	snprintf(last, sizeof last, "%s", io);
	return changed;
}

/* ssh is restic's only child. Unlike restic it never retries, so all that it does is progress. */
static bool ssh_advances(const char *children)
{
	long ssh = strtol(children, NULL, 10);
	return any_thread(ssh, "io", has_read_more) || any_thread(ssh, "stat", wants_cpu);
}

/* An idle restic is not waited for: it may hang in a dead file system. */
static int wait_for_restic(pid_t pid, int helper, int idle_ms)
{
	if (pid < 0)
		return CHILD_NOT_RUN;
	struct pollfd watched[] = {{.fd = (int)syscall(SYS_pidfd_open, pid, 0), .events = POLLIN},
	                           {.fd = helper, .events = POLLIN}};
	int slept_ms = 0;
	while (watched[0].fd >= 0 && poll(watched, 2, idle_ms > 0 ? SAMPLE_MS : -1) == 0) {
		if (any_thread(pid, "children", ssh_advances))
			slept_ms = 0;
		else if (!any_thread(pid, "stat", wants_cpu))
			slept_ms += SAMPLE_MS;
		if (slept_ms >= idle_ms) {
			kill(pid, SIGKILL);
			return RESTIC_IDLE;
		}
	}
	if (watched[0].revents == 0 && kill(pid, SIGINT) == 0 &&
	    poll(watched, 1, INTERRUPT_PATIENCE_MS) <= 0)
		kill(pid, SIGKILL);
	return child_wait(pid);
}

/* The user nobody may be unable to reach the program by its path. */
static bool choose_guest_files(struct command *command, const char *launcher)
{
	static char path[PATH_MAX + 32];
	snprintf(path, sizeof path, "%.*sessaim-guest-files", (int)(basename(launcher) - launcher),
	         launcher);
	int fd = open(path, O_PATH | O_CLOEXEC);
	snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
	command->words[0] = path;
	command->locks = false;
	return fd >= 0;
}

static const char *prepare(struct command *command, const char *user, int input)
{
	char program[PATH_MAX];
	struct confinement wanted = {.user = command->network ? user : NULL,
	                             .owner = command->owner,
	                             .program = realpath("/proc/self/exe", program),
	                             .network = command->network && command->fuse != FUSE_DISKS,
	                             .use = (enum fuse_use)command->fuse,
	                             .fuse = input};
	if (wanted.program == NULL ||
	    (wanted.use == FUSE_DISKS && !choose_guest_files(command, program)))
		return "find its programs";
	if (wanted.use == FUSE_DISKS)
		wanted.user = "nobody";
	const char *failed = confine(&wanted, &command->root);
	if (failed != NULL)
		return failed;
	return set_environment(command->environment) ? NULL : "set its environment";
}

/* Only the server may keep the device open. Otherwise, readers would hang after its end. */
static bool confirm_mount(const struct command *command, int *device)
{
	const int root[] = {command->root, command->root, command->root};
	bool serves = command->fuse == FUSE_REPOSITORY;
	if (serves && dup2(*device, FUSE_DEVICE_FD) < 0)
		return false;
	close(*device);
	*device = -1;
	stream_request_answer(HELPER, 0);
	return serves ? stream_request_send(HELPER, json_object(), root)
	              : chdir(RESTIC_FOLDER) == 0;
}

static bool provide_settings(const char *text)
{
	int fd = memfd_create("settings", MFD_CLOEXEC);
	return fd >= 0 && dprintf(fd, "%s", text) >= 0 && dup2(fd, SETTINGS_FD) >= 0;
}

/* qemu-nbd takes its socket as it would from systemd. */
static pid_t start(const struct command *command, const int streams[REQUEST_STREAMS])
{
	char number[LINE_SIZE];
	struct child_files files = {streams[0], streams[1], streams[2], .inherits = true};
	pid_t pid = fork();
	if (pid != 0)
		return pid;
	if (command->program != NULL && strcmp(command->program, "qemu-nbd") == 0) {
		files = (struct child_files){-1, fcntl(files.out, F_DUPFD_CLOEXEC, LISTENER_FD + 1),
		                             fcntl(files.error, F_DUPFD_CLOEXEC, LISTENER_FD + 1),
		                             true};
		snprintf(number, sizeof number, "%d", getpid());
		setenv("LISTEN_PID", number, 1);
		setenv("LISTEN_FDS", "1", 1);
		dup2(streams[0], LISTENER_FD);
		fcntl(LISTENER_FD, F_SETFD, 0);
	}
	child_exec(command->words, files);
}

static int run(const struct command *command, int streams[REQUEST_STREAMS])
{
	static const char *const unlock[] = {RESTIC_PATH, "--no-cache", "unlock", NULL};
	if (chdir("/") < 0 || (command->settings != NULL && !provide_settings(command->settings)) ||
	    (command->fuse != FUSE_UNUSED && !confirm_mount(command, &streams[0])))
		return CHILD_NOT_RUN;
	pid_t pid = start(command, streams);
	stream_request_close(streams);
	close(FUSE_DEVICE_FD);
	int code = wait_for_restic(pid, command->finishes ? -1 : HELPER, command->idle_ms);
	bool interrupted = code > CHILD_SIGNALED ||
	                   poll(&(struct pollfd){.fd = HELPER, .events = POLLIN}, 1, 0) > 0;
	/* Only this host can tell that the lock of an interrupted restic is stale. */
	if (interrupted && command->locks && chdir("/") == 0)
		wait_for_restic(child_start(unlock, CHILD_FILES(-1, -1, -1)), -1, UNLOCK_IDLE_MS);
	return code;
}

int main(int argc, char **argv)
{
	struct command command;
	int streams[REQUEST_STREAMS];
	json_t *request = NULL;
	if (strncmp(basename(argv[0]), "fusermount", strlen("fusermount")) == 0)
		_exit(fusermount_main());
	if (argc != 2 || !stream_request_receive(HELPER, &request, streams) ||
	    !read_command(request, &command)) {
		fputs("usage: essaim-restic USER: a service for backups, see essaim-hand(8)\n",
		      stderr);
		json_decref(request);
		return 2;
	}
	const char *failed = prepare(&command, argv[1], streams[0]);
	if (failed != NULL)
		dprintf(streams[2], "essaim-restic cannot %s: %s\n", failed, strerror(errno));
	stream_request_answer(HELPER, failed != NULL ? CHILD_NOT_RUN : run(&command, streams));
	_exit(0); /* LeakSanitizer cannot inspect a process that has changed its user. */
}
