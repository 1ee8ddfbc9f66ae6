#include "node/cli/local/upload.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/cli/client.h"
#include "node/cli/operation.h"
#include "node/cli/request.h"
#include "node/commands/json.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

#define STAMP_SIZE 17
#define AGAIN_MS 500
#define PIECE ((size_t)256 * 1024)
#define BUFFER_BYTES (1 << 20)                  /* Linux doubles it. */
#define COPIED_BYTES ((size_t)4 * BUFFER_BYTES) /* more than the buffer holds */

struct upload {
	const struct invocation *in;
	int fd;
	off_t size;
	char stamp[STAMP_SIZE];
};

/* It changes with the file and with the volume that it goes to. */
static bool make_stamp(const struct upload *u, char out[STAMP_SIZE])
{
	char text[512];
	struct stat file;
	if (fstat(u->fd, &file) < 0)
		return false;
	snprintf(text, sizeof text, "%llu %lld %lld.%ld %.200s %.70s %.80s",
	         (unsigned long long)file.st_ino, (long long)file.st_size,
	         (long long)file.st_mtim.tv_sec, file.st_mtim.tv_nsec,
	         json_text(u->in->args, "volume"), json_text(u->in->args, "node"),
	         json_text(u->in->args, "sha256"));
	snprintf(out, STAMP_SIZE, "%016llx", (unsigned long long)text_hash(text, 0));
	return true;
}

static int open_file(struct upload *u, struct failure *f)
{
	char what[160];
	struct stat file;
	const char *name = json_text(u->in->args, "file"), *reason = NULL;
	u->fd = strcmp(name, "-") == 0 ? dup(STDIN_FILENO)
	                               : open(name, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (u->fd < 0 || fstat(u->fd, &file) < 0 || !make_stamp(u, u->stamp))
		reason = strerror(errno);
	else if (!S_ISREG(file.st_mode) && !S_ISBLK(file.st_mode))
		reason = "it is not a file or a block device, so its size is unknown";
	else if ((u->size = lseek(u->fd, 0, SEEK_END)) <= 0)
		reason = "it is empty";
	snprintf(what, sizeof what, "cannot upload '%.100s'", name);
	return reason == NULL ? CODE_DONE : failure_set(f, CODE_FAILED, what, reason);
}

/* *out_number is the open operation for this file, or 0. */
static int find_operation(const struct upload *u, json_int_t *out_number, struct failure *f)
{
	json_t *args = json_pack("{s:s, s:b}", "stamp", u->stamp, "find", true), *found = NULL;
	int code = request_exchange(u->in, &(struct exchange){.verb = "volume feed", .args = args},
	                            &found, f);
	*out_number = json_number(found, "operation");
	json_decref(found);
	json_decref(args);
	return code;
}

/* ---- the child ---- */

[[noreturn]] static void give_up(const struct upload *u, const char *reason)
{
	struct failure ignored = {0};
	json_int_t number;
	find_operation(u, &number, &ignored);
	json_t *args = json_pack("{s:I}", "operation", number), *result = NULL;
	fprintf(stderr, "\nessaim: cannot upload the file: %s\n", reason);
	request_exchange(u->in,
	                 &(struct exchange){.verb = "op cancel", .args = args, .writes = true},
	                 &result, &ignored);
	_exit(CODE_FAILED);
}

/* The default buffer is smaller than a piece, so reading and encrypting would take turns. */
static void enlarge_buffer(int line)
{
	int size = BUFFER_BYTES;
	if (setsockopt(line, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof size) < 0)
		setsockopt(line, SOL_SOCKET, SO_SNDBUF, &size, sizeof size);
}

/* False: the connection has ended. */
static bool write_all(int line, const char *data, ssize_t size)
{
	for (ssize_t at = 0, sent; at < size; at += sent) {
		sent = write(line, data + at, (size_t)(size - at));
		if (sent < 0)
			return false;
	}
	return true;
}

/*
 * The last piece completes the volume, so it is held back if the file has changed. sendfile only
 * refers to the file's pages. They have all been read by then, because the end is copied.
 */
static void send_from(const struct upload *u, int line, off_t offset)
{
	static char piece[PIECE];
	char stamp[STAMP_SIZE];
	enlarge_buffer(line);
	while (offset < u->size) {
		size_t rest = (size_t)(u->size - offset);
		bool sent = rest > COPIED_BYTES && sendfile(line, u->fd, &offset, PIECE) > 0;
		ssize_t got = sent ? 0 : pread(u->fd, piece, rest < PIECE ? rest : PIECE, offset);
		if (got < 0)
			give_up(u, strerror(errno));
		if ((got == 0 && !sent) || !make_stamp(u, stamp) || strcmp(stamp, u->stamp) != 0)
			give_up(u, "it was changed during the upload");
		if (!write_all(line, piece, got))
			return;
		offset += got;
	}
}

static bool ignore_event(void *context, const json_t *event)
{
	return true;
}

[[noreturn]] static void feed(const struct upload *u, pid_t parent)
{
	json_t *args = json_pack("{s:s}", "stamp", u->stamp);
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	while (getppid() == parent) {
		struct failure ignored = {0};
		json_t *answer = NULL;
		int line = -1;
		struct exchange x = {.verb = "volume feed",
		                     .args = args,
		                     .endless = true,
		                     .on_event = ignore_event,
		                     .line = &line};
		if (request_exchange(u->in, &x, &answer, &ignored) != CODE_DONE)
			poll(NULL, 0, AGAIN_MS);
		else if (json_member(answer, "offset") != NULL && fcntl(line, F_SETFL, 0) == 0)
			send_from(u, line, json_number(answer, "offset"));
		if (line >= 0)
			close(line);
		json_decref(answer);
	}
	_exit(CODE_DONE);
}

/* ---- the parent ---- */

/* An interrupted upload keeps the volume's name, and only its own file can resume it. */
static void advise_cancel(const struct invocation *in, struct failure *f)
{
	struct failure ignored = {0};
	json_t *args = json_object(), *open = NULL;
	request_exchange(in, &(struct exchange){.verb = "op list", .args = args}, &open, &ignored);
	for (size_t i = 0; i < json_array_size(open); i++) {
		const json_t *other = json_array_get(open, i),
			     *given = json_member(other, "arguments");
		const char *node = json_text(in->args, "node"),
			   *its_node = json_text(given, "node");
		if (strcmp(json_text(other, "verb"), "upload") != 0 ||
		    strcmp(json_text(given, "volume"), json_text(in->args, "volume")) != 0 ||
		    strcmp(node, its_node) != 0)
			continue;
		size_t used = strlen(f->why);
		snprintf(f->why + used, sizeof f->why - used,
		         ". If the file has changed since, cancel that upload");
		failure_hint(f, "essaim op cancel %lld",
		             (long long)json_number(other, "operation"));
		break;
	}
	json_decref(open);
	json_decref(args);
}

static int run(const struct upload *u, struct invocation *in, struct failure *f)
{
	json_int_t waiting;
	int code = find_operation(u, &waiting, f);
	if (code != CODE_DONE || json_truth(in->args, "dry_run"))
		return code == CODE_DONE ? operation_perform(in, f) : code;
	pid_t parent = getpid(), child = fork();
	if (child == 0)
		feed(u, parent);
	if (child < 0)
		return failure_set(f, CODE_FAILED, "cannot start a process", strerror(errno));
	code = waiting != 0 ? operation_follow(in, waiting, f) : operation_perform(in, f);
	kill(child, SIGKILL);
	waitpid(child, NULL, 0);
	return code;
}

int upload_perform(struct invocation *in, struct failure *f)
{
	struct upload u = {.in = in};
	int code = open_file(&u, f);
	if (code == CODE_DONE) {
		json_object_del(in->args, "file");
		json_object_set_new(in->args, "size", json_sprintf("%lldB", (long long)u.size));
		json_object_set_new(in->args, "stamp", json_string(u.stamp));
		code = run(&u, in, f);
		if (code == CODE_FAILED && failure_is(f, ERROR_OPERATION_CONFLICT))
			advise_cancel(in, f);
	}
	if (u.fd >= 0)
		close(u.fd);
	return code;
}
