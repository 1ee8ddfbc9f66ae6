/*
 * verb_drbd_copy.c: `volume copy` and `volume migrate` from or to a storage of type drbd.
 */
#include <string.h>

#include "actions/drbd/drbd_disks.h"
#include "actions/drbd/verb_drbd.h"
#include "actions/verbs.h"

enum { SOURCE, TARGET };

/* The target storage is given as --storage [FROM=]TO, or in the new name. */
static bool applies(const struct plan_context *context)
{
	const char *to = arguments_get(context->arguments, "storage");
	const char *title = arguments_get(context->arguments, "new");
	char name[NAME_MAX_SIZE + 1] = "";
	struct storage_row storage;
	if (to != NULL)
		say(name, sizeof name, "%s", strchr(to, '=') != NULL ? strchr(to, '=') + 1 : to);
	else if (title != NULL && strchr(title, '/') != NULL)
		say(name, sizeof name, "%.*s", (int)strcspn(title, "/"), title);
	return drbd_volume_applies(context) ||
	       (storage_find(context->view, name, &storage, NULL) && storage.type == STORAGE_DRBD);
}

static int lock_source(const struct plan_context *context, struct operation_plan *out,
                       struct step_why *why)
{
	struct drbd_row row;
	int r = drbd_named(context->view, arguments_get(context->arguments, "volume"), &row, why);
	if (r < 0)
		return r;
	drbd_lock(out, row.name);
	r = drbd_require_ready(&row, why);
	return r < 0 ? r : drbd_require_unsplit(context->view, &row, why);
}

static int plan(const struct plan_context *context, struct operation_plan *out,
                struct step_why *why)
{
	int r = verb_volume_copy.plan(context, out, why);
	if (r == 0 && drbd_volume_applies(context))
		r = lock_source(context, out, why);
	return r < 0 ? r : drbd_disks_plan(context, out, why);
}

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	bool copied = memo_is_committed(context->memo);
	if (!drbd_build_rows(context, copied ? OPERATION_DONE : state, out, why) ||
	    !verb_volume_copy.rows(context, state, out, why))
		return false;
	const char *source = step_argument(context, "volume");
	struct drbd_row row;
	if (copied && strcmp(context->operation->verb, "migrate") == 0 &&
	    drbd_named(context->view, source, &row, &(struct step_why){""}) == 0)
		verdict_why(why, STEP_OK,
		            "the source is kept; to delete it: essaim volume remove %s", source);
	return true;
}

static const struct verb_step steps[] = {
    DRBD_OPEN_SOURCES(SOURCE, .undo = {drbd_demote_sources, drbd_call_done}),
    DISKS_INSPECT(SOURCE),
    DRBD_CREATE_TARGETS(TARGET),
    DISKS_CREATE(TARGET),
    DISKS_COPY(TARGET),
    DRBD_CLOSE_STEP(TARGET),
    DISKS_KEEP(SOURCE),
    {.name = "commit", .where = SOURCE, .pivot = true, .harmless = true, .cancellable = true},
    DRBD_SOURCE_STEP("demote the DRBD source", SOURCE, drbd_demote_sources, .optional = true),
    DISKS_RELEASE(TARGET),
};

#define COPY_VERB(name)                                                                            \
	{                                                                                          \
		.noun = "volume", .verb = (name), DRBD_VERB(steps), .variant = "drbd",             \
		.applies = applies, .plan = plan, .leg_rows = drbd_disks_reserve, .rows = rows,    \
		.far_end = disks_far_end                                                           \
	}

const struct verb verb_drbd_volume_copy = COPY_VERB("copy");
const struct verb verb_drbd_volume_migrate = COPY_VERB("migrate");
