/*
 * verb_evacuate.c: `node evacuate`, `node restore`: a node is given no machines any more, and gets them back.
 *
 *     each machine that runs there: which other node can take it?  none: refused, with all reasons; nothing is changed
 *       --> the row says evacuated
 *
 * These are the first children of the workflows of the same names (verb_workflows.c), which then move the machines.
 * With the argument `evacuates`, a machine remembers where it came from.
 */
#include <errno.h>
#include <string.h>

#include "actions/vm/ha/placement_rule.h"
#include "actions/vm/history/snapshot.h"
#include "proto/text/arguments.h"
#include "proto/text/shell.h"
#include "actions/vm/ha/host_rows.h"
#include "actions/vm/migration/migration_plan.h"
#include "actions/vm/rekeyed_rows.h"
#include "actions/verbs.h"
#include "actions/view_names.h"
#include "actions/vm/migration/vm_choose.h"
#include "actions/vm/vm_preflight.h"

struct there {
	node_id node;
	uint32_t count;
	struct {
		struct vm_uuid uuid;
		char name[VM_NAME_MAX + 1];
	} list[VMS_MAX];
};

static bool take_alive(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	struct there *t = context;
	if (node->id != t->node || !vm_state_alive(vm->state) || t->count == VMS_MAX)
		return false;
	t->list[t->count].uuid = vm->uuid;
	memcpy(t->list[t->count++].name, vm->name, sizeof vm->name);
	return false;
}

/* The first of its reasons: "\nREASON\tCOMMAND…", or a sentence. */
static void object(struct step_why *why, const char *name, const struct step_why *objection)
{
	char reason[300], command[200] = "";
	const char *text = objection->text + (objection->text[0] == '\n');
	size_t size = strcspn(text, "\t\n");
	say(reason, sizeof reason, "%.*s", (int)size, text);
	if (text[size] == '\t')
		say(command, sizeof command, "%.*s", (int)strcspn(text + size + 1, "\n"), text + size + 1);
	step_why_more(why, command, "'%s': %s", name, reason);
}

static int plan_migration(const struct plan_context *context, const char *name, const char *to, bool offline, struct step_why *why)
{
	static struct operation_plan plan; /* too large for the stack */
	struct arguments arguments = {0};
	struct plan_context migrate = *context;
	migrate.arguments = &arguments;
	arguments_add(&arguments, "name", name);
	arguments_add(&arguments, "to", to);
	if (offline)
		arguments_add(&arguments, "shutdown", "yes");
	memset(&plan, 0, offsetof(struct operation_plan, blob));
	plan_revised(context, &plan);
	arguments_add(&arguments, LEAVE_SNAPSHOTS_KEY, "yes");
	return migration_plan(&migrate, &plan, why);
}

/* By the plan of `vm migrate`. If no host can take it, `why` has the reason of the first one that takes machines at all. */
static bool can_migrate(const struct plan_context *context, const struct vm_row *row, struct step_why *why)
{
	struct engine_member node;
	bool explained = false;
	for (uint32_t i = 0; context->view->member(context->view->context, i, &node); i++) {
		struct step_why reason = {""};
		if (node.id == row->node || !placement_allows(context->view, row, node.id) ||
		    vm_host_named(context, node.name, &row->uuid, &(struct engine_member){0}, &reason) < 0)
			continue;
		if (plan_migration(context, row->name, node.name, false, &reason) == 0 ||
		    plan_migration(context, row->name, node.name, true, &reason) == 0)
			return true;
		if (!explained)
			*why = reason;
		explained = true;
	}
	return false;
}

/* How many run there; those that nobody can take are told in `why`. */
static uint32_t look_for_places(const struct plan_context *context, node_id node, struct step_why *why)
{
	static struct there there; /* both large, and used for the length of one call */
	static struct vm_kept kept;
	struct arguments arguments = {0};
	struct plan_context start = *context;
	char command[SHELL_WORD_SIZE + 32];
	arguments_add(&arguments, "shutdown", "yes");
	start.arguments = &arguments;
	there.node = node;
	there.count = 0;
	vm_walk(context->view, take_alive, &there);
	for (uint32_t i = 0; i < there.count; i++) {
		struct vm_place place = {.row = &kept.row};
		struct step_why objection = {""};
		say(command, sizeof command, "essaim vm adopt %s", SHELL_WORD(there.list[i].name));
		if (!vm_find_by_uuid(context->view, &there.list[i].uuid, &kept))
			step_why_more(why, command, "'%s' is not managed by essaim", there.list[i].name);
		else if (rekeyed_refuse(context->view, kept.row.node, &objection) < 0)
			object(why, kept.row.name, &objection);
		else if (kept.row.node == node && vm_choose(&start, &place, &objection) < 0 &&
		         (view_level(context->view) < MIGRATION_LEVEL || !can_migrate(context, &kept.row, &objection)))
			object(why, kept.row.name, &objection);
	}
	return there.count;
}

static int plan_one(const struct plan_context *context, struct engine_member *out, struct operation_plan *plan, struct step_why *why)
{
	const char *name = arguments_get(context->arguments, "name");
	if (!view_member_by_name(context->view, name, out))
		return refuse_unknown_node(context->view, name, why);
	say(plan->subject, sizeof plan->subject, "%s", name);
	plan->target_count = 1;
	plan->targets[0] = view_anybody(context->view, context->from);
	return 0;
}

static int plan_evacuate(const struct plan_context *context, struct operation_plan *out, struct step_why *why)
{
	struct engine_member node;
	int r = plan_one(context, &node, out, why);
	if (r < 0)
		return r;
	if (node.state != REACHABLE && node.state != SUSPECT) {
		verdict_why(why, STEP_FAILED, "'%s' does not answer. If you are sure that it is off: essaim node declare-dead %s", node.name, node.name);
		return -EHOSTUNREACH;
	}
	why->text[0] = '\0';
	uint32_t count = look_for_places(context, node.id, why);
	say(out->told, sizeof out->told, "move the %u virtual machine%s on %s to other nodes, and place no new ones on it", count, count == 1 ? " that runs" : "s that run", node.name);
	return why->text[0] == '\0' ? 0 : -EBUSY;
}

static int plan_restore(const struct plan_context *context, struct operation_plan *out, struct step_why *why)
{
	struct engine_member node;
	int r = plan_one(context, &node, out, why);
	if (r == 0)
		say(out->told, sizeof out->told, "allow virtual machines on %s again, and move back those that were evacuated", node.name);
	return r;
}

/* Asked behind the hooks, which may take a while. */
static enum step_verdict still_a_member(const struct step_context *context, struct step_why *why)
{
	struct engine_member node;
	if (view_member_by_name(context->view, step_argument(context, "name"), &node))
		return STEP_OK;
	return verdict_why(why, STEP_FAILED, "the node is no longer a member");
}

static const struct verb_step steps[] = {
	{.name = "check that the node is a member", .check = still_a_member, .harmless = true, .cancellable = true},
};

static bool change(const struct step_context *context, enum operation_state state, bool evacuated, struct verb_changes *out)
{
	struct engine_member node;
	struct host_row row;
	uint64_t version;
	if (state != OPERATION_DONE)
		return true;
	if (!view_member_by_name(context->view, step_argument(context, "name"), &node))
		return false;
	host_find(context->view, node.id, &row, &version);
	if (row.evacuated == evacuated)
		return true;
	row.evacuated = evacuated;
	row.evacuated_wall = evacuated ? context->now_wall : 0;
	return host_change(out, &row, version);
}

static bool rows_evacuate(const struct step_context *context, enum operation_state state, struct verb_changes *out, struct step_why *why)
{
	return change(context, state, true, out);
}

static bool rows_restore(const struct step_context *context, enum operation_state state, struct verb_changes *out, struct step_why *why)
{
	return change(context, state, false, out);
}

static const struct verb_argument name_arguments[] = {{"name", ARGUMENT_NODE, true, "the node"}};

const struct verb verb_node_evacuate = {
	.noun = "node", .verb = "evacuate", .help = "give a node no machines any more",
	.arguments = name_arguments, .argument_count = 1,
	.steps = steps, .step_count = 1, .preflight = vm_preflight_evacuate, .plan = plan_evacuate, .rows = rows_evacuate,
};
const struct verb verb_node_restore = {
	.noun = "node", .verb = "restore", .help = "give an evacuated node machines again",
	.arguments = name_arguments, .argument_count = 1,
	.steps = steps, .step_count = 1, .plan = plan_restore, .rows = rows_restore,
};
