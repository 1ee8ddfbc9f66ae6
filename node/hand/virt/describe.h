/*
 * describe.h: resolves what a machine needs on this host (proto/records/vm_needs.h).
 */
#ifndef ESSAIM_VIRT_DESCRIBE_H
#define ESSAIM_VIRT_DESCRIBE_H

#include "node/hand/virt/virt.h"

/* A definition, which libvirt need not have. */
void describe_definition(virConnectPtr libvirt, const char *xml, struct vm_needs *out);
/* As domain_see, with the needs of its next start, of its present run, and of its history. */
bool describe_domain(virDomainPtr domain, struct vm_seen *out);
/*
 * Every machine of this host. `vm` is NULL for one that libvirt lists but does not show.
 * Discard the descriptions unless it returns VIRT_DONE.
 */
typedef void domain_described(void *context, const char *name, const struct vm_seen *vm);
int describe_all(virConnectPtr libvirt, domain_described *each, void *context);

/* VIRT_REFUSED, with the reasons, if it has snapshots, checkpoints or saved memory. */
int refuse_history(virDomainPtr domain);

#endif
