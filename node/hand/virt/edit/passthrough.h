/*
 * passthrough.h: a machine's PCI and USB devices of the host. Only USB devices are hot-plugged,
 * because an IOMMU group cannot move one device at a time.
 */
#ifndef ESSAIM_VIRT_PASSTHROUGH_H
#define ESSAIM_VIRT_PASSTHROUGH_H

#include "actions/vm/attachments/attachment.h"
#include "node/hand/virt/virt.h"

/* The command `pass` of actions/vm/attachments/attachment_change.h. */
int passthrough_change(virDomainPtr domain, char **words);
/* Adds "host_devices" and their pending changes to hardware_describe, which it returns. */
json_t *passthrough_describe(virDomainPtr domain, json_t *hardware);
int passthrough_allows_restart(virDomainPtr domain);

#endif
