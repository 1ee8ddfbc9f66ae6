/*
 * restic.c: runs restic through an agent (node/runner/restic_agent.h), and reads its answers.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "node/hand/backup/backup.h"
#include "node/net/channel_message.h"
#include "node/runner/restic_agent.h"

#define INTERRUPT_PATIENCE_MS 5000 /* within the `cleanup` of actions/programs_table.c */
#define POLL_MS 50
#define ERRORS_MAX 4096
#define REASON_MAX 260

static struct repository repository;
static int agent = -1, errors = -1, summary = -1;
static _Atomic int busy_agent = -1;

int memory_file(void)
{
	int fd = memfd_create("essaim-backup", MFD_CLOEXEC);
	if (fd < 0)
		fail_errno("create", "a temporary file");
	return fd;
}

void restic_use(const json_t *record)
{
	static int own_agent = -1;
	const char *wrong = repository_read(record, &repository);
	if (wrong != NULL)
		fail("%s", wrong);
	if (access(RESTIC_PATH, X_OK) != 0)
		fail("this node has no restic: apt install restic");
	if (repository_is_folder(&repository) && own_agent < 0)
		own_agent = restic_agent_start(NULL, "");
	agent = repository_is_folder(&repository) ? own_agent : CHANNEL_DAEMON_FD;
}

const char *restic_repository(void)
{
	return repository.name;
}

static json_t *environment(void)
{
	return json_pack(
	    "[s, s+, s+, s+, s+]", "PATH=/usr/bin:/bin", "RESTIC_REPOSITORY=", repository.location,
	    "RESTIC_PASSWORD=", repository.password, "AWS_ACCESS_KEY_ID=", repository.s3_key,
	    "AWS_SECRET_ACCESS_KEY=", repository.s3_password);
}

void restic_start(const char *const *words, int input, int output)
{
	json_t *list = json_pack("[s, s]", "restic", "--no-cache");
	for (; *words != NULL; words++)
		json_array_append_new(list, json_string(*words));
	json_t *request = json_pack("{s:o, s:o}", "words", list, "environment", environment());
	int nothing = open("/dev/null", O_RDWR | O_CLOEXEC);
	if (errors >= 0)
		close(errors);
	errors = memory_file();
	const int streams[] = {input >= 0 ? input : nothing, output >= 0 ? output : nothing,
	                       errors};
	if (!restic_agent_send(agent, request, streams))
		fail("cannot start restic: %s", strerror(errno));
	busy_agent = agent;
	close(nothing);
	json_decref(request);
}

static bool succeeds(int fd)
{
	int code;
	if (recv(fd, &code, sizeof code, 0) != sizeof code)
		fail("it was interrupted");
	if (code > 128)
		dprintf(errors, "\nFatal: restic was ended by signal %d", code - 128);
	return code == 0;
}

bool restic_wait(void)
{
	bool good = succeeds(agent);
	busy_agent = -1;
	return good;
}

void restic_interrupt(void)
{
	struct pollfd answer = {.fd = busy_agent, .events = POLLIN};
	if (answer.fd < 0 || send(answer.fd, "", 1, MSG_NOSIGNAL | MSG_DONTWAIT) != 1)
		return;
	/* The main thread may take the answer. */
	for (int waited = 0;
	     waited < INTERRUPT_PATIENCE_MS && busy_agent >= 0 && poll(&answer, 1, POLL_MS) == 0;)
		waited += POLL_MS;
}

const char *restic_errors(void)
{
	static char text[ERRORS_MAX + 1];
	off_t size = lseek(errors, 0, SEEK_END);
	ssize_t got = pread(errors, text, ERRORS_MAX, size > ERRORS_MAX ? size - ERRORS_MAX : 0);
	size_t end = got > 0 ? (size_t)got : 0;
	for (size_t i = 0; i < end; i++) {
		if ((unsigned char)text[i] > '~')
			text[i] = '?';
		else if (text[i] < ' ')
			text[i] = ' ';
	}
	while (end > 0 && text[end - 1] == ' ')
		end--;
	text[end] = '\0';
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
	bool good = restic_agent_send(CHANNEL_DAEMON_FD, request, (const int[]){fd, fd, fd}) &&
	            succeeds(CHANNEL_DAEMON_FD);
	json_decref(request);
	if (good)
		return fd;
	close(fd);
	return -1;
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
	if (!restic_wait())
		restic_fail("write to");
	json_t *result = read_summary();
	json_int_t stored = json_integer_value(json_object_get(result, "total_bytes_processed"));
	say(out_id, BACKUP_ID_SIZE, "%s", backup_text(result, "snapshot_id"));
	if ((uint64_t)stored != size_bytes || strlen(out_id) != BACKUP_ID_SIZE - 1)
		fail("restic confirms %lld of the %llu bytes that it was given", (long long)stored,
		     (unsigned long long)size_bytes);
	json_decref(result);
}

void checksum_text(const XXH3_state_t *state, char out[CHECKSUM_SIZE])
{
	XXH128_hash_t hash = XXH3_128bits_digest(state);
	snprintf(out, CHECKSUM_SIZE, "%016llx%016llx", (unsigned long long)hash.high64,
	         (unsigned long long)hash.low64);
}
