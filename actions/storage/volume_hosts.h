/*
 * volume_hosts.h: which hosts have a volume in their kernel, and where a command on it has to run.
 *
 * The hosts of a shared volume group read the same metadata, but each has its own device-mapper
 * tables. LVM updates only those of the host that it runs on (lvmlockd(8), "activation").
 *
 * Invariants
 *   1. A command runs on the host that uses the volume, unless --node names another.
 *   2. Snapshot, rename and remove need every other host to report the volume as inactive. A host
 *      that cannot report counts as having it active.
 */
#ifndef ESSAIM_VOLUME_HOSTS_H
#define ESSAIM_VOLUME_HOSTS_H

#include "actions/storage/volume_plan.h"

#define VOLUME_HOSTS_MAX 16 /* more than any command accepts */

/* One host's report on a logical volume. */
struct volume_mapping {
	bool known;  /* the host is reachable and its LVM answers */
	bool behind; /* it has the group, but has not listed the volume yet */
	bool active, open;
	bool snapshot_open; /* it is a snapshot or has one, and a volume of that family is open */
};

struct volume_mapping volume_mapping_on(const struct engine_view *view,
                                        const struct engine_member *host, const char *group,
                                        const char *name);

struct volume_hosts {
	uint32_t count;
	uint32_t
	    user_count; /* the first ones have it open or have its machine; the rest only map it */
	node_id list[VOLUME_HOSTS_MAX];
	char unreachable[NAME_MAX_SIZE + 1]; /* a host that uses it and is left out; "" if none */
};

void volume_hosts_find(const struct engine_view *view, const struct volume_place *place,
                       struct volume_hosts *out);

static inline bool storage_is_shared_group(const struct storage_row *storage)
{
	return storage->shared && storage_is_thick(storage);
}

/*
 * Refuses to change a group on DRBD that is not managed, or whose other host could change it too
 * without seeing this change. Defined in actions/drbd/stack_storage.c.
 */
int volume_stack_writable(const struct engine_view *view, const struct volume_place *place,
                          struct step_why *why);
/* The same in a step on this host: STEP_OK or STEP_WAIT. */
enum step_verdict volume_stack_ready(const struct step_context *context, const char *storage,
                                     struct step_why *why);
/* Adds what that host reports of the resource beneath a replicated group. */
void volume_stack_evidence(const struct engine_view *view, node_id node,
                           const struct storage_row *storage, struct storage_evidence *out);

/* Invariant 2 for place->node. STEP_WAIT: a host's report is older than the volume. */
enum step_verdict volume_exclusive(const struct engine_view *view, const struct volume_place *place,
                                   struct step_why *why);

#endif
