/*
 * engine_jobs.c: what is to be done at a time. The master judges by its wall clock that a run is
 * due and commits the judgement (the job's row with the next run's number) together with the
 * operation it begins: whoever is master, each run is begun once. Runs missed while there was no
 * master are made up for by one.
 */
#include <string.h>

#include "actions/engine/engine_inside.h"
#include "actions/engine/job_times.h"
#include "proto/text/text.h"

static instant next_due(const struct job_row *row, instant now_wall)
{
	if (!row->every || !row->due_wall)
		return 0;
	if (row->due_wall > now_wall)
		return row->due_wall; /* it was run by hand, before its time */
	return job_time_after(row, now_wall);
}

void job_ran(struct job_row *row, uint64_t audit, instant now_wall, const char *note)
{
	bool due = row->due_wall && row->due_wall <= now_wall;
	row->run++;
	row->previous = 0;
	row->last = audit;
	if (row->every || due)
		row->due_wall = next_due(row, now_wall);
	say(row->note, sizeof(row->note), "%s", note);
}

static void request_of(const struct engine *e, const struct job *job, struct engine_request *out)
{
	memset(out, 0, sizeof(*out));
	out->id = (struct request_id){0, job->row.number, job->row.run + 1};
	out->ask = ASK_START;
	out->from = view_known_as(e->settings.view, job->row.from);
	out->arguments = job->row.arguments;
	memcpy(out->who, job->row.who, sizeof(out->who));
	memcpy(out->noun, job->row.noun, sizeof(out->noun));
	memcpy(out->verb, job->row.verb, sizeof(out->verb));
	memcpy(out->job, job->row.name, sizeof(out->job));
}

/* A run that was refused is a run: it is written down and not tried again before its next time. */
static void propose_refused(struct engine *e, struct job *job, const struct engine_request *request,
                            const char *why)
{
	struct registry_transaction t;
	struct proposal *p = proposal_begin(e, PROPOSE_JOB, &t);
	if (!p)
		return;
	struct audit_row audit = {
	    .number = audit_number(e),
	    .id = request->id,
	    .epoch = e->epoch,
	    .from = request->from,
	    .arguments = request->arguments,
	    .asked_wall = e->now.wall,
	    .ended_wall = e->now.wall,
	    .state = OPERATION_UNDONE,
	};
	memcpy(audit.noun, request->noun, sizeof(audit.noun));
	memcpy(audit.verb, request->verb, sizeof(audit.verb));
	memcpy(audit.who, request->who, sizeof(audit.who));
	say(audit.subject, sizeof(audit.subject), "job %s", request->job);
	say(audit.text, sizeof(audit.text), "refused: %.*s", OPERATION_TEXT_MAX - 10, why);
	struct job_row row = job->row;
	job_ran(&row, audit.number, e->now.wall, why);
	p->job = (uint32_t)(job - e->jobs);
	p->request = request->id;
	p->audit = audit.number;
	change_audit(e, &t, &audit, true);
	change_job(e, &t, &row, job->version);
	proposal_send(e, p, &t);
	job->proposal = p->number;
	output_trace(e, ENGINE_RULE_JOB_REFUSED, audit.number, 0, (int64_t)row.run, row.name);
}

/* Below IDENTITY_LEVEL the names must exist too, but an older master would drop their IDs. */
static int bind_names(struct engine *e, struct job_row *row, struct step_why *why)
{
	const struct verb *verb = verb_find(e->settings.verbs, row->noun, row->verb);
	int status = verb && e->settings.bind_job ? e->settings.bind_job(e->settings.view, verb, row, why) : 0;
	if (view_level(e->settings.view) < IDENTITY_LEVEL)
		row->id_count = 0;
	return status;
}

/* Gives the jobs of an earlier release their IDs, and follows renamed guests. */
static void update_names(struct engine *e, struct job *job)
{
	struct registry_transaction t;
	struct step_why ignored;
	if (job->proposal || job->names_seen == e->names_changed || job->propose_at > e->now.boot ||
	    view_level(e->settings.view) < IDENTITY_LEVEL)
		return;
	struct job_row row = job->row;
	bind_names(e, &row, &ignored);
	if (row.id_count == job->row.id_count && !memcmp(row.ids, job->row.ids, sizeof row.ids) &&
	    !memcmp(row.arguments.text, job->row.arguments.text, row.arguments.size)) {
		job->names_seen = e->names_changed;
		return;
	}
	struct proposal *p = proposal_begin(e, PROPOSE_JOB, &t);
	if (!p)
		return;
	p->job = (uint32_t)(job - e->jobs);
	change_job(e, &t, &row, job->version);
	proposal_send(e, p, &t);
	job->proposal = job->renaming = p->number;
}

/* A manual run takes the ID and the caller of its request, so that any master recognises a resend. NULL: it is scheduled. */
static enum engine_result run(struct engine *e, struct job *job, const struct engine_request *manual,
                              struct step_why *why)
{
	struct engine_request request;
	struct job_row bound = job->row;
	int status = bind_names(e, &bound, why);
	request_of(e, job, &request);
	request.arguments = bound.arguments;
	if (manual) {
		request.id = manual->id;
		request.patience = manual->patience;
		memcpy(request.who, manual->who, sizeof(request.who));
	}
	enum engine_result result = status == 0 ? operation_begin(e, &request, job, why) : ENGINE_REFUSED;
	if (result == ENGINE_STARTED) {
		output_trace(e, ENGINE_RULE_JOB_DUE, 0, 0, (int64_t)(job->row.run + 1),
		             job->row.name);
	} else if (result == ENGINE_CHECKING) {
		due_at(e, e->now.boot + CHECK_AGAIN);
	} else if (result == ENGINE_UNAVAILABLE) {
		job->propose_at = e->now.boot + PROPOSE_AGAIN;
		due_at(e, job->propose_at);
	} else {
		propose_refused(e, job, &request, why->text);
	}
	return result;
}

/* The run before is still open: this one waits for it. */
static bool still_open(struct engine *e, const struct job *job)
{
	struct slot *slot = job->row.last ? slot_by_number(e, job->row.last) : NULL;
	return slot != NULL;
}

bool jobs_need_audit_row(struct engine *e, uint64_t number)
{
	for (uint32_t i = 0; i < e->settings.jobs_max; i++) {
		const struct job *job = &e->jobs[i];
		if (job->used && (job->row.last == number || (job->row.previous == number && still_open(e, job))))
			return true;
	}
	return false;
}

void jobs_turn(struct engine *e)
{
	for (uint32_t i = 0; i < e->settings.jobs_max; i++) {
		struct job *job = &e->jobs[i];
		struct step_why why;
		if (job->used)
			update_names(e, job);
		if (!job->used || job->proposal || !job->row.due_wall || job->row.disabled || still_open(e, job))
			continue;
		duration left = job->row.due_wall - e->now.wall;
		if (left > 0 || job->propose_at > e->now.boot)
			due_at(e, left > 0 ? e->now.boot + (left < 10 * SECOND ? left : 10 * SECOND)
			                   : job->propose_at);
		else if (output_room(e, TURN_EFFECTS, TURN_BYTES))
			run(e, job, NULL, &why);
	}
}

/* ---- asked by people ---- */

/* The row after a `job add` or `job set`. Only a new command is bound to its guests and node anew. */
static struct job_row job_of(struct engine *e, const struct engine_request *request)
{
	struct job_row row = request->ask == ASK_JOB_SET ? job_by_name(e, request->job)->row : (struct job_row){0};
	memcpy(row.name, request->job, sizeof(row.name));
	memcpy(row.who, request->who, sizeof(row.who));
	job_reschedule(&row, request, e->now.wall);
	if (!request->noun[0])
		return row;
	memcpy(row.noun, request->noun, sizeof(row.noun));
	memcpy(row.verb, request->verb, sizeof(row.verb));
	memset(row.ids, 0, sizeof(row.ids));
	row.id_count = 0;
	row.from = request->from;
	row.arguments = request->arguments;
	return row;
}

/* The present state of a guest does not count, because it may differ when the job runs. */
static bool can_run(struct engine *e, struct job_row *row, const struct verb *verb, struct step_why *why)
{
	const struct plan_context context = {.view = e->settings.view, .arguments = &row->arguments};
	int status = verb_arguments_check(verb, context.view, context.arguments, why);
	if (status == 0)
		status = bind_names(e, row, why);
	if (status == 0 && verb->validate)
		status = verb->validate(&context, why);
	e->category = cause_of_error(status);
	return status == 0;
}

static bool fit(struct engine *e, const struct engine_request *request, struct step_why *why)
{
	struct error error;
	struct job_row row = job_of(e, request);
	const struct verb *verb = verb_find(e->settings.verbs, row.noun, row.verb);
	bool adds = request->ask == ASK_JOB_ADD;
	if (name_check(request->job, &error))
		verdict_why(why, STEP_FAILED, "%s", error.text);
	else if ((!adds || request->days.mask) && view_level(e->settings.view) < JOB_SET_LEVEL)
		verdict_why(why, STEP_FAILED, "it needs every member to run this version of essaim: essaim node list");
	else if (adds && job_by_name(e, request->job))
		verdict_why(why, STEP_FAILED, "job '%s' already exists: essaim job show %s",
		            request->job, request->job);
	else if (!verb)
		verdict_why(why, STEP_FAILED, "the master does not support '%s %s': essaim help",
		            row.noun, row.verb);
	else if (request->every && request->every < JOB_EVERY_MIN)
		verdict_why(why, STEP_FAILED, "the interval of a job must be at least 10 s");
	else if (row.days.mask && row.every > JOB_DAY)
		verdict_why(why, STEP_FAILED, "a job with weekdays needs an interval of at most a day: give --every 1d, or --days all");
	else if (!row.every && row.due_wall <= e->now.wall && (adds || request->first_wall || request->enable))
		verdict_why(why, STEP_FAILED, "a job needs --every, or an --at time in the future");
	else if (request->blob.size)
		verdict_why(why, STEP_FAILED, "a job cannot include a file");
	else /* A job whose guest is gone can still be disabled. */
		return (row.disabled && !request->noun[0]) || can_run(e, &row, verb, why);
	return false;
}

static struct audit_row audit_for(struct engine *e, const struct engine_request *request,
                                  const char *verb)
{
	struct audit_row audit = {
	    .number = audit_number(e),
	    .id = request->id,
	    .epoch = e->epoch,
	    .from = request->from,
	    .arguments = request->arguments,
	    .asked_wall = e->now.wall,
	    .ended_wall = e->now.wall,
	    .noun = "job",
	    .state = OPERATION_DONE,
	};
	say(audit.verb, sizeof(audit.verb), "%s", verb);
	say(audit.subject, sizeof(audit.subject), "%s", request->job);
	memcpy(audit.who, request->who, sizeof(audit.who));
	return audit;
}

static void job_add(struct engine *e, const struct engine_request *request, struct proposal *p,
                    struct registry_transaction *t)
{
	struct audit_row audit = audit_for(e, request, "add");
	struct job_row row = job_of(e, request);
	struct step_why ignored;
	row.number = audit.number;
	bind_names(e, &row, &ignored);
	p->audit = audit.number;
	change_audit(e, t, &audit, true);
	change_job(e, t, &row, REGISTRY_ABSENT);
	p->adds_job = true;
}

static void describe(const struct engine *e, const struct job_row *row, const char *is, char out[OPERATION_TEXT_MAX + 1])
{
	char state[64];
	long long minutes = row->due_wall > e->now.wall ? (row->due_wall - e->now.wall) / (60 * SECOND) : 0;
	say(state, sizeof state, "due in %lld h %lld min", minutes / 60, minutes % 60);
	say(out, OPERATION_TEXT_MAX + 1, "job '%s' (%s %s) %s %s", row->name, row->noun, row->verb, is,
	    row->disabled ? "disabled" : row->due_wall ? state : "without a next run");
}

static void job_set(struct engine *e, const struct engine_request *request,
                    const struct job *job, struct proposal *p, struct registry_transaction *t)
{
	struct audit_row audit = audit_for(e, request, "set");
	struct job_row row = job_of(e, request);
	struct step_why ignored;
	bind_names(e, &row, &ignored);
	describe(e, &row, "is", audit.text);
	p->audit = audit.number;
	change_audit(e, t, &audit, true);
	change_job(e, t, &row, job->version);
}

static void job_remove(struct engine *e, const struct engine_request *request,
                       const struct job *job, struct proposal *p, struct registry_transaction *t)
{
	struct audit_row audit = audit_for(e, request, "remove");
	p->audit = audit.number;
	change_audit(e, t, &audit, true);
	change_drop(e, t, REGISTRY_JOB,
	            (struct bytes){(const uint8_t *)job->row.name, strlen(job->row.name)},
	            job->version);
}

static uint32_t jobs_count(const struct engine *e)
{
	uint32_t count = 0;
	for (uint32_t i = 0; i < e->settings.jobs_max; i++)
		count += e->jobs[i].used;
	for (uint32_t i = 0; i < PROPOSALS_MAX; i++)
		count += e->proposals[i].number && e->proposals[i].adds_job;
	return count;
}

static void job_change(struct engine *e, const struct engine_request *request,
                       const struct job *job)
{
	struct registry_transaction t;
	struct proposal *p = proposal_begin(e, PROPOSE_IMMEDIATE, &t);
	if (!p) {
		answer_now(e, &request->id, ENGINE_UNAVAILABLE, NULL,
		           "too many writes are in progress: try again");
		return;
	}
	p->request = request->id;
	if (request->ask == ASK_JOB_ADD)
		job_add(e, request, p, &t);
	else if (request->ask == ASK_JOB_SET)
		job_set(e, request, job, p, &t);
	else
		job_remove(e, request, job, p, &t);
	proposal_send(e, p, &t);
}

static void job_run(struct engine *e, const struct engine_request *request, struct job *job)
{
	struct step_why why = {""};
	if (job->proposal || still_open(e, job)) {
		verdict_why(&why, STEP_FAILED, "job '%s' is running: essaim op wait %llu",
		            request->job, (unsigned long long)job->row.last);
		answer_now(e, &request->id, ENGINE_LOCKED, NULL, why.text);
		return;
	}
	enum engine_result result = run(e, job, request, &why);
	struct slot *slot = slot_by_id(e, &request->id);
	if (slot)
		watcher_add(e, &request->id, slot->row.number, request->detach, false);
	else if (result == ENGINE_CHECKING)
		check_keep_request(e, request);
	else if (result != ENGINE_STARTED && !job->proposal)
		answer_why(e, &request->id, result, &why);
}

void job_request(struct engine *e, const struct engine_request *request)
{
	struct step_why why;
	struct job *job = job_by_name(e, request->job);
	if (job && job->proposal && (job->proposal == job->renaming || request->ask == ASK_JOB_SET))
		return; /* Its sender repeats it. */
	if (request->ask == ASK_JOB_ADD && !fit(e, request, &why)) {
		e->category = job ? CAUSE_EXISTS : e->category;
		answer_why(e, &request->id, ENGINE_REFUSED, &why);
	} else if (request->ask == ASK_JOB_ADD && jobs_count(e) >= e->settings.jobs_max) {
		answer_now(e, &request->id, ENGINE_REFUSED, NULL,
		           "the maximum number of jobs has been reached: essaim job list");
	} else if (request->ask != ASK_JOB_ADD && !job) {
		verdict_why(&why, STEP_FAILED, "there is no job '%s': essaim job list",
		            request->job);
		answer_now(e, &request->id, ENGINE_NOT_FOUND, NULL, why.text);
	} else if (request->ask == ASK_JOB_SET && !fit(e, request, &why)) {
		answer_why(e, &request->id, ENGINE_REFUSED, &why);
	} else if (request->ask == ASK_JOB_SET && request->dry_run) {
		struct job_row row = job_of(e, request);
		describe(e, &row, "would be", why.text);
		answer_now(e, &request->id, ENGINE_DONE, NULL, why.text);
	} else if (request->ask == ASK_JOB_RUN) {
		job_run(e, request, job);
	} else {
		job_change(e, request, job);
	}
}
