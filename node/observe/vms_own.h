/*
 * vms_own.h: this node's own virtual machines, beside the ledger and the others' words.
 *
 *     own facts "vm/N" --\
 *     others' facts ------+--vms_astray--> what runs in two places, or where it is not placed: for the doctor
 *     rows 'm' ----------/
 */
#ifndef ESSAIM_VMS_OWN_H
#define ESSAIM_VMS_OWN_H

#include "actions/doctor/doctor.h"
#include "gossip/gossip.h"
#include "proto/records/vm.h"

#define VMS_ASTRAY_MAX 32

/* How many; at most VMS_ASTRAY_MAX. */
uint32_t vms_astray(const struct gossip *gossip, const struct now *now, node_id self, struct patient_vm *out);

#endif
