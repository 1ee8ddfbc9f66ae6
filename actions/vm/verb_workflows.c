/*
 * verb_workflows.c: the workflows (actions/engine/workflow.h) of hosts and machines. The daemon
 * that is asked lists their children (node/procedures/). The master checks here that each is still
 * needed.
 */
#include <string.h>

#include "actions/engine/workflow.h"
#include "actions/storage/volume_plan.h"
#include "actions/verbs.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "actions/vm/migration/vm_choose.h"
#include "actions/vm/vm_rows.h"
#include "proto/text/text.h"

static struct vm_kept kept; /* large, and used for the length of one call */

static bool is(const struct engine_request *request, const char *noun, const char *verb)
{
	return strcmp(request->noun, noun) == 0 && strcmp(request->verb, verb) == 0;
}

/* ---- node evacuate, node restore ---- */

static int plan_host(const struct plan_context *context, struct operation_plan *out,
                     struct step_why *why)
{
	return workflow_plan(context, "the evacuation", out, why);
}

/* A machine may have been stopped, moved or removed since the list was made. */
static enum step_verdict must_move(const struct step_context *context,
                                   const struct engine_request *child, bool back)
{
	const char *name = arguments_get(&child->arguments, "name");
	struct engine_member node;
	struct vm_seen vm;
	if (strcmp(child->noun, "vm") != 0 || name == NULL ||
	    !view_member_by_name(context->view, step_argument(context, "name"), &node))
		return STEP_OK;
	if (!vm_find(context->view, name, &kept, NULL) ||
	    (back ? kept.row.home : kept.row.node) != node.id)
		return STEP_SKIP;
	if (!vm_seen_at_home(context->view, &kept.row, &vm) || vm_state_alive(vm.state))
		return STEP_OK;
	bool just_started =
	    view_member_by_id(context->view, kept.row.node, &node) &&
	    vm_state_alive(vm_state_lately(context->view, &vm, node.name, context->now_wall));
	return just_started ? STEP_OK : STEP_SKIP;
}

static bool note_running(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	if (vm_state_alive(vm->state))
		step_why_more(context, "essaim vm list", "'%s' still runs on %s", vm->name,
		              node->name);
	return false;
}

static void note_arrivals(const struct engine_view *view, const struct engine_member *node,
                          struct step_why *why)
{
	struct registry_row row;
	for (uint32_t cursor = 0;
	     view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);) {
		const struct operation_row *open = row.operation;
		if (strcmp(open->noun, "vm") == 0 &&
		    (strcmp(open->verb, "start") == 0 || strcmp(open->verb, "migrate") == 0) &&
		    open->target_count > 0 && open->targets[open->target_count - 1] == node->id)
			step_why_more(why, "essaim op list", "a machine is being started on %s",
			              node->name);
	}
}

static enum step_verdict is_empty(const struct step_context *context, struct step_why *why)
{
	const char *name = step_argument(context, "name");
	struct engine_member node;
	if (!view_member_by_name(context->view, name, &node))
		return verdict_why(why, STEP_FAILED, "'%s' is no longer a member", name);
	enum inventory_state libvirt = vm_libvirt_of(context->view, node.id);
	if (node.state != REACHABLE || (libvirt != INVENTORY_SEEN && libvirt != INVENTORY_NONE))
		return verdict_why(why, STEP_WAIT,
		                   "'%s' does not report its machines, so some may still run there",
		                   name);
	vm_walk_node(context->view, &node, note_running, why);
	note_arrivals(context->view, &node, why);
	return why->text[0] != '\0'
	           ? STEP_WAIT
	           : verdict_why(why, STEP_OK, "no virtual machine runs on %s", name);
}

static enum step_verdict check_evacuate(const struct step_context *context,
                                        const struct engine_request *child, struct step_why *why)
{
	return child == NULL ? is_empty(context, why) : must_move(context, child, false);
}

static enum step_verdict check_restore(const struct step_context *context,
                                       const struct engine_request *child, struct step_why *why)
{
	return child == NULL ? verdict_why(why, STEP_OK, "%s accepts virtual machines again",
	                                   step_argument(context, "name"))
	                     : must_move(context, child, true);
}

const struct verb verb_evacuate_workflow = {.noun = "node",
                                            .verb = "evacuate",
                                            WORKFLOW_VARIANT,
                                            .plan = plan_host,
                                            .workflow = check_evacuate,
                                            .alternative = vm_alternative};
const struct verb verb_restore_workflow = {.noun = "node",
                                           .verb = "restore",
                                           WORKFLOW_VARIANT,
                                           .plan = plan_host,
                                           .workflow = check_restore};

/* ---- vm create, vm clone, vm adopt ---- */

static int plan_machine(const struct plan_context *context, struct operation_plan *out,
                        struct step_why *why)
{
	return workflow_plan(context, "the registration", out, why);
}

static bool is_child(const struct step_context *context, uint64_t number)
{
	const struct engine_view *view = context->view;
	uint8_t name[AUDIT_NAME_SIZE];
	struct registry_row row;
	audit_name(number, name);
	return view->row(view->context, REGISTRY_AUDIT, (struct bytes){name, sizeof name}, &row) &&
	       workflow_parent(&row.audit->id) == context->operation->number;
}

/* Somebody may have replaced the volume, so only one that a child has created is removed. */
enum step_verdict workflow_check_removal(const struct step_context *context,
                                         const struct engine_request *child, struct step_why *why)
{
	struct volume_place place;
	if (child == NULL || !is(child, "volume", "remove"))
		return STEP_OK;
	struct plan_context removal = {
	    .view = context->view, .arguments = &child->arguments, .from = child->from};
	if (volume_place_of(&removal, &place, why) < 0)
		return STEP_FAILED;
	return is_child(context, place.volume.operation)
	           ? STEP_OK
	           : verdict_why(why, STEP_FAILED, "another volume has that name now");
}

const struct verb verb_create_workflow = {.noun = "vm",
                                          .verb = "create",
                                          WORKFLOW_VARIANT,
                                          .plan = plan_machine,
                                          .workflow = workflow_check_removal};
const struct verb verb_adopt_workflow = {.noun = "vm",
                                         .verb = "adopt",
                                         WORKFLOW_VARIANT,
                                         .plan = plan_machine,
                                         .workflow = workflow_check_removal};
const struct verb verb_clone_workflow = {.noun = "vm",
                                         .verb = "clone",
                                         WORKFLOW_VARIANT,
                                         .plan = plan_machine,
                                         .workflow = workflow_check_removal};
