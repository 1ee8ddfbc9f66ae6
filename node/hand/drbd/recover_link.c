/*
 * recover_link.c: disconnects and reconnects the two sides of a split brain.
 */
#include <stdio.h>
#include <string.h>

#include "node/hand/drbd/copies.h"
#include "node/hand/drbd/recover.h"

#define POLL_MS 1000
#define HANDSHAKE_PATIENCE (45 * SECOND) /* DRBD dials every 10 s by default */
#define LINK_PATIENCE (600 * SECOND)
#define RECONNECT_EVERY (5 * SECOND)

/* DRBD applies these policies before --discard-my-data, so they could reverse the direction. */
#define NO_POLICIES                                                                                \
	"--after-sb-0pri=disconnect", "--after-sb-1pri=disconnect", "--after-sb-2pri=disconnect"

static bool stands_alone(const struct resource_state *state)
{
	return strcmp(state->connection, "StandAlone") == 0;
}

static void disconnect(const struct resource *resource)
{
	const char *name = resource->row.name;
	bool succeeded;
	for (int attempt = 0; attempt < 10; attempt++) {
		struct resource_state state = resource_state(name);
		if (stands_alone(&state))
			return;
		run_try(WORDS("drbdadm", "disconnect", name), &succeeded);
		if (!succeeded)
			sleep_ms(POLL_MS);
	}
	fail("cannot disconnect '%s'", name);
}

static void connect_without_policies(const struct resource *resource, bool discard)
{
	const char *name = resource->row.name;
	if (module_version() == 9) {
		run(WORDS("drbdadm", "net-options", NO_POLICIES, name));
		run(discard ? WORDS("drbdadm", "connect", "--discard-my-data", name)
		            : WORDS("drbdadm", "connect", name));
	} else {
		run(discard ? WORDS("drbdadm", "connect", NO_POLICIES, "--discard-my-data", name)
		            : WORDS("drbdadm", "connect", NO_POLICIES, name));
	}
}

/* This fails harmlessly on a StandAlone DRBD 8, which takes its options from the next connect. */
static void restore_policies(const struct resource *resource)
{
	bool succeeded;
	char options[3][96], option[16];
	for (int primaries = 0; primaries < 3; primaries++) {
		say(option, sizeof option, "after-sb-%dpri", primaries);
		const char *value = configured_net_option(resource->row.name, option);
		say(options[primaries], sizeof options[0], "--%s=%s", option,
		    value != NULL ? value : "disconnect");
	}
	run_try(
	    WORDS("drbdadm", "net-options", options[0], options[1], options[2], resource->row.name),
	    &succeeded);
}

WORD(word_isolate)
{
	const char *name = resource->row.name;
	json_t *record = record_begin(resource);
	if (!holds_own_version(resource, record))
		refuse("'%s' has a new generation since this recovery began: cancel it with "
		       "--abandon, "
		       "and start again",
		       name);
	if (resource_state(name).connected)
		refuse("'%s' has connected meanwhile", name);
	disconnect(resource);
	return DRBD_EXIT_DONE;
}

WORD(word_offer)
{
	json_t *record = record_load(resource);
	if (!holds_own_version(resource, record))
		fail("'%s' has a new generation since the recovery began", resource->row.name);
	disconnect(resource);
	connect_without_policies(resource, false);
	return DRBD_EXIT_DONE;
}

/* ---- the point of no return ---- */

/* Returns whether the disk is untouched, and will stay so. A resync that has begun goes on. */
static bool disarm(const struct resource *resource, const json_t *record)
{
	if (!holds_own_version(resource, record))
		return false;
	disconnect(resource);
	if (module_version() == 9 && !resource_state(resource->row.name).primary) {
		/* DRBD 9 keeps --discard-my-data across a disconnect. */
		resource_down(resource);
		resource_up(resource);
		disconnect(resource);
	}
	return holds_own_version(resource, record);
}

WORD(word_disarm)
{
	if (!disarm(resource, record_load(resource)))
		fail("the resynchronization of '%s' has begun", resource->row.name);
	return DRBD_EXIT_DONE;
}

/* Counts the sectors written through the device, which reveals a passing promotion. */
static void sectors_written(const struct resource *resource, char out[32])
{
	char path[64];
	say(path, sizeof path, "/sys/block/drbd%s/stat", resource->minor);
	FILE *in = fopen(path, "re");
	if (in == NULL || fscanf(in, "%*s %*s %*s %*s %*s %*s %31s", out) != 1)
		fail("cannot read %s", path);
	fclose(in);
}

static bool is_source(const struct resource_state *state)
{
	return strcmp(state->replication, "WFBitMapS") == 0 ||
	       strcmp(state->replication, "SyncSource") == 0 ||
	       strcmp(state->replication, "PausedSyncS") == 0;
}

/* NULL: this disk has become the target of a resync. */
static const char *await_handshake(const struct resource *resource, const json_t *record)
{
	for (instant end = monotonic_now() + HANDSHAKE_PATIENCE; monotonic_now() < end;
	     sleep_ms(POLL_MS)) {
		struct resource_state state = resource_state(resource->row.name);
		if (is_source(&state))
			return "DRBD chose the wrong direction";
		if (stands_alone(&state))
			return "the peer refused the connection: see dmesg";
		if (state.connected && !holds_own_version(resource, record))
			return NULL;
	}
	return "the peer cannot be reached over the replication link";
}

WORD(word_discard)
{
	json_t *record = record_load(resource);
	char before[32], after[32];
	if (!disarm(resource, record))
		return DRBD_EXIT_DONE;
	sectors_written(resource, before);
	if (strcmp(arguments[0], "without-undo") != 0)
		check_copies(resource, record);
	sectors_written(resource, after);
	if (strcmp(before, after) != 0)
		fail("%s was written during the recovery", resource->device);
	/* DRBD refuses this on a Primary, and a later promotion cancels it. */
	connect_without_policies(resource, true);
	const char *problem = await_handshake(resource, record);
	if (problem != NULL && disarm(resource, record))
		refuse("%s; nothing was discarded", problem);
	return DRBD_EXIT_DONE;
}

/* ---- afterwards ---- */

struct resource_state wait_until_synchronized(const struct resource *resource, duration patience)
{
	const char *name = resource->row.name;
	instant last_contact = monotonic_now(), next_attempt = 0;
	uint64_t total = 0;
	bool succeeded;
	ensure_up(resource);
	for (;; sleep_ms(POLL_MS)) {
		struct resource_state state = resource_state(name);
		instant now = monotonic_now();
		if (state_is_current(&state))
			return state;
		if (state.connected && strcmp(state.replication, "Established") != 0)
			last_contact = now;
		if (now - last_contact > patience)
			fail("'%s' is not synchronizing: the connection is %s, and the disks are "
			     "%s and %s",
			     name, state.connection, state.disk, state.peer_disk);
		if (stands_alone(&state) && now >= next_attempt) {
			run_try(WORDS("drbdadm", "connect", name), &succeeded);
			next_attempt = now + RECONNECT_EVERY;
		}
		total = state.out_of_sync > total ? state.out_of_sync : total;
		report_progress(total - state.out_of_sync, total);
	}
}

WORD(word_reconnect)
{
	ensure_up(resource);
	struct resource_state state = resource_state(resource->row.name);
	restore_policies(resource);
	if (stands_alone(&state))
		run(WORDS("drbdadm", "connect", resource->row.name));
	return DRBD_EXIT_DONE;
}

WORD(word_synchronize)
{
	wait_until_synchronized(resource, LINK_PATIENCE);
	return DRBD_EXIT_DONE;
}

WORD(word_compare_replicas)
{
	const char *name = resource->row.name;
	if (configured_net_option(name, "verify-alg") == NULL) {
		fprintf(stderr, "the copies were not compared, because '%s' has no verify-alg\n",
		        name);
		return DRBD_EXIT_DONE;
	}
	struct resource_state state = verify_from(resource, 0);
	if (!state_is_settled(&state))
		fail("the connection was lost: essaim drbd verify %s", name);
	if (state.out_of_sync > 0)
		fail("%llu KiB differ: essaim drbd verify %s",
		     (unsigned long long)state.out_of_sync / 1024, name);
	return DRBD_EXIT_DONE;
}
