/*
 * engine_preflight.c: the master checks a request before it becomes an operation. Commands, dry
 * runs, jobs, children of workflows and the daemons' own requests all pass here.
 *
 * Invariants
 *   1. Hosts are asked only while no operation holds the plan's locks. If one takes a lock, the
 *      answers are dropped. A request that waits for answers therefore delays nothing else.
 *   2. The operation takes its locks in the step in which its last answer is judged.
 *   3. A request that was refused after waiting gets the same answer if it is sent again.
 *   4. Nobody can foresee an expiry, so its locks refuse a request only after half of the request's
 *      time. The request is planned again when they are free.
 *   5. Only a client's request waits for the reports of the previous operation, so HA never does.
 */
#include <errno.h>
#include <string.h>

#include "actions/engine/engine_inside.h"
#include "actions/engine/workflow.h"

#define DEFAULT_PATIENCE (45 * SECOND) /* A host reports its machines at least every 30 s. */
#define LOOK_EVERY SECOND
#define FORSAKEN_AFTER (2 * SECOND)
#define CLIENT_SILENCE                                                                             \
	(12 * SECOND) /* A client that still waits repeats its request every 5 s.                  \
	               */
#define ANSWERS_LAST (5 * SECOND)

static struct check_memory *memory_of(const struct engine *e, const struct check *c)
{
	return &e->check_memory[c - e->checks];
}

static struct check *find_waiting(struct engine *e, const struct request_id *id)
{
	for (struct check *c = e->checks; c < e->checks + e->check_count; c++) {
		if (c->waits && request_id_equal(&c->id, id))
			return c;
	}
	return NULL;
}

/* The one that has been free for longest. One always is, for requests that ask nothing. */
static struct check *find_free(struct engine *e, bool *may_wait)
{
	struct check *found = NULL;
	*may_wait = false;
	for (struct check *c = e->checks; c < e->checks + e->check_count; c++) {
		*may_wait = *may_wait || (!c->waits && found != NULL);
		if (!c->waits && (found == NULL || c->due < found->due))
			found = c;
	}
	return found;
}

static uint64_t send_question(void *context, const struct host_question *question)
{
	struct engine *e = context;
	if (!output_room(e, TURN_EFFECTS, (size_t)TURN_BYTES))
		return 0;
	const char **words = output_copy(e, question->words, question->count * sizeof *words);
	for (uint32_t i = 0; i < question->count; i++)
		words[i] = output_copy(e, words[i], strlen(words[i]) + 1);
	struct engine_effect *effect = output_add(e, DO_ASK);
	effect->ask.number = ++e->questions;
	effect->ask.question = (struct host_question){question->node, words, question->count};
	return effect->ask.number;
}

enum refusal_cause cause_of_error(int error)
{
	switch (-error) {
	case ENOENT:
		return CAUSE_NOT_FOUND;
	case EEXIST:
		return CAUSE_EXISTS;
	case ENOSPC:
		return CAUSE_NO_SPACE;
	case EHOSTUNREACH:
		return CAUSE_UNREACHABLE;
	case EBUSY:
		return CAUSE_CONFLICT;
	case EAGAIN:
		return CAUSE_CHANGED;
	case EPROTO:
		return CAUSE_OLD_MEMBERS;
	default:
		return CAUSE_OTHER;
	}
}

static bool targets_answer(struct engine *e, const struct verb *verb, struct step_why *why)
{
	for (uint32_t i = 0; i < e->plan.target_count; i++) {
		struct engine_member member;
		if (!view_member_by_id(e->settings.view, e->plan.targets[i], &member)) {
			verdict_why(why, STEP_FAILED,
			            "one of its target nodes is no longer a member");
			return false;
		}
		if (member.state == UNREACHABLE && verb->step_count > 0) {
			verdict_why(why, STEP_FAILED,
			            "the target node '%s' is unreachable: essaim node show %s says "
			            "since when and why",
			            member.name, member.name);
			return false;
		}
	}
	return true;
}

static bool is_expiry(const struct slot *slot)
{
	return slot->verb != NULL && slot->verb->destroys && strcmp(slot->row.who, WHO_DAEMON) == 0;
}

static enum engine_result judge(struct engine *e, struct check *c,
                                const struct preflight_call *call, struct step_why *why)
{
	struct preflight *p = &memory_of(e, c)->preflight;
	const struct engine_request *request = call->request;
	const struct verb *verb = verb_find(call->verbs, request->noun, request->verb);
	int status = preflight_plan(p, call, why);
	c->behind_expiry = false;
	if (p->planned && !targets_answer(e, verb, why))
		status = -EHOSTUNREACH;
	e->category = cause_of_error(status);
	if (status != 0 && status != -EINPROGRESS)
		return ENGINE_REFUSED;
	const char *name = NULL;
	bool has_locks = !request->dry_run && slot_by_id(e, &request->id) != NULL;
	struct slot *holder =
	    p->planned && !has_locks ? locks_taken(e, verb, &e->plan.locks, &name) : NULL;
	if (holder == NULL)
		return status == 0 ? ENGINE_DONE : ENGINE_CHECKING;
	locks_say(e, holder, name, why);
	if (verb->outranks_dead && !request->dry_run)
		master_abandon_if_dead(e, holder);
	c->behind_expiry = is_expiry(holder) && strcmp(request->who, WHO_DAEMON) != 0;
	return ENGINE_LOCKED;
}

static void begin_waiting(struct engine *e, struct check *c, const struct engine_request *request)
{
	*c = (struct check){
	    .waits = true,
	    .behind_expiry = c->behind_expiry,
	    .id = request->id,
	    .began = e->now.boot,
	    .until = e->now.boot + (request->patience > 0 ? request->patience : DEFAULT_PATIENCE)};
	memory_of(e, c)->why.text[0] = '\0';
	memory_of(e, c)->locks.size = 0;
}

static void keep_waiting(struct engine *e, struct check *c, const struct preflight_call *call)
{
	struct check_memory *m = memory_of(e, c);
	struct preflight *p = &m->preflight;
	if (p->planned)
		m->locks = e->plan.locks;
	if (c->behind_expiry)
		preflight_forget(p);
	else
		preflight_send(p, call, send_question, e);
	if (p->retries)
		m->why = p->waits_for;
	c->due = e->now.boot + (p->unanswered > 0 ? LOOK_EVERY : PREFLIGHT_RETRY);
	c->due = c->due < c->until ? c->due : c->until;
	due_at(e, c->due);
}

/* Only clients set a patience. Operations that end meanwhile prolong the wait only up to a limit.
 */
static bool awaits_reports(const struct engine *e, const struct check *c,
                           const struct engine_request *request)
{
	return request->patience > 0 && e->now.boot < e->reports_due &&
	       (!c->waits || e->now.boot < c->began + PREFLIGHT_REPORT_LAG);
}

enum engine_result check_operation(struct engine *e, const struct engine_request *request,
                                   struct step_why *why)
{
	const struct preflight_call call = {e->settings.verbs, e->settings.view, request,
	                                    e->now.wall, &e->plan};
	struct check *c = find_waiting(e, &request->id);
	bool may_wait = true;
	if (c != NULL && c->due > e->now.boot)
		return ENGINE_CHECKING;
	if (c == NULL)
		c = find_free(e, &may_wait);
	struct check_memory *m = memory_of(e, c);
	bool half_over = c->waits && e->now.boot >= c->began + (c->until - c->began) / 2;
	if (!c->waits || m->preflight.retries)
		preflight_forget(&m->preflight);
	else
		m->preflight.hurries = half_over;
	m->preflight.awaits_reports = may_wait && !half_over && awaits_reports(e, c, request);
	e->checked = &m->preflight;
	enum engine_result result = judge(e, c, &call, why);
	if (c->behind_expiry && may_wait && !half_over)
		result = ENGINE_CHECKING;
	if (result == ENGINE_CHECKING && !c->waits && may_wait)
		begin_waiting(e, c, request);
	if (!c->waits)
		return result;
	bool forsaken = c->has_request && request->patience > 0 &&
	                e->now.boot > c->repeated_at + CLIENT_SILENCE;
	if (result == ENGINE_CHECKING && e->now.boot < c->until && !forsaken) {
		keep_waiting(e, c, &call);
		return result;
	}
	if (result == ENGINE_CHECKING && m->why.text[0] != '\0')
		*why = m->why;
	c->waits = false;
	c->result = result == ENGINE_CHECKING ? ENGINE_REFUSED : result;
	c->category = e->category;
	m->why = *why;
	return c->result;
}

enum engine_result check_queued(struct engine *e, struct slot *slot, struct step_why *why)
{
	const struct operation_row *row = &slot->row;
	if (!slot->verb->destroys || e->now.boot < slot->checked_until)
		return ENGINE_DONE;
	struct engine_request request = {
	    .id = row->id, .ask = ASK_START, .from = row->from, .arguments = row->arguments};
	memcpy(request.who, row->who, sizeof request.who);
	memcpy(request.noun, row->noun, sizeof request.noun);
	memcpy(request.verb, row->verb, sizeof request.verb);
	enum engine_result result = check_operation(e, &request, why);
	if (result != ENGINE_DONE)
		return result;
	if (strcmp(e->plan.memo, row->memo) != 0) {
		verdict_why(why, STEP_FAILED,
		            "its disks changed or came into use while it waited: try again");
		return ENGINE_REFUSED;
	}
	slot->checked_until = e->now.boot + ANSWERS_LAST;
	return result;
}

void checks_locks_taken(struct engine *e, struct slot *slot)
{
	slot->checked_until = e->now.boot + ANSWERS_LAST;
	for (struct check *c = e->checks; c < e->checks + e->check_count; c++) {
		if (!c->waits || !locks_exclude(slot, &memory_of(e, c)->locks))
			continue;
		preflight_forget(&memory_of(e, c)->preflight);
		c->due = e->now.boot;
		due_at(e, c->due);
	}
}

void checks_answered(struct engine *e, uint64_t number, bool failed, struct bytes text)
{
	for (struct check *c = e->checks; c < e->checks + e->check_count; c++) {
		struct preflight *p = &memory_of(e, c)->preflight;
		if (c->waits && preflight_answer(p, number, failed, text) &&
		    (p->unanswered == 0 || text.size > 0))
			c->due = e->now.boot;
	}
}

void check_keep_request(struct engine *e, const struct engine_request *request)
{
	struct check *c = find_waiting(e, &request->id);
	if (c == NULL || c->has_request) /* Without room, it waits for its sender to repeat it. */
		return;
	struct check_memory *m = memory_of(e, c);
	c->has_request = true;
	c->repeated_at = e->now.boot;
	m->request = *request;
	if (request->blob.size > 0)
		m->request.blob.data = memcpy(m->blob, request->blob.data, request->blob.size);
}

/* The sender then repeats its request less often, and does not suspect the link. */
static void report_waiting(struct engine *e, const struct check *c)
{
	struct engine_progress progress = {.time_left = -1, .step_age = -1};
	say(progress.waits, sizeof progress.waits, "%s",
	    c->behind_expiry ? "waiting for an expiry to end" : "asking the hosts");
	struct engine_effect *effect = output_add(e, DO_PROGRESS);
	effect->progress.request = c->id;
	effect->progress.progress = output_copy(e, &progress, sizeof progress);
}

bool check_repeated(struct engine *e, const struct engine_request *request)
{
	for (struct check *c = e->checks; c < e->checks + e->check_count; c++) {
		if (!c->has_request || !request_id_equal(&c->id, &request->id))
			continue;
		if (c->waits) {
			c->repeated_at = e->now.boot;
			report_waiting(e, c);
			return true;
		}
		if (c->result != ENGINE_DONE && request->ask == ASK_START) {
			e->category = c->category;
			answer_why(e, &c->id, c->result, &memory_of(e, c)->why);
			return true;
		}
	}
	return false;
}

/* Jobs, workflows and queued operations repeat their requests themselves. */
static void wake_owner(struct engine *e, struct check *c)
{
	struct slot *parent = slot_by_number(e, workflow_parent(&c->id));
	if (parent != NULL)
		parent->dispatch_at = 0;
	e->queue_dirty = true;
	c->waits = e->now.boot < c->due + FORSAKEN_AFTER;
}

void checks_turn(struct engine *e)
{
	for (struct check *c = e->checks; c < e->checks + e->check_count; c++) {
		if (c->waits && c->due <= e->now.boot && !c->has_request) {
			wake_owner(e, c);
		} else if (c->waits && c->due <= e->now.boot &&
		           output_room(e, TURN_EFFECTS, (size_t)TURN_BYTES)) {
			request_resume(e, &memory_of(e, c)->request);
			c->waits = c->waits && c->due > e->now.boot; /* Its job may be gone. */
		}
		if (c->waits)
			due_at(e, c->due > e->now.boot ? c->due : c->due + FORSAKEN_AFTER);
	}
}

void checks_not_master(struct engine *e)
{
	for (struct check *c = e->checks; c < e->checks + e->check_count; c++) {
		if (c->waits && c->has_request && output_room(e, TURN_EFFECTS, (size_t)TURN_BYTES))
			answer_now(e, &c->id, ENGINE_NOT_MASTER, NULL, "");
		c->waits = false;
	}
}
