/*
 * roles.c: promotes and demotes a resource. fence.h lists the words.
 */
#include <string.h>

#include "node/hand/drbd/bad_sector.h"
#include "node/hand/drbd/copies.h"
#include "node/hand/drbd/fence.h"
#include "node/hand/drbd/metadata.h"
#include "node/hand/drbd/recover.h"

#define DETACHED "detached" /* This marker exists from `fail-io` until the next `demote`. */
#define POLL_MS 250
#define CLOSE_WAIT (5 * SECOND) /* udev opens a device for a moment after its last writer */

static struct drbd_local read_again(const struct resource *resource)
{
	sleep_ms(POLL_MS);
	return drbd_local_of(resource_report(resource->row.name));
}

/* After a boot the peer may be about to connect, which keeps both copies current. */
static struct drbd_local await_peer(const struct resource *resource)
{
	static instant until; /* one wait for all disks of a machine */
	struct drbd_local local = resource_lock(resource);
	if (until == 0)
		until = monotonic_now() + DRBD_PEER_WAIT;
	if (!local.up) {
		resource_up(resource);
		local = read_again(resource);
	}
	while (local.disk != DRBD_DISK_UP_TO_DATE &&
	       (local.connected || local.disk == DRBD_DISK_CONSISTENT) && !local.standalone &&
	       resource->own->outdated == 0 && resource->peer->outdated == 0 &&
	       monotonic_now() < until)
		local = read_again(resource);
	end_restore_size(resource);
	local.has_failed = resource_has_failed(resource);
	return local;
}

/*
 * If the link breaks while the disk holds up a promotion, DRBD 8.4 begins a generation without a
 * claim. The note proves to `rewind` that no guest has had the device since, even after a crash.
 */
static void promote_connected(const struct resource *resource)
{
	const char *name = resource->row.name;
	note_try_write(name, NOTE_UNUSED, generation_now(resource).current >> 1);
	run(WORDS("drbdadm", "primary", name));
	if (!resource_state(name).connected)
		fail("the replication link broke during the promotion: essaim drbd show %s", name);
}

/*
 * The old host may be a Primary without a disk, with frozen writes that it would send at the next
 * connection. DRBD refuses it if the generation has changed, but promoting a copy that is already
 * ahead starts no new one. The price is a full resync of the old host's failed disk.
 * DRBD does accept a Primary with an incomplete disk, so the note keeps this host disconnected.
 */
static void shut_out_diskless_primary(const struct resource *resource)
{
	const char *name = resource->row.name;
	struct drbd_local local = drbd_local_of(resource_report_with_generation(name));
	if (local.primary || !local.went_alone || module_version() != 8)
		return;
	if (!local.standalone)
		run(WORDS("drbdadm", "disconnect", "--force", name));
	run(WORDS("drbdsetup", "new-current-uuid", resource->minor));
	note_write(name, NOTE_TAKEN, 0);
}

/* Returns whether the promotion needs a claim. */
static bool require_promotable(const struct resource *resource, const struct drbd_local *local,
                               bool second)
{
	char title[DRBD_TITLE_SIZE];
	const char *name = resource->row.name;
	drbd_title(&resource->row, title);
	if (!local->primary && local->disk != DRBD_DISK_UNUSABLE &&
	    device_bytes(resource->row.minor) < resource->row.least_size)
		refuse("this host's copy of %s has not been extended yet: essaim drbd show %s",
		       title, name);
	switch (drbd_judge_promotion(&resource->row, side_of(resource), local)) {
	case DRBD_REFUSE_OUTDATED:
		refuse("this host's copy of %s is outdated: essaim drbd show %s", title, name);
	case DRBD_REFUSE_DISK:
		refuse("this host has no complete copy of %s: essaim drbd show %s", title, name);
	case DRBD_REFUSE_FAILED:
		refuse("the disk under %s has failed or was outdated here, "
		       "so the other copy may be newer: bring "
		       "that copy online, or if it is lost, see 'essaim help drbd use-copy'",
		       title);
	case DRBD_PEER_IS_PRIMARY:
		if (!second)
			refuse("%s is Primary on the other host; if nothing uses it, run there: "
			       "drbdadm secondary %s",
			       title, name);
		break;
	case DRBD_CLAIM_FIRST:
		return true;
	case DRBD_PROMOTE:
		break;
	}
	return false;
}

/* The note keeps this host disconnected after a boot too. */
static void shut_out_old_guest(const struct resource *resource, const struct drbd_local *local)
{
	if (!local->standalone)
		run(WORDS("drbdadm", "disconnect", "--force", resource->row.name));
	if (note_exists(resource->row.name, NOTE_TAKEN))
		return;
	shut_out_diskless_primary(resource);
	note_write(resource->row.name, NOTE_TAKEN, 0);
}

static int make_primary(const struct resource *resource, const struct drbd_local *local,
                        bool second)
{
	const char *name = resource->row.name;
	if (require_promotable(resource, local, second)) {
		ledger_claim(name);
		if (resource->peer->takeover != DRBD_TAKEOVER_NONE)
			shut_out_old_guest(resource, local);
	}
	if (!local->primary && local->in_sync && resource->row.kind == DRBD_PER_DISK)
		promote_connected(resource);
	else if (!local->primary)
		run(WORDS("drbdadm", "primary", name));
	note_remove(name, NOTE_UNUSED);
	return DRBD_EXIT_DONE;
}

static int promote(const struct resource *resource, char **arguments)
{
	struct drbd_local local = await_peer(resource);
	bool unused = false;
	/* A quick restart finds it still Primary, but only a new role ends DRBD_WRITE_FAILED. */
	if (local.primary && !local.suspended && resource->row.kind == DRBD_PER_DISK &&
	    io_errors_read(resource).write_failed) {
		if (drbd_is_proven_current(&local))
			resource_forget_failure(resource);
		run_try(WORDS("drbdadm", "secondary", resource->row.name), &unused);
	}
	if (unused)
		local = await_peer(resource);
	return make_primary(resource, &local, false);
}

static int promote_second(const struct resource *resource, char **arguments)
{
	struct drbd_local local = await_peer(resource);
	return make_primary(resource, &local, true);
}

/* If only the old host's daemon died, its kernel is still connected and nobody demotes it. */
static int take_over(const struct resource *resource, char **arguments)
{
	const char *name = resource->row.name;
	struct drbd_local local = await_peer(resource);
	bool connecting;
	enum drbd_promotion promotion =
	    drbd_judge_promotion(&resource->row, side_of(resource), &local);
	if (promotion != DRBD_PEER_IS_PRIMARY && promotion != DRBD_CLAIM_FIRST)
		return make_primary(resource, &local, false);
	ledger_claim(name);
	if (promotion == DRBD_PEER_IS_PRIMARY)
		run(WORDS("drbdadm", "disconnect", "--force", name));
	shut_out_diskless_primary(resource);
	run(WORDS("drbdadm", "primary", name));
	if (promotion == DRBD_PEER_IS_PRIMARY && !resource->row.disconnected &&
	    !note_exists(name, NOTE_TAKEN))
		run_try(WORDS("drbdadm", "connect", name), &connecting);
	return DRBD_EXIT_DONE;
}

static int may_supersede(const struct resource *resource, char **arguments)
{
	struct drbd_local local = await_peer(resource);
	if (local.peer_primary)
		refuse("DRBD is still connected to its old host, so the guest may run there; "
		       "start its essaimd, or switch that host off: essaim drbd show %s",
		       resource->row.name);
	require_promotable(resource, &local, false);
	return DRBD_EXIT_DONE;
}

static int isolate(const struct resource *resource, char **arguments)
{
	if (!resource_lock(resource).standalone)
		run(WORDS("drbdadm", "disconnect", "--force", resource->row.name));
	return may_supersede(resource, arguments);
}

/* After a fence or a declaration, the row has no takeover. */
static int supersede(const struct resource *resource, char **arguments)
{
	struct drbd_local local = await_peer(resource);
	if (resource->peer->takeover == DRBD_TAKEOVER_NONE && !local.connected)
		return take_over(resource, arguments);
	return make_primary(resource, &local, false);
}

/* A process with a frozen request cannot be killed. Without disk and peer, the request fails. */
static int fail_io(const struct resource *resource, char **arguments)
{
	const char *name = resource->row.name;
	struct drbd_local local = resource_lock(resource);
	bool idle = arguments[0] != NULL && strcmp(arguments[0], "idle") == 0 && local.diskless;
	if (!local.primary || !local.suspended ||
	    (local.connected && drbd_reaches_data(&local) && !idle))
		return DRBD_EXIT_DONE;
	marker_set(resource, DETACHED);
	if (!local.standalone)
		run(WORDS("drbdadm", "disconnect", "--force", name));
	if (!local.diskless) {
		require_unlocked_device(resource);
		run(WORDS("drbdadm", "detach", "--force", name));
	}
	run(WORDS("drbdadm", "resume-io", name));
	return DRBD_EXIT_DONE;
}

static int discard(const struct resource *resource, char **arguments)
{
	if (arguments[0] != NULL && !has_fast_guest(resource))
		fast_guest_name(resource, arguments[0]);
	fast_guest_kill(resource);
	return fail_io(resource, arguments);
}

/* DRBD accepts the disk again only after the resource has been down. */
static void reattach(const struct resource *resource)
{
	if (!marker_exists(resource, DETACHED))
		return;
	run(WORDS("drbdadm", "down", resource->row.name));
	marker_remove(resource, DETACHED);
	resource_up(resource);
}

bool has_failed_io(const struct resource *resource, const struct drbd_local *local)
{
	if (!marker_exists(resource, DETACHED))
		return false;
	if (!local->primary)
		reattach(resource);
	return true;
}

static int demote(const struct resource *resource, char **arguments)
{
	bool secondary = !resource_lock(resource).primary;
	instant until = monotonic_now() + CLOSE_WAIT;
	while (!secondary) {
		const char *said =
		    run_try(WORDS("drbdadm", "secondary", resource->row.name), &secondary);
		if (secondary)
			break;
		if (strstr(said, "held open") == NULL)
			fail("'drbdadm secondary %s' failed: %s", resource->row.name, said);
		if (monotonic_now() > until)
			fail_with(CAUSE_EXIT(CAUSE_IN_USE),
			          "%s stays Primary because it is in use: fuser -v %s",
			          resource->row.name, resource->device);
		sleep_ms(POLL_MS);
	}
	reattach(resource);
	return DRBD_EXIT_DONE;
}

static int use_copy(const struct resource *resource, char **arguments)
{
	struct drbd_local local = resource_lock(resource);
	if (local.disk == DRBD_DISK_UNUSABLE)
		refuse("this copy is down, or a resync has left it incomplete: essaim drbd show %s",
		       resource->row.name);
	if (local.connected && !local.peer_diskless)
		refuse("the other copy is connected: essaim drbd show %s", resource->row.name);
	note_remove(resource->row.name, NOTE_UNUSED);
	end_restore_size(resource);
	resource_forget_failure(resource);
	if (local.disk != DRBD_DISK_OUTDATED)
		return DRBD_EXIT_DONE;
	run(WORDS("drbdadm", "primary", "--force", resource->row.name));
	return demote(resource, arguments);
}

/* The other copy is damaged but newer. A new generation keeps DRBD from overwriting this one. */
static int prefer_copy(const struct resource *resource, char **arguments)
{
	struct drbd_local local = resource_lock(resource);
	if (local.disk > DRBD_DISK_OUTDATED && !local.connected && !local.primary)
		run(WORDS("drbdadm", "outdate", resource->row.name));
	return use_copy(resource, arguments);
}

/* The row names the retired copy as this host's. */
static int revive(const struct resource *resource, char **arguments)
{
	resource_lock(resource);
	resource_activate(resource);
	backing_require_readable(resource);
	if (resource_file_is_ours(resource))
		resource_down(resource);
	resource_up_alone(resource);
	return prefer_copy(resource, arguments);
}

static int rewind_generation(const struct resource *resource, char **arguments)
{
	const char *name = resource->row.name;
	char fields[64];
	resource_lock(resource);
	const struct drbd_resource *seen = resource_report_with_generation(name);
	struct drbd_local local = drbd_local_of(seen);
	if (!local.went_alone || local.connected || module_version() != 8)
		return DRBD_EXIT_DONE;
	uint64_t previous = seen->volumes[0].generation.bitmap >> 1;
	if (!drbd_generation_is_empty(&local, seen->peers[0].volumes[0].out_of_sync,
	                              note_value(name, NOTE_UNUSED) == previous))
		refuse("this copy may have writes of its own: essaim drbd recover %s", name);
	/* Ending a frozen read applies the activity log, which marks blocks. */
	note_write(name, NOTE_UNUSED, previous);
	fail_io(resource, arguments);
	demote(resource, arguments);
	resource_down(resource);
	/* The previous generation, no bitmap generation, not up to date, and no outdated peer. */
	say(fields, sizeof fields, "%llX:0::::0::::0", (unsigned long long)previous << 1);
	if (metadata_generation(resource).bitmap >> 1 == previous)
		metadata_set_fields(resource, fields);
	note_remove(name, NOTE_UNUSED);
	resource_up(resource);
	return DRBD_EXIT_DONE;
}

const struct helper_word role_words[] = {
    {.name = "promote", .run = promote},
    {.name = "promote-second", .run = promote_second},
    {.name = "take-over", .run = take_over},
    {.name = "may-supersede", .run = may_supersede},
    {.name = "isolate", .run = isolate, .after = "may-supersede"},
    {.name = "supersede", .run = supersede, .after = "isolate"},
    {.name = "discard", .run = discard, .arguments_max = 1},
    {.name = "fail-io", .run = fail_io, .arguments_max = 1},
    {.name = "demote", .run = demote},
    {.name = "use-copy", .run = use_copy},
    {.name = "prefer-copy", .run = prefer_copy},
    {.name = "revive", .run = revive},
    {.name = "rewind", .run = rewind_generation},
    {0},
};
