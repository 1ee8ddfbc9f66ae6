/*
 * ha_ability.c: what this node cannot do (actions/vm/ha/ability.h), and what follows for its
 * machines.
 */
#include "actions/coupling/ha_internal.h"

#include "actions/vm/ha/ability.h"
#include "actions/vm/replicas/vm_replicas.h"

#define STALL_PATIENCE (5 * SECOND) /* A busy disk is overdue now and then. */

static uint8_t lacking_now(struct ha *ha, const struct status_view *status, const struct now *now)
{
	if (!status->disk_failed)
		ha->ability.disk_well_at = now->boot;
	if (status->write_failed || now->boot - ha->ability.disk_well_at > STALL_PATIENCE)
		return ABILITY_OPERATE | ABILITY_TAKE_OVER | ABILITY_VOTE;
	bool waits = ha->guard.stands_by && !gossip_may_start_machines(ha->gossip, now);
	return (status->rolled_back ? ABILITY_VOTE : 0) | (waits ? ABILITY_TAKE_OVER : 0);
}

/*
 * Handing a machine over needs the journal too, so the master can only take it when the permit is
 * over. That must cost nothing: no machine may run under the permit, and none may need the fence.
 */
static bool should_give_up_permit(struct ha *ha, const struct engine_view *view)
{
	bool due = false;
	for (const struct ha_machine *m = ha->guard.list; m < ha->guard.list + ha->guard.count;
	     m++) {
		if (m->exempt)
			continue;
		if (m->powered_off || !ha_sees(ha, &m->uuid) ||
		    ha_listed(ha->alive, ha->alive_count, &m->uuid) ||
		    !vm_find(view, m->name, &ha->kept, NULL) ||
		    vm_replicas_of(view, &ha->kept.row)->on_classic_stack)
			return false;
		due = due || (m->armed && m->wanted == VM_WANTED_RUNNING);
	}
	return due;
}

void ha_ability_update(struct ha *ha, const struct engine_view *view,
                       const struct status_view *status, const struct now *now)
{
	struct ha_ability *a = &ha->ability;
	if (status->standing != STANDING_MEMBER)
		return;
	a->lacking = lacking_now(ha, status, now);
	struct bytes published = vm_fact_of(view, ha->self, FACT_KEY_UNABLE);
	a->fact_due = a->lacking != (published.size > 0 ? published.data[0] : 0);
	/* On a disk that hangs, the guard might hang too, and the watchdog would reset the host. */
	bool gives_up =
	    status->write_failed && !ha->guard.maintenance.on && should_give_up_permit(ha, view);
	ha->permits_due = ha->permits_due || gives_up != a->gives_up_permit;
	a->gives_up_permit = gives_up;
	a->restarts_in_place = status->write_failed && !gives_up;
}
