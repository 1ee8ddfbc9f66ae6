#include "node/requests/watch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/body_clock.h"
#include "node/control/control_client.h"
#include "node/control/control_request.h"
#include "node/control/control_verbs.h"
#include "node/events/cluster_events.h"
#include "node/events/scripting_findings.h"
#include "node/events/kv_watch.h"
#include "node/requests/requests_locks.h"
#include "actions/doctor/doctor.h"
#include "proto/text/sentence.h"

struct event_kept {
	instant wall;
	bool by_doctor, over; /* then `finding` is what it is about, else `trace` */
	struct trace trace;
	struct finding finding;
	node_id where; /* who found it; 0: this node */
};

struct watch {
	struct body *body;
	uint64_t count; /* ever; the last EVENTS_KEPT are in the ring */
	struct event_kept ring[EVENTS_KEPT];
};

struct watch *watch_create(struct body *body)
{
	struct watch *watch = calloc(1, sizeof *watch);
	if (watch != NULL)
		watch->body = body;
	return watch;
}

void watch_destroy(struct watch *watch)
{
	free(watch);
}

/* ---- events ---- */

static json_t *name_or_null(const struct body *body, node_id id)
{
	const char *name = gossip_name(body->gossip, id);
	return name[0] != '\0' ? json_string(name) : json_null();
}

static json_t *finding_json(const struct body *body, const struct event_kept *event)
{
	const struct finding *f = &event->finding;
	const struct code_info *info = code_info(f->code);
	char time[WALL_TEXT_SIZE], sentence[SENTENCE_MAX], text[SENTENCE_MAX + 16];
	wall_format(event->wall, time);
	finding_sentence(f, gossip_name(body->gossip, event->where != 0 ? event->where : node_key_id(&body->keys.public_key)),
	                 gossip_name(body->gossip, f->about), sentence, sizeof sentence);
	snprintf(text, sizeof text, "%s%s", event->over ? "over: " : "", sentence);
	return json_pack("{s:s, s:s, s:s, s:o, s:n, s:s}", "time", time, "rule",
	                 info == NULL ? "FINDING" : info->name, "level",
	                 event->over ? "info" : severity_name(f->severity), "subject",
	                 name_or_null(body, f->about), "other", "text", text);
}

static json_t *event_json(const struct body *body, const struct event_kept *event)
{
	if (event->by_doctor)
		return finding_json(body, event);
	const struct rule_info *rule = rule_info(event->trace.rule);
	char time[WALL_TEXT_SIZE], text[SENTENCE_MAX];
	wall_format(event->wall, time);
	sentence_format(text, sizeof text, rule->sentence,
	                gossip_name(body->gossip, event->trace.subject),
	                gossip_name(body->gossip, event->trace.other), event->trace.numbers,
	                event->trace.ends);
	return json_pack("{s:s, s:s, s:s, s:o, s:o, s:s}", "time", time, "rule", rule->name, "level",
	                 rule_level_name(rule->level), "subject",
	                 name_or_null(body, event->trace.subject), "other",
	                 name_or_null(body, event->trace.other), "text", text);
}

static void keep(struct watch *watch, const struct event_kept *what)
{
	struct event_kept *event = &watch->ring[watch->count++ % EVENTS_KEPT];
	*event = *what;
	if (watch->body->control == NULL)
		return; /* still starting */
	struct client *client;
	TAILQ_FOREACH(client, &watch->body->control->clients, link) {
		if (client->follow == FOLLOW_EVENTS)
			client_event(client, event_json(watch->body, event));
	}
}

void watch_event(struct watch *watch, instant wall, const struct trace *trace)
{
	keep(watch, &(struct event_kept){.wall = wall, .trace = *trace});
	cluster_events_check(watch->body->events, trace->subject);
}

static json_t *finding_for_handlers(const struct body *body, const struct finding *f)
{
	const struct code_info *info = code_info(f->code);
	const char *about = gossip_name(body->gossip, f->about);
	char what[SENTENCE_MAX], command[SENTENCE_MAX];
	finding_sentence(f, body_name(body), about, what, sizeof what);
	finding_command(f, body_name(body), about, command, sizeof command);
	return json_pack("{s:s, s:s, s:o, s:o, s:s}", "code", info == NULL ? "UNKNOWN" : info->name, "severity",
	                 severity_name(f->severity), "about", name_or_null(body, f->about), "what",
	                 finding_with_reason(body->gossip, f, what), "command", command);
}

void watch_remote_finding(struct watch *watch, instant wall, node_id where, const struct finding *finding)
{
	keep(watch, &(struct event_kept){.wall = wall, .by_doctor = true, .finding = *finding, .where = where});
}

void watch_finding(struct watch *watch, instant wall, const struct finding *finding, bool over)
{
	keep(watch, &(struct event_kept){.wall = wall, .by_doctor = true, .over = over,
	                                 .finding = *finding});
	cluster_events_finding(watch->body->events, finding_for_handlers(watch->body, finding), over);
}

void verb_events(struct client *client, const json_t *args)
{
	struct watch *watch = client->body->watch;
	struct error error;
	int64_t lines = 50;
	if (args_number_optional(args, "lines", 0, INT64_MAX, &lines, &error) < 0) {
		client_usage(client, &error);
		return;
	}
	uint64_t kept = watch->count < EVENTS_KEPT ? watch->count : EVENTS_KEPT;
	if ((uint64_t)lines < kept)
		kept = (uint64_t)lines;
	for (uint64_t i = watch->count - kept; i < watch->count; i++)
		client_event(client, event_json(client->body, &watch->ring[i % EVENTS_KEPT]));
	if (args_flag(args, "follow"))
		client_follow(client, FOLLOW_EVENTS);
	else
		client_done(client, NULL);
}

/* ---- changes of the ledger ---- */

void watch_changed(struct watch *watch, const struct effect *effect)
{
	struct body *body = watch->body;
	switch (effect->changed.kind) {
	case CHANGE_KEY:
		kv_watch_changed(body, effect);
		break;
	case CHANGE_MEMBER:
		cluster_events_check(body->events, effect->changed.node);
		break;
	case CHANGE_EVENT:
		cluster_events_user(body->events, effect);
		break;
	case CHANGE_LOCK:
		lock_wait_wake(body->control, effect->changed.version);
		break;
	}
}

void watch_missed(struct watch *watch)
{
	kv_watch_missed(watch->body);
	cluster_events_missed(watch->body->events);
}
