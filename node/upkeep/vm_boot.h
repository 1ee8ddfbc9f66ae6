/*
 * vm_boot.h: after this machine has booted, the virtual machines that shall start by themselves are started.
 *
 *     another boot than the one in vm.boot --again and again, while a master is heard--> `vm start` for each that is
 *       placed here, has autostart and is off --all of them ran once, or it took too long--> vm.boot
 *
 * Invariants
 *   1. It asks as a person would: the master plans the start, so a node that hears of none starts nothing.
 *   2. Those of a higher order wait until all of a lower one run, a minute at most.
 *   3. In one boot each is started once: whoever switches it off afterwards is not gainsaid, and a daemon that
 *      starts anew starts no machine a second time. The ledger knows which were started (vm_since_boot.h).
 */
#ifndef ESSAIM_VM_BOOT_H
#define ESSAIM_VM_BOOT_H

#include "node/body.h"

#define BOOT_ID_SIZE 64

struct vm_boot;

/* NULL: no memory. */
struct vm_boot *vm_boot_create(struct body *body);
void vm_boot_destroy(struct vm_boot *boot);

/* What tells this boot of the machine from all others. */
bool boot_id(char out[BOOT_ID_SIZE]);

#endif
