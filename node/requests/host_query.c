#include "node/requests/host_query.h"

#include <stdlib.h>
#include <string.h>

#include "node/body_clock.h"
#include "node/control/control_client.h"
#include "node/net/tunnel.h"
#include "node/runner/engine_body.h"

#define TOO_SLOW "it has not answered in time"

struct question {
	LIST_ENTRY(question) link;
	uint64_t number;
	const char *word;
	char node[NAME_MAX_SIZE + 1], argument[NAME_MAX_SIZE + 1];
};

struct query_form {
	bool as_text;
	duration patience;
};

static const struct query_form usual_form = {false, HOST_QUERY_PATIENCE};

struct query {
	LIST_ENTRY(query) link;
	struct body *body;
	json_t *awaited, *answers; /* by node: the number of a question, and its answer */
	bool as_text;
	struct event *timer;
	host_query_ready *ready;
	void *context;
};

/* One daemon, one thread. */
static LIST_HEAD(, question) questions = LIST_HEAD_INITIALIZER(questions);
static LIST_HEAD(, query) queries = LIST_HEAD_INITIALIZER(queries);

static void end_query(struct query *r, const json_t *answers)
{
	LIST_REMOVE(r, link);
	r->ready(r->body, answers, r->context);
	json_decref(r->awaited);
	json_decref(r->answers);
	event_free(r->timer);
	free(r);
}

static void on_timer(evutil_socket_t none, short what, void *context)
{
	struct query *r = context;
	end_query(r, r->answers);
}

static json_t *answer_of(const struct body *body, struct bytes said, const char *why, bool as_text)
{
	if (why[0] != '\0')
		return json_string(tunnels_told_cause(body->tunnels) == CAUSE_TIMED_OUT ? TOO_SLOW
		                                                                        : why);
	json_t *answer = as_text ? json_pack("{s:s%}", "text", (const char *)said.data, said.size)
	                         : json_loadb((const char *)said.data, said.size, 0, NULL);
	if (json_is_object(answer))
		return answer;
	json_decref(answer);
	return json_string("its answer is malformed");
}

static void on_answer(struct body *body, uint64_t number, struct tunnel *none, struct bytes said,
                      const char *why)
{
	struct question *q = LIST_FIRST(&questions);
	struct query *r;
	while (q != NULL && q->number != number)
		q = LIST_NEXT(q, link);
	if (q == NULL)
		return;
	LIST_FOREACH(r, &queries, link)
	{
		if ((uint64_t)json_integer_value(json_object_get(r->awaited, q->node)) != number)
			continue;
		json_object_set_new(r->answers, q->node, answer_of(body, said, why, r->as_text));
		json_object_del(r->awaited, q->node);
		if (json_object_size(r->awaited) == 0)
			event_active(r->timer, EV_TIMEOUT, 0);
	}
	LIST_REMOVE(q, link);
	free(q);
}

/* Returns the number of the question, or 0 if no answer will come. */
static uint64_t ask_host(struct body *body, const char *name, const char *word,
                         const char *argument)
{
	static uint64_t asked;
	struct engine_member node;
	struct question *q;
	struct now now;
	body_clock_read(&now);
	if (!view_member_by_name(engine_body_view(body->engine, &now), name, &node) ||
	    node.state == UNREACHABLE)
		return 0;
	LIST_FOREACH(q, &questions, link)
	{
		if (strcmp(q->node, name) == 0 && strcmp(q->word, word) == 0 &&
		    strcmp(q->argument, argument) == 0)
			return q->number;
	}
	q = calloc(1, sizeof *q);
	if (q == NULL || !tunnel_ask(body->tunnels, node.id, (const char *const[]){word, argument},
	                             argument[0] == '\0' ? 1 : 2, on_answer, ++asked)) {
		free(q);
		return 0;
	}
	q->number = asked;
	q->word = word;
	say(q->node, sizeof q->node, "%s", name);
	say(q->argument, sizeof q->argument, "%s", argument);
	LIST_INSERT_HEAD(&questions, q, link);
	return q->number;
}

static void begin_query(struct body *body, const char *word, struct query_form form, json_t *nodes,
                        host_query_ready *ready, void *context)
{
	struct timeval patience;
	const char *name;
	json_t *argument;
	struct query *r = malloc(sizeof *r);
	struct event *timer = r == NULL ? NULL : evtimer_new(body->base, on_timer, r);
	if (timer == NULL) {
		free(r);
		ready(body, json_null(), context);
		return;
	}
	*r = (struct query){.body = body,
	                    .awaited = json_object(),
	                    .answers = json_object(),
	                    .as_text = form.as_text,
	                    .timer = timer,
	                    .ready = ready,
	                    .context = context};
	LIST_INSERT_HEAD(&queries, r, link);
	json_object_foreach(nodes, name, argument)
	{
		uint64_t number = ask_host(body, name, word, json_string_value(argument));
		json_object_set_new(r->answers, name,
		                    json_string(number != 0 ? TOO_SLOW : "it cannot be reached"));
		if (number != 0)
			json_object_set_new(r->awaited, name, json_integer((json_int_t)number));
	}
	duration_timeval(json_object_size(r->awaited) > 0 ? form.patience : 0, &patience);
	evtimer_add(timer, &patience);
}

void host_query(struct body *body, const char *word, json_t *nodes, host_query_ready *ready,
                void *context)
{
	begin_query(body, word, usual_form, nodes, ready, context);
}

struct waiting_client {
	uint64_t id;
	host_query_finish *finish;
};

static void finish_client(struct body *body, const json_t *answers, void *context)
{
	struct waiting_client *waiting = context;
	struct client *client = answers == NULL ? NULL : control_client(body->control, waiting->id);
	if (client != NULL)
		waiting->finish(client, answers);
	free(waiting);
}

static void query_for(struct client *client, const char *word, struct query_form form,
                      json_t *nodes, host_query_finish *finish)
{
	struct waiting_client *waiting =
	    json_object_size(nodes) == 0 ? NULL : malloc(sizeof *waiting);
	if (waiting == NULL) {
		finish(client, json_null());
		return;
	}
	*waiting = (struct waiting_client){client->id, finish};
	client_limit(client, form.patience + ANSWER_GRACE);
	begin_query(client->body, word, form, nodes, finish_client, waiting);
}

void host_query_for(struct client *client, const char *word, json_t *nodes,
                    host_query_finish *finish)
{
	query_for(client, word, usual_form, nodes, finish);
}

void host_query_text_for(struct client *client, const char *word, duration patience, json_t *nodes,
                         host_query_finish *finish)
{
	query_for(client, word, (struct query_form){true, patience}, nodes, finish);
}

void host_queries_stop(void)
{
	for (struct query *r = LIST_FIRST(&queries), *next; r != NULL; r = next) {
		next = LIST_NEXT(r, link);
		end_query(r, NULL);
	}
	for (struct question *q = LIST_FIRST(&questions), *next; q != NULL; q = next) {
		next = LIST_NEXT(q, link);
		free(q);
	}
	LIST_INIT(&questions);
}
