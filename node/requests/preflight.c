#include "node/requests/preflight.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "actions/verbs.h"
#include "node/body_clock.h"
#include "node/net/tunnel.h"
#include "node/requests/preflight_checks.h"
#include "node/runner/engine_body.h"
#include "proto/text/text.h"

#define AGAIN (100 * MILLISECOND)

static LIST_HEAD(, preflight) preflights = LIST_HEAD_INITIALIZER(preflights);

static struct plan_context context_of(struct preflight *p)
{
	struct now now;
	body_clock_read(&now);
	return (struct plan_context){.view = engine_body_view(p->body->engine, &now),
	                             .noun = p->request.noun,
	                             .verb = p->request.verb,
	                             .arguments = &p->request.arguments,
	                             .who = p->request.who,
	                             .from = node_key_id(&p->body->keys.public_key),
	                             .now_wall = now.wall};
}

struct question *preflight_question(struct preflight *p, uint64_t number)
{
	for (int i = 0; i < PARALLEL; i++) {
		if (p->questions[i].number == number)
			return &p->questions[i];
	}
	return NULL;
}

static bool waits(struct preflight *p)
{
	for (int i = 0; i < PARALLEL; i++) {
		if (p->questions[i].number == 0)
			continue;
		if (p->waits_for.text[0] == '\0' && body_clock_monotonic() >= p->until)
			verdict_why(&p->waits_for, STEP_WAIT,
			            "'%s' did not answer in time about its virtual machines: try a "
			            "longer --timeout",
			            p->questions[i].node);
		return true;
	}
	return p->due;
}

/* Ends the preflight if it is decided. */
static void settle(struct preflight *p)
{
	char what[64], hint[64];
	struct client *client = control_client(p->body->control, p->client);
	bool late = body_clock_monotonic() >= p->until;
	if (client != NULL && p->why.text[0] == '\0' && waits(p)) {
		if (!late)
			return;
		verdict_why(&p->why, STEP_FAILED, "%s",
		            p->waits_for.text[0] != '\0' ? p->waits_for.text
		                                         : "the hosts could not be asked in time");
	}
	LIST_REMOVE(p, link);
	if (client != NULL && p->why.text[0] == '\0') {
		duration left = p->until - body_clock_monotonic();
		client->patience = left > AGAIN ? left : AGAIN;
		p->passed(client, &p->request);
	} else if (client != NULL) {
		say(what, sizeof what, "'%s %s' was refused", p->request.noun, p->request.verb);
		say(hint, sizeof hint, "essaim help %s %s", p->request.noun, p->request.verb);
		client_refuse(client,
		              refusal_code(&(struct answer){.text = text_bytes(p->why.text)}), hint,
		              what, "%s", p->why.text);
	}
	event_free(p->timer);
	free(p);
}

static void on_answer(struct body *body, uint64_t number, struct tunnel *none, struct bytes answer,
                      const char *why)
{
	struct preflight *p = LIST_FIRST(&preflights);
	while (p != NULL && preflight_question(p, number) == NULL)
		p = LIST_NEXT(p, link);
	if (p == NULL)
		return;
	struct question *question = preflight_question(p, number);
	struct plan_context context = context_of(p);
	question->number = 0;
	if (why[0] != '\0')
		verdict_why(&p->why, STEP_FAILED,
		            "'%s' could not be asked about its virtual machines: %s",
		            question->node, why);
	else
		question->take(p, &context, answer);
	settle(p);
}

void preflight_ask(struct preflight *p, node_id node, const char *const *words, uint32_t count,
                   take_answer *take)
{
	static uint64_t asked;
	struct question *question = preflight_question(p, 0);
	*question = (struct question){.number = ++asked, .take = take};
	say(question->node, sizeof question->node, "%s", gossip_name(p->body->gossip, node));
	if (!tunnel_ask(p->body->tunnels, node, words, count, on_answer, asked))
		verdict_why(&p->why, STEP_FAILED, "'%s' cannot be asked now: try again",
		            question->node);
}

static void on_timer(evutil_socket_t none, short what, void *argument)
{
	struct preflight *p = argument;
	struct plan_context context = context_of(p);
	struct step_why ignored;
	/* This node's ledger may still lack the end of the user's previous command. */
	bool behind = p->body->control != NULL && p->body->control->behind &&
	              body_clock_monotonic() < p->began + CATCH_UP_LIMIT;
	if (p->due && !behind) {
		p->due = false;
		if (verb_arguments_check(verb_find(&verbs, context.noun, context.verb),
		                         context.view, context.arguments, &ignored) == 0)
			p->begin(p, &context);
	}
	settle(p);
}

void preflight(struct client *client, const struct engine_request *request,
               preflight_passed *passed)
{
	struct timeval again;
	if (preflight_check_of(request) == NULL) {
		passed(client, request);
		return;
	}
	assert(request->blob.size <= OPERATION_BLOB_MAX);
	struct preflight *p = malloc(sizeof *p);
	struct event *timer =
	    p == NULL ? NULL : event_new(client->body->base, -1, EV_PERSIST, on_timer, p);
	if (timer == NULL) {
		free(p);
		client_refuse(client, 1, "essaim status", "out of memory",
		              "the hosts cannot be asked");
		return;
	}
	instant now = body_clock_monotonic();
	*p = (struct preflight){.body = client->body,
	                        .client = client->id,
	                        .request = *request,
	                        .begin = preflight_check_of(request),
	                        .passed = passed,
	                        .timer = timer,
	                        .began = now,
	                        .until = now + client->patience,
	                        .due = true};
	if (request->blob.size > 0)
		p->request.blob.data = memcpy(p->blob, request->blob.data, request->blob.size);
	LIST_INSERT_HEAD(&preflights, p, link);
	client_limit(client, client->patience + ANSWER_GRACE);
	control_rows(client->control);
	duration_timeval(AGAIN, &again);
	event_add(timer, &again);
	event_active(timer, EV_TIMEOUT, 0);
}
