/*
 * vm_portable.h: can a machine run on another host without losing anything?
 *
 *                                  move                      failover (the old host is dead)
 *     disks, backing files         must be shared            must be shared
 *     UEFI variables, TPM state    are copied                must be shared, or replicated by DRBD
 *     snapshots, checkpoints       refuse the move           their metadata stays behind
 *     saved memory                 refuses the move          stays behind
 *     host devices, unknown parts  refuse the move           refuse it
 *     networks, secrets, files     the new host must have them (node/hand/virt/ready.c)
 *
 * Objections are appended to `why` as by step_why_more.
 */
#ifndef ESSAIM_VM_PORTABLE_H
#define ESSAIM_VM_PORTABLE_H

#include "actions/engine/verb.h"
#include "proto/records/vm.h"

#define VM_HA_LEVEL 4 /* An older master gives no permits. */

enum portable_check {
	PORTABLE_DISKS = 1, /* and host devices */
	PORTABLE_STATE = 2,
	PORTABLE_UNDERSTOOD = 4,
};

/* The machine as its host last described it, or else as the ledger's definition is written. */
void vm_described(const struct engine_view *view, const struct vm_row *row, struct vm_seen *out);
/* The same, but a report of another definition does not count. */
void vm_described_as_recorded(const struct engine_view *view, const struct vm_row *row,
                              struct vm_seen *out);
/* The ID of the disk in that drive; 0: it has no file or device. */
uint64_t vm_drive_id(const struct engine_view *view, const struct vm_row *row, const char *label);
/* The ID may be of the path as it is written, from before the host had resolved that. */
bool vm_drive_has(const struct engine_view *view, const struct vm_row *row, const char *label,
                  uint64_t id);

void vm_object_to_local(const struct engine_view *view, const struct vm_seen *vm, unsigned checks,
                        struct step_why *why);
/* libvirt cannot undefine a machine without dropping its snapshots, checkpoints or saved memory. */
void vm_object_to_history(const struct vm_seen *vm, struct step_why *why);

/* Equal on two hosts if the machine's disks, and its state if asked for, resolve to the same. */
uint64_t vm_fingerprint(const struct vm_seen *vm, bool with_state);

/* These replace `why`. The first two judge fresh descriptions from the old and the new host. */
bool vm_can_leave(const struct engine_view *view, const struct vm_row *row,
                  const struct vm_seen *vm, struct step_why *why);
/* `fingerprint` is the old host's, or 0 if that is not known. Disks are checked besides `checks`.
 */
bool vm_can_arrive(const struct engine_view *view, const struct vm_seen *vm, uint64_t fingerprint,
                   unsigned checks, struct step_why *why);
bool vm_can_fail_over(const struct engine_view *view, const struct vm_row *row,
                      struct step_why *why);
/* Does the ledger have the definition with that digest? */
bool vm_is_recorded(const struct vm_row *row, uint64_t digest, struct step_why *why);

/* Adds the reason for a folder, memory file or device of its host. */
void vm_object_to_attached(const struct vm_seen *vm, const struct vm_need *need,
                           struct step_why *why);

#endif
