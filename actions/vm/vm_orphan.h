/*
 * vm_orphan.h: machines whose record names a node that has left the cluster.
 *
 * A host gets a new node id when it joins again, after `cluster restore` or a reinstallation. Names
 * can be reused, so the former host is recognized by what it has: the machine, or its volumes.
 */
#ifndef ESSAIM_VM_ORPHAN_H
#define ESSAIM_VM_ORPHAN_H

#include "actions/storage/volume_rows.h"
#include "actions/vm/vm_rows.h"

bool vm_is_orphan(const struct engine_view *view, const struct vm_row *row);

/* Which members have the machine in their libvirt. An id of 0 means none. */
struct vm_sightings {
	bool here;                    /* on the node that was asked about */
	uint32_t others;              /* on how many other nodes */
	struct engine_member other;   /* one of those */
	struct engine_member running; /* one of those where it is not off */
};
struct vm_sightings vm_sight(const struct engine_view *view, const struct vm_uuid *uuid,
                             node_id node);

/* Does the recorded definition name this volume's path? */
bool vm_names_volume(const struct engine_view *view, const struct vm_row *row,
                     const struct volume_row *volume);
/* Finds a local volume of `node` that the recorded definition names. */
bool vm_volume_on(const struct engine_view *view, const struct vm_row *row, node_id node,
                  struct volume_row *out);

#endif
