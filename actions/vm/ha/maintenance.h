/*
 * maintenance.h: the setting ha-maintenance, which suspends fail-over and the guard.
 *
 *     on  --> each host asks for `vm disarm` --> it releases its watchdog --> it confirms
 *     off --> each host guards its machines again --> `vm arm`
 *
 * Invariants
 *   1. An armed machine is guarded, whatever the setting says. So a host that misses a change can
 *      never make a machine run twice.
 *   2. Only a machine's own host disarms it. The machines of a host that was away for the whole
 *      maintenance fail over afterwards.
 *
 * The host's part is in actions/coupling/ha_maintenance.c. Model: tests/model/maintenance.pml.
 */
#ifndef ESSAIM_VM_MAINTENANCE_H
#define ESSAIM_VM_MAINTENANCE_H

#include "actions/engine/verb.h"

/* The host guards nothing. Its value is maintenance_id() in hexadecimal. */
#define FACT_KEY_RELEASED "vm.released"
#define MAINTENANCE_ID_SIZE 17

extern const struct verb verb_vm_disarm;

/* Differs each time the setting is turned on. 0: it is off. */
static inline uint64_t maintenance_id(const struct engine_view *view)
{
	return view->maintenance != NULL ? view->maintenance(view->context) : 0;
}

/* Has that host confirmed the present maintenance? */
bool maintenance_is_confirmed(const struct engine_view *view, node_id host);

#endif
