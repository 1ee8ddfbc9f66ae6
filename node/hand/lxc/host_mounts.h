/*
 * host_mounts.h: a container's folders and devices of the host. They change only at a start.
 *
 * The supervisor prepares them in its own mount namespace, and LXC binds them from there. The
 * kernel locks their flags when the guest's user namespace inherits them, so the guest cannot make
 * a read-only folder writable.
 */
#ifndef ESSAIM_LXC_HOST_MOUNTS_H
#define ESSAIM_LXC_HOST_MOUNTS_H

#include "node/hand/lxc/lxc.h"

#define HOST_MOUNTS_CONFIG "/host.conf" /* for run_path; LXC's configuration includes it */

/* Such a container has fixed IDs, because its files outlive the run, and NFS cannot map IDs. */
bool host_mounts_have_folder(const struct container_definition *definition);
/* In the supervisor, after mounts_make_private. Every container also gets TUN and FUSE. */
int host_mounts_prepare(const struct container *container, uint32_t first_id);

void host_mounts_add_needs(const struct attachments *all, unsigned flags, struct vm_needs *needs);
/* Those that only the running container still has. */
void host_mounts_add_detached(const struct container *container, struct vm_needs *needs);
/* Adds "host_devices" and their pending changes to container_hardware, which it returns. */
json_t *host_mounts_describe(const struct container *container, json_t *hardware);

#endif
