#include "node/requests/ha_maintenance.h"

#include <string.h>

#include "actions/vm/ha/maintenance.h"
#include "node/body_clock.h"
#include "node/control/control_verbs.h"
#include "node/runner/engine_body.h"

#define POLL_PERIOD (100 * MILLISECOND)
#define NAMES_SIZE 100

static const struct engine_view *view_of(const struct client *client)
{
	struct now now;
	body_clock_read(&now);
	return engine_body_view(client->body->engine, &now);
}

/* Sorts the hosts that have not confirmed. `unreachable` may be NULL. */
static void list_unconfirmed(const struct engine_view *view, char awaited[NAMES_SIZE],
                             json_t *unreachable)
{
	struct engine_member host;
	awaited[0] = '\0';
	for (uint32_t i = 0; view->member(view->context, i, &host); i++) {
		if (host.role == ROLE_WITNESS || maintenance_is_confirmed(view, host.id))
			continue;
		size_t used = strlen(awaited);
		if (host.state == UNREACHABLE)
			json_array_append_new(unreachable, json_string(host.name));
		else
			say(awaited + used, NAMES_SIZE - used, "%s%s", used > 0 ? ", " : "",
			    host.name);
	}
}

static bool tell_awaited(struct client *client, char *out, size_t size)
{
	char awaited[NAMES_SIZE];
	list_unconfirmed(view_of(client), awaited, NULL);
	say(out, size, "waiting for the confirmation of %s", awaited);
	return awaited[0] != '\0';
}

/* A node that is cut off takes every other host for unreachable, so it needs a master. */
static void poll_hosts(struct client *client)
{
	char awaited[NAMES_SIZE];
	struct status_view status;
	json_t *unreachable = json_array();
	client_status(client, &status);
	list_unconfirmed(view_of(client), awaited, unreachable);
	json_object_set_new(client->kept, "unreachable", unreachable);
	bool current = status.applied >= client->position && status.master_known;
	if (current && maintenance_id(view_of(client)) == 0)
		client_refuse(client, ERROR_STATE_CONFLICT, "essaim audit", "ha-maintenance is off",
		              "it was turned off again before the hosts had confirmed");
	else if (current && awaited[0] == '\0')
		client_done(client, json_incref(client->kept));
	else if (body_clock_monotonic() < client->catch_up_until)
		client_later(client, POLL_PERIOD, poll_hosts);
	else
		client_refuse(client, ERROR_OUTCOME_UNKNOWN,
		              "essaim doctor; essaim cluster set ha-maintenance on --timeout 1m",
		              "ha-maintenance is on, but is not confirmed",
		              "guests may still be powered off without a master on %s",
		              current ? awaited : "any host");
}

static void on_committed(struct client *client, const struct answer *answer)
{
	if (answer->code != ANSWER_DONE) {
		client_refuse_answer(client, answer);
		return;
	}
	client->position = answer->index;
	client_tell(client, tell_awaited);
	client_later(client, 0, poll_hosts);
}

void ha_maintenance_begin(struct client *client, const struct command *command)
{
	client->catch_up_until = body_clock_monotonic() + client->patience;
	client->on_answer = on_committed;
	client_ask(client, command, NULL);
}
