/*
 * state_volumes.h: the daemon's part in replicating UEFI variables and TPM state. See
 * node/hand/virt/state/state_mirror.h for the rest.
 */
#ifndef ESSAIM_STATE_VOLUMES_H
#define ESSAIM_STATE_VOLUMES_H

#include "actions/vm/replicas/replica_users.h"
#include "node/body.h"

void state_volumes_start(struct body *body);
/* Looks at a few of this host's machines in each call. It may invalidate the view. */
void state_volumes_create_missing(const struct engine_view *view, node_id self);
/* Starts the helper that copies each change, unless it runs. */
void state_volumes_watch(void);
/* Builds the call that attaches or detaches that volume. False: its machine is not managed. */
bool state_volumes_call(const struct engine_view *view, const struct drbd_situation *situation,
                        bool attach, struct command_line *out);

#endif
