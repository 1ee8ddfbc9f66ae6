/*
 * bridges.h: the bridges of this host that a virtual machine's network card can be at, the kernel's and Open vSwitch's.
 */
#ifndef ESSAIM_BRIDGES_H
#define ESSAIM_BRIDGES_H

#include "proto/records/vm.h"

/* Fills its bridges and uplinks; "" if they cannot be looked at, or are too many. */
void bridges_see(struct vm_head *head);

#endif
