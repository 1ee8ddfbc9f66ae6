/*
 * connection.c: the words that bring a resource up, and connect it to its peer and its disk.
 * fence.h lists them.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/drbd/drbd_takeover.h"
#include "node/hand/drbd/bad_sector.h"
#include "node/hand/drbd/copies.h"
#include "node/hand/drbd/fence.h"
#include "node/hand/drbd/metadata.h"
#include "node/hand/drbd/stack.h"

/* ---- up and down ---- */

static void note_for_shutdown(const struct resource *resource)
{
	static struct command_line call;
	char path[PATH_MAX];
	struct drbd_row row = resource->row;
	/* The marks would not be kept up to date, but a missing copy is not valid without one. */
	for (int side = 0; side < 2; side++)
		row.copies[side].outdated = row.copies[side].missing;
	call.input_size = 0;
	drbd_call_add(&call, &row, side_of(resource));
	say(path, sizeof path, FENCE_FOLDER "/%s.row", resource->row.name);
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0 || write(fd, call.input, call.input_size) != (ssize_t)call.input_size)
		fail("cannot write %s: %s", path, strerror(errno));
	close(fd);
}

static void note_socket(const char *path)
{
	unlink(FENCE_SOCKET ".new");
	if (symlink(path, FENCE_SOCKET ".new") != 0 ||
	    rename(FENCE_SOCKET ".new", FENCE_SOCKET) != 0)
		fail("cannot create " FENCE_SOCKET ": %s", strerror(errno));
}

/* An earlier release may have brought the resource up, from a file without these options. */
static void apply_new_options(const struct resource *resource)
{
	bool has_disk; /* Otherwise the next attachment takes the option from the file. */
	char granularity[48];
	say(granularity, sizeof granularity, "--rs-discard-granularity=%llu",
	    (unsigned long long)backing_kind_of(resource)->prepare_resync(resource));
	run(WORDS("drbdsetup", "resource-options", resource->row.name,
	          "--on-no-data-accessible=suspend-io"));
	run_try(WORDS("drbdsetup", "disk-options", resource->minor,
	              "--on-io-error=call-local-io-error", granularity),
	        &has_disk);
}

static int bring_up(const struct resource *resource, char **arguments)
{
	bool was_up = resource_lock(resource).up;
	note_socket(arguments[0]);
	bad_sector_finish(resource);
	resource_up(resource);
	if (was_up && resource->row.kind == DRBD_PER_DISK) {
		resource_note_if_outdated(resource, false);
		apply_new_options(resource);
	}
	note_for_shutdown(resource);
	if (has_fast_guest(resource))
		puts(DRBD_FAST_KEY "=yes");
	if (note_exists(resource->row.name, NOTE_PAUSED))
		bad_sector_report(note_value(resource->row.name, NOTE_PAUSED));
	return DRBD_EXIT_DONE;
}

static int drop_note(const struct resource *none, char **arguments)
{
	char path[PATH_MAX];
	say(path, sizeof path, FENCE_FOLDER "/%s.row", arguments[0]);
	if (!drbd_name_legal(arguments[0]) || (unlink(path) != 0 && errno != ENOENT))
		refuse("cannot remove %s", path);
	return DRBD_EXIT_DONE;
}

static int take_down(const struct resource *resource, char **arguments)
{
	if (resource_report(resource->row.name) != NULL)
		stack_down(resource);
	resource_down(resource);
	return DRBD_EXIT_DONE;
}

/* ---- the connection ---- */

static int share(const struct resource *resource, char **arguments)
{
	struct drbd_local local = resource_lock(resource);
	if (!drbd_may_share(&local))
		refuse("the copies are not connected and in sync: essaim drbd show %s",
		       resource->row.name);
	run(WORDS("drbdadm", "net-options", "--allow-two-primaries=yes", resource->row.name));
	return DRBD_EXIT_DONE;
}

/* The next `connect` takes its options from the resource file. */
static int unshare_resource(const struct resource *resource, char **arguments)
{
	struct drbd_local local = resource_lock(resource);
	if (local.up && !(local.standalone && module_version() == 8))
		run(WORDS("drbdadm", "net-options", "--allow-two-primaries=no",
		          resource->row.name));
	return DRBD_EXIT_DONE;
}

static void connect_if_standalone(const struct resource *resource, const struct drbd_local *local,
                                  const char *mode)
{
	if (mode != NULL && local->standalone && note_exists(resource->row.name, NOTE_TAKEN))
		refuse("the other host may have frozen writes from before the failover: reset it");
	note_remove(resource->row.name, NOTE_TAKEN);
	if (local->standalone && !has_failed_io(resource, local))
		resource_connect(resource, mode != NULL && strcmp(mode, "shared") == 0);
}

static int reconnect(const struct resource *resource, char **arguments)
{
	struct drbd_local local = resource_lock(resource);
	if (arguments[0] == NULL || strcmp(arguments[0], "probe") != 0)
		connect_if_standalone(resource, &local, arguments[0]);
	if (local.in_sync || local.receives_resync)
		bad_sector_forget(resource);
	bad_sector_resume_resync(resource);
	return DRBD_EXIT_DONE;
}

/* Without --force, DRBD refuses to cut a Primary off from the only good disk. */
static int disconnect(const struct resource *resource, char **arguments)
{
	struct drbd_local local = resource_lock(resource);
	if (local.up && !local.standalone)
		run(WORDS("drbdadm", "disconnect", resource->row.name));
	return DRBD_EXIT_DONE;
}

/* An orderly disconnection would need the link. */
static int hold_off(const struct resource *resource, char **arguments)
{
	struct drbd_local local = resource_lock(resource);
	if (!local.standalone && drbd_may_drop_peer(&local))
		run(WORDS("drbdadm", "disconnect", "--force", resource->row.name));
	return DRBD_EXIT_DONE;
}

static int thaw(const struct resource *resource, char **arguments)
{
	resource_lock(resource);
	bad_peer_finish(resource);
	if (arguments[0] != NULL && module_version() == 8)
		bad_peer_isolate(resource);
	else
		thaw_requests(resource);
	return DRBD_EXIT_DONE;
}

/*
 * The reason is at note_hanging_peer() in actions/drbd/drbd_tasks.c. The daemon connects again
 * later: the Primary's disk may have failed once more, which DRBD tells this host only afterwards.
 */
static int thaw_peer(const struct resource *resource, char **arguments)
{
	struct drbd_local local = resource_lock(resource);
	if (local.primary || !local.peer_primary || !local.peer_up_to_date || module_version() != 8)
		return DRBD_EXIT_DONE;
	run(WORDS("drbdadm", "disconnect", "--force", resource->row.name));
	return DRBD_EXIT_DONE;
}

/*
 * A resize to the present size sends the generation to the peer. Its answer clears the configured
 * size here. DRBD keeps the present one until the peer has a disk, which configures it again.
 */
static int announce(const struct resource *resource, char **arguments)
{
	char size[32];
	struct drbd_local local = resource_lock(resource);
	if (module_version() != 8 || local.disk != DRBD_DISK_UP_TO_DATE || !local.peer_primary ||
	    !local.peer_diskless)
		return DRBD_EXIT_DONE;
	uint64_t bytes = device_bytes(resource->row.minor);
	if (bytes == 0 || bytes != backing_recorded_size(resource))
		refuse("an extension of the volume has not finished");
	say(size, sizeof size, "--size=%llus", (unsigned long long)bytes / 512);
	run(WORDS("drbdsetup", "resize", resource->minor, size));
	return DRBD_EXIT_DONE;
}

/* ---- the disk ---- */

/* The lowest bit of a generation only says who was Primary. */
static bool was_target_of(const struct resource *resource, const char *generation)
{
	struct metadata metadata;
	return module_version() == 8 && metadata_find(resource, &metadata) &&
	       !metadata.consistent &&
	       (metadata_generation(resource).current | 1) == (strtoull(generation, NULL, 16) | 1);
}

/*
 * A Primary gets its disk back only with the generation that it has served, so this copy is ahead.
 * Its bad sector detaches it again before the daemon can see that. Without the mark, the failed
 * read would stay frozen, and DRBD 8.4 loses it or crashes at the next connection.
 */
static bool returns_as_last_good_copy(const struct resource *resource,
                                      const struct drbd_local *local)
{
	return local->primary && local->peer_diskless && resource->peer->outdated == 0 &&
	       note_exists(resource->row.name, NOTE_PAUSED) &&
	       metadata_generation(resource).bitmap > 1;
}

static int attach(const struct resource *resource, char **arguments)
{
	/* Before the lock is taken, because the disk may hang. */
	resource_activate(resource);
	backing_require_readable(resource);
	struct drbd_local local = resource_lock(resource);
	if (!local.diskless || has_failed_io(resource, &local))
		return DRBD_EXIT_DONE;
	bool own_guest = arguments[0] != NULL && strcmp(arguments[0], "own-guest") == 0;
	local.refused = arguments[0] != NULL && strcmp(arguments[0], "refused") == 0;
	if (arguments[0] != NULL && !own_guest && !local.refused &&
	    !was_target_of(resource, arguments[0]))
		refuse("the newest data is on the other host, which is not connected");
	/* A Primary cannot disconnect for the attachment, and would hang again. */
	if (local.refused && local.primary && local.peer_up_to_date &&
	    metadata_generation(resource).bitmap > 1)
		refuse("the other host has refused it, probably because both copies were written. "
		       "Make this host Secondary, then run: essaim doctor");
	if (bad_sector_finish(resource) || bad_sector_attach(resource, local, own_guest))
		return DRBD_EXIT_DONE;
	/* Until it has been down, DRBD 8.4 insists on the size that it last saw on the peer. */
	uint64_t size = resource->row.least_size;
	if (size != 0 && !local.primary &&
	    (!local.connected || backing_recorded_size(resource) < size)) {
		resource_down(resource);
		resource_up(resource);
	} else {
		bool ahead = returns_as_last_good_copy(resource, &local);
		resource_attach(resource, &local);
		if (ahead)
			ledger_report(resource->row.name);
	}
	return DRBD_EXIT_DONE;
}

/* No request reaches a disk in this state, so the forced detachment abandons none. */
static int cancel_attachment(const struct resource *resource, char **arguments)
{
	struct drbd_local local = resource_lock(resource);
	if (drbd_may_cancel_attachment(&local))
		run(WORDS("drbdadm", "detach", "--force", resource->row.name));
	return DRBD_EXIT_DONE;
}

const struct helper_word connection_words[] = {
    {.name = "bring-up", .run = bring_up, .arguments_min = 1, .arguments_max = 1},
    {.name = "take-down", .run = take_down},
    {.name = "drop-note",
     .run = drop_note,
     .arguments_min = 1,
     .arguments_max = 1,
     .without_resource = true},
    {.name = "hold-off", .run = hold_off},
    {.name = "share", .run = share},
    {.name = "unshare", .run = unshare_resource},
    {.name = "reconnect", .run = reconnect, .arguments_max = 1},
    {.name = "disconnect", .run = disconnect},
    {.name = "thaw", .run = thaw, .arguments_max = 1},
    {.name = "thaw-peer", .run = thaw_peer},
    {.name = "announce", .run = announce},
    {.name = "attach", .run = attach, .arguments_max = 1},
    {.name = "cancel-attachment", .run = cancel_attachment},
    {0},
};
