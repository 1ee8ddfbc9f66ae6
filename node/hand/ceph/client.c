#include "node/hand/ceph/client.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "node/hand/restic/launcher.h"
#include "node/runner/stream_request.h"
#include "proto/text/text.h"

#define SETTINGS_PATH "/proc/self/fd/" SETTINGS_FD_TEXT
#define CONNECT_TIMEOUT_S 10
#define QUERY_TIMEOUT_S 10 /* of one request to a monitor or OSD */
#define DATA_TIMEOUT_S 60
#define COMMAND_TIMEOUT_MS 40000
#define DEAD_CLIENT_S 33 /* Ceph drops it after 30 seconds. */
#define ERRORS_MAX (CEPH_ERRORS_SIZE - 1)
#define RADOS_SOCKET RESTIC_FOLDER "/rados"
#define EXPORTS_PATH RESTIC_FOLDER "/exports"
/* No host has this address, and the entry expires after a second. */
#define UNUSED_ADDRESS "0.0.0.1:0/1"
#define LIBRARY_LOCK "auto " /* begins the ID of a lock that librbd or the kernel has taken */
#define EXPORT_SLOTS 8       /* for each image: locks on bytes of that file */

static thread_local char reason[400];

#define EXPLAIN(error, ...) (say(reason, sizeof reason, __VA_ARGS__), (error))

const char *ceph_reason(void)
{
	return reason;
}

bool ceph_is_installed(void)
{
	glob_t found;
	bool has_driver = glob("/usr/lib/*/qemu/block-rbd.so", GLOB_NOSORT, NULL, &found) == 0;
	globfree(&found);
	return has_driver && access("/usr/bin/rbd", X_OK) == 0 &&
	       access("/usr/bin/qemu-nbd", X_OK) == 0;
}

/* ---- starting ---- */

/*
 * A clone of format 2 needs no protected snapshot, and Ceph removes a deleted parent with its last
 * clone. The cache does not serve reads, so a read-back reaches the OSDs.
 */
static json_t *settings_of(const struct ceph_access *access, bool slow)
{
	int timeout = slow ? DATA_TIMEOUT_S : QUERY_TIMEOUT_S;
	return json_sprintf("[global]\nmon_host = %s\nkey = %s\nkeyring = /dev/null\n"
	                    "log_file =\nadmin_socket =\nclient_mount_timeout = %d\n"
	                    "rados_mon_op_timeout = %d\nrados_osd_op_timeout = %d\n"
	                    "rbd_default_clone_format = 2\n"
	                    "rbd_move_parent_to_trash_on_remove = true\n"
	                    "rbd_cache_policy = writearound\n",
	                    access->monitors, access->key, CONNECT_TIMEOUT_S, timeout, timeout);
}

static json_t *request_of(const struct ceph_command *command, const struct ceph_access *access)
{
	json_t *words = json_array();
	for (const char *const *word = command->words + 1; *word != NULL; word++)
		json_array_append_new(words, json_string(*word));
	return json_pack("{s:s, s:o, s:{s:s, s:s, s:s+}, s:s, s:b, s:o, s:b}", "program",
	                 command->words[0], "words", words, "environment", "PATH", "/usr/bin:/bin",
	                 "CEPH_CONF", SETTINGS_PATH, "CEPH_ARGS", "--id=", access->user, "owner",
	                 "ceph", "network", true, "settings", settings_of(access, command->slow),
	                 "finishes", command->finishes);
}

/* A host that copies UEFI or TPM state has a second socket, which also works during a shutdown. */
static bool connect_to_launcher(int fd, const char *program)
{
	const struct sockaddr_un rados = {AF_UNIX, RADOS_SOCKET}, usual = {AF_UNIX, RESTIC_SOCKET};
	if (strcmp(program, "rados") == 0 &&
	    connect(fd, (const struct sockaddr *)&rados, sizeof rados) == 0)
		return true;
	return connect(fd, (const struct sockaddr *)&usual, sizeof usual) == 0;
}

static int launch(const struct ceph_command *command, const int streams[REQUEST_STREAMS],
                  int *out_launcher)
{
	if (!ceph_is_installed())
		return EXPLAIN(ENOPKG, "this host lacks Ceph's client: apt install ceph-common "
		                       "qemu-block-extra qemu-utils");
	const struct ceph_access *access = ceph_await_access(command->source);
	if (access == NULL)
		return EXPLAIN(ENOKEY, "this host has no key for %s: essaim storage list",
		               command->source);
	json_t *request = request_of(command, access);
	int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
	bool sent = fd >= 0 && connect_to_launcher(fd, command->words[0]) &&
	            stream_request_send(fd, request, streams);
	if (!sent)
		say(reason, sizeof reason,
		    "cannot start %s (%s): systemctl status essaim-restic.socket",
		    command->words[0], strerror(errno));
	json_decref(request);
	if (!sent && fd >= 0)
		close(fd);
	*out_launcher = sent ? fd : -1;
	return sent ? 0 : ECHILD;
}

/* ---- failures ---- */

static const char *last_line(char *text)
{
	size_t size = strlen(text);
	while (size > 0 && (unsigned char)text[size - 1] <= ' ')
		text[--size] = '\0';
	return strrchr(text, '\n') != NULL ? strrchr(text, '\n') + 1 : text;
}

static int explain(const char *source, int errors, int code)
{
	char text[CEPH_ERRORS_SIZE], own[CEPH_ERRORS_SIZE];
	off_t size = lseek(errors, 0, SEEK_END);
	ssize_t got = pread(errors, text, ERRORS_MAX, size > ERRORS_MAX ? size - ERRORS_MAX : 0);
	text[got > 0 ? got : 0] = '\0';
	const struct ceph_access *access = ceph_access_of(source);
	for (char *at; access != NULL && (at = strstr(text, access->key)) != NULL;)
		memset(at, '*', strlen(access->key));
	int error = ceph_error_read(text, code);
	if (error == ETIMEDOUT)
		return EXPLAIN(error,
		               "Ceph at %.100s does not answer for %s, or is full: ceph status",
		               access != NULL ? access->monitors : "?", CEPH_SPEC(source));
	if (error == EACCES)
		return EXPLAIN(error,
		               "Ceph rejects the key for %s, or it lacks a right: ceph auth get "
		               "client.%s",
		               CEPH_SPEC(source), access != NULL ? access->user : "NAME");
	if (error == ENOSPC)
		return EXPLAIN(
		    error,
		    "Ceph is full, and cannot even delete %s until you raise its limit: ceph df",
		    CEPH_SPEC(source));
	if (error == ENXIO)
		return EXPLAIN(error, "Ceph has no pool '%.*s': ceph osd pool ls",
		               (int)strcspn(CEPH_SPEC(source), "/"), CEPH_SPEC(source));
	ceph_without_log(text, own);
	const char *message = last_line(own[0] != '\0' ? own : text);
	return EXPLAIN(error, "Ceph failed for %s: %s", CEPH_SPEC(source),
	               message[0] != '\0' ? message : "its client gave no reason");
}

static bool reports_missing_key(int output)
{
	char start[32] = "";
	return pread(output, start, sizeof start - 1, 0) > 0 && ceph_reports_missing_key(start);
}

/* Closing the connection interrupts a program that still runs. */
static int await(const char *source, int launcher, int output, int errors, int timeout_ms)
{
	int code = EINTR;
	if (poll(&(struct pollfd){.fd = launcher, .events = POLLIN}, 1, timeout_ms) == 0)
		code = ETIMEDOUT;
	else
		recv(launcher, &code, sizeof code, 0);
	close(launcher);
	if (code != 0 && reports_missing_key(output))
		return EXPLAIN(ENOENT, "Ceph lacks an entry of %s", CEPH_SPEC(source));
	return code == 0 ? 0 : explain(source, errors, code);
}

/* ---- commands ---- */

int ceph_run_for_output(const struct ceph_command *command, int *out)
{
	int streams[REQUEST_STREAMS], launcher = -1, error = 0;
	for (int i = 0; i < REQUEST_STREAMS; i++)
		streams[i] = memfd_create("ceph", MFD_CLOEXEC);
	if (command->input.size > 0 && pwrite(streams[0], command->input.data, command->input.size,
	                                      0) != (ssize_t)command->input.size)
		error = EXPLAIN(ENOMEM, "out of memory");
	if (error == 0)
		error = launch(command, streams, &launcher);
	if (error == 0)
		error = await(command->source, launcher, streams[1], streams[2],
		              command->slow ? -1 : COMMAND_TIMEOUT_MS);
	lseek(streams[1], 0, SEEK_SET);
	*out = error == 0 ? fcntl(streams[1], F_DUPFD_CLOEXEC, 0) : -1;
	stream_request_close(streams);
	return error;
}

int ceph_run(const struct ceph_command *command, json_t **out)
{
	int fd = -1, error = ceph_run_for_output(command, &fd);
	FILE *in = error == 0 ? fdopen(fd, "r") : NULL;
	if (out != NULL)
		*out = in != NULL ? json_loadf(in, 0, NULL) : NULL;
	if (in != NULL)
		fclose(in);
	return error;
}

/* ---- images ---- */

static int ask_about(const char *source, const char *word, const char *member, json_t **out)
{
	const struct ceph_command command = {
	    source, CEPH_WORDS("rbd", word, "--format=json", CEPH_SPEC(source))};
	int error = ceph_run(&command, out);
	if (error != 0 || json_object_get(*out, member) != NULL)
		return error;
	json_decref(*out);
	*out = NULL;
	return EXPLAIN(EPROTO, "the output of 'rbd %s' is malformed", word);
}

int ceph_image_info(const char *source, json_t **out)
{
	json_t *info = NULL;
	int error = ask_about(source, "info", "size", &info);
	if (out != NULL)
		*out = info;
	else
		json_decref(info);
	return error;
}

/* `rbd image-meta` would count as a client of the image, and hangs in a full pool. */
int ceph_image_tag(const char *source, const json_t *info, char *out, size_t size)
{
	static const char entry[] = "metadata_" CEPH_TAG_KEY;
	const char *id = json_string_value(json_object_get(info, "id"));
	char header[128];
	struct ceph_image image;
	int fd = -1;
	memset(out, 0, size);
	if (id == NULL || id[0] == '\0' || !ceph_image_parse(source, &image))
		return 0;
	say(header, sizeof header, "rbd_header.%s", id);
	const struct ceph_command command = {
	    source, CEPH_WORDS("rados", "--pool", image.pool, "getomapval", header, entry, "-")};
	int error = ceph_run_for_output(&command, &fd);
	if (error != 0)
		return error == ENOENT ? 0 : error;
	ssize_t got = read(fd, out, size - 1);
	close(fd);
	return got < 0 ? EXPLAIN(EIO, "cannot read the tag of %s", source) : 0;
}

int ceph_image_size(const char *source, uint64_t *out)
{
	json_t *info = NULL;
	int error = ceph_image_info(source, &info);
	*out = (uint64_t)json_integer_value(json_object_get(info, "size"));
	json_decref(info);
	return error;
}

static struct flock slot_of(const char *source, int slot)
{
	off_t first = (off_t)(text_hash(source, 0) >> 8) * EXPORT_SLOTS;
	return (struct flock){.l_type = F_WRLCK, .l_start = first + slot, .l_len = 1};
}

static size_t count_exports(const char *source)
{
	size_t count = 0;
	int fd = open(EXPORTS_PATH, O_RDWR | O_CLOEXEC);
	for (int i = 0; fd >= 0 && i < EXPORT_SLOTS; i++) {
		struct flock lock = slot_of(source, i);
		count += fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
	}
	if (fd >= 0)
		close(fd);
	return count;
}

static time_t seconds_now(void)
{
	struct timespec now;
	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec;
}

int ceph_image_await_unused(const char *source, bool but_exports)
{
	for (time_t end = seconds_now() + DEAD_CLIENT_S;; sleep(1)) {
		json_t *status = NULL;
		bool last = seconds_now() >= end;
		int error = ask_about(source, "status", "watchers", &status);
		size_t clients = json_array_size(json_object_get(status, "watchers"));
		json_decref(status);
		if (error != 0 || clients <= (but_exports ? count_exports(source) : 0))
			return error;
		if (last)
			return EXPLAIN(EBUSY,
			               "'%s' is in use by another client of Ceph: rbd status %s",
			               source, CEPH_SPEC(source));
	}
}

int ceph_run_when_unused(const struct ceph_command *command, bool (*is_needed)(const char *source))
{
	for (time_t end = seconds_now() + DEAD_CLIENT_S;;) {
		bool last = seconds_now() >= end;
		int error = ceph_run(command, NULL);
		if (error != EBUSY || last)
			return error;
		sleep(1);
		if (!is_needed(command->source))
			return EXPLAIN(EBUSY, "another program has changed '%s'", command->source);
	}
}

/* ---- locks ---- */

int ceph_check_blocklisting(const char *source)
{
	const struct ceph_command block = {
	    source, CEPH_WORDS("ceph", "osd", "blocklist", "add", UNUSED_ADDRESS, "1")};
	/* A fail-over asks for each disk, and `ceph` is slow to start. */
	static thread_local char allowed_pool[VOLUME_NAME_MAX + 1];
	const struct ceph_access *access = ceph_access_of(source);
	struct ceph_image image;
	if (access == NULL || !ceph_image_parse(source, &image) ||
	    strcmp(image.pool, allowed_pool) == 0)
		return 0;
	if (ceph_run(&block, NULL) != EACCES) {
		say(allowed_pool, sizeof allowed_pool, "%s", image.pool);
		return 0;
	}
	return EXPLAIN(EACCES,
	               "with this key, a guest could not start again after a crash: ceph auth caps "
	               "client.%s mon 'profile rbd' osd 'profile rbd pool=%s'",
	               access->user, image.pool);
}

int ceph_image_check_lock(const char *source)
{
	const struct ceph_command command = {
	    source, CEPH_WORDS("rbd", "lock", "ls", "--format=json", CEPH_SPEC(source))};
	json_t *locks = NULL;
	int error = ceph_run(&command, &locks);
	for (size_t i = 0; error == 0 && i < json_array_size(locks); i++) {
		const char *id = json_string_value(json_object_get(json_array_get(locks, i), "id"));
		if (id != NULL && strncmp(id, LIBRARY_LOCK, strlen(LIBRARY_LOCK)) != 0)
			error = EXPLAIN(EBUSY, "another program has locked '%s': rbd lock ls %s",
			                source, CEPH_SPEC(source));
	}
	if (error == 0 && json_array_size(locks) > 0)
		error = ceph_check_blocklisting(source);
	json_decref(locks);
	return error;
}

/* ---- exports ---- */

static int take_slot(const char *source)
{
	int fd = open(EXPORTS_PATH, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	for (int i = 0; fd >= 0 && i < EXPORT_SLOTS; i++) {
		struct flock lock = slot_of(source, i);
		if (fcntl(fd, F_OFD_SETLK, &lock) == 0)
			break;
	}
	return fd;
}

/* The listener has a name only for this moment, in a folder that only root can enter. */
static bool connect_privately(int listener, int client)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	say(address.sun_path, sizeof address.sun_path, RESTIC_FOLDER "/%08x%08x", arc4random(),
	    arc4random());
	const struct sockaddr *name = (const struct sockaddr *)&address;
	bool connected = bind(listener, name, sizeof address) == 0 && listen(listener, 1) == 0 &&
	                 connect(client, name, sizeof address) == 0;
	unlink(address.sun_path);
	return connected;
}

int ceph_export_open(const char *source, bool writable, struct ceph_export *out)
{
	char options[3 * VOLUME_NAME_MAX + 128];
	struct ceph_image image;
	const struct ceph_access *access = ceph_await_access(source);
	if (access == NULL || !ceph_image_parse(source, &image))
		return EXPLAIN(ENOKEY, "this host has no key for %s: essaim storage list", source);
	say(options, sizeof options, "driver=rbd,pool=%s,image=%s,user=%s,conf=" SETTINGS_PATH,
	    image.pool, image.name, access->user);
	const struct ceph_command command = {
	    source,
	    CEPH_WORDS("qemu-nbd", "--cache=writeback", "--image-opts", options,
	               writable ? "--discard=unmap" : "--read-only"),
	    .slow = true};
	int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	*out = (struct ceph_export){.socket = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0),
	                            .errors = memfd_create("ceph", MFD_CLOEXEC),
	                            .slot = take_slot(source)};
	int error =
	    connect_privately(listener, out->socket)
		? launch(&command, (const int[]){listener, out->errors, out->errors},
	                 &out->launcher)
		: EXPLAIN(ECHILD, "cannot start qemu-nbd: systemctl status essaim-restic.socket");
	close(listener);
	return error;
}

const char *ceph_export_options(const struct ceph_export *export, char out[CEPH_OPTIONS_SIZE])
{
	fcntl(export->socket, F_SETFD, 0);
	say(out, CEPH_OPTIONS_SIZE, "driver=nbd,server.type=fd,server.str=%d", export->socket);
	return out;
}

int ceph_export_close(const char *source, const struct ceph_export *export)
{
	int error =
	    await(source, export->launcher, export->errors, export->errors, COMMAND_TIMEOUT_MS);
	close(export->errors);
	close(export->slot);
	return error;
}
