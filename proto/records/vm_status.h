/*
 * vm_status.h: the one answer about a machine with `ha = restart`. Either it runs, and the answer
 * says whether it would start elsewhere if its host died now, or it is down, and the answer says
 * why. The numbers travel in facts and findings, and the names appear in JSON and metrics.
 */
#ifndef ESSAIM_VM_STATUS_H
#define ESSAIM_VM_STATUS_H

#include "proto/records/vm.h"

/* clang-format off */
#define VM_STATUSES(S) \
	S(0, UNKNOWN, "unknown", "its host has not reported whether it could be restarted elsewhere") \
	S(1, PROTECTED, "protected", "it would be restarted on another host") \
	S(2, STOPPED, "stopped", "it was stopped, and stays off until it is started") \
	S(3, NOT_ARMED, "not_armed", "its host does not guard it with a watchdog, or it cannot run elsewhere") \
	S(4, NO_MAJORITY, "no_majority", "without its host, the voters that answer and can vote are not a majority") \
	S(5, NO_HOST, "no_host", "no other reachable host accepts virtual machines") \
	S(6, NO_COPY, "no_copy", "no other host has a current copy of its disks, or of its UEFI or TPM state") \
	S(7, NO_STORAGE, "no_storage", "no other host has its storages and bridges") \
	S(8, NOT_ACCEPTED, "not_accepted", "no other host's libvirt can start its definition") \
	S(9, UNCHECKED, "unchecked", "no other host has checked its definition yet") \
	S(10, NO_MEMORY, "no_memory", "the other hosts lack the memory for all machines of its host") \
	S(11, NO_ALLOWED_HOST, "no_allowed_host", "its rule (vm set --nodes) allows no other reachable host that accepts virtual machines") \
	S(12, MAINTENANCE, "maintenance", "fail-over is suspended until 'essaim cluster set ha-maintenance off'") \
	S(32, PERMIT_WAIT, "permit_wait", "its host is silent, and its permit has not expired yet") \
	S(33, NEEDS_PROOF, "needs_proof", "its host is silent and must be fenced or declared dead, or has left the cluster") \
	S(34, LOCKED, "locked", "an operation on it is still open") \
	S(35, ORDER_WAIT, "order_wait", "machines with a lower order are started first") \
	S(36, STARTING, "starting", "it is being started") \
	S(37, START_FAILS, "start_fails", "the attempts to start it fail, and are repeated") \
	S(38, NO_TARGET, "no_target", "its host is dead or cut off, and no reachable host can start it, or none that its --nodes allow") \
	S(39, NO_PERMIT, "no_permit", "its host has no permit from a master") \
	S(40, NO_LIBVIRT, "no_libvirt", "libvirt does not answer on its host, so its state is unknown") \
	S(41, HOST_STOPS, "host_stops", "its host is shutting down") \
	S(42, COPY_IN_DOUBT, "copy_in_doubt", "a host that was lost in a seizure may have newer data: 'essaim vm start' accepts that") \
	S(43, CANNOT_WRITE, "cannot_write", "its host cannot write to its data folder, and so can start nothing") \
	S(44, SUSPENDED, "suspended", "its host is silent, and fail-over is suspended by ha-maintenance") \
	S(45, HOST_SILENT, "host_silent", "its host is silent but may still run it: DRBD is connected, or no other current copy is within reach") \
	S(46, CUT_OFF, "cut_off", "its host has lost the other copy of a DRBD volume, so it is paused or waits for that volume until the copy is back or marked as outdated")
/* clang-format on */

enum vm_status {
#define VM_STATUS(number, name, word, sentence) VM_STATUS_##name = (number),
	VM_STATUSES(VM_STATUS)
#undef VM_STATUS
};

/* The machine should run, and is not known to. */
static inline bool vm_status_is_down(enum vm_status status)
{
	return status >= VM_STATUS_PERMIT_WAIT;
}

/* A number of a later release reads as VM_STATUS_UNKNOWN. */
const char *vm_status_name(uint32_t status);
const char *vm_status_sentence(uint32_t status);

/* A host publishes the answers for its own machines, and the master those of silent hosts. */
#define FACT_KEY_VM_STATUS "vm.status"
/* A host's verdicts on the definitions of other hosts' machines: PROTECTED or NOT_ACCEPTED. */
#define FACT_KEY_VM_ACCEPTS "vm.accepts"

/* Both facts are a sequence of these, VM_ANSWER_SIZE bytes each. */
struct vm_answer {
	struct vm_uuid uuid;
	enum vm_status status;
	uint64_t value; /* the host that it would start on, or the digest of the definition */
};
#define VM_ANSWER_SIZE (VM_UUID_SIZE + 1 + 8)

void vm_answer_encode(const struct vm_answer *answer, uint8_t out[VM_ANSWER_SIZE]);
bool vm_answer_find(struct bytes list, const struct vm_uuid *uuid, struct vm_answer *out);

#endif
