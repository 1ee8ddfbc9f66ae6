#include "node/events/check_states.h"

#include <stdlib.h>
#include <string.h>

#include "node/body_clock.h"
#include "node/control/control_verbs.h"
#include "node/events/cluster_events.h"
#include "node/events/health_checks.h"
#include "proto/text/text.h"

/* The core announces no facts. A cluster without checks is looked at rarely. */
#define LOOK_EVERY (100 * MILLISECOND)
#define LOOK_EVERY_UNUSED (2 * SECOND)

struct check_states {
	struct event *timer;
	json_t *reported;
	uint64_t fingerprint; /* of what `reported` was made from */
};

/* A result from before the member's restart can outlive the news of that restart. */
static bool is_current(const struct fact_view *fact, const struct member_view *member)
{
	return (member->state == REACHABLE || member->state == SUSPECT) &&
	       fact->incarnation >= member->incarnation;
}

/* Finds the next fact about checks, skipping those of former members. */
static bool next_fact(const struct gossip *g, const struct now *now, uint32_t *position,
                      struct fact_view *fact, struct member_view *member)
{
	while (gossip_fact_at(g, now, (*position)++, fact)) {
		if (bytes_are(fact->key, FACT_KEY_CHECKS) && fact->value.size > 0 &&
		    gossip_key(g, fact->owner) != NULL &&
		    gossip_member(g, now, fact->owner, member))
			return true;
	}
	return false;
}

/* The text comes from another node. Lines that cannot be a check are skipped. */
static json_t *parse_states(struct bytes text, bool known)
{
	json_t *states = json_object();
	const uint8_t *end;
	while (json_object_size(states) < CHECKS_MAX && text.size > 0 &&
	       (end = memchr(text.data, '\n', text.size)) != NULL) {
		size_t size = (size_t)(end - text.data);
		const char *state = !known                          ? "unknown"
		                    : text.data[0] == CHECK_PASSING ? "passing"
		                    : text.data[0] == CHECK_FAILING ? "failing"
		                                                    : "unknown";
		if (size > 1 && size <= CHECK_NAME_MAX + 1 &&
		    key_check(text.data + 1, size - 1, NULL) == 0)
			json_object_setn_new(states, (const char *)text.data + 1, size - 1,
			                     json_string(state));
		text = (struct bytes){end + 1, text.size - size - 1};
	}
	return states;
}

json_t *check_states_json(const struct body *body)
{
	json_t *all = json_object();
	struct fact_view fact;
	struct member_view member;
	struct now now;
	body_clock_read(&now);
	for (uint32_t position = 0; next_fact(body->gossip, &now, &position, &fact, &member);)
		json_object_set_new(all, member.name,
		                    parse_states(fact.value, is_current(&fact, &member)));
	return all;
}

/* One row {node, name, state} for each check in `one` that `other` lacks or has in another state.
 */
static json_t *differences(json_t *one, const json_t *other)
{
	json_t *rows = json_array(), *states, *state;
	const char *node, *name;
	json_object_foreach(one, node, states)
	{
		json_object_foreach(states, name, state)
		{
			if (!json_equal(state, json_object_get(json_object_get(other, node), name)))
				json_array_append_new(rows,
				                      json_pack("{s:s, s:s, s:O}", "node", node,
				                                "name", name, "state", state));
		}
	}
	return rows;
}

static void report_changes(struct body *body, struct check_states *s)
{
	json_t *all = check_states_json(body), *row;
	json_t *changed = differences(all, s->reported), *before = differences(s->reported, all);
	size_t i;
	json_array_foreach(before, i, row)
	{
		const json_t *states =
		    json_object_get(all, json_string_value(json_object_get(row, "node")));
		if (json_object_get(states, json_string_value(json_object_get(row, "name"))) !=
		    NULL)
			continue;
		json_object_set_new(row, "state", json_string("unknown")); /* It is gone. */
		json_array_append(changed, row);
	}
	json_array_foreach(changed, i, row)
	{
		cluster_events_check_change(body->events, row);
	}
	json_decref(changed);
	json_decref(before);
	json_decref(s->reported);
	s->reported = all;
}

void check_states_refresh(struct body *body)
{
	struct check_states *s = cluster_events_check_states(body->events);
	struct bytes own = {0};
	struct fact_view fact;
	struct member_view member;
	struct status_view status;
	struct timeval after;
	struct now now;
	uint64_t fingerprint = 0;
	body_clock_read(&now);
	gossip_status(body->gossip, &now, &status);
	for (uint32_t position = 0; next_fact(body->gossip, &now, &position, &fact, &member);) {
		fingerprint += bytes_hash(fact.value, fact.owner + is_current(&fact, &member));
		if (member.self)
			own = fact.value;
	}
	if (status.standing == STANDING_MEMBER)
		health_checks_publish(cluster_events_health(body->events), own);
	if (fingerprint != s->fingerprint)
		report_changes(body, s);
	s->fingerprint = fingerprint;
	duration_timeval(fingerprint != 0 || body->config.checks.count > 0 ? LOOK_EVERY
	                                                                   : LOOK_EVERY_UNUSED,
	                 &after);
	event_add(s->timer, &after);
}

static void on_timer(evutil_socket_t none, short what, void *context)
{
	check_states_refresh(context);
}

void verb_check_list(struct client *client, const json_t *args)
{
	json_t *all = check_states_json(client->body), *rows = differences(all, NULL), *row;
	size_t i;
	json_array_foreach(rows, i, row)
	{
		const char *name = json_string_value(json_object_get(row, "name"));
		if (strcmp(json_string_value(json_object_get(row, "node")),
		           body_name(client->body)) == 0)
			json_object_set_new(row, "reason",
			                    json_string(health_check_reason(client->body, name)));
	}
	json_decref(all);
	client_done(client, views_sorted(rows));
}

struct check_states *check_states_create(struct body *body)
{
	struct check_states *s = calloc(1, sizeof *s);
	if (s != NULL)
		s->timer = evtimer_new(body->base, on_timer, body);
	if (s != NULL && s->timer != NULL && event_add(s->timer, &(struct timeval){0}) == 0)
		return s;
	check_states_destroy(s);
	return NULL;
}

void check_states_destroy(struct check_states *s)
{
	if (s == NULL)
		return;
	if (s->timer != NULL)
		event_free(s->timer);
	json_decref(s->reported);
	free(s);
}
