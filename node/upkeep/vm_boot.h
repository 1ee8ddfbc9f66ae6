/*
 * vm_boot.h: runs actions/coupling/ha_boot.c once per boot. DATA/vm.boot names the last boot for which it has finished.
 */
#ifndef ESSAIM_VM_BOOT_H
#define ESSAIM_VM_BOOT_H

#include "node/body.h"

#define BOOT_ID_SIZE 64

struct vm_boot;

/* NULL: no memory. */
struct vm_boot *vm_boot_create(struct body *body);
void vm_boot_destroy(struct vm_boot *boot);
/* The id of this boot if its machines are still to be started, else NULL. */
const char *vm_boot_pending(const struct vm_boot *boot);

/* What tells this boot of the machine from all others. */
bool boot_id(char out[BOOT_ID_SIZE]);

#endif
