/*
 * ha_maintenance.c: a host's part of actions/vm/ha/maintenance.h.
 */
#include "actions/coupling/ha_internal.h"

#include "actions/vm/ha/vm_since_boot.h"
#include "proto/text/text.h"

#define RETRY (2 * SECOND)

void ha_maintenance_notice(struct ha *ha, const struct engine_view *view, instant now)
{
	struct ha_maintenance *m = &ha->guard.maintenance;
	if (!m->on)
		m->since = ha->guard.synced ? now : 0;
	m->on = maintenance_id(view) != 0;
	m->may_release = m->may_release && m->on;
}

void ha_maintenance_disarm(struct ha *ha, const struct engine_view *view,
                           const struct permit_view *permit, instant now)
{
	static const struct ha_request request = {
	    .who = VM_BY_HOST, .noun = "vm", .verb = "disarm"};
	struct ha_guard *g = &ha->guard;
	if (ha_arming_is_over(ha, view, permit, g->maintenance.since))
		g->maintenance.may_release = true;
	for (struct ha_machine *m = g->list; m < g->list + g->count; m++) {
		if (!m->armed || !m->current_key || now < m->disarm_at ||
		    ha->request_count >= HA_REQUESTS_PER_STEP)
			continue;
		m->disarm_at = now + RETRY;
		ha_request(ha, request, m->name, "");
	}
}

void ha_maintenance_confirm(struct ha *ha, const struct engine_view *view)
{
	struct ha_guard *g = &ha->guard;
	struct ha_maintenance *m = &g->maintenance;
	bool released = g->synced ? g->released && m->may_release : !g->wants_permits;
	m->confirmed[0] = '\0';
	if (m->on && released)
		node_id_format(maintenance_id(view), m->confirmed);
	struct bytes published = vm_fact_of(view, ha->self, FACT_KEY_RELEASED);
	m->fact_due =
	    published.size == 0 ? m->confirmed[0] != '\0' : !bytes_are(published, m->confirmed);
}
