/*
 * state_mirror.h: keeps a copy of a machine's UEFI variables and TPM state on a DRBD device, or
 * in a Ceph pool. libvirt needs them as files on both hosts during a live migration, so they cannot
 * live there.
 *
 *     attach-state UUID MINOR MODE   makes files and device equal; the definition is on stdin
 *     watch-state                    saves each change of every attached machine.
 *                                    On SIGUSR1 it saves the last ones and ends.
 *                                    After a failure it prints VM_STATE_UNSAVED and the UUID.
 *     detach-state UUID              saves for the last time, and marks the record as closed
 *     drop-state UUID                detaches without saving, for a device that is frozen
 *
 *     MODE       which side wins
 *     running    the files
 *     failover   the device; refused if it is empty
 *     start      the files if the machine is attached, or if they changed after the record was
 *                closed; otherwise the device, because a power failure can damage the files
 *
 * With a pool (state_pool.h), the files win except in a fail-over:
 *
 *     copy-state UUID rbd:POOL GENERATION running|stopped
 *                                    attaches; a running machine's state always becomes the newest
 *     load-state UUID rbd:POOL       replaces the files; refused if the pool has no copy
 *     leave-state UUID               detaches, because another host has the machine
 *     erase-state UUID               detaches, and removes the copy
 *
 * Invariants
 *   1. State that has vanished from the host, as after a migration, stays on the device.
 *      State that a revert has removed is recorded without files.
 *   2. A file that is replaced is kept (state.h).
 *   3. These words do not need libvirt, and a frozen device delays no other machine.
 *   4. Several watchers can run at once: essaimd has one, and essaim-state.service outlives it.
 */
#ifndef ESSAIM_STATE_MIRROR_H
#define ESSAIM_STATE_MIRROR_H

enum state_change { STATE_ATTACH, STATE_DETACH, STATE_DROP, STATE_LOAD, STATE_ERASE };

/* `words` begin with the UUID. Returns an enum virt_exit. */
int state_mirror_change(enum state_change change, char **words);
int state_mirror_in_pool(enum state_change change, char **words);
int state_mirror_watch(void);

#endif
