/*
 * The requests `event send`, `event list` and `event watch`.
 */
#include <errno.h>
#include <string.h>

#include "node/control/control_request.h"
#include "node/control/control_verbs.h"
#include "node/events/cluster_events.h"
#include "proto/text/text.h"

#define EVENT_NAME_MAX 128
#define PAYLOAD_MAX (16 * 1024)

void verb_event_send(struct client *client, const json_t *args)
{
	const char *name, *payload = "";
	struct error error;
	int status = args_text(args, "name", &name, &error);
	if (status == 0)
		status = args_name_check("an event's name", name, EVENT_NAME_MAX, &error);
	if (status == 0)
		status = args_text_optional(args, "payload", &payload, &error);
	if (status == 0 && strlen(payload) > PAYLOAD_MAX)
		status = error_set(&error, -E2BIG,
		                   "the payload exceeds the limit of %d bytes; store the data in a "
		                   "key and send the key's name",
		                   PAYLOAD_MAX);
	if (status < 0) {
		client_invalid(client, status, &error);
		return;
	}
	struct command command = {
	    .kind = COMMAND_EVENT, .key = text_bytes(name), .value = text_bytes(payload)};
	client->kept = json_pack("{s:s}", "name", name);
	if (args_flag(args, "dry_run"))
		client_done(client, json_incref(client->kept));
	else
		client_ask_visible(client, &command);
}

void verb_event_list(struct client *client, const json_t *args)
{
	const struct history *history = cluster_events_history(client->body->events);
	struct error error;
	int64_t lines = 50;
	if (args_number_optional(args, "lines", 0, INT64_MAX, &lines, &error) < 0) {
		client_usage(client, &error);
		return;
	}
	json_t *list = json_array();
	uint64_t first = history->end - history->first > (uint64_t)lines
	                     ? history->end - (uint64_t)lines
	                     : history->first;
	for (uint64_t i = first; i < history->end; i++) {
		json_t *event = json_loads(history_at(history, i)->text, 0, NULL);
		json_array_append_new(list, cluster_event_for(client, event));
		json_decref(event);
	}
	client_done(client, list);
}

void verb_event_watch(struct client *client, const json_t *args)
{
	/* As for handlers, `start` tells the reader when to read the state. */
	uint64_t sequence = cluster_events_history(client->body->events)->end;
	client_follow(client, FOLLOW_CLUSTER);
	if (sequence > 0)
		client_event(client,
		             cluster_event_json(client->body, "start", sequence, json_object()));
}
