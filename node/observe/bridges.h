/*
 * bridges.h: the bridges of this host that a virtual machine's network card can be at, the kernel's and Open vSwitch's.
 */
#ifndef ESSAIM_BRIDGES_H
#define ESSAIM_BRIDGES_H

#include "proto/records/vm.h"

/* As struct vm_head has them; "" if they cannot be looked at, or are too many. */
void bridges_see(char out[VM_HOST_BRIDGES_MAX + 1]);

#endif
