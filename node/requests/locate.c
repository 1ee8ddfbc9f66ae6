#include "node/requests/locate.h"

#include <stdio.h>

#include "node/body_clock.h"
#include "node/control/control_verbs.h"
#include "proto/text/text.h"

#define ATTEMPTS 16 /* One per PROGRESS_PERIOD; enough to greet MEMBERS_MAX members. */

static bool answers_at(const struct member_view *m, const struct address *address)
{
	bool there = address_equal(&m->address, address);
	for (uint32_t i = 0; i < m->path_count; i++)
		there |=
		    m->paths[i].state == PATH_UP && address_equal(&m->paths[i].remote, address);
	return there && !m->self && m->state == REACHABLE;
}

static bool member_at(const struct gossip *g, const struct address *address,
                      struct member_view *out)
{
	struct now now;
	body_clock_read(&now);
	for (uint32_t i = 0; gossip_member_at(g, &now, i, out); i++) {
		if (answers_at(out, address))
			return true;
	}
	return false;
}

/* Returns the names of the members at `addresses`, and greets each address at which there is none.
 */
static json_t *search(struct body *body, const json_t *addresses, uint32_t attempt)
{
	json_t *found = json_array();
	for (size_t i = 0; i < json_array_size(addresses); i++) {
		struct input input = {.kind = INPUT_LOCATE, .locate.attempt = attempt};
		struct member_view member;
		if (address_parse(json_string_value(json_array_get(addresses, i)),
		                  &input.locate.address, NULL) < 0)
			continue;
		if (member_at(body->gossip, &input.locate.address, &member))
			json_array_append_new(found, json_string(member.name));
		else
			body_step(body, &input);
	}
	return found;
}

static void finish(struct client *client, json_t *found)
{
	struct status_view status;
	client_status(client, &status);
	bool as_asked =
	    status.master_known && json_is_true(json_object_get(client->kept, "has_token"));
	if (json_array_size(found) == 0 && !as_asked) {
		client_refuse(client, 1, "essaim status   # there, and compare the cluster id",
		              "'join' failed",
		              "this node is a member already, and no member of its cluster answers "
		              "at that address");
		return;
	}
	size_t before = json_array_size(json_object_get(client->kept, "found_before"));
	json_t *result = client_formed(client, json_array_size(found) > before);
	json_object_set(result, "found", found);
	client_done(client, result);
}

static bool try_again(struct client *client, char *out, size_t size)
{
	const json_t *addresses = json_object_get(client->kept, "addresses");
	json_t *counter = json_object_get(client->kept, "attempt");
	json_int_t attempt = json_integer_value(counter) + 1;
	json_t *found = search(client->body, addresses, (uint32_t)attempt);
	bool over = json_array_size(found) == json_array_size(addresses) || attempt >= ATTEMPTS ||
	            (attempt + 1) * PROGRESS_PERIOD >= client->patience;
	json_integer_set(counter, attempt);
	if (over)
		finish(client, found);
	json_decref(found);
	snprintf(out, size, "looking for members of this cluster");
	return !over;
}

void locate_begin(struct client *client, json_t *addresses, bool has_token)
{
	client->kept =
	    json_pack("{s:O, s:b, s:i, s:o}", "addresses", addresses, "has_token", has_token,
	              "attempt", 0, "found_before", search(client->body, addresses, 0));
	client_limit(client, client->patience + ANSWER_GRACE);
	client_tell(client, try_again);
}

void locate_abort(struct control *control, const char *why)
{
	struct client *client;
	TAILQ_FOREACH(client, &control->clients, link)
	{
		if (client->progress == try_again)
			client_refuse(client, 1, "systemctl restart essaimd && " RESET_COMMAND,
			              "'join' failed",
			              "this node %s: reset it, then join with a token", why);
	}
}
