/*
 * power.h: starts a machine from any of libvirt's states. The results are an enum virt_exit.
 */
#ifndef ESSAIM_VIRT_POWER_H
#define ESSAIM_VIRT_POWER_H

#include "node/hand/virt/virt.h"

/* Wakes a guest that has suspended itself to memory, and leaves any other as it is. */
int power_wake(virDomainPtr domain);
/* Refuses a machine that is paused or stopping. */
int power_may_start(const struct vm_seen *vm);
/* Refuses a host that is shutting down: libvirt-guests would not shut a new machine down. */
int power_check_host(void);
int power_start(virDomainPtr domain);

#endif
