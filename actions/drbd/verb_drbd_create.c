/*
 * verb_drbd_create.c: `drbd create --legacy-stack` builds a dual-primary resource with a partition
 * and a volume group, and declares the group as a storage.
 */
#include <errno.h>
#include <string.h>

#include "actions/drbd/drbd_build.h"
#include "actions/drbd/stack_storage.h"
#include "actions/storage/volume_plan.h"
#include "actions/verbs.h"

#define EXTENT (UINT64_C(4) << 20)
/* The partition table and LVM's metadata take one extent. A GPT has a copy at the end. */
#define OVERHEAD (EXTENT + (UINT64_C(1) << 20))

static const char *group_name(const struct arguments *arguments)
{
	const char *given = arguments_get(arguments, "vg");
	return given != NULL ? given : arguments_get(arguments, "name");
}

struct new_stack {
	struct storage_row below; /* as a `drbd` storage would describe the hosts and the network */
	struct drbd_row row;
};

static int describe(const struct engine_view *view, const struct arguments *arguments,
                    struct new_stack *out, struct step_why *why)
{
	const char *name = arguments_get(arguments, "name");
	struct drbd_row *row = &out->row;
	struct storage_row lower;
	uint64_t size = 0;
	*out = (struct new_stack){.row = {.kind = DRBD_CLASSIC, .partition = 1}};
	int r = storage_take_mirror(view, arguments, &out->below, why);
	if (r < 0 || (r = volume_size(arguments_get(arguments, "size"), 0, &size, why)) < 0)
		return r;
	if (storage_find(view, out->below.source, &lower, NULL) &&
	    storage_lacks(&lower, CAPABILITY_LOGICAL, "use a storage of type drbd instead", why))
		return -EINVAL;
	if (!storage_name_legal(group_name(arguments)))
		return DRBD_REFUSE(why, -EINVAL, "'%.70s' is not the name of a volume group",
		                   group_name(arguments));
	say(out->below.name, sizeof out->below.name, "%s", name);
	say(row->name, sizeof row->name, "%s", name);
	say(row->storage, sizeof row->storage, "%s", name);
	say(row->group, sizeof row->group, "%s", group_name(arguments));
	row->size = (size + EXTENT - 1) / EXTENT * EXTENT + OVERHEAD;
	row->copies[0].node = out->below.nodes[0];
	row->copies[1].node = out->below.nodes[1];
	return row->size <= DRBD_SIZE_MAX ? 0 : DRBD_REFUSE(why, -EINVAL, DRBD_TOO_LARGE);
}

static int plan_create(const struct plan_context *context, struct operation_plan *out,
                       struct step_why *why)
{
	const char *name = arguments_get(context->arguments, "name");
	struct storage_row storage;
	struct new_stack stack;
	char size[SIZE_SAID];
	if (arguments_get(context->arguments, "legacy_stack") == NULL)
		return DRBD_REFUSE(
		    why, -EINVAL,
		    "add --legacy-stack for one dual-primary volume group; one resource for each "
		    "disk is safer: essaim storage add NAME --type drbd --nodes A,B --on STORAGE");
	int r = stack_plan(context, name, name, out, why);
	if (r < 0 || (r = describe(context->view, context->arguments, &stack, why)) < 0)
		return r;
	if (!stack_storage(context->view, &stack.row, &storage, why))
		return -EEXIST;
	for (int side = 0; side < 2; side++) {
		out->targets[out->target_count++] = stack.below.nodes[side];
		if (drbd_reported(context->view, stack.below.nodes[side], name) != NULL)
			return DRBD_REFUSE(why, -EEXIST,
			                   "a resource '%s' exists already: essaim drbd adopt %s",
			                   name, name);
	}
	say(out->told, sizeof out->told,
	    "build the resource '%s' of %s on '%s', with the volume group '%s'", name,
	    size_say(stack.row.size, true, size), stack.below.source, stack.row.group);
	return drbd_build_plan(context, &stack.below, out, why);
}

static bool leg_rows_create(CONTEXT, struct verb_changes *out, struct step_why *why)
{
	struct new_stack stack;
	return !drbd_build_due(context) ||
	       (describe(context->view, &context->operation->arguments, &stack, why) == 0 &&
	        drbd_reserve(context, &stack.below, &stack.row, out, why));
}

static bool rows_create(CONTEXT, enum operation_state state, struct verb_changes *out,
                        struct step_why *why)
{
	struct drbd_row row;
	if (state == OPERATION_DONE &&
	    drbd_find(context->view, step_argument(context, "name"), &row, NULL) &&
	    stack_storage_add(context, &row, out, why))
		verdict_why(why, STEP_OK,
		            "created the storage '%s': the volume group '%s' on /dev/drbd%u",
		            row.storage, row.group, row.minor);
	return drbd_build_rows(context, state, out, why);
}

/* ---- the steps ---- */

static BUILD(check_host)
{
	drbd_call(context, PROGRAM_DRBD_LVM, "stack-check", NULL, out, why);
	command_word(out, "%s", group_name(&context->operation->arguments));
	command_word(out, "%s", step_argument(context, "name"));
	return true;
}

static BUILD(format)
{
	return drbd_call_each(context, PROGRAM_DRBD_LVM, "stack-format", out, why);
}

static BUILD(join)
{
	return drbd_call_each(context, PROGRAM_DRBD_LVM, "stack-join", out, why);
}

static BUILD(leave)
{
	return drbd_call_each(context, PROGRAM_DRBD_LVM, "stack-leave", out, why);
}

#define CHECK_HOST(at)                                                                             \
	{.name = "check the host for a classic stack",                                             \
	 .where = (at),                                                                            \
	 .act = {check_host, drbd_call_done},                                                      \
	 .repeatable = true,                                                                       \
	 .harmless = true,                                                                         \
	 .cancellable = true,                                                                      \
	 .timeout = LVM_TIMEOUT}
#define LAYERS(title, at, build)                                                                   \
	DRBD_STEP(title, at, build, .undo = {leave, drbd_each_done}, .timeout = LVM_TIMEOUT)

static const struct verb_step steps[] = {
    CHECK_HOST(1),
    CHECK_HOST(0),
    DRBD_BUILD_STEPS(0, 1),
    LAYERS("create the partition and the volume group", 1, format),
    LAYERS("bring the stack up on the other host", 0, join),
    AWAIT_STACK_REPORTS(0),
};

static const struct verb_argument arguments[] = {
    {"name", ARGUMENT_TEXT, true, "of the resource and its storage"},
    {"legacy_stack", ARGUMENT_FLAG, false, "build the classic stack"},
    {"nodes", ARGUMENT_TEXT, true, "its two hosts"},
    {"on", ARGUMENT_TEXT, true, "the storage for the backing volumes"},
    {"size", ARGUMENT_TEXT, true, "the space for volumes"},
    {"vg", ARGUMENT_TEXT, false, "the name of the volume group"},
    {"network", ARGUMENT_TEXT, false, "the replication network"},
    {"port", ARGUMENT_TEXT, false, "the first TCP port to try"},
};

const struct verb verb_drbd_create = {
    .noun = "drbd",
    .verb = "create",
    .help = "build a volume group on a dual-primary resource",
    .level = DRBD_LEVEL,
    .deadline = DRBD_DEADLINE,
    .arguments = arguments,
    .argument_count = sizeof arguments / sizeof arguments[0],
    .steps = steps,
    .step_count = sizeof steps / sizeof steps[0],
    .plan = plan_create,
    .rows = rows_create,
    .leg_rows = leg_rows_create,
};
