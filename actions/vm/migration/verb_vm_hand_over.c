/*
 * verb_vm_hand_over.c: places a guest on DRBD on its target while the source is still in the step
 * that transfers it. essaim-virt asks for this once it has recorded the hand-over, and resumes the
 * guest if it is granted. Otherwise the following steps decide, as they do after any transfer.
 *
 * The transaction also takes the migration past its point of no return. It therefore conflicts with
 * every other decision about that migration, and a late request is refused.
 */
#include <errno.h>
#include <string.h>

#include "actions/vm/migration/migration_live.h"
#include "actions/vm/migration/migration_placement.h"

/* The source's state enters the memo when the leg of the transfer ends. */
static bool is_transferring(const struct operation_row *open, node_id source)
{
	return migration_has(open->memo, MIGRATION_PREPARED) && !open->undoing &&
	       migration_source(open->memo) == SOURCE_SILENT &&
	       open->targets[MIGRATION_SOURCE] == source;
}

static bool find_transfer(const struct engine_view *view, const struct arguments *arguments,
                          node_id source, struct registry_row *out, struct step_why *why)
{
	char tag[LIVE_TAG_SIZE];
	for (uint32_t cursor = 0;
	     view->next_row(view->context, REGISTRY_OPERATION, &cursor, out);) {
		if (is_transferring(out->operation, source) &&
		    strcmp(live_tag(out->operation, tag), arguments_get(arguments, "tag")) == 0)
			return true;
	}
	verdict_why(why, STEP_FAILED, "this node is not transferring that guest");
	return false;
}

static int plan(const struct plan_context *context, struct operation_plan *out,
                struct step_why *why)
{
	char uuid[VM_UUID_TEXT];
	struct registry_row found;
	if (!find_transfer(context->view, context->arguments, context->from, &found, why))
		return -ENOENT;
	if (memo_get(found.operation->memo, "uuid", uuid, sizeof uuid))
		memo_set(out->memo, "uuid", uuid);
	memo_get(found.operation->memo, "name", out->subject, sizeof out->subject);
	say(out->told, sizeof out->told, "place '%s' on its target", out->subject);
	return 0;
}

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	static struct operation_row open; /* `out` points to it. */
	struct registry_row found;
	if (!find_transfer(context->view, &context->operation->arguments, context->operation->from,
	                   &found, why))
		return false;
	open = *found.operation;
	out->list[out->count++] = (struct registry_change){
	    .row = {REGISTRY_OPERATION, changes_keep(out, found.name), .operation = &open},
	    .expected = found.version};

	struct step_context migration = *context;
	migration.operation = &open;
	migration.memo = open.memo;
	memo_set(open.memo, "source", source_state_name(SOURCE_MIGRATED));
	migration_note(&migration, MIGRATION_RELEASED);
	step_commit(&migration);
	return migration_leg_rows(&migration, out, why) && memo_is_committed(open.memo) &&
	       migration_has(open.memo, MIGRATION_RELEASED);
}

static const struct verb_argument arguments[] = {
    {"tag", ARGUMENT_TEXT, true, "of the source's record of the hand-over"},
};

const struct verb verb_vm_hand_over = {
    .noun = "vm",
    .verb = "hand-over",
    .help = "place a guest on the target of its live migration",
    .level = HAND_OVER_LEVEL,
    .arguments = arguments,
    .argument_count = sizeof arguments / sizeof arguments[0],
    .plan = plan,
    .rows = rows,
};
