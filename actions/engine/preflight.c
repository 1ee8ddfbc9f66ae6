#include "actions/engine/preflight.h"

#include <errno.h>
#include <string.h>

#include "actions/engine/current_plan.h"
#include "proto/text/text.h"

#define LONG_LOCKS_LEVEL 6
#define REFUSE(code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))

void preflight_forget(struct preflight *p)
{
	p->count = p->unanswered = p->used = 0;
	p->retries = p->hurries = p->awaits_reports = false;
	p->send = NULL;
}

static uint64_t hash_of(const struct host_question *question)
{
	uint64_t hash = question->node;
	for (uint32_t i = 0; i < question->count; i++)
		hash = text_hash(question->words[i], hash + i);
	return hash;
}

static void send_question(struct preflight *p, const struct host_question *question)
{
	if (p->unanswered == PREFLIGHT_PARALLEL)
		return;
	uint64_t number = p->send != NULL ? p->send(p->send_context, question) : 0;
	p->unasked = p->unasked || number == 0;
	if (number == 0)
		return;
	p->questions[p->count++] =
	    (struct preflight_question){.hash = hash_of(question), .number = number};
	p->unanswered++;
}

int preflight_ask(const struct plan_context *context, struct host_question question,
                  struct bytes *answer, struct step_why *why)
{
	struct preflight *p = context->preflight;
	struct engine_member host = {.name = "a node that left"};
	const struct preflight_question *known = p->questions;
	uint64_t hash = hash_of(&question);
	*answer = text_bytes("");
	view_member_by_id(context->view, question.node, &host);
	while (known < p->questions + p->count && known->hash != hash)
		known++;
	if (known == p->questions + PREFLIGHT_QUESTIONS_MAX)
		return REFUSE(-EIO, "it would need more than %d answers from the hosts",
		              PREFLIGHT_QUESTIONS_MAX);
	bool is_new = known == p->questions + p->count;
	if (is_new)
		send_question(p, &question);
	if (is_new || known->number != 0) {
		if (!p->waits)
			verdict_cause(
			    &p->waits_for, STEP_WAIT, CAUSE_TIMED_OUT,
			    "'%s' did not answer in time about its virtual machines: try a "
			    "longer --timeout",
			    host.name);
		p->waits = true;
		return -EINPROGRESS;
	}
	if (known->size > 0)
		*answer = (struct bytes){p->answers + known->offset, known->size};
	if (!known->failed)
		return 0;
	return REFUSE(-EIO, "'%s' could not be asked about its virtual machines: %s", host.name,
	              known->size > 0 ? (const char *)answer->data : "its answer is too long");
}

int preflight_ask_briefly(const struct plan_context *context, struct host_question question,
                          struct bytes *answer, struct step_why *why)
{
	struct preflight *p = context->preflight;
	bool waited = p->waits;
	int status = preflight_ask(context, question, answer, why);
	if (status != -EINPROGRESS || !p->hurries)
		return status;
	p->waits = waited;
	return REFUSE(-EIO, "a host did not answer in time");
}

int preflight_identify(const struct plan_context *context, node_id node, const char *path,
                       struct bytes *answer)
{
	const char *const words[] = {"identify", path};
	struct step_why ignored;
	if (context->preflight == NULL || view_level(context->view) < PREFLIGHT_LEVEL)
		return -EPROTO;
	return preflight_ask(context, (struct host_question){node, words, 2}, answer, &ignored);
}

bool preflight_same_file(const struct plan_context *context, node_id node, const char *a,
                         const char *b)
{
	struct bytes first, second;
	return preflight_identify(context, node, a, &first) == 0 && first.size > 0 &&
	       preflight_identify(context, node, b, &second) == 0 &&
	       strcmp((const char *)first.data, (const char *)second.data) == 0;
}

int preflight_retry(const struct plan_context *context, const char *reason)
{
	struct preflight *p = context->preflight;
	verdict_cause(&p->waits_for, STEP_WAIT, CAUSE_TIMED_OUT, "%s", reason);
	p->waits = p->retries = true;
	return -EINPROGRESS;
}

bool preflight_answer(struct preflight *p, uint64_t number, bool failed, struct bytes text)
{
	for (struct preflight_question *q = p->questions; q < p->questions + p->count; q++) {
		if (q->number != number)
			continue;
		bool fits = text.size == 0 || text.size < sizeof p->answers - p->used;
		q->number = 0;
		q->failed = failed || !fits;
		p->unanswered--;
		if (fits && text.size > 0) {
			q->offset = (uint16_t)p->used;
			q->size = (uint16_t)text.size;
			memcpy(p->answers + p->used, text.data, text.size);
			p->used += q->size;
			p->answers[p->used++] = '\0';
		}
		return true;
	}
	return false;
}

static int validate(const struct preflight_call *call, const struct verb *verb,
                    struct step_why *why)
{
	const struct engine_request *request = call->request;
	if (request->blob.size > OPERATION_BLOB_MAX || !arguments_legal(&request->arguments))
		return REFUSE(-EINVAL, "its arguments are too large or malformed");
	if (view_level(call->view) < verb->level)
		return REFUSE(
		    -EPROTO,
		    "not before every member runs this version of essaim: essaim node list");
	return verb_arguments_check(verb, call->view, &request->arguments, why);
}

static int make_plan(const struct preflight_call *call, const struct verb *verb,
                     const struct plan_context *context, struct step_why *why)
{
	struct operation_plan *plan = call->plan;
	why->text[0] = '\0';
	why->cause = CAUSE_OTHER;
	memset(plan, 0, offsetof(struct operation_plan, blob));
	if (verb->level != 0)
		memo_set(plan->memo, MEMO_COMMITTED, "0");
	int status = verb_plan(call->verbs, verb, context, plan, why);
	if (status == 0 &&
	    (!locks_legal(&plan->locks) || (view_level(call->view) < LONG_LOCKS_LEVEL &&
	                                    plan->locks.size > OPERATION_LOCKS_SHORT_MAX)))
		return REFUSE(-E2BIG, "it would need more locks than an operation can have");
	return status;
}

static int check_and_plan(struct preflight *p, const struct preflight_call *call,
                          struct step_why *why)
{
	const struct engine_request *request = call->request;
	const struct verb *verb = verb_find(call->verbs, request->noun, request->verb);
	const struct plan_context context = {.view = call->view,
	                                     .noun = request->noun,
	                                     .verb = request->verb,
	                                     .arguments = &p->request.arguments,
	                                     .blob = request->blob,
	                                     .who = request->who,
	                                     .from = request->from,
	                                     .now_wall = call->now_wall,
	                                     .preflight = p};
	p->unasked = p->retries = p->planned = p->refused = p->incomplete = p->waits = false;
	p->demand[0] = p->confirm[0] = why->text[0] = '\0';
	why->cause = CAUSE_OTHER;
	p->request = *request;
	if (verb == NULL)
		return REFUSE(-EINVAL, "the master does not support '%s %s': essaim help",
		              request->noun, request->verb);
	int status = validate(call, verb, why);
	if (status != 0)
		return status;
	int checked = verb->preflight != NULL ? verb->preflight(&context, why) : 0;
	p->refused = checked != 0 && checked != -EINPROGRESS;
	if (p->refused)
		return checked;
	if (checked != 0)
		p->send =
		    NULL; /* The plan runs only for its locks: the answers may still change it. */
	status = make_plan(call, verb, &context, why);
	p->planned = status == 0;
	if (checked == 0 && (status != 0 || !p->waits))
		return status;
	*why = p->waits_for;
	return -EINPROGRESS;
}

static const struct engine_view *planning_view;
static uint64_t plans_begun, doubting_plan;

uint64_t current_plan(const struct engine_view *view)
{
	return view == planning_view ? plans_begun : 0;
}

void current_plan_doubts_report(const struct engine_view *view)
{
	if (view == planning_view)
		doubting_plan = plans_begun;
}

int preflight_plan(struct preflight *p, const struct preflight_call *call, struct step_why *why)
{
	planning_view = call->view;
	plans_begun++;
	int status = check_and_plan(p, call, why);
	planning_view = NULL;
	if (status == -EINPROGRESS || !p->awaits_reports || doubting_plan != plans_begun)
		return status;
	p->waits_for = (struct step_why){""}; /* This wait is never the reason for a refusal. */
	p->waits = p->retries = true;
	return -EINPROGRESS;
}

void preflight_send(struct preflight *p, const struct preflight_call *call, preflight_sender *send,
                    void *context)
{
	struct step_why ignored;
	if (!p->unasked)
		return;
	p->send = send;
	p->send_context = context;
	preflight_plan(p, call, &ignored);
	p->send = NULL;
}
