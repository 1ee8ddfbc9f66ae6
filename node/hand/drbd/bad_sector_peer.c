/*
 * bad_sector_peer.c: restarts the I/O of a Primary that depends on the other host's disk.
 *
 * If that disk has a bad sector, the read that waits would make it fail again and again. The other
 * host therefore holds that read for BAD_READ_HOLD_MS, while the rest completes. Once only reads
 * are left and the guest is frozen, this host lets DRBD fail requests. It then suspends I/O until
 * the disk is attached again.
 */
#include <stdio.h>
#include <string.h>

#include "node/hand/drbd/bad_sector.h"

#define FAILING "failing"     /* the marker while the guest is frozen or requests may fail */
#define SUSPENDED "suspended" /* the marker while this file has suspended I/O */
#define PEER_PATIENCE (15 * SECOND)
#define POLL_MS 2
#define IDLE_MS 20 /* A read is not counted for a moment each time DRBD repeats it. */

void thaw_requests(const struct resource *resource)
{
	const char *name = resource->row.name;
	/*
	 * This is read first, because a read may make the peer's disk fail again at any time. A new
	 * connection to a peer without a disk would end the suspension, and all requests would
	 * fail.
	 */
	bool waits = strstr(run(WORDS("drbdsetup", "events2", "--now", name)), "no-data") != NULL;
	struct drbd_local local = drbd_local_of(resource_report(name));
	if (!local.connected || !drbd_reaches_data(&local))
		return;
	/*
	 * DRBD 8.4 restarts requests that wait for data when it connects, but not when the peer
	 * attaches its disk or a resync ends. `resume-io` would fail them.
	 */
	if (waits && local.suspended) {
		run(WORDS("drbdadm", "disconnect", "--force", name));
		resource_connect(resource, local.peer_primary);
	} else if (marker_exists(resource, SUSPENDED)) {
		run(WORDS("drbdsetup", "resume-io", resource->minor));
		marker_remove(resource, SUSPENDED);
	}
}

enum activity { IDLE, ONLY_READS, WRITES };

static enum activity activity_of(const struct resource *resource)
{
	char path[64], reads[24] = "", writes[24] = "";
	say(path, sizeof path, "/sys/block/drbd%s/inflight", resource->minor);
	FILE *in = fopen(path, "re");
	if (in == NULL || fscanf(in, "%23s %23s", reads, writes) != 2)
		fail("cannot read %s", path);
	fclose(in);
	if (strcmp(writes, "0") != 0)
		return WRITES;
	return strcmp(reads, "0") != 0 ? ONLY_READS : IDLE;
}

/* False: the device has become idle instead. */
static bool read_is_held(const struct resource *resource)
{
	instant until = monotonic_now() + PEER_PATIENCE, since = monotonic_now();
	for (enum activity last = WRITES; monotonic_now() < until; sleep_ms(POLL_MS)) {
		enum activity now = glance_is_suspended(resource) ? WRITES : activity_of(resource);
		if (now != last || now == WRITES)
			since = monotonic_now();
		last = now;
		if (monotonic_now() - since >= SECOND / 2)
			return now == ONLY_READS;
	}
	return false;
}

/* A write ends the attempt, because it could fail too. */
static void fail_held_read(const struct resource *resource)
{
	struct netlink link = netlink_open();
	instant until = monotonic_now() + PEER_PATIENCE;
	marker_set(resource, SUSPENDED);
	run(WORDS("drbdsetup", "resource-options", resource->row.name,
	          "--on-no-data-accessible=io-error"));
	for (unsigned idle_ms = 0; idle_ms < IDLE_MS && monotonic_now() < until;
	     sleep_ms(POLL_MS)) {
		enum activity now = activity_of(resource);
		if (now == WRITES)
			break;
		idle_ms = now == IDLE ? idle_ms + POLL_MS : 0;
	}
	netlink_suspend_io(&link, resource->row.minor);
}

void bad_peer_finish(const struct resource *resource)
{
	bool up;
	if (!marker_exists(resource, FAILING))
		return;
	if (marker_exists(resource, SUSPENDED))
		run_try(WORDS("drbdsetup", "suspend-io", resource->minor), &up);
	run_try(WORDS("drbdsetup", "resource-options", resource->row.name,
	              "--on-no-data-accessible=suspend-io"),
	        &up);
	guests_thaw(resource);
	marker_remove(resource, FAILING);
}

void bad_peer_isolate(const struct resource *resource)
{
	instant until = monotonic_now() + PEER_PATIENCE;
	while (strcmp(state_next(resource).peer_disk, "UpToDate") != 0) {
		if (monotonic_now() > until)
			return;
	}
	marker_set(resource, FAILING);
	guests_freeze(resource);
	thaw_requests(resource);
	if (read_is_held(resource))
		fail_held_read(resource);
	bad_peer_finish(resource);
}
