/*
 * engine_master.c: open operations go on: each turn looks at every slot and does what its row, its
 * wishes and the last report ask for. All that counts is committed; the rest is asked again.
 */
#include <assert.h>
#include <string.h>

#include "actions/engine/engine_inside.h"

/* ---- changes of a row ---- */

static bool may_propose(const struct engine *e, const struct slot *slot)
{
	return slot->version && !slot->proposal && slot->propose_at <= e->now.boot;
}

/* Proposes e->row in place of the slot's, and e->changes with it. */
static void propose_with(struct engine *e, struct slot *slot)
{
	struct registry_transaction t;
	struct proposal *p = proposal_begin(e, PROPOSE_CHANGE, &t);
	if (!p)
		return;
	p->slot = (uint32_t)(slot - e->slots);
	change_operation(e, &t, e->changes.more ? &slot->row : &e->row, slot->version);
	change_others(e, &t, &e->changes);
	proposal_send(e, p, &t);
	slot->proposal = p->number;
}

static void clear_changes(struct engine *e)
{
	e->changes.count = e->changes.used = 0;
	e->changes.more = false;
}

static void propose_change(struct engine *e, struct slot *slot)
{
	clear_changes(e);
	propose_with(e, slot);
}

/* What changes with the beginning of the next leg of e->row; false: it may not begin. */
static bool leg_changes(struct engine *e, const struct slot *slot, struct step_why *why)
{
	struct operation_row *row = &e->row;
	struct step_context context = {e->settings.view, row, e->settings.self, e->now.wall, row->memo, 0, e->epoch, 0};
	why->text[0] = '\0';
	clear_changes(e);
	return !slot->verb->leg_rows || slot->verb->leg_rows(&context, &e->changes, why);
}

/* What the verb's rows do not allow any more: has it left anything anywhere? */
static enum operation_state disallowed(const struct verb *verb)
{
	for (uint32_t i = 0; i < verb->step_count; i++) {
		if (!verb->steps[i].harmless)
			return OPERATION_UNKNOWN;
	}
	return OPERATION_UNDONE;
}

enum refusal_cause master_first_cause(const struct engine *e, const struct slot *slot)
{
	if (view_level(e->settings.view) < CAUSE_LEVEL)
		return CAUSE_OTHER;
	return slot->row.cause != CAUSE_OTHER ? slot->row.cause : slot->report.cause;
}

/* Ends it: the row goes, the audit row says how, and the verb's own rows change with them. */
static void propose_end(struct engine *e, struct slot *slot, enum operation_state state,
                        const char *memo, const char *text)
{
	struct operation_row *row = &e->row;
	*row = slot->row;
	if (memo)
		memcpy(row->memo, memo, sizeof(row->memo));
	struct step_context context = {e->settings.view, row, e->settings.self, e->now.wall, row->memo, 0, e->epoch, 0};
	struct step_why why = {""};
	clear_changes(e);
	if (slot->verb && slot->verb->rows &&
	    !slot->verb->rows(&context, state, &e->changes, &why)) {
		state = disallowed(slot->verb);
		clear_changes(e);
	}
	if (e->changes.more) {
		propose_with(e, slot);
		return;
	}
	struct registry_transaction t;
	struct proposal *p = proposal_begin(e, PROPOSE_END, &t);
	if (!p)
		return;
	p->slot = (uint32_t)(slot - e->slots);
	struct audit_row audit = audit_of(row);
	audit.state = state;
	audit.cause = state == OPERATION_DONE ? CAUSE_OTHER : master_first_cause(e, slot);
	audit.ended_wall = e->now.wall > 0 ? e->now.wall : 1;
	say(audit.text, sizeof(audit.text), "%s", text);
	say_more(audit.text, sizeof(audit.text), why.text);
	uint8_t name[OPERATION_NAME_SIZE];
	operation_name(&row->id, name);
	change_drop(e, &t, REGISTRY_OPERATION, (struct bytes){name, sizeof(name)}, slot->version);
	change_audit(e, &t, &audit, false);
	if (row->blob_size)
		change_drop(e, &t, REGISTRY_BLOB, (struct bytes){name, sizeof(name)}, REGISTRY_ANY);
	change_others(e, &t, &e->changes);
	proposal_send(e, p, &t);
	slot->proposal = p->number;
	output_trace(e, ENGINE_RULE_ENDED, row->number, 0, (int64_t)state,
	             operation_state_name(state));
}

void master_propose_row(struct engine *e, struct slot *slot)
{
	propose_change(e, slot);
}

void master_propose_end(struct engine *e, struct slot *slot, enum operation_state state, const char *text)
{
	propose_end(e, slot, state, NULL, text);
}

static void end_from_row(struct engine *e, struct slot *slot, enum operation_state state,
                         const char *more)
{
	char text[OPERATION_TEXT_MAX + 1];
	memcpy(text, slot->row.text, sizeof(text));
	say_more(text, sizeof(text), more);
	propose_end(e, slot, state, NULL, text);
}

static void begin(struct engine *e, struct slot *slot)
{
	if (slot->propose_at > e->now.boot)
		e->queue_dirty = true; /* look again after the pause */
	if (!may_propose(e, slot) || slot->abandon)
		return;
	struct engine_member member;
	for (uint32_t i = 0; i < slot->row.target_count; i++) {
		if (view_member_by_id(e->settings.view, slot->row.targets[i], &member))
			continue;
		end_from_row(e, slot, OPERATION_UNDONE,
		             "its node was removed before it could begin");
		return;
	}
	if (!slot->verb)
		return; /* only a master that knows the verb can write the rows of its first leg */
	struct step_why why = {""};
	enum engine_result checked = check_queued(e, slot, &why);
	if (checked == ENGINE_CHECKING) {
		e->queue_dirty = true;
		due_at(e, e->now.boot + CHECK_AGAIN);
		return;
	}
	e->row = slot->row;
	e->row.state = OPERATION_RUNNING;
	e->row.started_wall = e->now.wall;
	if (checked != ENGINE_DONE || !leg_changes(e, slot, &why)) {
		slot->report.cause = why.cause; /* No node has reported yet. */
		end_from_row(e, slot, OPERATION_UNDONE, why.text);
		return;
	}
	propose_with(e, slot);
	output_trace(e, ENGINE_RULE_BEGINS, slot->row.number, 0, 0, NULL);
}

/* ---- reports become rows ---- */

/* Ends it with the memo of the last report. */
static void end_from_report(struct engine *e, struct slot *slot, enum operation_state state)
{
	char text[OPERATION_TEXT_MAX + 1] = "";
	if (slot->verb->level || state != OPERATION_DONE)
		memcpy(text, slot->row.text, sizeof(text));
	if (slot->row.state == OPERATION_CANCELLING && memo_is_committed(slot->report.memo))
		say_more(text, sizeof(text), "it was too late to stop");
	say_more(text, sizeof(text), slot->report.text);
	propose_end(e, slot, state, slot->report.memo, text);
}

static void forward_done(struct engine *e, struct slot *slot, const struct leg *leg)
{
	const struct engine_report *report = &slot->report;
	if (leg->to == verb_step_count(slot->verb)) {
		end_from_report(e, slot, OPERATION_DONE);
		return;
	}
	e->row = slot->row;
	e->row.step = leg->to;
	e->row.undoing = slot->row.state == OPERATION_CANCELLING && !memo_is_committed(report->memo);
	if (slot->verb->level)
		say_more(e->row.text, sizeof(e->row.text), report->text);
	memcpy(e->row.memo, report->memo, sizeof(e->row.memo));
	struct step_why why = {""};
	if (!e->row.undoing && leg_changes(e, slot, &why)) {
		propose_with(e, slot);
	} else if (memo_is_committed(report->memo)) {
		propose_end(e, slot, OPERATION_FAILED, report->memo, why.text);
	} else {
		e->row.undoing = true;
		slot->report.cause = why.cause;
		e->row.cause = master_first_cause(e, slot);
		say_more(e->row.text, sizeof(e->row.text), why.text);
		propose_change(e, slot);
	}
	output_trace(e, ENGINE_RULE_LEG_DONE, slot->row.number, slot->row.targets[leg->where], 0,
	             NULL);
}

/* Below that step: the first of those legs in which nothing has to be undone; nobody is asked to do nothing. */
static uint32_t nothing_below(const struct verb *verb, struct operation_row *row)
{
	while (row->step > 0) {
		struct leg leg = leg_of(verb, row);
		for (uint32_t i = leg.from; i < leg.to; i++) {
			const struct verb_step *step = step_at(verb, i);
			if (!step->harmless && step->act.build)
				return row->step;
		}
		row->step = leg.from;
	}
	return 0;
}

/* A leg is undone (or left as it is): the ones before it are next. */
static void gone_back(struct engine *e, struct slot *slot, const struct leg *leg)
{
	const struct engine_report *report = &slot->report;
	if (memo_is_committed(report->memo)) {
		end_from_report(e, slot, OPERATION_FAILED);
		return;
	}
	e->row = slot->row;
	say_more(e->row.text, sizeof(e->row.text), report->text);
	if (slot->verb->level)
		memcpy(e->row.memo, report->memo, sizeof(e->row.memo));
	e->row.cause = master_first_cause(e, slot);
	e->row.left = e->row.left || report->state == LEG_FAILED;
	e->row.undoing = true;
	e->row.step = leg->from;
	if (nothing_below(slot->verb, &e->row) == 0 || ENGINE_WEAKENED(e, ENGINE_WEAK_UNDO)) {
		char text[OPERATION_TEXT_MAX + 1];
		memcpy(text, e->row.text, sizeof(text));
		propose_end(e, slot, e->row.left ? OPERATION_FAILED : OPERATION_UNDONE,
		            report->memo, text);
		return;
	}
	struct step_why why;
	if (!leg_changes(e, slot, &why)) {
		char text[OPERATION_TEXT_MAX + 1];
		memcpy(text, e->row.text, sizeof(text));
		say_more(text, sizeof(text), why.text);
		propose_end(e, slot, OPERATION_FAILED, report->memo, text);
		return;
	}
	output_trace(e, ENGINE_RULE_GOES_BACK, slot->row.number, 0, 0, e->row.text);
	propose_with(e, slot);
}

/* True: the report decided something, which is proposed. */
static bool report_decides(struct engine *e, struct slot *slot, const struct leg *leg)
{
	const struct engine_report *report = &slot->report;
	if (!slot->reported || report->from != leg->from || report->to != leg->to ||
	    report->undoing != leg->undoing)
		return false;
	/* Another verb has taken the operation past its point of no return, and the node did not know. */
	if (memo_is_committed(slot->row.memo) && !memo_is_committed(report->memo))
		memcpy(slot->report.memo, slot->row.memo, sizeof(slot->report.memo));
	switch (report->state) {
	case LEG_NONE:
	case LEG_WAITING:
	case LEG_RUNNING:
	case LEG_OLD_EPOCH:
		return false;
	case LEG_DONE:
		if (leg->undoing)
			gone_back(e, slot, leg);
		else
			forward_done(e, slot, leg);
		return true;
	case LEG_UNDONE:
	case LEG_FAILED:
		gone_back(e, slot, leg);
		return true;
	case LEG_UNKNOWN:
		if (slot->verb->level)
			end_from_report(e, slot, OPERATION_UNKNOWN);
		else
			end_from_row(e, slot, OPERATION_UNKNOWN, report->text);
		return true;
	}
	return false;
}

void master_report(struct engine *e, node_id from, const struct engine_report *report)
{
	struct slot *slot = slot_by_id(e, &report->id);
	if (!slot || !slot->version || !slot->verb)
		return;
	struct leg leg = leg_of(slot->verb, &slot->row);
	if (from != slot->row.targets[leg.where] || report->from != leg.from ||
	    report->to != leg.to || report->undoing != leg.undoing)
		return; /* of a leg that is over, or of nobody we asked */
	if (report->state == LEG_WAITING && report->cancelled && leg_is_declinable(slot->verb, leg.from) && !slot->cancel && !slot->abandon) {
		slot->cancel = true;
		struct engine_member member = {.name = "its node"};
		view_member_by_id(e->settings.view, from, &member);
		say(slot->wish, sizeof(slot->wish), "%s cannot write to its data folder: essaim doctor", member.name);
	}
	slot->report = *report;
	slot->reported = true;
	slot->unanswered_since = 0;
	/* A long step reports all the time, and must still hear of a cancel whose dispatch was lost. */
	if (!slot->verb->level || report->progress.state == slot->row.state)
		slot->dispatch_at = e->now.boot + RESEND;
	for (uint32_t i = 0; i < e->settings.watchers_max && e->watcher_count; i++) {
		if (e->watchers[i].used && e->watchers[i].number == slot->row.number)
			e->watchers[i].tell_at = e->now.boot;
	}
}

/* ---- the turn ---- */

/* One that was declared dead goes on with nothing before it is taken back: by its row its machines may run elsewhere. */
static bool is_declared_dead(const struct engine *e, node_id node)
{
	return view_is_declared_dead(e->settings.view, node);
}

static void dispatch(struct engine *e, struct slot *slot, const struct leg *leg)
{
	if (slot->dispatch_at > e->now.boot || !output_room(e, TURN_EFFECTS, TURN_BYTES))
		return;
	node_id node = slot->row.targets[leg->where];
	if (is_declared_dead(e, node)) {
		if (locks_delay_other_nodes(e, slot, node)) /* such as that of a shared volume group */
			master_abandon_if_dead(e, slot);
		slot->dispatch_at = e->now.boot + RESEND;
		return;
	}
	struct engine_message *m = &e->message;
	memset(m, 0, sizeof(*m));
	m->kind = ENGINE_MESSAGE_DISPATCH;
	m->epoch = e->epoch;
	m->dispatch.from = leg->from;
	m->dispatch.to = leg->to;
	m->dispatch.version = slot->version;
	m->dispatch.operation = slot->row;
	output_send(e, slot->row.targets[leg->where], m);
	if (slot->unanswered_since == 0)
		slot->unanswered_since = e->now.boot;
	slot->dispatch_at = e->now.boot + RESEND;
	output_trace(e, ENGINE_RULE_DISPATCHED, slot->row.number, slot->row.targets[leg->where],
	             leg->from, NULL);
}

static bool past_deadline(const struct engine *e, const struct slot *slot)
{
	return e->now.wall >= slot->row.deadline_wall;
}

static void due_at_deadline(struct engine *e, const struct slot *slot)
{
	duration left = slot->row.deadline_wall - e->now.wall;
	due_at(e,
	       e->now.boot + (left < 10 * SECOND ? left : 10 * SECOND)); /* wall clocks are set */
}

static void cancel(struct engine *e, struct slot *slot, const char *reason, enum refusal_cause cause)
{
	e->row = slot->row;
	e->row.state = OPERATION_CANCELLING;
	e->row.cause = cause;
	if (slot->verb->workflow) /* its text is a list of reasons */
		say(e->row.text, sizeof(e->row.text), "%s\n%s", slot->row.text, reason);
	else
		say_more(e->row.text, sizeof(e->row.text), reason);
	output_trace(e, ENGINE_RULE_CANCELLING, slot->row.number, 0, 0, e->row.text);
	propose_change(e, slot);
}

static bool target_gone(struct engine *e, struct slot *slot, const struct leg *leg)
{
	struct engine_member member;
	if (!slot->look)
		return false;
	slot->look = false;
	if (view_member_by_id(e->settings.view, slot->row.targets[leg->where], &member))
		return false;
	slot->look = true; /* until that is committed */
	char text[160];
	say(text, sizeof(text),
	    "its node was removed from the cluster at step %u: the outcome is unknown",
	    slot->row.step);
	output_trace(e, ENGINE_RULE_TARGET_GONE, slot->row.number, slot->row.targets[leg->where], 0,
	             NULL);
	end_from_row(e, slot, OPERATION_UNKNOWN, text);
	return true;
}

static void consider_queued(struct engine *e, struct slot *slot)
{
	if (slot->cancel || slot->abandon)
		end_from_row(e, slot, OPERATION_UNDONE, slot->wish);
	else if (past_deadline(e, slot))
		end_from_row(e, slot, OPERATION_UNDONE,
		             "its deadline passed before it could begin");
	else
		due_at_deadline(e, slot);
}

static void give_up(struct engine *e, struct slot *slot)
{
	char text[sizeof(slot->wish) + 80];
	say(text, sizeof(text), "%s: the outcome of its last step is unknown", slot->wish);
	end_from_row(e, slot, OPERATION_UNKNOWN, text);
}

bool master_may_abandon(const struct slot *slot, struct step_why *why)
{
	return !slot->verb || !slot->verb->may_abandon || slot->verb->may_abandon(&slot->row, why);
}

void master_abandon_if_dead(struct engine *e, struct slot *slot)
{
	if (!slot->version || !slot->verb || slot->verb->silence ||
	    !is_declared_dead(e, slot->row.targets[leg_of(slot->verb, &slot->row).where]))
		return;
	slot->abandon = true;
	say(slot->wish, sizeof(slot->wish), "abandoned because its node is dead and another operation needs its lock");
}

/* True: the verb does not wait for this leg's node, and its decision takes the place of a report. */
static bool silence_decides(struct engine *e, struct slot *slot, const struct leg *leg)
{
	if (!slot->verb->silence || slot->dispatch_at > e->now.boot)
		return false;
	struct engine_report report = {.from = leg->from, .to = leg->to, .undoing = leg->undoing};
	struct step_context context = {e->settings.view, &slot->row, e->settings.self, e->now.wall, report.memo, 0, e->epoch, 0};
	struct step_why why = {""};
	memcpy(report.memo, slot->row.memo, sizeof(report.memo));
	context.unanswered = slot->unanswered_since != 0 ? e->now.boot - slot->unanswered_since : 0;
	enum silence_action action = slot->verb->silence(&context, slot->row.targets[leg->where], &why);
	if (action == SILENCE_WAIT)
		return false;
	report.state = action == SILENCE_SKIP ? LEG_DONE : action == SILENCE_UNDO ? LEG_UNDONE : LEG_FAILED;
	if (!strstr(slot->row.text, why.text))
		memcpy(report.text, why.text, sizeof(report.text));
	slot->report = report;
	slot->reported = true;
	report_decides(e, slot, leg);
	slot->unanswered_since = 0;
	slot->reported = false; /* if the proposal fails, the verb is asked again */
	return true;
}

static bool must_cancel(struct engine *e, struct slot *slot, struct step_why *why)
{
	struct engine_report *report = &slot->report;
	uint32_t present = report->progress.step;
	if (slot->row.state != OPERATION_RUNNING || slot->watch_at > e->now.boot || !slot->reported ||
	    report->progress.undoing || present > slot->verb->step_count ||
	    !step_at(slot->verb, present)->cancellable || memo_is_committed(report->memo))
		return false;
	slot->watch_at = e->now.boot + SECOND;
	struct step_context context = {e->settings.view, &slot->row, e->settings.self, e->now.wall, report->memo, 0, e->epoch, 0};
	for (uint32_t i = 0; i < present; i++) {
		const struct verb_step *step = step_at(slot->verb, i);
		if (step->must_cancel && step->must_cancel(&context, why))
			return true;
	}
	return false;
}

static void consider_running(struct engine *e, struct slot *slot)
{
	struct leg leg = leg_of(slot->verb, &slot->row);
	struct step_why why;
	if (slot->abandon && master_may_abandon(slot, &why)) {
		give_up(e, slot);
		return;
	}
	if (!slot->verb->workflow &&
	    (target_gone(e, slot, &leg) || report_decides(e, slot, &leg) || silence_decides(e, slot, &leg)))
		return;
	bool stops = (slot->cancel || past_deadline(e, slot)) && !slot->row.undoing;
	if (slot->row.state == OPERATION_RUNNING && stops) {
		cancel(e, slot, slot->cancel ? slot->wish : "its deadline passed", slot->row.cause);
		return;
	}
	if (must_cancel(e, slot, &why)) {
		slot->report.cause = why.cause;
		cancel(e, slot, why.text, master_first_cause(e, slot));
		return;
	}
	if (slot->verb->workflow) {
		workflow_turn(e, slot);
	} else {
		dispatch(e, slot, &leg);
		due_at(e, slot->dispatch_at);
	}
	if (slot->row.state == OPERATION_RUNNING && !past_deadline(e, slot)) /* an undo may outlast it */
		due_at_deadline(e, slot);
}

static void consider(struct engine *e, struct slot *slot)
{
	if (!may_propose(e, slot)) {
		if (slot->version && slot->row.state == OPERATION_QUEUED && slot->verb &&
		    ENGINE_WEAKENED(e, ENGINE_WEAK_COMMIT)) {
			struct leg leg = leg_of(slot->verb, &slot->row);
			dispatch(e, slot, &leg);
		}
		if (slot->propose_at > e->now.boot)
			due_at(e, slot->propose_at);
		return;
	}
	if (!output_room(e, TURN_EFFECTS, TURN_BYTES))
		return;
	if (!slot->verb) { /* its steps are known to a newer essaim only: that one's turn as master
		            */
		if (slot->abandon)
			give_up(e, slot);
		return;
	}
	if (slot->row.state == OPERATION_QUEUED)
		consider_queued(e, slot);
	else if (!ENGINE_WEAKENED(e, ENGINE_WEAK_ADOPT) || slot->row.epoch == e->epoch)
		consider_running(e, slot);
}

void master_turn(struct engine *e)
{
	for (uint32_t i = 0; i < e->slot_count; i++) {
		if (e->slots[i].used)
			consider(e, &e->slots[i]);
	}
	if (e->queue_dirty) {
		e->queue_dirty = false;
		locks_queue(e, begin);
		e->queue_dirty = e->queue_dirty || e->more;
	}
}

/* The dead may have ended such an operation long ago, and others after it. */
static void abandon_seized(struct engine *e)
{
	uint64_t seized_at = e->settings.seized_at ? e->settings.seized_at(e->settings.view->context) : 0;
	for (struct slot *slot = e->slots; slot < e->slots + e->slot_count; slot++) {
		if (!slot->used || !slot->version || slot->version >= seized_at)
			continue;
		slot->abandon = true;
		say(slot->wish, sizeof(slot->wish), "abandoned because the cluster was seized");
	}
}

void master_gained(struct engine *e)
{
	abandon_seized(e);
	if (e->ordered_count)
		output_trace(e, ENGINE_RULE_ADOPTED, 0, 0, e->ordered_count, NULL);
	for (uint32_t i = 0; i < e->slot_count; i++) {
		e->slots[i].dispatch_at = e->slots[i].unanswered_since = 0;
		e->slots[i].look = true;
		e->slots[i].reported = false;
		e->slots[i].propose_at = 0;
		e->slots[i].checked_until = e->slots[i].checked_attempt = 0;
	}
	e->queue_dirty = true;
}
