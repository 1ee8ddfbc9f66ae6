#include "node/events/cluster_events.h"

#include <stdlib.h>
#include <string.h>

#include "node/body_clock.h"
#include "node/control/control_verbs.h"
#include "node/events/check_states.h"
#include "node/events/handlers.h"
#include "node/events/health_checks.h"
#include "node/events/resource_events.h"
#include "node/requests/requests_tags.h"
#include "node/rounds.h"
#include "proto/text/text.h"

#define SETTLE_LIMIT                                                                               \
	(3 * SECOND)          /* `start` waits this long for members that were not heard yet       \
	                       */
#define ELECTION_LIMIT SECOND /* A shorter time without a master is not reported. */
#define LOOK_AGAIN (100 * MILLISECOND)

/* A member as it was last reported. */
struct reported {
	node_id id;
	enum reachability state; /* SUSPECT never replaces the state before it. */
	char *description;       /* describe() as text, which is far smaller than the object */
};

struct cluster_events {
	struct body *body;
	struct handlers *handlers, *periodic;
	struct health_checks *health;
	struct check_states *check_states;
	struct resource_events *resources;
	struct event *timer;
	bool started;
	instant start_by; /* 0: not a member yet */
	node_id master;
	instant masterless_since;
	struct history history;
	uint32_t count;
	struct reported members[]; /* members_max */
};

/* ---- publishing ---- */

json_t *cluster_event_json(const struct body *body, const char *type, uint64_t sequence,
                           json_t *fields)
{
	char time[WALL_TEXT_SIZE];
	wall_format(body_clock_wall(), time);
	json_t *event = json_pack("{s:s, s:I, s:s, s:s}", "type", type, "sequence",
	                          (json_int_t)sequence, "time", time, "node", body_name(body));
	json_object_update_new(event, fields);
	return event;
}

json_t *cluster_event_for(const struct client *client, json_t *event)
{
	json_t *copy = json_copy(event);
	if (client->role < ACCESS_ADMIN && client->body->config.kv_readers == KV_READERS_GROUP)
		json_object_del(copy, "payload");
	return copy;
}

const struct history *cluster_events_history(const struct cluster_events *e)
{
	return &e->history;
}

struct health_checks *cluster_events_health(const struct cluster_events *e)
{
	return e->health;
}

struct check_states *cluster_events_check_states(const struct cluster_events *e)
{
	return e->check_states;
}

json_t *cluster_events_failures(const struct cluster_events *e)
{
	json_t *failures = handlers_failures(e->handlers);
	json_object_update_new(failures, handlers_failures(e->periodic));
	return failures;
}

static void publish_to(struct cluster_events *e, enum handler_queue queue, const char *type,
                       json_t *fields)
{
	json_t *event = cluster_event_json(e->body, type, e->history.end + 1, fields);
	history_add(&e->history, 0, event);
	struct client *client;
	TAILQ_FOREACH(client, &e->body->control->clients, link)
	{
		if (client->follow == FOLLOW_CLUSTER)
			client_event(client, cluster_event_for(client, event));
	}
	handlers_add(e->handlers, queue, e->history.end, event);
	json_decref(event);
}

static void publish(struct cluster_events *e, const char *type, json_t *fields)
{
	publish_to(e, QUEUE_CLUSTER, type, fields);
}

static void look_in(struct cluster_events *e, duration wait)
{
	struct timeval after;
	duration_timeval(wait, &after);
	event_add(e->timer, &after);
}

/* ---- members ---- */

static char *describe(const struct gossip *g, const struct member_view *member)
{
	char id[17], address[ADDRESS_TEXT_SIZE];
	node_id_format(member->id, id);
	address_format(&member->address, address);
	json_t *object = json_pack("{s:s, s:s, s:s, s:s, s:o}", "name", member->name, "id", id,
	                           "address", address, "role", role_name(member->role), "tags",
	                           tags_json(gossip_tags(g, member->id)));
	char *text = json_dumps(object, JSON_COMPACT);
	json_decref(object);
	return text;
}

static void publish_member(struct cluster_events *e, const char *type, const struct reported *r,
                           const char *reason, const char *previous)
{
	resource_events_members(e->resources);
	if (e->started)
		publish(e, type,
		        json_pack("{s:o, s:s*, s:o*}", "member",
		                  json_loads(r->description, 0, NULL), "reason", reason, "previous",
		                  json_loads(previous, 0, NULL)));
}

static struct reported *find_reported(struct cluster_events *e, node_id id)
{
	for (uint32_t i = 0; i < e->count; i++) {
		if (e->members[i].id == id)
			return &e->members[i];
	}
	for (uint32_t i = 0; e->started && i < e->count; i++) {
		if (gossip_known_as(e->body->gossip, e->members[i].id) == id)
			return &e->members[i]; /* It has changed its key. */
	}
	return NULL;
}

static void compare_member(struct cluster_events *e, struct reported *r,
                           const struct member_view *member)
{
	char *previous = r->description;
	r->id = member->id;
	r->description = describe(e->body->gossip, member);
	if (previous == NULL)
		publish_member(e, "member-join", r, NULL, NULL);
	else if (r->description != NULL && strcmp(previous, r->description) != 0)
		publish_member(e, "member-update", r, NULL, previous);
	free(previous);
	if (member->state == r->state || member->state == SUSPECT)
		return;
	r->state = member->state;
	if (member->state == UNREACHABLE)
		publish_member(e, "member-fail", r,
		               member->stopped && !member->exited ? "stopped" : "unreachable",
		               NULL);
	else if (member->state == REACHABLE)
		publish_member(e, "member-return", r, NULL, NULL);
}

static void check_member(struct cluster_events *e, const struct member_view *member)
{
	if (member->successor != 0)
		return;
	struct reported *r = find_reported(e, member->id);
	bool gone = member->state == GONE_LEFT || member->state == GONE_REMOVED;
	/* A join is reported once the member's state is known, so that a handler finds it
	 * reachable. */
	bool known = member->state != REACHABILITY_UNKNOWN || !e->started;
	if (r == NULL && !gone && known && e->count < e->body->config.members_max) {
		r = &e->members[e->count++];
		*r = (struct reported){.state = REACHABLE};
	}
	if (r != NULL && gone) {
		publish_member(e, "member-leave", r, reachability_name(member->state), NULL);
		free(r->description);
		*r = e->members[--e->count];
	} else if (r != NULL) {
		compare_member(e, r, member);
	}
}

static void check_all_members(struct cluster_events *e, const struct now *now)
{
	struct member_view member;
	for (uint32_t i = 0; gossip_member_at(e->body->gossip, now, i, &member); i++)
		check_member(e, &member);
}

/* ---- the master ---- */

static json_t *master_fields(const struct cluster_events *e, const struct status_view *status)
{
	return json_pack("{s:s?, s:I}", "master", status->master_known ? status->master_name : NULL,
	                 "epoch", (json_int_t)gossip_epoch(e->body->gossip));
}

static void check_master(struct cluster_events *e, const struct now *now)
{
	struct status_view status;
	gossip_status(e->body->gossip, now, &status);
	if (status.master_known) {
		e->masterless_since = 0;
	} else {
		look_in(e, LOOK_AGAIN); /* The same master can come back without a trace. */
		if (e->masterless_since == 0)
			e->masterless_since = now->boot;
		if (now->boot - e->masterless_since < ELECTION_LIMIT)
			return;
	}
	if (status.master == e->master)
		return;
	e->master = status.master;
	publish(e, "master-change", master_fields(e, &status));
}

/* ---- starting ---- */

/* Returns whether events are being reported. With `at_once` it does not wait for unheard members.
 */
static bool start(struct cluster_events *e, bool at_once)
{
	struct status_view status;
	struct now now;
	if (e->started)
		return true;
	body_clock_read(&now);
	gossip_status(e->body->gossip, &now, &status);
	if (status.standing != STANDING_MEMBER)
		return false;
	if (e->start_by == 0)
		e->start_by = now.boot + SETTLE_LIMIT;
	bool settled = status.members_reachable >= status.members_total || now.boot >= e->start_by;
	if (status.applied == 0 || !(settled || at_once)) {
		look_in(e, LOOK_AGAIN);
		return false;
	}
	check_all_members(e, &now);
	resource_events_start(e->resources);
	e->started = true;
	publish(e, "start", json_object());
	if (handlers_were_interrupted(e->handlers))
		publish(e, "missed", json_pack("{s:s, s:n}", "reason", "restart", "count"));
	check_master(e, &now);
	return true;
}

static void on_timer(evutil_socket_t none, short what, void *context)
{
	if (start(context, false))
		cluster_events_check(context, 0);
}

/* The event `timer` goes only to timer.d, and is skipped while the one before is being handled. */
static uint32_t run_periodic(void *context)
{
	struct cluster_events *e = context;
	struct status_view status;
	struct now now;
	body_clock_read(&now);
	gossip_status(e->body->gossip, &now, &status);
	if (e->started && status.standing == STANDING_MEMBER && !handlers_are_busy(e->periodic)) {
		json_t *event =
		    cluster_event_json(e->body, "timer", e->history.end, master_fields(e, &status));
		handlers_add(e->periodic, QUEUE_CLUSTER, e->history.end, event);
		json_decref(event);
	}
	return e->body->config.handler_interval * 1000;
}

/* ---- inputs ---- */

void cluster_events_check(struct cluster_events *e, node_id id)
{
	const struct gossip *g = e->body->gossip;
	struct member_view member;
	struct now now;
	if (!e->started) {
		look_in(e, 0);
		return;
	}
	body_clock_read(&now);
	if (id != 0 && gossip_member(g, &now, gossip_known_as(g, id), &member))
		check_member(e, &member);
	check_master(e, &now);
}

void cluster_events_user(struct cluster_events *e, const struct effect *effect)
{
	/* Entries that a start applies again were delivered by the previous process. */
	if (e->body->starting || !start(e, true))
		return;
	struct bytes name = effect->changed.key, payload = effect->changed.value;
	json_t *fields = json_pack("{s:s%, s:s%, s:o, s:I}", "name", (const char *)name.data,
	                           name.size, "payload", (const char *)payload.data, payload.size,
	                           "from", views_name(e->body->gossip, effect->changed.node),
	                           "index", (json_int_t)effect->changed.index);
	if (fields != NULL)
		publish(e, "user", fields);
}

void cluster_events_finding(struct cluster_events *e, json_t *finding, bool over)
{
	if (start(e, true))
		publish(e, over ? "finding-close" : "finding-open",
		        json_pack("{s:O}", "finding", finding));
	json_decref(finding);
}

void cluster_events_check_change(struct cluster_events *e, json_t *check)
{
	if (e->started)
		publish(e, "check-change", json_pack("{s:O}", "check", check));
}

void cluster_events_rows(struct cluster_events *e, const struct effect *effect)
{
	resource_events_rows(e->resources, effect);
}

void cluster_events_resource(struct cluster_events *e, const char *type, json_t *fields)
{
	publish_to(e, QUEUE_RESOURCES, type, fields);
}

void cluster_events_missed(struct cluster_events *e)
{
	struct now now;
	body_clock_read(&now);
	if (e->started) {
		publish(e, "missed", json_pack("{s:s, s:n}", "reason", "snapshot", "count"));
		check_all_members(e, &now);
	}
	cluster_events_check(e, 0);
}

struct cluster_events *cluster_events_create(struct body *body)
{
	struct cluster_events *e =
	    calloc(1, sizeof *e + body->config.members_max * sizeof e->members[0]);
	if (e == NULL)
		return NULL;
	e->body = body;
	e->timer = evtimer_new(body->base, on_timer, e);
	e->handlers = handlers_create(body, false);
	e->periodic = handlers_create(body, true);
	e->health = health_checks_create(body);
	e->check_states = check_states_create(body);
	e->resources = resource_events_create(body);
	if (e->timer != NULL && e->resources != NULL && e->handlers != NULL && e->health != NULL &&
	    e->check_states != NULL && e->periodic != NULL &&
	    rounds_join(body->rounds, body->config.handler_interval * 1000, run_periodic, e))
		return e;
	cluster_events_destroy(e);
	return NULL;
}

void cluster_events_destroy(struct cluster_events *e)
{
	if (e == NULL)
		return;
	handlers_destroy(e->handlers);
	handlers_destroy(e->periodic);
	health_checks_destroy(e->health);
	check_states_destroy(e->check_states);
	resource_events_destroy(e->resources);
	if (e->timer != NULL)
		event_free(e->timer);
	history_clear(&e->history);
	for (uint32_t i = 0; i < e->count; i++)
		free(e->members[i].description);
	free(e);
}
