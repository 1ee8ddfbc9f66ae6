#include "actions/vm/ha/vm_wanted.h"

#include <errno.h>
#include <string.h>

#include "actions/vm/definition/xml_walk.h"
#include "actions/vm/replicas/fast_failover.h"

#define MUTE_AFTER (15 * SECOND) /* A working node answers every second. */
#define MEMO_LOST "lost"

static void add_former_host(struct vm_row *row, node_id host)
{
	uint32_t kept = 0;
	for (uint32_t i = row->former_host_count == VM_FORMER_HOSTS_MAX; i < row->former_host_count;
	     i++) {
		if (row->former_hosts[i] != row->node && row->former_hosts[i] != host)
			row->former_hosts[kept++] = row->former_hosts[i];
	}
	row->former_hosts[kept] = host;
	row->former_host_count = kept + 1;
}

/* A fail-over during an upgrade records no former host, so that is derived with the wanted state.
 */
static bool derive_former_host(void *context, const struct engine_member *node,
                               const struct vm_seen *vm)
{
	struct vm_row *row = context;
	if (node->id != row->node && node->state != REACHABLE && vm_state_alive(vm->state) &&
	    vm_uuid_equal(&vm->uuid, &row->uuid))
		add_former_host(row, node->id);
	return false;
}

bool vm_want(const struct engine_view *view, struct vm_row *row, enum vm_wanted wanted)
{
	if (!row->restart || row->wanted == wanted || view_level(view) < VM_WANTED_LEVEL)
		return false;
	if (row->wanted == VM_WANTED_UNKNOWN && vm_armed(row))
		vm_walk(view, derive_former_host, row);
	row->wanted = wanted;
	return true;
}

bool vm_want_rows(CONTEXT, enum vm_wanted wanted, struct verb_changes *out)
{
	struct step_why ignored;
	uint64_t version = 0;
	struct vm_row *row = vm_row_now(context, &version, &ignored);
	return row == NULL || !vm_want(context->view, row, wanted) ||
	       vm_change(out, row, false, version);
}

bool vm_stopped_rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                     struct step_why *why)
{
	char asked[24];
	if (state == OPERATION_UNDONE && context->operation->state == OPERATION_CANCELLING &&
	    memo_get(context->memo, "again", asked, sizeof asked))
		verdict_why(why, STEP_OK, "the guest was asked to shut down, and may still do so");
	return (state != OPERATION_DONE && !vm_node_was_lost(context)) ||
	       vm_want_rows(context, VM_WANTED_OFF, out);
}

/* ---- former hosts ---- */

void vm_row_move(const struct engine_view *view, struct vm_row *row, node_id to)
{
	node_id from = row->node;
	row->node = to;
	if (view_level(view) >= VM_WANTED_LEVEL)
		add_former_host(row, from);
}

bool vm_note_new_host(const struct engine_view *view, const struct vm_row *row,
                      struct verb_changes *out)
{
	struct engine_member host;
	if (view_level(view) >= VM_WANTED_LEVEL && view_member_by_id(view, row->node, &host) &&
	    host.state == UNREACHABLE)
		return true;
	return vm_note_armed_host(row->node, row->name, out);
}

bool vm_report_is_outdated(const struct engine_view *view, const struct engine_member *node,
                           const struct vm_row *row)
{
	if (node->id == row->node)
		return leave_is_sure(leave_proof_of_vm(view, row));
	for (uint32_t i = 0; i < row->former_host_count; i++) {
		if (view_known_as(view, row->former_hosts[i]) == node->id)
			return node->state != REACHABLE;
	}
	/* Until the upgrade has derived the former hosts, any silent host counts as one. */
	bool derived = view_level(view) >= VM_WANTED_LEVEL &&
	               (row->wanted != VM_WANTED_UNKNOWN || !vm_armed(row));
	return !derived && row->restart && node->state != REACHABLE && view->permit_wait != NULL &&
	       view->permit_wait(view->context, node->id) == 0;
}

/* ---- nodes that do not answer ---- */

bool vm_node_is_mute(CONTEXT)
{
	return context->unanswered >= MUTE_AFTER;
}

bool vm_takeover_is_unclaimed(CONTEXT, const struct vm_row *row)
{
	struct leave_note note = leave_read(context->memo);
	return note.proof == LEAVE_REPLICA &&
	       fast_takeover_is_pending(context->view, row, note.from);
}

/* Another node than its host cannot run the machine, so nothing has to be proven about it. */
static bool is_lost(CONTEXT, node_id node, const struct vm_row *row)
{
	if (vm_node_is_mute(context) && vm_takeover_is_unclaimed(context, row))
		return true;
	if (view_known_as(context->view, row->node) == view_known_as(context->view, node))
		return leave_is_sure(leave_proof_to_start(context->view, row));
	return leave_surely_off(context->view, node) ||
	       (vm_fails_over(row) && vm_node_is_mute(context));
}

static bool may_still_run(CONTEXT)
{
	struct step_why ignored;
	const struct vm_row *row = vm_row_now(context, NULL, &ignored);
	return row != NULL && leave_proof_to_start(context->view, row) == LEAVE_REPLICA;
}

enum silence_action vm_silence(CONTEXT, node_id node, struct step_why *why)
{
	struct engine_member member = {.name = "its node"};
	const struct vm_row *row = vm_row_now(context, NULL, why);
	if (row == NULL || !is_lost(context, node, row))
		return SILENCE_WAIT;
	view_member_by_id(context->view, node, &member);
	verdict_why(why, STEP_FAILED, "'%s' stopped answering, and the machine %s there",
	            member.name, may_still_run(context) ? "cannot write" : "does not run");
	memo_set(context->memo, MEMO_LOST, "y");
	return SILENCE_FAIL;
}

enum silence_action vm_stop_silence(CONTEXT, node_id node, struct step_why *why)
{
	enum silence_action action = vm_silence(context, node, why);
	return action == SILENCE_WAIT || may_still_run(context) ? action : SILENCE_SKIP;
}

bool vm_node_was_lost(CONTEXT)
{
	char text[4];
	return memo_get(context->memo, MEMO_LOST, text, sizeof text);
}

/* ---- vm record ---- */

static int plan_record(const struct plan_context *context, struct operation_plan *out,
                       struct step_why *why)
{
	struct vm_place place;
	int r = vm_place_kept(context, &place, why);
	if (r < 0)
		return r;
	if (place.row->node != context->from ||
	    place.version != xml_number(arguments_get(context->arguments, "version"))) {
		verdict_why(why, STEP_FAILED, "the machine was changed or moved meanwhile");
		return -EAGAIN;
	}
	say(out->told, sizeof out->told, "record the state of '%s'", place.row->name);
	return vm_plan(&place, place.row->name, &place.row->uuid, out, why);
}

static bool rows_record(CONTEXT, enum operation_state state, struct verb_changes *out,
                        struct step_why *why)
{
	bool running = strcmp(step_argument(context, "state"), vm_state_name(VM_RUNNING)) == 0;
	return vm_want_rows(context, running ? VM_WANTED_RUNNING : VM_WANTED_OFF, out);
}

static const struct verb_argument arguments[] = {
    {"name", ARGUMENT_TEXT, true, "the machine"},
    {"state", ARGUMENT_TEXT, true, "running or off"},
    {"version", ARGUMENT_TEXT, true, "the version of its row"},
};

const struct verb verb_vm_record = {
    .noun = "vm",
    .verb = "record",
    .help = "record that a machine was started or stopped outside of essaim",
    .level = VM_WANTED_LEVEL,
    .arguments = arguments,
    .argument_count = sizeof arguments / sizeof arguments[0],
    .plan = plan_record,
    .rows = rows_record,
};
