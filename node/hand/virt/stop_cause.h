/*
 * stop_cause.h: whether a machine was stopped on purpose.
 *
 * libvirt gives the reason "shutdown" both when the guest powers off and when QEMU gets SIGTERM.
 * Only its shutdown event tells them apart, so the process that watches libvirt remembers that
 * event.
 */
#ifndef ESSAIM_VIRT_STOP_CAUSE_H
#define ESSAIM_VIRT_STOP_CAUSE_H

#include "node/hand/virt/virt.h"

/* From now on this process passes every lifecycle event to stop_cause_event(). */
void stop_cause_watch(virConnectPtr libvirt);
void stop_cause_event(virDomainPtr domain, int event, int detail);
/*
 * Sets `failed` unless there is evidence that the guest or a user has stopped the machine. A
 * machine whose last events are still on their way is shown as stopping.
 */
void stop_cause_judge(int state, int reason, struct vm_seen *vm);

#endif
