/*
 * vms_own.h: this node's own virtual machines, beside the ledger and the others' words.
 *
 *     own facts "vm/N" --\
 *     others' facts ------+--vms_astray--> what runs in two places, or where it is not placed: for the doctor
 *     rows 'm' ----------/ \--vms_due-----> what is placed here, shall start after a boot (autostart, or ha = restart), and is off
 */
#ifndef ESSAIM_VMS_OWN_H
#define ESSAIM_VMS_OWN_H

#include "actions/doctor/doctor.h"
#include "gossip/gossip.h"
#include "proto/vm.h"

#define VMS_ASTRAY_MAX 32

/* How many; at most VMS_ASTRAY_MAX. */
uint32_t vms_astray(const struct gossip *gossip, const struct now *now, node_id self, struct patient_vm *out);

/* Which are alive here, by this node's own facts: how many; -1: it cannot say. */
int vms_alive(const struct gossip *gossip, const struct now *now, node_id self, struct vm_uuid out[VMS_MAX]);

struct vm_due {
	char name[VM_NAME_MAX + 1];
	uint32_t order; /* the lower ones first; UINT32_MAX: it has none */
};

/* How many of ours here shall start after a boot and are off; at most `max`. -1: this node cannot say yet what runs. */
int vms_due(const struct gossip *gossip, const struct now *now, node_id self, struct vm_due *out, uint32_t max);

#endif
