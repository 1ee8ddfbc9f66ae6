/*
 * vm_restart.h: the master asks for machines to be started elsewhere when their host is silent: which, and where, is said
 * by actions/vm/vm_elsewhere.h, each second. It asks as anybody would, by `vm start NAME --on NODE`; whoever is master next
 * finds the same. If it has a fence (`fence` in essaim.conf) that is asked to switch the host off, which proves at once what
 * waiting would prove later.
 */
#ifndef ESSAIM_VM_RESTART_H
#define ESSAIM_VM_RESTART_H

#include "node/body.h"

struct vm_restart;

/* NULL: no memory. */
struct vm_restart *vm_restart_create(struct body *body);
void vm_restart_destroy(struct vm_restart *restart);

#endif
