#include "node/requests/usage.h"

#include <stdlib.h>
#include <string.h>

#include "actions/vm/vm_rows.h"
#include "node/body_clock.h"
#include "node/commands/json.h"
#include "node/control/control_client.h"
#include "node/net/tunnel.h"
#include "node/runner/engine_body.h"

#define PATIENCE (3 * SECOND) /* less than the client waits by default */

struct question {
	LIST_ENTRY(question) link;
	uint64_t number;
	char node[NAME_MAX_SIZE + 1], uuid[VM_UUID_TEXT];
};

struct usage_request {
	LIST_ENTRY(usage_request) link;
	struct body *body;
	json_t *awaited, *answers; /* both by node */
	struct event *timer;
	usage_ready *ready;
	void *context;
};

/* One daemon, one thread. */
static LIST_HEAD(, question) questions = LIST_HEAD_INITIALIZER(questions);
static LIST_HEAD(, usage_request) requests = LIST_HEAD_INITIALIZER(requests);

/* ---- asking ---- */

static void finish(struct usage_request *r, const json_t *answers)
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
	struct usage_request *r = context;
	finish(r, r->answers);
}

static void on_answer(struct body *body, uint64_t number, struct tunnel *none, struct bytes said,
                      const char *why)
{
	struct question *q = LIST_FIRST(&questions);
	struct usage_request *r;
	while (q != NULL && q->number != number)
		q = LIST_NEXT(q, link);
	if (q == NULL)
		return;
	json_t *answer =
	    why[0] == '\0' ? json_loadb((const char *)said.data, said.size, 0, NULL) : NULL;
	LIST_FOREACH(r, &requests, link)
	{
		const json_t *uuid = json_object_get(r->awaited, q->node);
		if (uuid == NULL || strcmp(json_string_value(uuid), q->uuid) != 0)
			continue;
		json_object_set(r->answers, q->node, json_is_object(answer) ? answer : NULL);
		json_object_del(r->awaited, q->node);
		if (json_object_size(r->awaited) == 0)
			event_active(r->timer, EV_TIMEOUT, 0);
	}
	json_decref(answer);
	LIST_REMOVE(q, link);
	free(q);
}

/* False: no answer will come. */
static bool ask_host(struct body *body, const char *name, const char *uuid)
{
	static uint64_t asked;
	struct engine_member node;
	struct question *q;
	struct now now;
	LIST_FOREACH(q, &questions, link)
	{
		if (strcmp(q->node, name) == 0 && strcmp(q->uuid, uuid) == 0)
			return true;
	}
	body_clock_read(&now);
	const struct engine_view *view = engine_body_view(body->engine, &now);
	if (view_level(view) < USAGE_LEVEL || !view_member_by_name(view, name, &node) ||
	    node.state == UNREACHABLE ||
	    vm_driver_of(view, node.id, vm_names_container(uuid)) != INVENTORY_SEEN)
		return false;
	q = calloc(1, sizeof *q);
	if (q == NULL || !tunnel_ask(body->tunnels, node.id, (const char *const[]){"usage", uuid},
	                             uuid[0] == '\0' ? 1 : 2, on_answer, ++asked)) {
		free(q);
		return false;
	}
	q->number = asked;
	say(q->node, sizeof q->node, "%s", name);
	say(q->uuid, sizeof q->uuid, "%s", uuid);
	LIST_INSERT_HEAD(&questions, q, link);
	return true;
}

void usage_ask(struct body *body, json_t *nodes, usage_ready *ready, void *context)
{
	struct timeval patience;
	const char *name;
	json_t *uuid;
	struct usage_request *r = malloc(sizeof *r);
	struct event *timer = r == NULL ? NULL : evtimer_new(body->base, on_timer, r);
	if (timer == NULL) {
		free(r);
		ready(body, json_null(), context);
		return;
	}
	*r = (struct usage_request){.body = body,
	                            .awaited = json_object(),
	                            .answers = json_object(),
	                            .timer = timer,
	                            .ready = ready,
	                            .context = context};
	LIST_INSERT_HEAD(&requests, r, link);
	json_object_foreach(nodes, name, uuid)
	{
		if (ask_host(body, name, json_string_value(uuid)))
			json_object_set(r->awaited, name, uuid);
	}
	duration_timeval(json_object_size(r->awaited) > 0 ? PATIENCE : 0, &patience);
	evtimer_add(timer, &patience);
}

void usage_stop(struct body *body)
{
	for (struct usage_request *r = LIST_FIRST(&requests), *next; r != NULL; r = next) {
		next = LIST_NEXT(r, link);
		finish(r, NULL);
	}
	for (struct question *q = LIST_FIRST(&questions), *next; q != NULL; q = next) {
		next = LIST_NEXT(q, link);
		free(q);
	}
	LIST_INIT(&questions);
}

/* ---- the answers of commands ---- */

void usage_add_to_machines(const json_t *answers, json_t *rows)
{
	static const char *const keys[] = {"usage", "addresses", "hardware"};
	for (size_t i = 0; i < json_array_size(rows); i++) {
		json_t *row = json_array_get(rows, i);
		const json_t *guest = json_member(json_member(answers, json_text(row, "node")),
		                                  json_text(row, "uuid"));
		for (size_t k = 0; k < sizeof keys / sizeof keys[0]; k++)
			json_object_set(row, keys[k], json_member(guest, keys[k]));
	}
}

/* A sum is left out unless every guest has that value. A guest without cards has no traffic. */
static json_t *sum_up(json_t *guests)
{
	static const char *const keys[] = {"cpus",       "memory",       "read_rate",
	                                   "write_rate", "receive_rate", "send_rate"};
	json_t *sums = json_pack("{s:i}", "running", (int)json_object_size(guests)), *guest;
	const char *uuid;
	for (size_t k = 0; k < sizeof keys / sizeof keys[0]; k++) {
		double sum = 0;
		bool known = true;
		json_object_foreach(guests, uuid, guest)
		{
			const json_t *usage = json_member(guest, "usage");
			sum += json_number_value(json_member(usage, keys[k]));
			known = known && json_member(usage, keys[k < 4 ? k : 0]) != NULL;
		}
		if (known)
			json_object_set_new(
			    sums, keys[k], k == 0 ? json_real(sum) : json_integer((json_int_t)sum));
	}
	return sums;
}

/* The context is the client's number, in memory of its own. */
static void finish_client(struct body *body, const json_t *answers, void *context)
{
	struct client *client =
	    answers == NULL ? NULL : control_client(body->control, *(uint64_t *)context);
	free(context);
	if (client == NULL)
		return;
	usage_add_to_machines(answers, json_member(client->kept, "vms"));
	for (size_t i = 0; i < json_array_size(client->kept); i++) {
		json_t *member = json_array_get(client->kept, i);
		json_t *guests = json_member(answers, json_text(member, "name"));
		if (guests != NULL && strcmp(json_text(member, "state"), "reachable") == 0)
			json_object_set_new(member, "guests", sum_up(guests));
	}
	client_done(client, json_incref(client->kept));
}

/* Takes `nodes`. A view without a connection cannot wait. */
static void finish_later(struct client *client, json_t *result, json_t *nodes)
{
	uint64_t *id = client->fd < 0 || json_object_size(nodes) == 0 ? NULL : malloc(sizeof *id);
	if (id == NULL) {
		client_done(client, result);
	} else {
		*id = client->id;
		client->kept = result;
		client_limit(client, PATIENCE + ANSWER_GRACE);
		usage_ask(client->body, nodes, finish_client, id);
	}
	json_decref(nodes);
}

void usage_finish_machines(struct client *client, json_t *result, bool details)
{
	json_t *nodes = json_object(), *rows = json_member(result, "vms");
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);
		if (details || strcmp(json_text(row, "state"), "off") != 0)
			json_object_set_new(nodes, json_text(row, "node"),
			                    json_string(details ? json_text(row, "uuid") : ""));
	}
	finish_later(client, result, nodes);
}

void usage_finish_members(struct client *client, json_t *result)
{
	json_t *nodes = json_object();
	for (size_t i = 0; i < json_array_size(result); i++)
		json_object_set_new(nodes, json_text(json_array_get(result, i), "name"),
		                    json_string(""));
	finish_later(client, result, nodes);
}
