/*
 * volumes.h: what essaim-virt does about the volumes under the machines' disks.
 */
#ifndef ESSAIM_VIRT_VOLUMES_H
#define ESSAIM_VIRT_VOLUMES_H

#include "node/hand/virt/virt.h"

/* `grow PATH BYTES` (actions/programs.h). No disk is ever shrunk. Returns an exit code. */
int virt_grow(virConnectPtr libvirt, const char *path, const char *bytes);

/* For a path that does not exist: does it name a logical volume that this host's LVM can see? */
bool virt_volume_is_inactive(const char *path);

#endif
