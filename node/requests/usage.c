#include "node/requests/usage.h"

#include <string.h>

#include "actions/vm/vm_rows.h"
#include "node/body_clock.h"
#include "node/commands/json.h"
#include "node/control/control_client.h"
#include "node/runner/engine_body.h"

/* A new object with those of `nodes` whose driver answers. */
static json_t *with_drivers(struct body *body, json_t *nodes)
{
	struct engine_member node;
	struct now now;
	const char *name;
	json_t *able = json_object(), *uuid;
	body_clock_read(&now);
	json_object_foreach(nodes, name, uuid)
	{
		const struct engine_view *view = engine_body_view(body->engine, &now);
		bool container = vm_names_container(json_string_value(uuid));
		if (view_level(view) >= USAGE_LEVEL && view_member_by_name(view, name, &node) &&
		    vm_driver_of(view, node.id, container) == INVENTORY_SEEN)
			json_object_set(able, name, uuid);
	}
	return able;
}

void usage_ask(struct body *body, json_t *nodes, host_query_ready *ready, void *context)
{
	json_t *able = with_drivers(body, nodes);
	host_query(body, "usage", able, ready, context);
	json_decref(able);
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

static void finish_client(struct client *client, const json_t *answers)
{
	usage_add_to_machines(answers, json_member(client->kept, "vms"));
	for (size_t i = 0; i < json_array_size(client->kept); i++) {
		json_t *member = json_array_get(client->kept, i);
		json_t *guests = json_member(answers, json_text(member, "name"));
		if (json_is_object(guests) && strcmp(json_text(member, "state"), "reachable") == 0)
			json_object_set_new(member, "guests", sum_up(guests));
	}
	client_done(client, json_incref(client->kept));
}

/* Takes `nodes`. A view without a connection cannot wait. */
static void finish_later(struct client *client, json_t *result, json_t *nodes)
{
	if (client->fd < 0) {
		client_done(client, result);
	} else {
		json_t *able = with_drivers(client->body, nodes);
		client->kept = result;
		host_query_for(client, "usage", able, finish_client);
		json_decref(able);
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
