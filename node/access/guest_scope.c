#include "node/access/guest_scope.h"

#include <string.h>

#include "node/commands/json.h"
#include "node/control/control_verbs.h"
#include "node/requests/views/views_engine.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

static bool has_tag(const char *tags, const char *tag)
{
	for (struct bytes item; list_next(&tags, &item);) {
		if (bytes_are(item, tag))
			return true;
	}
	return false;
}

bool scope_has_guest(struct body *body, const char *tag, const char *name)
{
	if (tag[0] == '\0')
		return true;
	json_t *guests = vms_called(body, NULL, name);
	bool allowed = json_array_size(guests) > 0;
	for (size_t i = 0; i < json_array_size(guests); i++)
		allowed = allowed && has_tag(json_text(json_array_get(guests, i), "tags"), tag);
	json_decref(guests);
	return allowed;
}

static bool allows_guest(const struct client *client, const char *name, struct error *why)
{
	if (name != NULL && scope_has_guest(client->body, client->caller.tag, name))
		return true;
	error_set(why, 0, "%s acts only on machines with the tag '%s', and '%.100s' is not one",
	          client->who, client->caller.tag, name != NULL ? name : "");
	return false;
}

static bool allows_guests(const struct client *client, const json_t *args, struct error *why)
{
	const json_t *names = json_member(args, "names");
	if (json_member(args, "tag") != NULL &&
	    strcmp(json_text(args, "tag"), client->caller.tag) != 0)
		return false;
	for (size_t i = 0; i < json_array_size(names); i++) {
		if (!allows_guest(client, json_string_value(json_array_get(names, i)), why))
			return false;
	}
	if (json_member(args, "name") != NULL)
		return allows_guest(client, json_text(args, "name"), why);
	return names != NULL || json_member(args, "tag") != NULL;
}

static bool has_started(const struct client *client, uint64_t operation, struct error *why)
{
	struct registry_row row;
	error_set(why, 0, "an operator can cancel only the operations that it has started");
	return views_audit_row(client->body->gossip, operation, &row) &&
	       strcmp(row.audit->who, client->who) == 0;
}

bool scope_allows(struct client *client, const struct command_row *command, const json_t *args,
                  struct error *why)
{
	if (command->handler == verb_op_cancel)
		return has_started(client, (uint64_t)json_number(args, "operation"), why);
	if (client->caller.tag[0] == '\0' || command->handler == verb_op_wait)
		return true;
	error_set(why, 0, "%s acts only on machines with the tag '%s'", client->who,
	          client->caller.tag);
	return command->noun != NULL && strcmp(command->noun, "vm") == 0 &&
	       allows_guests(client, args, why);
}
