#include "node/hand/drbd/fence.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "node/control/control_frame.h"
#include "node/hand/drbd/bad_sector.h"
#include "node/hand/drbd/copies.h"
#include "node/hand/drbd/metadata.h"
#include "proto/text/text.h"

#define DEFAULT_SOCKET "/run/essaim/essaim.sock"
#define PATIENCE_MS 5000
#define ATTEMPTS 3 /* two requests for one row can collide, and the master can change */
#define HANDLER_EXIT_WAIT (5 * SECOND)
#define REFUSAL_MS 2000 /* longer than a handshake, and shorter than the pause before the next */
#define HANDLER_PEER_IS_OUTDATED 4

/* ---- asking the master, through the daemon ---- */

static json_t *exchange(const char *request)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	const struct timeval limit = {PATIENCE_MS / 1000, 0};
	json_t *answer = NULL;
	char *text = NULL;
	size_t size;
	say(address.sun_path, sizeof address.sun_path, "%s",
	    access(FENCE_SOCKET, F_OK) == 0 ? FENCE_SOCKET : DEFAULT_SOCKET);
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return NULL;
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
	bool waiting = connect(fd, (struct sockaddr *)&address, sizeof address) == 0 &&
	               control_frame_write(fd, request, strlen(request)) == 0;
	while (waiting && control_frame_read(fd, &text, &size, PATIENCE_MS + 1000) == 0) {
		json_decref(answer);
		answer = json_loadb(text, size, 0, NULL);
		free(text);
		waiting = json_object_get(answer, "code") == NULL;
	}
	close(fd);
	return answer;
}

/* Takes over `arguments`. Refuses unless the operation was committed. */
static void commit(const char *verb, json_t *arguments)
{
	char reason[OPERATION_TEXT_MAX + 1] = "";
	json_t *request =
	    json_pack("{s:s, s:i, s:{s:s, s:s, s:o}}", "verb", "op start", "timeout_ms",
	              PATIENCE_MS, "args", "noun", "drbd", "verb", verb, "arguments", arguments);
	char *text = allocated(json_dumps(request, JSON_COMPACT));
	bool committed = false;
	for (unsigned attempt = 0; !committed && attempt < ATTEMPTS; attempt++) {
		sleep_ms(attempt * 100);
		json_t *answer = exchange(text);
		const json_t *code = json_object_get(answer, "code");
		const char *why =
		    json_string_value(json_object_get(json_object_get(answer, "error"), "why"));
		committed = json_is_integer(code) && json_integer_value(code) == 0;
		say(reason, sizeof reason, "%s", why != NULL ? why : "essaimd does not answer");
		json_decref(answer);
	}
	free(text);
	json_decref(request);
	if (!committed)
		refuse("the state of the other copy was not recorded: %s", reason);
}

void ledger_claim(const char *name)
{
	commit("outdate", json_pack("{s:s}", "name", name));
	note_remove(name, NOTE_UNUSED);
}

void ledger_report(const char *name)
{
	commit("outdate", json_pack("{s:s, s:s}", "name", name, "report", "yes"));
}

/* ---- the note of a failed disk ---- */

bool resource_has_failed(const struct resource *resource)
{
	return note_exists(resource->row.name, NOTE_FAILED);
}

void resource_forget_failure(const struct resource *resource)
{
	note_remove(resource->row.name, NOTE_FAILED);
}

void resource_note_if_outdated(const struct resource *resource, bool will_attach)
{
	const char *name = resource->row.name;
	struct metadata metadata;
	if (resource->row.kind != DRBD_PER_DISK || resource->row.phase != DRBD_READY ||
	    module_version() != 8 || resource_has_failed(resource))
		return;
	if (will_attach ? metadata_find(resource, &metadata) && metadata.outdated
	                : drbd_local_of(resource_report(name)).disk == DRBD_DISK_OUTDATED)
		note_write(name, NOTE_FAILED, 0);
}

/* ---- the words ---- */

static int lock_file(const char *name, const char *suffix)
{
	char path[PATH_MAX];
	mkdir(FENCE_FOLDER, 0700);
	say(path, sizeof path, FENCE_FOLDER "/%s.%s", name, suffix);
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0 || flock(fd, LOCK_EX) != 0)
		refuse("cannot lock %s: %s", path, strerror(errno));
	return fd;
}

static int held_lock = -1;

void resource_unlock(void)
{
	if (held_lock >= 0)
		close(held_lock);
	held_lock = -1;
}

struct drbd_local resource_lock(const struct resource *resource)
{
	resource_unlock();
	held_lock = lock_file(resource->row.name, "lock");
	require_releasable_disk(resource);
	return drbd_local_of(resource_report(resource->row.name));
}

static const char *handled_resource(void)
{
	const char *name = getenv("DRBD_RESOURCE");
	if (name == NULL || !drbd_name_legal(name))
		refuse("this is a handler of DRBD and needs DRBD_RESOURCE");
	return name;
}

/* With any other exit code I/O stays frozen, and the daemon goes on with `resume`. */
static int fence_peer(const struct resource *none, char **arguments)
{
	const char *name = handled_resource();
	struct resource resource = {0};
	say(resource.row.name, sizeof resource.row.name, "%s", name);
	fast_guest_pause(&resource);
	int fd = lock_file(name, "handler");
	if (ftruncate(fd, 0) != 0)
		refuse("cannot write to " FENCE_FOLDER ": %s", strerror(errno));
	ledger_claim(name);
	if (ftruncate(fd, 1) != 0)
		refuse("cannot write to " FENCE_FOLDER ": %s", strerror(errno));
	fast_guest_continue(&resource);
	return HANDLER_PEER_IS_OUTDATED;
}

/*
 * Keeps the handler out until this process ends, and tells whether it has ended the freeze already.
 * Its file has one byte if it last succeeded. The kernel learns that only after it has exited.
 */
static bool handler_has_resumed(const struct resource *resource)
{
	bool succeeded = lseek(lock_file(resource->row.name, "handler"), 0, SEEK_END) > 0;
	instant until = monotonic_now() + HANDLER_EXIT_WAIT;
	while (succeeded && module_version() == 8 && monotonic_now() < until) {
		if (strstr(run(WORDS("drbdsetup", "dstate", resource->minor)), "/Outdated") != NULL)
			return strstr(
				   run(WORDS("drbdsetup", "events2", "--now", resource->row.name)),
				   "no-data") == NULL;
		sleep_ms(200);
	}
	return false;
}

static int local_io_error(const struct resource *none, char **arguments)
{
	note_write(handled_resource(), NOTE_FAILED, 0);
	return DRBD_EXIT_DONE;
}

static int forget_failure(const struct resource *resource, char **arguments)
{
	const char *name = resource->row.name;
	if ((note_exists(name, NOTE_UNREADABLE) || note_exists(name, NOTE_PAUSED)) &&
	    resource_lock(resource).in_sync)
		bad_sector_forget(resource);
	if (!resource_has_failed(resource))
		return DRBD_EXIT_DONE;
	struct drbd_local local = resource_lock(resource);
	bool ahead = arguments[0] != NULL && local.standalone && local.disk >= DRBD_DISK_CONSISTENT;
	if (!ahead && !drbd_is_proven_current(&local))
		refuse("this copy has not been compared with the other yet");
	resource_forget_failure(resource);
	/* The handler takes no lock, so it may have run again meanwhile. */
	if (drbd_local_of(resource_report(name)).disk != local.disk)
		note_write(name, NOTE_FAILED, 0);
	return DRBD_EXIT_DONE;
}

static int resume(const struct resource *resource, char **arguments)
{
	struct drbd_local local = resource_lock(resource);
	if (last_copy_waits(resource)) {
		ledger_claim(resource->row.name);
		last_copy_restart(resource);
	} else if (drbd_is_frozen(&local) && !handler_has_resumed(resource)) {
		ledger_claim(resource->row.name);
		run(WORDS("drbdsetup", "resume-io", resource->minor));
	}
	return DRBD_EXIT_DONE;
}

static int force_resume(const struct resource *resource, char **arguments)
{
	struct drbd_local local = resource_lock(resource);
	bool disk_returned = last_copy_waits(resource);
	if (!disk_returned && !drbd_is_frozen(&local))
		refuse("its I/O is not frozen on this host");
	note_remove(resource->row.name, NOTE_UNUSED);
	if (disk_returned)
		last_copy_restart(resource);
	else if (!handler_has_resumed(resource))
		run(WORDS("drbdsetup", "resume-io", resource->minor));
	return DRBD_EXIT_DONE;
}

/*
 * A Primary without a disk refuses an older copy, but that is connected for a moment and begins an
 * empty generation. Only writes or a connection that lasts show that this copy is the one in use.
 */
static bool may_have_been_refused(const struct resource *resource, const struct drbd_local *local)
{
	const char *name = resource->row.name;
	if (local->primary || !resource_has_failed(resource) ||
	    resource_state(name).out_of_sync > 0)
		return false;
	if (!local->peer_primary)
		return true;
	sleep_ms(REFUSAL_MS);
	return !drbd_local_of(resource_report(name)).peer_primary;
}

static int report_peer(const struct resource *resource, char **arguments)
{
	resource_lock(resource);
	struct drbd_local local =
	    drbd_local_of(resource_report_with_generation(resource->row.name));
	if (drbd_peer_misses_writes(&local) && !may_have_been_refused(resource, &local))
		ledger_report(resource->row.name);
	return DRBD_EXIT_DONE;
}

static int clear_peer(const struct resource *resource, char **arguments)
{
	char mark[17];
	node_id_format(resource->peer->outdated, mark);
	struct drbd_local local = resource_lock(resource);
	if (device_bytes(resource->row.minor) < resource->row.least_size ||
	    !peer_is_recorded_copy(resource))
		refuse("DRBD does not have the recorded size or peer yet");
	bool current = drbd_peer_is_current(&local);
	/* A disk that somebody attached with drbdadm has lost the marks at its end. */
	if (local.in_sync && resource->row.ends_compared && module_version() == 8 &&
	    !thin_exposes_old_data(resource)) {
		compare_ends(resource);
		local = drbd_local_of(resource_report(resource->row.name));
		/* If this disk cannot read its end, the other copy is the better one. */
		current =
		    local.in_sync || (local.disk == DRBD_DISK_UNUSABLE && local.peer_up_to_date);
	}
	if (local.connected)
		note_remove(resource->row.name, NOTE_TAKEN);
	if (current)
		commit("resynced",
		       json_pack("{s:s, s:s}", "name", resource->row.name, "mark", mark));
	return DRBD_EXIT_DONE;
}

const struct helper_word fence_words[] = {
    {.name = "fence-peer", .run = fence_peer, .without_resource = true},
    {.name = "local-io-error", .run = local_io_error, .without_resource = true},
    {.name = "forget-failure", .run = forget_failure, .arguments_max = 1},
    {.name = "watch-guest", .run = watch_guest, .arguments_max = 2},
    {.name = "resume", .run = resume},
    {.name = "force-resume", .run = force_resume},
    {.name = "report-peer", .run = report_peer},
    {.name = "clear-peer", .run = clear_peer},
    {0},
};
