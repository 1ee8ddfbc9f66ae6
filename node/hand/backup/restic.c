/*
 * restic.c: runs restic through its launcher (node/hand/restic/launcher.h), and reads its answers.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "node/hand/backup/backup.h"
#include "node/hand/restic/launcher.h"
#include "node/net/channel_message.h"
#include "node/random_bytes.h"
#include "node/runner/stream_request.h"

#define INTERRUPT_PATIENCE_MS 5000 /* within the `cleanup` of actions/programs_table.c */
#define PROGRAM_FOLDERS "/usr/bin:/bin"
#define EXIT_PATIENCE_MS 1000
#define POLL_MS 50
#define WATCH_MS 500
#define ERRORS_MAX 4096
#define REASON_MAX 260
#define PROBE_AFTER_MS 3000
#define PROBE_IDLE_MS 10000 /* A resolver tries its second server after 5 s. */

static struct repository repository;
static char owner[17];
static bool impatient, silent;
static int errors = -1, summary = -1;
static _Atomic int launcher = -1; /* of the command that runs */

int memory_file(void)
{
	int fd = memfd_create("essaim-backup", MFD_CLOEXEC);
	if (fd < 0)
		fail_errno("create", "a temporary file");
	return fd;
}

void restic_configure(const char *node, bool user_waits)
{
	unsigned long long random;
	random_bytes(&random, sizeof random);
	if (node[0] != '\0')
		say(owner, sizeof owner, "%s", node);
	else
		say(owner, sizeof owner, "%016llx", random);
	impatient = user_waits;
}

void restic_use(const json_t *record)
{
	const char *wrong = repository_read(record, &repository);
	if (wrong != NULL)
		fail("%s", wrong);
	if (access(RESTIC_PATH, X_OK) != 0)
		fail("this node has no restic: apt install restic");
	silent = false;
}

const char *restic_repository(void)
{
	return repository.name;
}

static json_t *environment(const char *path)
{
	return json_pack("{s:s, s:s, s:s, s:s, s:s}", "PATH", path, "RESTIC_REPOSITORY",
	                 repository.location, "RESTIC_PASSWORD", repository.password,
	                 "AWS_ACCESS_KEY_ID", repository.s3_key, "AWS_SECRET_ACCESS_KEY",
	                 repository.s3_password);
}

/* Takes `request`. Returns the connection. */
static int send_to_launcher(json_t *request, struct child_files files)
{
	const struct sockaddr_un address = {AF_UNIX, RESTIC_SOCKET};
	int nothing = open("/dev/null", O_RDWR | O_CLOEXEC);
	int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
	const int streams[] = {files.in >= 0 ? files.in : nothing,
	                       files.out >= 0 ? files.out : nothing,
	                       files.error >= 0 ? files.error : nothing};
	if (fd < 0 || connect(fd, (const struct sockaddr *)&address, sizeof address) < 0 ||
	    !stream_request_send(fd, request, streams))
		fail("cannot start restic (%s): systemctl status essaim-restic.socket",
		     strerror(errno));
	close(nothing);
	json_decref(request);
	return fd;
}

static json_t *with_words(json_t *list, const char *const *words)
{
	for (; *words != NULL; words++)
		json_array_append_new(list, json_string(*words));
	return list;
}

/* Takes `options`, which are further members of the request, or NULL. Returns the connection. */
static int launch(const char *const *words, json_t *options, struct child_files files)
{
	json_t *request = json_pack("{s:o, s:o, s:s, s:b}", "words",
	                            with_words(json_pack("[s]", "--no-cache"), words),
	                            "environment", environment(PROGRAM_FOLDERS), "owner", owner,
	                            "network", !repository_is_folder(&repository));
	json_object_update_new(request, options);
	return send_to_launcher(request, files);
}

static int renew_errors(void)
{
	if (errors >= 0)
		close(errors);
	errors = memory_file();
	return errors;
}

void restic_start(const char *const *words, int input, int output)
{
	if (silent)
		restic_fail("open");
	launcher = launch(words, NULL, CHILD_FILES(input, output, renew_errors()));
}

static int exit_code(int fd)
{
	int code;
	if (recv(fd, &code, sizeof code, 0) != sizeof code)
		fail("it was interrupted%s",
		     fd == CHANNEL_DAEMON_FD ? "" : ": journalctl -u 'essaim-restic@*'");
	return code;
}

/*
 * A command may take any time while a second restic gets answers from the repository. That probe
 * needs a few round trips, whatever the size of the repository.
 */
static bool repository_falls_silent(void)
{
	struct pollfd ends[] = {{.fd = launcher, .events = POLLIN}, {.events = POLLIN}};
	bool idle = false;
	while (!idle && poll(ends, 1, PROBE_AFTER_MS) == 0) {
		ends[1].fd =
		    launch(WORDS("--no-lock", "cat", "config"),
		           json_pack("{s:i}", "idle_ms", PROBE_IDLE_MS), CHILD_FILES(-1, -1, -1));
		idle = poll(ends, 2, -1) > 0 && ends[0].revents == 0 &&
		       exit_code(ends[1].fd) == RESTIC_IDLE;
		close(ends[1].fd);
	}
	return idle;
}

static size_t read_errors(char out[ERRORS_MAX + 1])
{
	off_t size = lseek(errors, 0, SEEK_END);
	ssize_t got = pread(errors, out, ERRORS_MAX, size > ERRORS_MAX ? size - ERRORS_MAX : 0);
	size_t end = got > 0 ? (size_t)got : 0;
	while (end > 0 && (unsigned char)out[end - 1] <= ' ')
		end--;
	out[end] = '\0';
	return end;
}

static void keep_last_complaint(void)
{
	char text[ERRORS_MAX + 1];
	size_t size = read_errors(text);
	const char *last = strrchr(text, '\n');
	dprintf(renew_errors(), "it does not answer%s%s", size > 0 ? ": " : "",
	        last != NULL ? last + 1 : text);
}

bool restic_wait(void)
{
	silent = impatient && repository_falls_silent();
	int code = silent ? RESTIC_IDLE : exit_code(launcher);
	if (silent)
		keep_last_complaint();
	if (code > CHILD_SIGNALED)
		dprintf(errors, "\nFatal: restic was ended by signal %d", code - CHILD_SIGNALED);
	close(atomic_exchange(&launcher, -1));
	return code == 0;
}

bool restic_was_silent(void)
{
	return silent;
}

void restic_interrupt(void)
{
	struct pollfd answer = {.fd = launcher, .events = POLLIN};
	if (answer.fd < 0 || send(answer.fd, "", 1, MSG_NOSIGNAL | MSG_DONTWAIT) != 1)
		return;
	/* The main thread may take the answer. */
	for (int waited = 0;
	     waited < INTERRUPT_PATIENCE_MS && launcher >= 0 && poll(&answer, 1, POLL_MS) == 0;)
		waited += POLL_MS;
}

const char *restic_errors(void)
{
	static char text[ERRORS_MAX + 1];
	size_t end = read_errors(text);
	for (size_t i = 0; i < end; i++) {
		if ((unsigned char)text[i] > '~')
			text[i] = '?';
		else if (text[i] < ' ')
			text[i] = ' ';
	}
	return text;
}

void restic_fail(const char *action)
{
	char host[HOST_NAME_MAX + 1] = "";
	const char *text = restic_errors(), *fatal = strstr(text, "Fatal: ");
	if (strstr(text, "already locked") != NULL)
		fail("cannot %s '%s' while another restic has it locked: try again "
		     "later. The lock of a dead host expires after 30 minutes",
		     action, repository.name);
	if (strstr(text, "no space left on device") != NULL)
		fail("cannot %s '%s': there is no space left for it, or in /tmp. Even deleting a "
		     "backup needs a few MiB, so free or add some first",
		     action, repository.name);
	if (repository_is_folder(&repository) && strstr(text, "Is there a repository") != NULL &&
	    gethostname(host, sizeof host - 1) == 0)
		fail("cannot %s '%s': the host %s has no repository in %s. Is it mounted?", action,
		     repository.name, host, repository.location);
	const char *reason = fatal != NULL     ? fatal + strlen("Fatal: ")
	                     : text[0] != '\0' ? text
	                                       : "restic gave no reason";
	const char *stack = strstr(reason, " github.com/restic/");
	fail("cannot %s '%s': %.*s%s", action, repository.name,
	     (int)smaller(REASON_MAX, stack != NULL ? (size_t)(stack - reason) : REASON_MAX),
	     reason,
	     strstr(text, "verification failed") != NULL || strstr(text, "invalid data") != NULL
	         ? ". It may be damaged: essaim backup check"
	         : "");
}

void restic_run(const char *const *words, const char *action)
{
	restic_start(words, -1, -1);
	if (!restic_wait())
		restic_fail(action);
}

static FILE *read_from_start(int fd)
{
	FILE *in = lseek(fd, 0, SEEK_SET) == 0 ? fdopen(fd, "r") : NULL;
	if (in == NULL)
		fail_errno("read", "the output of restic");
	return in;
}

json_t *restic_json(const char *const *words)
{
	int output = memory_file();
	restic_start(words, -1, output);
	bool good = restic_wait();
	FILE *in = read_from_start(output);
	json_t *value = good ? json_loadf(in, JSON_DECODE_ANY, NULL) : NULL;
	fclose(in);
	return value;
}

int ledger_fetch(void)
{
	int fd = memory_file();
	json_t *request = json_pack("{s:b}", "ledger", true);
	bool good = stream_request_send(CHANNEL_DAEMON_FD, request, (const int[]){fd, fd, fd}) &&
	            exit_code(CHANNEL_DAEMON_FD) == 0;
	json_decref(request);
	if (good)
		return fd;
	close(fd);
	return -1;
}

/* ---- reading parts of a snapshot ---- */

static int open_fuse(void)
{
	int fuse = open("/dev/fuse", O_RDWR | O_CLOEXEC);
	if (fuse < 0)
		fail_errno("open", "/dev/fuse");
	return fuse;
}

/* restic never starts ssh again, but version 0.14 retries each read for a minute. */
static void *watch_connection(void *unused)
{
	char text[ERRORS_MAX + 1];
	while (read_errors(text) == 0 || strstr(text, ": connection lost") == NULL)
		poll(NULL, 0, WATCH_MS);
	fail("the connection to the server of '%s' was lost: try again", repository.name);
}

int restic_mount(const char *host)
{
	pthread_t watcher;
	int fuse = open_fuse(), root[REQUEST_STREAMS];
	json_t *options = json_pack("{s:i, s:o}", "fuse", FUSE_REPOSITORY, "environment",
	                            environment(RESTIC_FOLDER ":" PROGRAM_FOLDERS)),
	       *ignored;
	launcher = launch(WORDS("--no-lock", "mount", "--quiet", "--host", host, RESTIC_FOLDER),
	                  options, CHILD_FILES(fuse, -1, renew_errors()));
	close(fuse);
	if (exit_code(launcher) != 0 || !stream_request_receive(launcher, &ignored, root))
		restic_fail("mount");
	json_decref(ignored);
	if (pthread_create(&watcher, NULL, watch_connection, NULL) != 0)
		fail("cannot start a thread");
	return root[0];
}

/* A restic that runs on has only answered with an I/O error, and gives no reason. */
void restic_fail_reading(void)
{
	if (poll(&(struct pollfd){.fd = launcher, .events = POLLIN}, 1, EXIT_PATIENCE_MS) > 0 &&
	    !restic_wait())
		restic_fail("read the backup from");
	fail(
	    "cannot read the backup from '%s'. It may be damaged or out of reach, or an expiry may "
	    "have moved its data: try again, or run essaim backup check",
	    repository.name);
}

int guest_files_start(const char *const *words, int output, int report)
{
	char why[REASON_MAX];
	int fuse = open_fuse();
	/* The connection stays open, because its end would interrupt the program. */
	int connection = send_to_launcher(json_pack("{s:o, s:{s:s}, s:s, s:b, s:i}", "words",
	                                            with_words(json_array(), words), "environment",
	                                            "PATH", "/usr/sbin:/sbin", "owner", owner,
	                                            "network", false, "fuse", FUSE_DISKS),
	                                  CHILD_FILES(fuse, output, report));
	if (exit_code(connection) == 0)
		return fuse;
	child_output(report, why, sizeof why);
	fail("%s", why);
}

/* ---- writing a snapshot ---- */

int snapshot_begin(const char *file, const char *host, const char *tags)
{
	int ends[2];
	if (pipe2(ends, O_CLOEXEC) < 0)
		fail_errno("create", "a pipe");
	fcntl(ends[1], F_SETPIPE_SZ, (int)STREAM_BUFFER);
	summary = memory_file();
	restic_start(WORDS("backup", "--json", "--quiet", "--stdin", "--stdin-filename", file,
	                   "--host", host, "--tag", tags),
	             ends[0], summary);
	close(ends[0]);
	return ends[1];
}

int snapshot_begin_mounted(const char *parent, const char *host, const char *tags)
{
	int fuse = open_fuse();
	summary = memory_file();
	launcher = launch(
	    WORDS("backup", ".", "--json", "--quiet", "--ignore-inode", "--ignore-ctime", "--host",
	          host, "--tag", tags, parent != NULL ? "--parent" : "--force", parent),
	    json_pack("{s:i}", "fuse", FUSE_SOURCE), CHILD_FILES(fuse, summary, renew_errors()));
	if (exit_code(launcher) != 0)
		restic_fail("write to");
	return fuse;
}

void snapshot_write(int pipe, const void *data, size_t size)
{
	for (size_t done = 0; done < size;) {
		ssize_t written = write(pipe, (const char *)data + done, size - done);
		if (written <= 0) {
			restic_wait();
			restic_fail("write to");
		}
		done += (size_t)written;
	}
}

static json_t *read_summary(void)
{
	FILE *in = read_from_start(summary);
	json_t *found = NULL;
	char *line = NULL;
	for (size_t room = 0; found == NULL && getline(&line, &room, in) > 0;) {
		json_t *message = json_loads(line, 0, NULL);
		if (strcmp(backup_text(message, "message_type"), "summary") == 0)
			found = json_incref(message);
		json_decref(message);
	}
	free(line);
	fclose(in);
	return found;
}

void snapshot_end(int pipe, uint64_t size_bytes, char out_id[BACKUP_ID_SIZE])
{
	close(pipe);
	if (launcher >= 0 && !restic_wait())
		restic_fail("write to");
	json_t *result = read_summary();
	json_int_t stored = json_integer_value(json_object_get(result, "total_bytes_processed"));
	say(out_id, BACKUP_ID_SIZE, "%s", backup_text(result, "snapshot_id"));
	if ((uint64_t)stored != size_bytes || strlen(out_id) != BACKUP_ID_SIZE - 1)
		fail("restic confirms %lld of the %llu bytes that it was given", (long long)stored,
		     (unsigned long long)size_bytes);
	json_decref(result);
}
