/*
 * vm_guard.h: this host's machines that are started elsewhere when it dies (`ha = restart`): the daemon's part.
 *
 *     rows 'm' --which are placed here--> the mind asks for permits (gossip/ledger/permit.h)
 *     a permit --until when, and which--> the hand (node/hand/watchdog.h) --guarded, or why not-->
 *         `vm arm NAME`: it is committed that this host obeys permits for it; or, that it does not any more
 *     the permit was over, and there is a new one: those that ran and are still placed here are started again; also if it
 *         ended while there was no daemon (vm_ran.h)
 *
 * Invariants
 *   1. A machine is armed only while the hand guards it, and the hand guards only under a live permit.
 *   2. One that is armed is started here only while it is guarded: by an operation (actions/vm/vm_ready.c), or by whoever asks
 *      libvirt (vm_permit.h).
 *   3. A daemon that has just started lets none go that the hand guards before its ledger is as new as a permit: what it had
 *      applied may be older than what it armed.
 */
#ifndef ESSAIM_VM_GUARD_H
#define ESSAIM_VM_GUARD_H

#include "node/body.h"
#include "proto/vm.h"

struct vm_guard;

/* NULL: no memory. */
struct vm_guard *vm_guard_create(struct body *body);
void vm_guard_destroy(struct vm_guard *guard);
/* EFFECT_ROW, EFFECT_ROWS, EFFECT_PERMIT */
void vm_guard_effect(struct vm_guard *guard, const struct effect *effect);
/* May it run here now, as a master permits it and the hand will switch it off when none does? Else why not. `guard` NULL: no. */
bool vm_guards(const struct vm_guard *guard, const struct vm_uuid *uuid, const char **why);
/* Has the hand been told that it guards nothing? What it was told last holds when this daemon has another key. */
bool vm_guard_rests(const struct vm_guard *guard);

#endif
