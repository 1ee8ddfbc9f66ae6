/*
 * ceph_volumes.h: a guest opens only the Ceph images that the ledger records as its volumes.
 * Another cluster can use the same pool, and may have reused the name of a removed image.
 */
#ifndef ESSAIM_VM_CEPH_VOLUMES_H
#define ESSAIM_VM_CEPH_VOLUMES_H

#include "actions/engine/verb.h"
#include "proto/records/vm.h"

bool ceph_volumes_any(const struct engine_view *view, node_id host, const struct vm_row *guest);

/* Appends their tags, which the host compares (node/hand/virt/ceph_disk.h). */
void ceph_volumes_give_tags(const struct engine_view *view, node_id host,
                            const struct vm_row *guest, struct command_line *out);

/* The same comparison for a dry run. 0 or -errno. */
int ceph_volumes_check_in_dry_run(const struct plan_context *context, node_id host,
                                  const struct vm_row *guest, struct step_why *why);

#endif
