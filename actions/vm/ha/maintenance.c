#include "actions/vm/ha/maintenance.h"

#include <errno.h>

#include "actions/vm/ha/vm_failover.h"
#include "actions/vm/vm_steps.h"
#include "proto/text/text.h"

bool maintenance_is_confirmed(const struct engine_view *view, node_id host)
{
	char id[MAINTENANCE_ID_SIZE];
	node_id_format(maintenance_id(view), id);
	return bytes_are(vm_fact_of(view, host, FACT_KEY_RELEASED), id);
}

/* It takes no lock, because a backup or a migration can hold the machine's for hours. */
static int plan_disarm(const struct plan_context *context, struct operation_plan *out,
                       struct step_why *why)
{
	struct vm_place place;
	int r = vm_place_kept(context, &place, why);
	if (r < 0)
		return r;
	if (maintenance_id(context->view) == 0 || place.row->node != context->from ||
	    !vm_armed(place.row)) {
		verdict_why(why, STEP_FAILED,
		            "ha-maintenance or the machine has changed meanwhile");
		return -EAGAIN;
	}
	say(out->told, sizeof out->told, "disarm '%s' for ha-maintenance", place.row->name);
	r = vm_plan(&place, place.row->name, &place.row->uuid, out, why);
	out->locks = (struct lock_list){0};
	return r;
}

static bool rows_disarm(CONTEXT, enum operation_state state, struct verb_changes *out,
                        struct step_why *why)
{
	uint64_t version = 0;
	struct vm_row *row = vm_row_now(context, &version, why);
	if (row == NULL)
		return false;
	row->armed = 0;
	return vm_change(out, row, false, version);
}

static const struct verb_argument arguments[] = {{"name", ARGUMENT_TEXT, true, "the machine"}};

const struct verb verb_vm_disarm = {
    .noun = "vm",
    .verb = "disarm",
    .help = "record that a machine's host stops guarding it",
    .arguments = arguments,
    .argument_count = sizeof arguments / sizeof arguments[0],
    .plan = plan_disarm,
    .rows = rows_disarm,
};
