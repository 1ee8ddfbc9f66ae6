/*
 * verb_drbd_connect.c: `drbd disconnect` and `drbd connect`. They record the administrator's wish,
 * and each host's reconciler (drbd_tasks.h) follows it.
 */
#include <errno.h>
#include <string.h>

#include "actions/drbd/drbd_fence.h"
#include "actions/drbd/verb_drbd.h"
#include "actions/engine/current_plan.h"

int drbd_require_own_data(const struct engine_view *view, const struct drbd_row *row,
                          struct step_why *why)
{
	char title[DRBD_TITLE_SIZE];
	struct engine_member host;
	drbd_title(row, title);
	for (int side = 0; side < 2; side++) {
		if (!drbd_member(view, row, side, &host))
			continue;
		struct drbd_local there = drbd_local_of(drbd_reported(view, host.id, row->name));
		if (!there.primary || there.disk == DRBD_DISK_UP_TO_DATE)
			continue;
		current_plan_doubts_report(view);
		return DRBD_REFUSE(why, -EBUSY,
		                   "'%s' uses '%s' through the connection, because its own "
		                   "copy is not current: essaim drbd show %s",
		                   host.name, title, title);
	}
	return 0;
}

static int may_disconnect(const struct engine_view *view, const struct drbd_row *row,
                          struct step_why *why)
{
	char title[DRBD_TITLE_SIZE];
	drbd_title(row, title);
	if (row->kind == DRBD_CLASSIC)
		return DRBD_REFUSE(why, -EINVAL,
		                   "'%s' is Primary on both hosts, so this would cause a split "
		                   "brain; to manage it by hand: essaim drbd forget %s",
		                   title, title);
	if (drbd_require_own_data(view, row, why) < 0)
		return -EBUSY;
	return row->disconnected ? 0 : drbd_require_ready(row, why);
}

static int plan_wish(const struct plan_context *context, struct operation_plan *out,
                     struct step_why *why)
{
	const char *name = arguments_get(context->arguments, "name");
	bool disconnect = strcmp(context->verb, "disconnect") == 0;
	struct drbd_row row;
	int r = drbd_named(context->view, name, &row, why);
	if (r == 0)
		r = disconnect ? may_disconnect(context->view, &row, why)
		               : drbd_require_unsplit(context->view, &row, why);
	if (r < 0)
		return r;
	out->targets[out->target_count++] = view_anybody(context->view, context->from);
	say(out->subject, sizeof out->subject, "%s", name);
	say(out->told, sizeof out->told,
	    disconnect ? "stop replicating '%s' until it is connected again" : "replicate '%s'",
	    name);
	return drbd_lock(out, row.name) ? 0 : -ENOSPC;
}

static bool rows_wish(CONTEXT, enum operation_state state, struct verb_changes *out,
                      struct step_why *why)
{
	const char *name = step_argument(context, "name");
	struct drbd_row named, row;
	uint64_t version;
	if (state != OPERATION_DONE)
		return true;
	if (drbd_named(context->view, name, &named, why) < 0 ||
	    !drbd_find(context->view, named.name, &row, &version))
		return false;
	row.disconnected = strcmp(context->operation->verb, "disconnect") == 0;
	if (!row.disconnected && view_level(context->view) >= DRBD_DEGRADED_LEVEL)
		row.connect_request = context->operation->number;
	if (row.disconnected)
		verdict_why(why, STEP_OK,
		            "its hosts are disconnecting it, and its machine cannot fail over "
		            "until you run: essaim drbd connect %s",
		            name);
	else
		verdict_why(why, STEP_OK, "its hosts are connecting it: essaim drbd show %s", name);
	return drbd_change(out, &row, false, version);
}

static const struct verb_argument arguments[] = {
    {"name", ARGUMENT_TEXT, true, "the resource, or STORAGE/VOLUME"},
};

/* Hooks run only around steps. */
static const struct verb_step record_step = {
    .name = "record the change", .harmless = true, .cancellable = true};

#define WISH(word, text)                                                                           \
	{.noun = "drbd",                                                                           \
	 .verb = (word),                                                                           \
	 .help = (text),                                                                           \
	 .level = DRBD_HEALING_LEVEL,                                                              \
	 .arguments = arguments,                                                                   \
	 .argument_count = 1,                                                                      \
	 .steps = &record_step,                                                                    \
	 .step_count = 1,                                                                          \
	 .plan = plan_wish,                                                                        \
	 .rows = rows_wish}

const struct verb verb_drbd_disconnect = WISH("disconnect", "stop replicating a volume");
const struct verb verb_drbd_connect = WISH("connect", "replicate a volume again");
