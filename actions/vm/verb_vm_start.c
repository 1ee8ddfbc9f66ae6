/*
 * verb_vm_start.c: `vm start`: where the machine is placed, or with --on somewhere else.
 *
 *     plan: which machine, where, what speaks against it
 *       placed there:  start it
 *       elsewhere:     if its old host answers, that describes it, and the new one says whether it could run there
 *                      at its old host: shut it down, if that is wanted; wait until the ledger has its last edits
 *                      at its new one: copy its UEFI variables and TPM state; the old host keeps its own
 *                      at its old host: take it out of libvirt, which refuses if it runs or was edited again
 *                      --[placed anew, in one transaction with the next line's beginning]-->
 *                      at its new one: define it, start it
 *       it does not start there: all of it back, and it runs where it ran
 *
 * Why it may leave, and what that rests on: vm_leave.h.
 */
#include <errno.h>
#include <string.h>

#include "actions/vm/replicas/fast_failover.h"
#include "actions/vm/ha/placement_rule.h"
#include "proto/text/arguments.h"
#include "proto/text/shell.h"
#include "actions/engine/engine_weaken.h"
#include "actions/verbs.h"
#include "actions/vm/definition/vm_options.h"
#include "actions/vm/verb_vm_many.h"
#include "actions/vm/vm_activation.h"
#include "actions/vm/migration/vm_choose.h"
#include "actions/vm/migration/vm_move_steps.h"
#include "actions/vm/vm_ready.h"
#include "actions/vm/ha/vm_failover.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/attachments/attachment_change.h"
#include "actions/vm/ha/maintenance.h"
#include "actions/vm/vm_preflight.h"

#define LOOKED_AT (15 * SECOND) /* a node looks at its folders every 5 s */
#define RECORDED (45 * SECOND)  /* and at its machines at least every 30 s */
#define STALE_STATE \
	"warning: its UEFI variables and TPM state come from Ceph and may be outdated, because its old host did not confirm " \
	"the last copy. That host keeps its own files"

static int plan_start(const struct plan_context *context, struct operation_plan *out, struct step_why *why)
{
	struct vm_place place;
	bool anywhere = arguments_get(context->arguments, "anywhere") != NULL;
	if (!anywhere && arguments_get(context->arguments, "on") == NULL && arguments_get(context->arguments, "shutdown") != NULL) {
		verdict_why(why, STEP_FAILED, "--shutdown applies only to a start on another node: add --on NODE");
		return -EINVAL;
	}
	int r = anywhere ? vm_place_best(context, &place, why) : vm_place_on(context, &place, why);
	if (r == 0 && vm_started_since_boot(context->view, context->who, place.row->name)) {
		verdict_why(why, STEP_FAILED, "it has already been started since its host booted, and may have been stopped on purpose: essaim audit");
		r = -EALREADY;
	}
	if (r == 0 && vm_boot_asked(context->who) && place.row->node != context->from) {
		verdict_why(why, STEP_FAILED, "it was placed on another node while its host was down");
		r = -EPERM;
	}
	if (r == 0 && arguments_get(context->arguments, "if_wanted") != NULL && (!place.row->restart || place.row->wanted == VM_WANTED_OFF)) {
		verdict_why(why, STEP_FAILED, "it was stopped meanwhile");
		r = -EALREADY;
	}
	if (r == 0 && arguments_get(context->arguments, "if_wanted") != NULL && place.leaves != LEAVE_NOT && maintenance_id(context->view) != 0) {
		verdict_why(why, STEP_FAILED, "fail-over is suspended by ha-maintenance");
		r = -EPERM;
	}
	if (r == 0 && place.row->is_template) {
		verdict_why(why, STEP_FAILED, VM_IS_TEMPLATE, SHELL_WORD(place.row->name));
		r = -EBUSY;
	}
	if (r == 0)
		r = vm_startable(context, &place, why);
	if (r < 0)
		return r;
	say(out->told, sizeof out->told, "%s '%s' on %s", place.leaves == LEAVE_NOT ? "start" : "place and start", place.row->name,
	    place.node.name);
	placement_warn(context->view, place.row, place.node.id, out);
	if (leave_is_sure(place.leaves) && arguments_get(context->arguments, "without_state") == NULL &&
	    vm_pool_state_may_be_stale(context->view, place.row, place.row->node))
		say_more(out->told, sizeof out->told, STALE_STATE);
	r = vm_plan(&place, place.row->name, &place.row->uuid, out, why);
	if (r == 0 && !vm_locks_disks(context->view, &place, out)) {
		verdict_why(why, STEP_FAILED, "the combined names of its disks are too long");
		r = -ENAMETOOLONG;
	}
	if (r == 0 && vm_moves_whole(context->view, place.node.id) &&
	    (!plan_revised(context, out) || (leave_is_sure(place.leaves) && !vm_note_last_report(context, place.row, out)))) {
		verdict_why(why, STEP_FAILED, "its name is too long");
		r = -ENAMETOOLONG;
	}
	return r;
}

/* ---- the placement ---- */

static node_id goes_to(CONTEXT)
{
	return context->operation->targets[context->operation->target_count - 1];
}

/* Placed on `from`: now on `to`, if `proof` (NOT: none is needed) holds. False: it does not, it is on neither, or gone. */
static bool place_on(CONTEXT, node_id from, node_id to, node_id home, enum leave_proof proof, struct verb_changes *out,
                     struct step_why *why)
{
	static struct vm_kept kept; /* large, and used for the length of one call */
	char name[VM_NAME_MAX + 1] = "";
	struct vm_uuid uuid;
	uint64_t version;
	memo_get(context->memo, "name", name, sizeof name);
	if (vm_find(context->view, name, &kept, &version) && vm_memo_uuid(context, &uuid) && vm_uuid_equal(&uuid, &kept.row.uuid)) {
		if (kept.row.node == to)
			return true;
		bool there = kept.row.node == from || VIEW_WEAKENED(context->view, ENGINE_WEAK_PERMIT_ANY_STOPPED);
		if (there && proof != LEAVE_NOT &&
		    !leave_is_sure((proof == LEAVE_REPLICA ? leave_proof_to_start : leave_proof_of_vm)(context->view, &kept.row))) {
			verdict_why(why, STEP_FAILED, "its old host is back: try again");
			return false;
		}
		struct engine_member host;
		bool forward = to == goes_to(context), stays_armed = vm_armed(&kept.row) && view_level(context->view) >= VM_WANTED_LEVEL;
		if (there && proof != LEAVE_NOT && (!view_member_by_id(context->view, to, &host) || host.state == UNREACHABLE)) {
			verdict_why(why, STEP_FAILED, "its new host no longer answers");
			return false;
		}
		if (there && proof == LEAVE_REPLICA && !fast_begin_takeover(context->view, &kept.row, out))
			return false;
		if (out->more)
			return true;
		vm_row_move(context->view, &kept.row, to);
		kept.row.home = home == to ? 0 : home;
		/* It starts only under the new host's guard, so that host may die at any moment. The wait for a dead host stays over. */
		bool waits_anew = (stays_armed || kept.row.fast_armed) && proof != LEAVE_REPLICA &&
		                  (forward || leave_read(context->memo).proof == LEAVE_ASKED);
		if (stays_armed || (!forward && leave_read(context->memo).proof == LEAVE_WAITED))
			kept.row.armed = to;
		if (there && (!waits_anew || vm_note_new_host(context->view, &kept.row, out)) && vm_change(out, &kept.row, false, version))
			return true;
	}
	verdict_why(why, STEP_FAILED, "it was placed elsewhere meanwhile: essaim vm show %s", SHELL_WORD(name));
	return false;
}

/* Where `node restore` brings it back to. */
static node_id home_of(CONTEXT, const struct leave_note *note)
{
	if (step_argument(context, "evacuates") == NULL)
		return 0;
	return note->home != 0 ? note->home : note->from;
}

static bool has_left(const struct operation_row *row);

/* Before it is defined at its new host; and before its old one gets it back. */
static bool start_leg_rows(CONTEXT, struct verb_changes *out, struct step_why *why)
{
	const struct leave_note note = leave_read(context->memo);
	const struct operation_row *row = context->operation;
	if (note.proof == LEAVE_NOT || (note.proof == LEAVE_ASKED && !has_left(row)))
		return true;
	if (row->undoing && row->left) {
		verdict_why(why, STEP_FAILED, "it stays placed on its new host, where it may run");
		return false;
	}
	if (row->undoing)
		return place_on(context, goes_to(context), note.from, note.home, LEAVE_NOT, out, why);
	return place_on(context, note.from, goes_to(context), home_of(context, &note),
	                note.proof == LEAVE_ASKED ? LEAVE_NOT : note.proof, out, why);
}

static void add_warnings(CONTEXT, const struct leave_note *note, struct step_why *why)
{
	struct step_why ignored;
	const struct vm_row *row = vm_row_now(context, NULL, &ignored);
	if (row != NULL && vm_is_emulated(row->definition))
		verdict_why(why, STEP_OK, "warning: '%s' " VM_EMULATED_TEXT ": essaim doctor explain VM_EMULATED", row->name);
	if (row != NULL && leave_is_sure(note->proof) && step_argument(context, "without_state") == NULL &&
	    vm_pool_state_may_be_stale(context->view, row, note->from))
		say_more(why->text, sizeof why->text, STALE_STATE);
}

/* Nothing of it is left there: it belongs where it was. */
static bool placement_rows(CONTEXT, enum operation_state state, struct verb_changes *out, struct step_why *why)
{
	const struct leave_note note = leave_read(context->memo);
	if (state == OPERATION_DONE)
		add_warnings(context, &note, why);
	if (state == OPERATION_DONE || (state == OPERATION_FAILED && vm_node_was_lost(context)))
		return vm_want_rows(context, VM_WANTED_RUNNING, out);
	if (state != OPERATION_UNDONE || note.proof == LEAVE_NOT)
		return true;
	return place_on(context, goes_to(context), note.from, note.home, LEAVE_NOT, out, why);
}

static bool rows_start(CONTEXT, enum operation_state state, struct verb_changes *out, struct step_why *why)
{
	const struct leave_note note = leave_read(context->memo);
	const struct vm_row *row = note.proof == LEAVE_REPLICA ? vm_row_now(context, NULL, why) : NULL;
	if (row != NULL && state != OPERATION_DONE && vm_takeover_is_unclaimed(context, row))
		state = OPERATION_UNDONE;
	return placement_rows(context, state, out, why) && (row == NULL || fast_end_takeover(context->view, row, note.from, out));
}

/* ---- the steps ---- */

#define OLD 0
#define NEW 1
#define QUESTION(title, host, when, ask, judge) \
	{.name = title, .where = host, .check = when, .act = {ask, judge}, .repeatable = true, .harmless = true, .cancellable = true}
#define AWAIT_EDITS \
	{.name = "wait until its definition is recorded", .where = OLD, .check = vm_edits_are_recorded, .harmless = true, .cancellable = true, \
	 .timeout = RECORDED}
#define SHUT_DOWN \
	QUESTION("read its state on the old host", OLD, vm_is_asked, vm_show, vm_looked), \
	{.name = "ask the guest to shut down", .where = OLD, .check = vm_was_alive, .act = {vm_shutdown_for_restart, vm_was_asked}, \
	 .probe = {vm_show, vm_is_halted}, .undo = {vm_run_again, vm_runs_again}, .timeout = CHANGING}, \
	ASK_AGAIN(vm_obeyed, false), \
	ASK_AGAIN(vm_obeyed, false), \
	{.name = "wait until it is off", .where = OLD, .check = vm_obeyed, .harmless = true, .cancellable = true, .timeout = OBEYING}
#define TAKE_OUT(how) \
	{.name = "undefine it on the old host", .where = OLD, .check = vm_leaves, .act = {how, vm_forgotten}, \
	 .probe = {vm_show, vm_is_gone}, .undo = {vm_define_kept, vm_did}, .timeout = CHANGING}
#define MAY_RUN \
	{.name = "check that it may run here", .where = NEW, .check = vm_may_start, .harmless = true, .cancellable = true, .timeout = LOOKED_AT}
/* It stays defined: it belongs there. */
#define DEFINE_IF_MISSING(host) \
	{.name = "define it on its host", .where = host, .check = vm_was_missing, .act = {vm_define_kept, vm_did}, \
	 .probe = {vm_show, vm_is_made}, .harmless = true, .timeout = CHANGING}
/* A start is one command, as virsh's is. Only if libvirt turns out not to have the machine there are two more. */
#define START_OR_DEFINE \
	{.name = "start it", .where = NEW, .check = vm_stays, .act = {vm_start, vm_started}, .probe = {vm_show, vm_has_started}, \
	 .timeout = CHANGING}, \
	DEFINE_IF_MISSING(NEW), \
	{.name = "remove an earlier definition", .where = NEW, .check = vm_may_have_earlier, .act = {vm_forget, vm_forgotten}, \
	 .probe = {vm_show, vm_is_gone}, .harmless = true, .timeout = CHANGING}, \
	{.name = "define it on the new host", .where = NEW, .check = vm_arrives, .act = {vm_define_anew, vm_defined_anew}, \
	 .probe = {vm_show, vm_is_made}, .undo = {vm_forget, vm_forgotten}, .timeout = CHANGING}
#define START_DEFINED \
	{.name = "start it with the new definition", .where = NEW, .check = vm_is_new, .act = {vm_start, vm_did}, \
	 .probe = {vm_show, vm_has_started}, .timeout = CHANGING}, \
	{.name = "resume the guest", .where = NEW, .check = vm_was_held, .act = {vm_resume, vm_did}, \
	 .probe = {vm_show, vm_has_resumed}, .timeout = CHANGING}

/* For operations that were planned below level 5. Their number and order must not change. */
static const struct verb_step start_steps[] = {
	QUESTION("check that it can run on the new host", NEW, vm_will_arrive, vm_accepted, vm_did),
	SHUT_DOWN,
	TAKE_OUT(vm_forget),
	MAY_RUN,
	START_OR_DEFINE,
	START_DEFINED,
};

/* The state is copied before the placement changes, so a move that is given up never leaves it placed without its state. */
static const struct verb_step revised_steps[] = {
	/* The hooks run where the first step does. */
	{.name = "contact the new host", .where = NEW, .harmless = true, .cancellable = true},
	QUESTION("check that it can leave its host", OLD, vm_leaves, vm_describe, vm_judge_departure),
	DEFINE_IF_MISSING(OLD),
	QUESTION("check that it can leave its host", OLD, vm_was_missing, vm_describe, vm_judge_defined_departure),
	AWAIT_EDITS,
	QUESTION("check that it can run on the new host", NEW, vm_will_arrive, vm_accepted, vm_judge_arrival),
	SHUT_DOWN,
	QUESTION("check that it can still leave its host", OLD, vm_is_asked, vm_describe, vm_judge_defined_departure),
	AWAIT_EDITS,
	{.name = "copy its UEFI variables and TPM state", .where = NEW, .check = vm_has_state, .act = {vm_import_state, vm_did},
	 .repeatable = true, .harmless = true, .cancellable = true, .timeout = CHANGING},
	DEACTIVATE_VOLUMES(OLD),
	TAKE_OUT(vm_release),
	MAY_RUN,
	ACTIVATE_VOLUMES(NEW),
	ATTACH_STATE(NEW),
	START_OR_DEFINE,
	QUESTION("check that it has the same disks here", NEW, vm_arrival_is_unchecked, vm_check_arrival, vm_judge_arrival),
	START_DEFINED,
};

/* Are the operation's remaining steps (the hooks come first) all at its new host? */
static bool has_left(const struct operation_row *row)
{
	const struct verb *verb = operation_is_revised(row) ? verb_vm_start.revised : &verb_vm_start;
	for (size_t i = row->step > 0 ? row->step - 1 : 0; i < verb->step_count; i++) {
		if (verb->steps[i].where == OLD)
			return false;
	}
	return true;
}

/* The machine is placed and wanted there whatever becomes of the operation, and starting it again changes nothing. */
static bool restarts_in_place(const struct operation_row *row)
{
	return (strcmp(row->who, VM_BY_HOST) == 0 || vm_boot_asked(row->who)) && leave_read(row->memo).proof == LEAVE_NOT;
}

static const struct verb_argument start_arguments[] = {
	VM_MANY_ARGUMENTS,
	{"on", ARGUMENT_NODE, false, "place it there first; else where it is placed"},
	{"anywhere", ARGUMENT_FLAG, false, "place it on the node that can take it best"},
	{"shutdown", ARGUMENT_FLAG, false, "to place it elsewhere, shut it down first if it runs"},
	{"evacuates", ARGUMENT_FLAG, false, "`node restore` of the node that it leaves brings it back"},
	{"without_state", ARGUMENT_FLAG, false, "its old host is dead: start it without the UEFI variables and TPM state there"},
	{"if_wanted", ARGUMENT_FLAG, false, "only if it has ha = restart and was not stopped"},
};

#define LIST(field, list) .field##s = list, .field##_count = sizeof list / sizeof list[0]

static const struct verb revised_start = {
	.noun = "vm", .verb = "start", LIST(step, revised_steps), .rows = rows_start, .leg_rows = start_leg_rows,
	.silence = vm_silence, .outranks_dead = true, .declinable = true, .needs_no_journal = restarts_in_place,
};

const struct verb verb_vm_start = {
	.revised = &revised_start, .preflight = vm_preflight_start,
	.noun = "vm", .verb = "start", .help = "start a virtual machine where it is placed, or place it elsewhere",
	LIST(argument, start_arguments), LIST(step, start_steps), .plan = plan_start, .rows = rows_start, .leg_rows = start_leg_rows,
	.silence = vm_silence, .outranks_dead = true, .declinable = true, .needs_no_journal = restarts_in_place,
};
