/*
 * setup.h: the commands of essaim-virt that prepare a machine's definition and disks.
 */
#ifndef ESSAIM_VIRT_SETUP_H
#define ESSAIM_VIRT_SETUP_H

#include "node/hand/virt/virt.h"

/* Runs the command in argv[1]. Returns an exit code, or -1 if it is not one of these. */
int virt_setup(virConnectPtr libvirt, int argc, char **argv);

#endif
