/*
 * ha_boot.c: which machines a host still has to start after its boot. Each is started once per
 * boot, even if a user stops it and the daemon restarts (actions/vm/ha/vm_since_boot.h).
 */
#include "actions/coupling/ha_internal.h"

#include "actions/coupling/coupling.h"
#include "actions/vm/ha/host_rows.h"
#include "actions/vm/ha/vm_since_boot.h"

#define GIVE_UP 600 /* seconds with a master */

static bool was_started(const struct ha_boot *b, const struct vm_uuid *uuid)
{
	return ha_listed(b->started, b->started_count, uuid);
}

static void note_started(struct ha_boot *b, const struct vm_uuid *uuid)
{
	if (b->started_count < VMS_MAX && !was_started(b, uuid))
		b->started[b->started_count++] = *uuid;
}

/* A machine with `ha = restart` whose wanted state is recorded needs no help from the boot. */
bool ha_due_at_boot(const struct ha *ha, const struct vm_row *row)
{
	return ha->boot.state == HA_BOOT_STARTING && !was_started(&ha->boot, &row->uuid) &&
	       (row->autostart || (row->restart && row->wanted == VM_WANTED_UNKNOWN));
}

/* The audit log also knows of a machine that stopped before it was seen, and of an earlier daemon's
 * requests. */
static void read_audit_log(struct ha *ha, const struct engine_view *view)
{
	struct registry_row row;
	char name[VM_NAME_MAX + 1];
	for (uint32_t cursor = 0; view->next_row(view->context, REGISTRY_AUDIT, &cursor, &row);) {
		const char *given = arguments_get(&row.audit->arguments, "name");
		say(name, sizeof name, "%s", given != NULL ? given : "");
		if (vm_started_by(row.audit, ha->boot.who, name) &&
		    vm_find(view, name, &ha->kept, NULL))
			note_started(&ha->boot, &ha->kept.row.uuid);
	}
}

static bool any_due(struct ha *ha, const struct engine_view *view)
{
	const struct vm_row *row = &ha->kept.row;
	bool due = false;
	for (uint32_t cursor = 0; vm_next(view, &cursor, &ha->kept);) {
		if (!ha_is_self(ha, row->node))
			continue;
		if (ha_listed(ha->alive, ha->alive_count, &row->uuid))
			note_started(&ha->boot, &row->uuid);
		due = due || ha_due_at_boot(ha, row);
	}
	return due;
}

static bool has_master(const struct ha *ha, const struct now *now)
{
	struct status_view status;
	gossip_status(ha->gossip, now, &status);
	return status.standing == STANDING_MEMBER && status.master_known;
}

enum ha_boot_state ha_boot_step(struct ha *ha, const struct engine_view *view,
                                const struct now *now)
{
	struct ha_boot *b = &ha->boot;
	if (b->state != HA_BOOT_STARTING || !has_master(ha, now) ||
	    !gossip_may_start_machines(ha->gossip, now))
		return b->state;
	ha_read_alive(ha, view);
	b->caught_up = b->caught_up || coupling_ledger_current(ha->gossip, now);
	bool due = any_due(ha, view);
	if (due)
		read_audit_log(ha, view);
	if (!due && b->caught_up && !ha->guard.rows_changed)
		b->state = HA_BOOT_DONE;
	else if (++b->rounds == GIVE_UP)
		b->state = HA_BOOT_GAVE_UP;
	return b->state;
}

void ha_return_step(struct ha *ha, const struct engine_view *view, const struct now *now)
{
	struct host_row row;
	uint64_t version = 0;
	char seen[24];
	host_find(view, ha->self, &row, &version);
	if (!row.dead || !has_master(ha, now))
		return;
	say(seen, sizeof seen, "%llu", (unsigned long long)version);
	ha_request(ha,
	           (struct ha_request){
		       .who = WHO_DAEMON, .noun = "node", .verb = "back", .option = "seen"},
	           "", seen);
}
