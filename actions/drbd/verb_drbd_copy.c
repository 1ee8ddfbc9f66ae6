/*
 * verb_drbd_copy.c: `volume copy` and `volume migrate` from or to a storage of type drbd.
 */
#include <string.h>

#include "actions/drbd/drbd_disks.h"
#include "actions/drbd/verb_drbd.h"
#include "actions/verbs.h"

enum { SOURCE, TARGET };

/* The target storage is given as --storage [FROM=]TO, or in the new name. */
/* Otherwise a volume of a classic stack is copied like any logical volume. */
static int require_stack(const struct plan_context *context, struct step_why *why)
{
	struct volume_place source;
	if (volume_place_of(context, &source, &(struct step_why){""}) < 0)
		return 0;
	struct drbd_access access =
	    drbd_disk_access(context->view, source.storage.name, "",
	                     &(struct drbd_use){DRBD_TO_COPY, .node = source.node.id});
	return drbd_require_access(&access, why);
}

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
	return drbd_volume_applies(context) || require_stack(context, &(struct step_why){""}) < 0 ||
	       (storage_find(context->view, name, &storage, NULL) &&
	        storage_has(&storage, CAPABILITY_REPLICATED_VOLUMES));
}

static struct drbd_access access_on(const struct engine_view *view, const struct drbd_row *row,
                                    node_id node)
{
	return drbd_access_of(view, row, &(struct drbd_use){DRBD_TO_COPY, .node = node});
}

/* Whether the other host can be read, while `node` cannot or is the Secondary of a Primary. */
static bool has_better_source(const struct engine_view *view, const struct drbd_row *row,
                              node_id node, struct engine_member *out)
{
	int side = drbd_side_of(view, row, node);
	return side >= 0 && drbd_member(view, row, 1 - side, out) && out->state != UNREACHABLE &&
	       access_on(view, row, out->id).permission == DRBD_ALLOWED &&
	       (access_on(view, row, node).permission == DRBD_DENIED ||
	        drbd_local_of(drbd_reported(view, node, row->name)).peer_primary);
}

/* The target stays where it would have been. */
static void choose_source(const struct plan_context *context, struct arguments *arguments)
{
	struct drbd_row row;
	struct volume_place usual;
	struct engine_member other;
	struct step_why ignored;
	if (arguments_get(arguments, "node") != NULL ||
	    volume_place_of(context, &usual, &ignored) < 0 ||
	    !drbd_of_volume(context->view, usual.storage.name, usual.volume.name, &row, NULL) ||
	    !has_better_source(context->view, &row, usual.node.id, &other))
		return;
	if (arguments_get(arguments, "to") != NULL ||
	    arguments_add(arguments, "to", usual.node.name))
		arguments_add(arguments, "node", other.name);
}

static int plan_from_drbd(const struct plan_context *context, struct operation_plan *out,
                          struct step_why *why)
{
	struct arguments arguments = *context->arguments;
	struct plan_context chosen = *context;
	struct drbd_row row;
	chosen.arguments = &arguments;
	choose_source(context, &arguments);
	int r = verb_volume_copy.plan(&chosen, out, why);
	if (r == 0)
		r = drbd_named(context->view, arguments_get(&arguments, "volume"), &row, why);
	if (r < 0)
		return r;
	drbd_lock(out, row.name);
	struct drbd_access access = access_on(context->view, &row, out->targets[SOURCE]);
	r = drbd_require_ready(&row, why);
	return r < 0 ? r : drbd_require_access(&access, why);
}

static int plan(const struct plan_context *context, struct operation_plan *out,
                struct step_why *why)
{
	int r = require_stack(context, why);
	if (r == 0)
		r = (drbd_volume_applies(context) ? plan_from_drbd
		                                  : verb_volume_copy.plan)(context, out, why);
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
    DRBD_SOURCE_STEP("demote the DRBD source", SOURCE, drbd_sources_were_promoted,
                     drbd_demote_sources, .optional = true),
    DISKS_RELEASE(TARGET),
};

#define COPY_VERB(name)                                                                            \
	{.noun = "volume",                                                                         \
	 .verb = (name),                                                                           \
	 DRBD_VERB(steps),                                                                         \
	 .variant = "drbd",                                                                        \
	 .applies = applies,                                                                       \
	 .plan = plan,                                                                             \
	 .leg_rows = drbd_disks_reserve,                                                           \
	 .rows = rows,                                                                             \
	 .far_end = disks_far_end,                                                                 \
	 .silence = drbd_silence}

const struct verb verb_drbd_volume_copy = COPY_VERB("copy");
const struct verb verb_drbd_volume_migrate = COPY_VERB("migrate");
