/*
 * last_copy.c: restarts the I/O of a Primary whose only copy has failed and returned.
 *
 * DRBD 8.4 records an outdated peer on disk only if its own handler has fenced it, which is not so
 * after `resume-io` or after a failure of the peer's disk. The disk then returns as Consistent, and
 * I/O waits for the peer. At that connection DRBD loses a write that was meant for this disk alone,
 * and the resource hangs until the host is reset.
 *
 * Invariant: in that state the resource stays StandAlone, except during a live migration.
 */
#include "node/hand/drbd/copies.h"
#include "node/hand/drbd/fence.h"
#include "node/hand/drbd/metadata.h"

#define DETACH_PATIENCE (10 * SECOND)

static bool is_affected(const struct resource *resource)
{
	return resource->row.kind == DRBD_PER_DISK && module_version() == 8 &&
	       glance_is_cut_off(resource);
}

static void disconnect(const struct resource *resource)
{
	if (!drbd_local_of(resource_report(resource->row.name)).standalone)
		run(WORDS("drbdadm", "disconnect", "--force", resource->row.name));
}

void record_outdated_peer(const struct resource *resource)
{
	metadata_set_fields(resource, ":::::::::1");
}

void last_copy_prepare_attachment(const struct resource *resource)
{
	if (is_affected(resource) && metadata_generation(resource).bitmap > 1)
		disconnect(resource);
}

bool last_copy_waits(const struct resource *resource)
{
	if (!is_affected(resource))
		return false;
	struct drbd_local local =
	    drbd_local_of(resource_report_with_generation(resource->row.name));
	return drbd_is_frozen(&local) && local.disk == DRBD_DISK_CONSISTENT;
}

/* Only an attachment repeats the failed requests. `resume-io` would end them with an error. */
void last_copy_restart(const struct resource *resource)
{
	disconnect(resource);
	if (!last_copy_waits(resource))
		return;
	require_unlocked_device(resource);
	/* No request uses a Consistent disk. The command returns while the disk is still Failed. */
	run(WORDS("drbdsetup", "detach", resource->minor, "--force"));
	instant until = monotonic_now() + DETACH_PATIENCE;
	struct drbd_local local = {0};
	while (!local.diskless) {
		if (monotonic_now() > until)
			fail("DRBD does not release its disk: dmesg | grep drbd%s",
			     resource->minor);
		sleep_ms(100);
		local = drbd_local_of(resource_report(resource->row.name));
	}
	resource_prepare_disk(resource, &local);
	record_outdated_peer(resource);
	require_unlocked_device(resource);
	run(WORDS("drbdadm", "attach", resource->row.name));
}
