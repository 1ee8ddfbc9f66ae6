/*
 * replica_users.h: which machines and operations use a host's DRBD resources at the moment.
 */
#ifndef ESSAIM_REPLICA_USERS_H
#define ESSAIM_REPLICA_USERS_H

#include "actions/drbd/drbd_tasks.h"
#include "actions/vm/replicas/vm_replicas.h"

#define REPLICA_USES_MAX (8 * DRBD_SLOTS)

/* A guest with fast fail-over, once for each name of a volume that it uses. */
struct fast_use {
	uint64_t name; /* a hash */
	struct vm_uuid guest;
	node_id armed_on; /* 0: it is not armed */
};

struct replica_users {
	node_id self;
	bool unknown; /* any resource may be in use */
	uint64_t
	    to_cancel; /* a migration from this host whose target has become outdated; 0: none */
	uint32_t count, fast_count;
	struct fast_use fast[2 * DRBD_SLOTS];
	uint64_t uses[REPLICA_USES_MAX]; /* hashes of a name and the kind of its use */
};

void replica_users_find(const struct engine_view *view, node_id self, struct replica_users *out);
/* Fills in everything but `now`, `flow` and `has_master`. The host must have a copy of the
 * resource. */
struct drbd_situation replica_situation(const struct engine_view *view,
                                        const struct replica_users *users,
                                        const struct drbd_row *resource);

#endif
