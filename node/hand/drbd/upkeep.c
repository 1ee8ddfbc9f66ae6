/*
 * upkeep.c: the words that grow, verify and repair a connected resource.
 */
#include <stdio.h>
#include <string.h>

#include "node/hand/drbd/copies.h"
#include "node/hand/drbd/fence.h"
#include "node/hand/drbd/metadata.h"

#define START_PATIENCE (30 * SECOND) /* until a resync that was caused here has begun */
#define END_PATIENCE (10 * SECOND)

static int answer(const struct resource_state *state)
{
	printf("role=%s\ndiffering=%llu\n", state->primary ? "Primary" : "Secondary",
	       (unsigned long long)state->out_of_sync);
	return DRBD_EXIT_DONE;
}

static int settled(const struct resource *resource, char **arguments)
{
	struct resource_state state = require_current(resource);
	return answer(&state);
}

/* Just before a resync begins, both disks are still called UpToDate. */
static void wait_equal(const struct resource *resource)
{
	instant until = monotonic_now() + START_PATIENCE;
	while (wait_settled(resource).out_of_sync > 0) {
		if (monotonic_now() > until)
			fail("DRBD did not synchronize all blocks: essaim drbd show %s",
			     resource->row.name);
		sleep_ms(200);
	}
}

/* ---- growing ---- */

static int may_extend(const struct resource *resource, char **arguments)
{
	const char *name = resource->row.name;
	struct resource_state state = require_current(resource);
	if (state_is_verifying(&state))
		refuse("a verification is running: essaim drbd show %s", name);
	if (state.primary && state.peer_primary)
		refuse("its machine is being migrated: essaim op list");
	/* The resync of the new part would also overwrite these blocks. */
	if (state.out_of_sync > 0)
		refuse("the copies differ: essaim drbd verify %s --repair --keep NODE", name);
	backing_require_room(resource, number_argument(arguments[0]));
	return answer(&state);
}

static int extend(const struct resource *resource, char **arguments)
{
	resource_up(resource);
	backing_extend(resource, number_argument(arguments[0]));
	return DRBD_EXIT_DONE;
}

static bool has_full_size(const struct resource *resource)
{
	return device_bytes(resource->row.minor) >= resource->row.size;
}

/* The new part is always synchronized: it contains the old metadata, which differs. */
static int resize(const struct resource *resource, char **arguments)
{
	char size[32];
	resource_up(resource);
	struct resource_state state = wait_settled(resource);
	if (state.peer_primary && !state.primary)
		return DRBD_EXIT_DONE;
	if (!has_full_size(resource)) {
		say(size, sizeof size, "--size=%llus",
		    (unsigned long long)resource->row.size / 512);
		if (!state.primary)
			run(WORDS("drbdadm", "primary", resource->row.name));
		require_moving_requests(resource);
		run(WORDS("drbdsetup", "resize", resource->minor, size));
		state.primary = true;
	}
	wait_equal(resource);
	if (state.primary)
		restore_role(resource, arguments[0]);
	return DRBD_EXIT_DONE;
}

static int resized(const struct resource *resource, char **arguments)
{
	resource_up(resource);
	struct resource_state state = wait_connected(resource);
	if (!has_full_size(resource) || !backing_ends_with_metadata(resource))
		fail("%s has not taken its new size: dmesg | grep drbd", resource->device);
	backing_note_size(resource);
	return answer(&state);
}

/* ---- verifying ---- */

/* Without --start, DRBD continues where an earlier run was interrupted. */
static const char *start_verification(const struct resource *resource, uint64_t offset,
                                      bool *out_started)
{
	char start[32];
	say(start, sizeof start, "--start=%llus", (unsigned long long)offset / 512);
	return run_try(module_version() == 8
	                   ? WORDS("drbdsetup", "verify", resource->minor, start)
	                   : WORDS("drbdadm", "verify", start, resource->row.name),
	               out_started);
}

void compare_ends(const struct resource *resource)
{
	instant until = monotonic_now() + END_PATIENCE;
	struct resource_state state = resource_state(resource->row.name);
	bool started;
	if (state_is_verifying(&state)) /* That run will reach the end, but may take hours. */
		return;
	const char *reason =
	    start_verification(resource, end_offset(device_bytes(resource->row.minor)), &started);
	if (!started &&
	    strstr(reason, "verify algorithm") == NULL) /* An adopted one may have none. */
		refuse("cannot compare the ends of the copies: %s", reason);
	do {
		state = state_next(resource);
		if (monotonic_now() > until)
			refuse("the comparison of the copies' ends does not finish");
	} while (state_is_verifying(&state));
}

static struct resource_state await_verification(const struct resource *resource)
{
	struct resource_state state = state_next(resource);
	for (; state_is_verifying(&state); state = state_next(resource))
		report_progress(verified_bytes(resource, &state), state.size);
	return state;
}

struct resource_state verify_from(const struct resource *resource, uint64_t offset)
{
	for (bool started = false; !started;) {
		resource_lock(resource);
		struct resource_state state = require_current(resource);
		const char *reason = state_is_verifying(&state)
		                         ? NULL
		                         : start_verification(resource, offset, &started);
		resource_unlock();
		if (!started && reason != NULL && strstr(reason, "already active") == NULL)
			fail("cannot start the verification: %s", reason);
		if (!started)
			await_verification(resource);
	}
	return await_verification(resource);
}

static int verify(const struct resource *resource, char **arguments)
{
	bool only_end = arguments[0] != NULL;
	if (only_end && !saved_keep_end(resource))
		refuse("cannot save the end of the volume in " DRBD_SAVED_FOLDER);
	struct resource_state state =
	    verify_from(resource, only_end ? end_offset(device_bytes(resource->row.minor)) : 0);
	if (!state_is_settled(&state)) {
		sleep_ms(1000); /* A peer reports its failure only after its handler has run. */
		state = resource_state(resource->row.name);
		bool failed_here = state.exists && strcmp(state.disk, "UpToDate") != 0;
		bool failed_there = state.connected && strcmp(state.peer_disk, "UpToDate") != 0;
		if (failed_here && failed_there)
			fail("both disks have failed, probably at bad sectors: dmesg | grep drbd%s",
			     resource->minor);
		if (failed_here || failed_there)
			fail("the disk of %s has failed, probably at a bad sector; run there: "
			     "dmesg | grep "
			     "drbd%s",
			     failed_here ? "this host" : "the other host", resource->minor);
		fail("the verification was interrupted: essaim drbd show %s", resource->row.name);
	}
	return state.out_of_sync == 0 ? DRBD_EXIT_DONE : DRBD_EXIT_NO;
}

/* While the other copy is complete, it can still make up for a bad block of this one. */
static int verify_source(const struct resource *resource, char **arguments)
{
	const char *name = resource->row.name;
	struct resource_state state = resource_state(name);
	if (!state_is_current(&state))
		return DRBD_EXIT_DONE;
	state = verify_from(resource, 0);
	if (strcmp(state.disk, "UpToDate") != 0)
		refuse("the copy that would stay has a read error, so replace that one instead: "
		       "dmesg | grep drbd%s",
		       resource->minor);
	if (!state.connected)
		refuse("the comparison of the copies was interrupted: essaim drbd show %s", name);
	if (state_is_settled(&state) && state.out_of_sync > 0)
		refuse("the copies differ, and either may be right: essaim drbd verify %s --repair "
		       "--keep NODE",
		       name);
	return DRBD_EXIT_DONE;
}

/* DRBD overwrites the disk of a Primary only when that returns after a detachment. */
static int receive_marked_blocks(const struct resource *resource, char **arguments)
{
	const char *name = resource->row.name;
	struct drbd_local local = resource_lock(resource);
	if (!local.primary || module_version() != 8)
		return DRBD_EXIT_DONE;
	if (!local.diskless && !local.receives_resync &&
	    require_current(resource).out_of_sync > 0) {
		if (resource->row.kind == DRBD_PER_DISK)
			note_write(name, NOTE_FAILED, 0);
		require_moving_requests(resource);
		run(WORDS("drbdadm", "detach", name));
		sleep_ms(1000); /* The peer begins a generation when it learns of this. */
		local = drbd_local_of(resource_report(name));
	}
	if (local.diskless)
		resource_attach(resource, &local);
	resource_unlock();
	wait_equal(resource);
	return DRBD_EXIT_DONE;
}

/* DRBD 8.4 sends the marked blocks only from a Primary that has lost its peer for a moment. */
static void send_marked_blocks(const struct resource *resource, const struct resource_state *state)
{
	const char *name = resource->row.name;
	if (state->peer_primary)
		refuse(
		    "the other copy is Primary and cannot be overwritten: stop or move its users, "
		    "then run there: drbdadm secondary %s",
		    name);
	if (module_version() == 9) {
		run(WORDS("drbdadm", "invalidate-remote", "--reset-bitmap=no", name));
		return;
	}
	if (!state->primary)
		run(WORDS("drbdadm", "primary", name));
	run(WORDS("drbdadm", "disconnect", name));
	connect_if_alone(resource);
}

static int repair(const struct resource *resource, char **arguments)
{
	resource_up(resource);
	connect_if_alone(resource);
	struct resource_state state = wait_settled(resource);
	if (state.out_of_sync > 0)
		send_marked_blocks(resource, &state);
	wait_equal(resource);
	restore_role(resource, arguments[0]);
	return DRBD_EXIT_DONE;
}

/* ROLE is the role that the resource had before the operation. */
const struct helper_word upkeep_words[] = {
    {.name = "settled", .run = settled},
    {.name = "may-extend", .run = may_extend, .arguments_min = 1, .arguments_max = 1}, /* BYTES */
    {.name = "extend", .run = extend, .arguments_min = 1, .arguments_max = 1},         /* BYTES */
    {.name = "resize", .run = resize, .arguments_min = 1, .arguments_max = 1},         /* ROLE */
    {.name = "resized", .run = resized},
    /* [end]: DRBD_EXIT_NO means that the copies differ. */
    {.name = "verify", .run = verify, .arguments_max = 1},
    {.name = "verify-source", .run = verify_source},
    {.name = "receive-repair", .run = receive_marked_blocks},
    {.name = "repair", .run = repair, .arguments_min = 1, .arguments_max = 1}, /* ROLE */
    {0},
};
