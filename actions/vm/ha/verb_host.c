/*
 * verb_host.c: `node declare-dead`, and its end, `node back`.
 *
 *     nobody hears it, and somebody types its name, or a fence's command proves that it is off
 *       --> the row says dead: its machines may be started elsewhere (vm_leave.h)
 *     it is heard again, and has the row in its own ledger --> it asks to be taken back --> no row
 *
 * Invariants
 *   1. Between the two it is given no machine (host_takes), and libvirt's hook there starts none (node/upkeep/vm_permit.h).
 *   2. It is not taken back while a machine is being placed elsewhere for that reason.
 *   3. A proof is of the host's life before: if the master has heard of a later one by the time that it is to be committed, or
 *      is another, machines may run there again, and nothing is declared.
 */
#include <errno.h>
#include <string.h>

#include "proto/records/facts.h"
#include "actions/vm/ha/host_rows.h"
#include "actions/programs.h"
#include "actions/vm/rekeyed_rows.h"
#include "proto/text/text.h"
#include "actions/verbs.h"
#include "actions/view_names.h"
#include "actions/vm/migration/vm_leave.h"
#include "actions/vm/vm_rows.h"

#define UNDER_WAY (5 * SECOND) /* what a dead node said last may take so long to come round */
#define UNHEARD (30 * SECOND)
#define HEARD_LATELY (60 * SECOND) /* An older report does not show that its node still lives. */
#define FENCING (2 * 60 * SECOND)

static const char *given(const struct plan_context *context, const char *name)
{
	return arguments_get(context->arguments, name);
}

/* How long ago something new of it reached this node, by whomever; -1: never. */
static duration heard_of(const struct engine_view *view, node_id node)
{
	static const char *const keys[] = {FACT_KEY_USAGE, FACT_KEY_CLOCK, FACT_KEY_HOST, "vm"};
	duration latest = -1;
	struct fact_view fact;
	for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
		if (view->fact(view->context, node, text_bytes(keys[i]), &fact) && (latest < 0 || fact.age < latest))
			latest = fact.age;
	}
	return latest;
}

static int surely_silent(const struct engine_view *view, const struct engine_member *node, struct step_why *why)
{
	duration heard = heard_of(view, node->id);
	bool unheard = node->state == REACHABILITY_UNKNOWN; /* since the master's daemon began: that may be a moment ago */
	if (unheard && node->since < UNHEARD)
		verdict_why(why, STEP_FAILED, "the master has just started, and has not heard from '%s' yet: try again in half a minute", node->name);
	else if (!unheard && node->state != UNREACHABLE)
		verdict_why(why, STEP_FAILED, "'%s' answers, so it is not dead; to move its machines: essaim node evacuate %s", node->name,
		            node->name);
	else if (heard >= 0 && heard < HEARD_LATELY && heard + UNDER_WAY < node->since)
		verdict_why(why, STEP_FAILED, "the master cannot reach '%s', but other members can: it was heard %lld s ago: essaim node show %s", node->name,
		            (long long)(heard / SECOND), node->name);
	else
		return 0;
	return -EBUSY;
}

/* One that was removed from the cluster has no name any more; where machines are still placed, its id is told. */
static bool is_left_behind(const struct engine_view *view, const char *id, struct engine_member *out)
{
	static struct vm_kept kept; /* large, and used for the length of one call */
	node_id node;
	if (!node_id_parse(id, &node) || view_member_by_id(view, node, out))
		return false;
	*out = (struct engine_member){.id = node};
	for (uint32_t cursor = 0; vm_next(view, &cursor, &kept);) {
		if (kept.row.node == node)
			return true;
	}
	return false;
}

static int plan_declare(const struct plan_context *context, struct operation_plan *out, struct step_why *why)
{
	const char *name = given(context, "name"), *confirm = given(context, "confirm");
	bool fences = given(context, "fence") != NULL;
	struct engine_member node;
	char id[17], life[24], lock[NAME_MAX_SIZE + 8];
	bool member = view_member_by_name(context->view, name, &node);
	if (!member && (fences || !is_left_behind(context->view, name, &node)))
		return refuse_unknown_node(context->view, name, why);
	int r = member ? surely_silent(context->view, &node, why) : rekeyed_refuse(context->view, node.id, why);
	if (r < 0)
		return r;
	if (!fences && (confirm == NULL || strcmp(confirm, name) != 0)) {
		verdict_why(why, STEP_FAILED, "confirm that the node is powered off by repeating its name: --confirm %s", name);
		return -EPERM;
	}
	out->target_count = 1;
	out->targets[0] = context->from;
	node_id_format(node.id, id);
	say(life, sizeof life, "%llu", (unsigned long long)node.incarnation);
	say(lock, sizeof lock, "host %s", name);
	say(out->subject, sizeof out->subject, "%s", name);
	say(out->told, sizeof out->told, "declare %s dead%s: its machines may then be started elsewhere", name,
	    fences ? ", once the fence has powered it off" : "");
	return locks_add(&out->locks, false, lock) && memo_set(out->memo, "host", id) && memo_set(out->memo, "life", life) ? 0 : -ENOSPC;
}

/* ---- the fence ---- */

static enum step_verdict is_fenced(const struct step_context *context, struct step_why *why)
{
	return step_argument(context, "fence") == NULL ? STEP_SKIP : STEP_OK;
}

/* run.d/FENCE run FENCE NAME ADDRESS... */
static void fence_words(const char *fence, const struct member_view *host, struct command_line *out)
{
	char address[ADDRESS_TEXT_SIZE];
	command_word(out, "run");
	command_word(out, "%s", fence);
	command_word(out, "%s", host->name);
	address_format(&host->address, address);
	command_word(out, "%s", address);
	for (uint32_t i = 0; i < host->path_count; i++) {
		bool known = address_equal(&host->paths[i].remote, &host->address);
		for (uint32_t k = 0; k < i; k++)
			known = known || address_equal(&host->paths[i].remote, &host->paths[k].remote);
		address_format(&host->paths[i].remote, address);
		if (!known)
			command_word(out, "%s", address);
	}
}

static bool build_fence(const struct step_context *context, struct command_line *out, struct step_why *why)
{
	const struct engine_view *view = context->view;
	struct engine_member node;
	struct member_view host;
	const char *fence = NULL;
	out->program = PROGRAM_HOOK;
	if (!view_member_by_name(view, step_argument(context, "name"), &node))
		verdict_why(why, STEP_FAILED, "the node is no longer a member");
	else if (view->fence == NULL || (fence = view->fence(view->context, node.id, &host)) == NULL)
		verdict_why(why, STEP_FAILED, "this node has no fence: set 'fence' in [node] of its essaim.conf; see essaimd(8)");
	else
		fence_words(fence, &host, out);
	return fence != NULL;
}

static enum step_verdict judge_fence(const struct step_context *context, const struct command_result *result, struct step_why *why)
{
	int size = (int)(result->err.size < 300 ? result->err.size : 300);
	while (size > 0 && result->err.data[size - 1] == '\n')
		size--;
	if (result->end == COMMAND_EXITED && result->code == 0)
		return STEP_OK;
	return verdict_why(why, STEP_FAILED, "the fence failed (exit code %d), so the node may still be running%s%.*s", result->code, size > 0 ? ": " : "", size,
	                   size > 0 ? (const char *)result->err.data : "");
}

static bool still_holds(const struct step_context *context, node_id host, struct step_why *why)
{
	struct engine_member node;
	char life[24], noted[24] = "";
	if (!view_member_by_id(context->view, host, &node)) /* lost in a seizure: never heard again */
		node = (struct engine_member){.id = host, .state = UNREACHABLE};
	bool answers = node.state != UNREACHABLE && node.state != REACHABILITY_UNKNOWN;
	say(life, sizeof life, "%llu", (unsigned long long)node.incarnation);
	memo_get(context->memo, "life", noted, sizeof noted);
	if (strcmp(life, noted) != 0 || (answers && step_argument(context, "fence") == NULL))
		verdict_why(why, STEP_FAILED, "the node is back and may be running its machines again: essaim node list");
	else if (context->epoch != context->operation->epoch)
		verdict_why(why, STEP_FAILED, "the master has changed, and the new one cannot tell whether the node was back meanwhile: try again");
	else
		return true;
	return false;
}

static bool rows_declare(const struct step_context *context, enum operation_state state, struct verb_changes *out, struct step_why *why)
{
	struct host_row row;
	uint64_t version;
	char id[17];
	node_id node;
	if (state != OPERATION_DONE || !memo_get(context->memo, "host", id, sizeof id) || !node_id_parse(id, &node))
		return true;
	if (!still_holds(context, node, why))
		return false;
	host_find(context->view, node, &row, &version);
	row.fenced = row.fenced || step_argument(context, "fence") != NULL;
	row.dead = true;
	row.dead_wall = context->now_wall;
	return host_change(out, &row, version);
}

/* The declaration cannot be committed any more (still_holds), and its lock must not hold up the next one. */
static enum silence_action declare_silence(const struct step_context *context, node_id node, struct step_why *why)
{
	struct engine_member member;
	bool silent = view_member_by_id(context->view, node, &member) && member.state == UNREACHABLE;
	verdict_why(why, STEP_FAILED, "the master has changed, or the node that runs this operation does not answer: try again");
	return silent || context->epoch != context->operation->epoch ? SILENCE_FAIL : SILENCE_WAIT;
}

static const struct verb_step declare_steps[] = {
	{.name = "fence the node", .check = is_fenced, .act = {build_fence, judge_fence}, .timeout = FENCING, .cancellable = true,
	 .repeatable = true, .harmless = true},
};

/* ---- back ---- */

/* Is a machine being placed elsewhere because that host is dead? */
static bool is_being_left(const struct engine_view *view, node_id host)
{
	struct registry_row row;
	for (uint32_t cursor = 0; view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);) {
		struct leave_note note = leave_read(row.operation->memo);
		if (note.proof != LEAVE_NOT && note.proof != LEAVE_ASKED && note.from == host)
			return true;
	}
	return false;
}

/* Asked by that node itself: which row it has seen shows that its ledger knows all that was decided before. */
static int plan_back(const struct plan_context *context, struct operation_plan *out, struct step_why *why)
{
	struct engine_member node;
	struct host_row row;
	uint64_t version;
	char seen[24];
	host_find(context->view, context->from, &row, &version);
	say(seen, sizeof seen, "%llu", (unsigned long long)version);
	if (!row.dead || strcmp(seen, given(context, "seen")) != 0 || !view_member_by_id(context->view, context->from, &node)) {
		verdict_why(why, STEP_FAILED, "the node is not declared dead, or was declared dead again");
		return -ENOENT;
	}
	if (is_being_left(context->view, context->from)) {
		verdict_why(why, STEP_FAILED, "its machines are being started elsewhere: try again in a moment");
		return -EBUSY;
	}
	say(out->subject, sizeof out->subject, "%s", node.name);
	return 0;
}

static bool rows_back(const struct step_context *context, enum operation_state state, struct verb_changes *out, struct step_why *why)
{
	struct host_row row;
	uint64_t version;
	host_find(context->view, context->operation->from, &row, &version);
	row.dead = row.fenced = false;
	row.dead_wall = 0;
	return host_change(out, &row, version);
}

/* ---- the verbs ---- */

static const struct verb_argument declare_arguments[] = {
	{"name", ARGUMENT_TEXT, true, "the node; of one that was removed its id"},
	{"confirm", ARGUMENT_TEXT, false, "its name again"},
	{"fence", ARGUMENT_FLAG, false, "have this node's fence switch it off first"},
};
static const struct verb_argument back_arguments[] = {{"seen", ARGUMENT_TEXT, true, "version of the row that declares it dead"}};

#define LIST(field, list) .field##s = list, .field##_count = sizeof list / sizeof list[0]

const struct verb verb_node_declare_dead = {
	.noun = "node", .verb = "declare-dead", .help = "say that a node is off, so that its machines may be started elsewhere",
	LIST(argument, declare_arguments), LIST(step, declare_steps), .plan = plan_declare, .rows = rows_declare, .silence = declare_silence,
};
const struct verb verb_node_back = {
	.noun = "node", .verb = "back", .help = "a node that was declared dead is there again",
	LIST(argument, back_arguments), .plan = plan_back, .rows = rows_back,
};
