/*
 * ceph_upkeep.h: gives this host the keys of its Ceph storages, and has it keep a copy of the UEFI
 * variables and TPM state of its machines in their pools (node/hand/virt/state/state_mirror.h).
 *
 * It acts only while its ledger is current, and leaves a machine alone during an operation.
 */
#ifndef ESSAIM_CEPH_UPKEEP_H
#define ESSAIM_CEPH_UPKEEP_H

#include "node/body.h"
#include "proto/records/vm.h"

bool ceph_upkeep_start(struct body *body);
/* A change of that machine's state was not copied. It counts as unprotected until that succeeds. */
void ceph_upkeep_unsaved(const struct vm_uuid *uuid);

#endif
