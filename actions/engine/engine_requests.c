/*
 * engine_requests.c: what people ask of the master: to begin, to wait, to cancel, to give up.
 */
#include <string.h>

#include "actions/engine/engine_inside.h"

/* The row that would be committed, from the request and its plan. */
static void row_from(struct engine *e, const struct engine_request *request,
                     const struct verb *verb, const struct operation_plan *plan,
                     struct operation_row *row)
{
	memset(row, 0, sizeof(*row));
	row->id = request->id;
	row->epoch = e->epoch;
	memcpy(row->noun, request->noun, sizeof(row->noun));
	memcpy(row->verb, request->verb, sizeof(row->verb));
	memcpy(row->subject, plan->subject, sizeof(row->subject));
	memcpy(row->who, request->who, sizeof(row->who));
	memcpy(row->job, request->job, sizeof(row->job));
	memcpy(row->memo, plan->memo, sizeof(row->memo));
	row->from = request->from;
	row->arguments = request->arguments;
	row->locks = plan->locks;
	row->target_count = plan->target_count;
	memcpy(row->targets, plan->targets, sizeof(row->targets));
	row->blob_size = plan->blob_size ? plan->blob_size : (uint32_t)request->blob.size;
	row->state = OPERATION_QUEUED;
	row->asked_wall = e->now.wall;
	duration deadline = request->deadline ? request->deadline : plan->deadline;
	if (!deadline)
		deadline = verb->deadline ? verb->deadline : OPERATION_DEADLINE;
	row->deadline_wall = e->now.wall + deadline;
}

int verb_plan(const struct verb_table *table, const struct verb *verb, const struct plan_context *context,
              struct operation_plan *out, struct step_why *why)
{
	int r = verb_arguments_check(verb, context->view, context->arguments, why);
	if (r != 0)
		return r;
	for (uint32_t i = 0; i < table->count; i++) {
		const struct verb *v = table->list[i];
		if (v->variant && !strcmp(v->noun, verb->noun) && !strcmp(v->verb, verb->verb) && v->applies(context) &&
		    plan_revised(context, out) && memo_set(out->memo, "variant", v->variant))
			return v->plan(context, out, why);
	}
	return verb->plan(context, out, why);
}

static enum engine_result propose_operation(struct engine *e, const struct engine_request *request,
                                            const struct verb *verb, struct job *job,
                                            struct step_why *why)
{
	struct registry_transaction t;
	struct slot *slot = slot_free(e);
	struct proposal *p = slot ? proposal_begin(e, PROPOSE_START, &t) : NULL;
	if (!p) {
		if (slot)
			slot_drop(e, slot);
		verdict_why(why, STEP_FAILED,
		            "the limit of %u open operations has been reached: essaim op list",
		            e->settings.operations_max);
		return ENGINE_UNAVAILABLE;
	}
	p->slot = (uint32_t)(slot - e->slots);
	row_from(e, request, verb, &e->plan, &slot->row);
	slot->verb = operation_verb(e, &slot->row);
	slot->row.number = p->audit = audit_number(e);
	locks_hash(slot);
	checks_locks_taken(e, slot);
	change_operation(e, &t, &slot->row, REGISTRY_ABSENT);
	struct audit_row audit = audit_of(&slot->row);
	change_audit(e, &t, &audit, true);
	if (slot->row.blob_size) {
		uint8_t name[OPERATION_NAME_SIZE];
		operation_name(&request->id, name);
		struct registry_row blob = {
		    .kind = REGISTRY_BLOB, .name = {name, sizeof(name)}, .bytes = request->blob};
		if (e->plan.blob_size)
			blob.bytes = (struct bytes){e->plan.blob, e->plan.blob_size};
		change_put(e, &t, &blob, REGISTRY_ABSENT);
	}
	if (job) {
		struct job_row row = job->row;
		job_ran(&row, audit.number, e->now.wall, "");
		if (view_level(e->settings.view) >= JOB_PREVIOUS_LEVEL)
			row.previous = job->row.last;
		change_job(e, &t, &row, job->version);
		p->job = (uint32_t)(job - e->jobs);
	}
	proposal_send(e, p, &t);
	slot->proposal = p->number;
	if (job)
		job->proposal = p->number;
	output_trace(e, ENGINE_RULE_QUEUED, slot->row.number, request->from, 0, slot->row.subject);
	return ENGINE_STARTED;
}

/* A verb without steps: its rows and its audit row are one transaction. */
static enum engine_result propose_immediate(struct engine *e, const struct engine_request *request,
                                            const struct verb *verb, struct job *job,
                                            struct step_why *why)
{
	struct operation_row *row = &e->row;
	row_from(e, request, verb, &e->plan, row);
	struct step_context context = {e->settings.view, row, e->settings.self, e->now.wall, row->memo, 0, e->epoch, 0};
	e->changes.count = e->changes.used = 0;
	if (verb->rows && !verb->rows(&context, OPERATION_DONE, &e->changes, why))
		return ENGINE_REFUSED;
	struct registry_transaction t;
	struct proposal *p = proposal_begin(e, PROPOSE_IMMEDIATE, &t);
	if (!p) {
		verdict_why(why, STEP_FAILED, "too many writes are in progress: try again");
		return ENGINE_UNAVAILABLE;
	}
	p->request = request->id;
	row->number = p->audit = audit_number(e);
	struct audit_row audit = audit_of(row);
	audit.state = OPERATION_DONE;
	audit.ended_wall = e->now.wall;
	memcpy(audit.text, why->text, sizeof(audit.text));
	change_audit(e, &t, &audit, true);
	change_others(e, &t, &e->changes);
	if (job) {
		struct job_row next = job->row;
		job_ran(&next, audit.number, e->now.wall, "");
		change_job(e, &t, &next, job->version);
		p->kind = PROPOSE_JOB;
		p->job = (uint32_t)(job - e->jobs);
	}
	proposal_send(e, p, &t);
	if (job)
		job->proposal = p->number;
	return ENGINE_STARTED;
}

enum engine_result operation_begin(struct engine *e, const struct engine_request *request,
                                   struct job *job, struct step_why *why)
{
	const struct verb *verb = verb_find(e->settings.verbs, request->noun, request->verb);
	enum engine_result result = check_operation(e, request, why);
	if (result != ENGINE_DONE || request->dry_run)
		return result;
	request = &e->checked->request;
	if (!verb->step_count)
		return propose_immediate(e, request, verb, job, why);
	return propose_operation(e, request, verb, job, why);
}

/* ---- asked again ---- */

/* Was this very request taken on before? Then it is answered, or attached to what it began. */
static bool repeated(struct engine *e, const struct engine_request *request)
{
	if (ENGINE_WEAKENED(e, ENGINE_WEAK_REPEAT))
		return false;
	struct slot *slot = slot_by_id(e, &request->id);
	if (slot) {
		output_trace(e, ENGINE_RULE_REPEATED, slot->row.number, request->from, 0, NULL);
		watcher_add(e, &request->id, slot->row.number, request->detach, false);
		if (slot->version)
			watchers_committed(e, slot);
		return true;
	}
	const struct audited *audited = audit_by_id(e, &request->id);
	const struct audit_row *row = audited ? audit_read(e, audited->number) : NULL;
	if (row && row->ended_wall) {
		output_trace(e, ENGINE_RULE_REPEATED, row->number, request->from, 0, NULL);
		answer_ended(e, &request->id, row);
		return true;
	}
	return proposal_is_pending(e, &request->id); /* under way: it is answered once */
}

static void start(struct engine *e, const struct engine_request *request)
{
	struct step_why why;
	enum engine_result result = operation_begin(e, request, NULL, &why);
	if (result == ENGINE_CHECKING) {
		check_keep_request(e, request);
		return;
	}
	if (result == ENGINE_DONE) {
		answer_dry_run(e, &request->id);
		return;
	}
	if (result != ENGINE_STARTED) {
		output_trace(e, ENGINE_RULE_REFUSED, 0, request->from, 0, why.text);
		answer_why(e, &request->id, result, &why);
		e->category = CAUSE_OTHER;
		return;
	}
	struct slot *slot = slot_by_id(e, &request->id);
	if (slot) /* none: nothing is run, and it is answered when it is applied */
		watcher_add(e, &request->id, slot->row.number, request->detach, false);
}

static void about_one(struct engine *e, const struct engine_request *request)
{
	struct slot *slot = slot_by_number(e, request->number);
	if (!slot || !slot->version) {
		const struct audit_row *row = audit_read(e, request->number);
		char text[64];
		say(text, sizeof(text), "there is no operation %llu: essaim op list",
		    (unsigned long long)request->number);
		if (row && row->ended_wall)
			answer_ended(e, &request->id, row);
		else
			answer_now(e, &request->id, ENGINE_NOT_FOUND, NULL, text);
		return;
	}
	struct step_why why;
	if (request->ask == ASK_ABANDON && !master_may_abandon(slot, &why)) {
		answer_now(e, &request->id, ENGINE_REFUSED, slot, why.text);
		return;
	}
	if (!watcher_add(e, &request->id, request->number, false, request->ask == ASK_CANCEL)) {
		answer_now(e, &request->id, ENGINE_UNAVAILABLE, slot,
		           "too many clients are waiting for results: try again");
		return;
	}
	if (request->ask == ASK_CANCEL || request->ask == ASK_ABANDON) {
		slot->cancel = slot->cancel || request->ask == ASK_CANCEL;
		slot->abandon = slot->abandon || request->ask == ASK_ABANDON;
		say(slot->wish, sizeof(slot->wish), "%s by %s",
		    request->ask == ASK_CANCEL ? "cancelled" : "abandoned", request->who);
		e->queue_dirty = true;
	}
	watchers_committed(e, slot); /* perhaps it is being cancelled already */
}

void request_resume(struct engine *e, const struct engine_request *request)
{
	(request->ask == ASK_START ? start : job_request)(e, request);
}

void request_input(struct engine *e, const struct engine_request *request)
{
	e->category = CAUSE_OTHER;
	if (!e->master) {
		answer_now(e, &request->id, ENGINE_NOT_MASTER, NULL, "");
		return;
	}
	if (check_repeated(e, request))
		return;
	switch (request->ask) {
	case ASK_START:
		if (request->dry_run || !repeated(e, request))
			start(e, request);
		return;
	case ASK_WAIT:
	case ASK_CANCEL:
	case ASK_ABANDON:
		about_one(e, request);
		return;
	case ASK_JOB_ADD:
	case ASK_JOB_SET:
	case ASK_JOB_REMOVE:
	case ASK_JOB_RUN:
		if (!repeated(e, request))
			job_request(e, request);
		return;
	}
}
