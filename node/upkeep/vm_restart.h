/*
 * vm_restart.h: the timer of actions/coupling/ha_failover.c.
 */
#ifndef ESSAIM_VM_RESTART_H
#define ESSAIM_VM_RESTART_H

#include "node/body.h"

struct vm_restart;

/* NULL: no memory. */
struct vm_restart *vm_restart_create(struct body *body);
void vm_restart_destroy(struct vm_restart *restart);

#endif
