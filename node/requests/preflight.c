#include "node/requests/preflight.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "actions/engine/preflight.h"
#include "actions/verbs.h"
#include "node/body_clock.h"
#include "node/net/tunnel.h"
#include "node/runner/engine_body.h"
#include "proto/text/text.h"

struct local_check {
	LIST_ENTRY(local_check) link;
	struct body *body;
	uint64_t client;
	preflight_passed *passed;
	struct event *timer;
	instant began, until;
	struct engine_request request;
	uint8_t blob[OPERATION_BLOB_MAX];
	struct preflight preflight;
};

static LIST_HEAD(, local_check) checks = LIST_HEAD_INITIALIZER(checks);

static void on_answer(struct body *body, uint64_t number, struct tunnel *none, struct bytes answer,
                      const char *why)
{
	bool failed = why[0] != '\0';
	for (struct local_check *c = LIST_FIRST(&checks); c != NULL; c = LIST_NEXT(c, link)) {
		if (preflight_answer(&c->preflight, number, failed,
		                     failed ? text_bytes(why) : answer))
			event_active(c->timer, EV_TIMEOUT, 0);
	}
}

static uint64_t send_question(void *tunnels, const struct host_question *question)
{
	static uint64_t asked;
	return tunnel_ask(tunnels, question->node, question->words, question->count, on_answer,
	                  ++asked)
	           ? asked
	           : 0;
}

static bool takes_disks(const struct engine_request *request)
{
	const struct verb *verb = verb_find(&verbs, request->noun, request->verb);
	return verb != NULL && (verb->destroys || verb->renames_disks);
}

/* A refusal by this node's reports is left to the master, unless it could then take a disk about
 * which no host was asked. */
static void conclude(struct local_check *c, struct client *client, int status,
                     const struct step_why *why)
{
	char what[64], hint[64];
	if (status == -EINPROGRESS ||
	    (status != 0 && (c->preflight.refused || takes_disks(&c->request)))) {
		struct engine_answer answer = {.result = ENGINE_REFUSED,
		                               .cause = why->cause,
		                               .category = cause_of_error(status)};
		say(what, sizeof what, "'%s %s' was refused", c->request.noun, c->request.verb);
		say(hint, sizeof hint, "essaim help %s %s", c->request.noun, c->request.verb);
		client_refuse(client, code_of_refusal(client, &answer), hint, what, "%s",
		              why->text);
		return;
	}
	duration left = c->until - body_clock_monotonic();
	client->patience = left > PREFLIGHT_RETRY ? left : PREFLIGHT_RETRY;
	json_object_set_new(client->kept, "demand", json_loads(c->preflight.demand, 0, NULL));
	c->passed(client, &c->preflight.request);
}

/* Returns whether it is decided. */
static bool advance(struct local_check *c, struct client *client)
{
	static struct operation_plan plan; /* too large for the stack */
	struct step_why why;
	struct now now;
	/* This node's ledger may still lack the end of the user's previous command. */
	if (client->control->behind && body_clock_monotonic() < c->began + CATCH_UP_LIMIT)
		return false;
	body_clock_read(&now);
	const struct preflight_call call = {&verbs, engine_body_view(c->body->engine, &now),
	                                    &c->request, now.wall, &plan};
	bool late = body_clock_monotonic() >= c->until;
	if (c->preflight.retries && !late)
		preflight_forget(&c->preflight);
	c->preflight.hurries = body_clock_monotonic() >= c->began + (c->until - c->began) / 2;
	int status = preflight_plan(&c->preflight, &call, &why);
	if (status == -EINPROGRESS && !late) {
		preflight_send(&c->preflight, &call, send_question, c->body->tunnels);
		return false;
	}
	conclude(c, client, status, &why);
	return true;
}

static void on_timer(evutil_socket_t none, short what, void *argument)
{
	struct local_check *c = argument;
	struct client *client = control_client(c->body->control, c->client);
	if (client != NULL && !advance(c, client))
		return;
	LIST_REMOVE(c, link);
	event_free(c->timer);
	free(c);
}

void preflight_locally(struct client *client, struct engine_request *request,
                       preflight_passed *passed)
{
	struct timeval again;
	struct now now;
	body_clock_read(&now);
	if (view_level(engine_body_view(client->body->engine, &now)) >= PREFLIGHT_LEVEL) {
		passed(client, request);
		return;
	}
	struct local_check *c = calloc(1, sizeof *c);
	struct event *timer =
	    c == NULL ? NULL : event_new(client->body->base, -1, EV_PERSIST, on_timer, c);
	if (timer == NULL) {
		free(c);
		client_refuse(client, 1, "essaim status", "out of memory",
		              "the hosts cannot be asked");
		return;
	}
	c->body = client->body;
	c->client = client->id;
	c->passed = passed;
	c->timer = timer;
	c->began = body_clock_monotonic();
	c->until = c->began + client->patience;
	c->request = *request;
	c->request.from = node_key_id(&c->body->keys.public_key);
	if (request->blob.size > 0)
		c->request.blob.data = memcpy(c->blob, request->blob.data, request->blob.size);
	LIST_INSERT_HEAD(&checks, c, link);
	client_limit(client, client->patience + ANSWER_GRACE);
	control_rows(client->control);
	duration_timeval(PREFLIGHT_RETRY, &again);
	event_add(timer, &again);
	event_active(timer, EV_TIMEOUT, 0);
}
