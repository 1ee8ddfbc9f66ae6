/*
 * upkeep.c: the words that grow, verify and repair a connected resource.
 */
#include <stdio.h>
#include <string.h>

#include "node/hand/drbd/copies.h"

#define START_PATIENCE (30 * SECOND) /* until a resync that was caused here has begun */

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
		refuse("the copies differ: essaim drbd verify %s --repair", name);
	backing_require_room(resource, number_argument(arguments[0]));
	return answer(&state);
}

static int extend(const struct resource *resource, char **arguments)
{
	resource_up(resource);
	backing_extend(resource, number_argument(arguments[0]));
	return DRBD_EXIT_DONE;
}

/* The events of drbdsetup give sizes in KiB only. */
static bool has_full_size(const struct resource *resource)
{
	char path[64], sectors[24] = "";
	say(path, sizeof path, "/sys/block/drbd%s/size", resource->minor);
	FILE *in = fopen(path, "re");
	if (in == NULL || fscanf(in, "%23s", sectors) != 1)
		fail("cannot read %s", path);
	fclose(in);
	return number_argument(sectors) >= resource->row.size / 512;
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

static int verify(const struct resource *resource, char **arguments)
{
	struct resource_state state = require_current(resource);
	/* Without --start, DRBD continues where an earlier run was interrupted. */
	if (!state_is_verifying(&state))
		run(module_version() == 8
		        ? WORDS("drbdsetup", "verify", resource->minor, "--start=0")
		        : WORDS("drbdadm", "verify", "--start=0", resource->row.name));
	for (state = state_next(resource); state_is_verifying(&state); state = state_next(resource))
		report_progress(verified_bytes(resource, &state), state.size);
	if (!state_is_settled(&state))
		fail("the verification was interrupted: essaim drbd show %s", resource->row.name);
	return state.out_of_sync == 0 ? DRBD_EXIT_DONE : DRBD_EXIT_NO;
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
    {.name = "verify", .run = verify}, /* DRBD_EXIT_NO: the copies differ */
    {.name = "repair", .run = repair, .arguments_min = 1, .arguments_max = 1}, /* ROLE */
    {0},
};
