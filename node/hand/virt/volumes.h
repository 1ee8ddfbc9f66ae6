/*
 * volumes.h: what essaim-virt does about the volumes under the machines' disks.
 */
#ifndef ESSAIM_VIRT_VOLUMES_H
#define ESSAIM_VIRT_VOLUMES_H

#include "node/hand/virt/virt.h"

/* `grow PATH BYTES` (actions/programs.h). No disk is ever shrunk. Returns an exit code. */
int virt_grow(virConnectPtr libvirt, const char *path, const char *bytes);

#endif
