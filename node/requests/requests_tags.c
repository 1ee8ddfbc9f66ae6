#include "node/requests/requests_tags.h"

#include <errno.h>
#include <string.h>

#include "node/control/control_request.h"
#include "node/control/control_verbs.h"
#include "proto/text/text.h"

#define STATES "unknown|reachable|suspect|unreachable|left|removed" /* as enum reachability */

json_t *tags_json(struct bytes tags)
{
	json_t *out = json_object();
	for (struct tag tag; tag_next(&tags, &tag);)
		json_object_setn_new(out, (const char *)tag.key.data, tag.key.size,
		                     json_stringn((const char *)tag.value.data, tag.value.size));
	return out;
}

/* Walks an argument that is one string or a list. NULL at the end; "" for an item of another type.
 */
static const char *item_at(const json_t *args, const char *key, size_t position)
{
	const json_t *item = json_object_get(args, key);
	if (json_is_array(item) || position > 0)
		item = json_array_get(item, position);
	return item == NULL || json_is_string(item) ? json_string_value(item) : "";
}

/* ---- filters ---- */

bool member_filter_check(struct client *client, const json_t *args)
{
	struct error error;
	const char *text;
	uint32_t state;
	int status = 0;
	for (size_t i = 0; status == 0 && (text = item_at(args, "tag", i)) != NULL; i++) {
		struct tag tag = tag_split(text_bytes(text));
		status = tag_check(&tag, &error);
	}
	for (size_t i = 0; status == 0 && (text = item_at(args, "state", i)) != NULL; i++)
		status = choice_parse(STATES, text, &state, &error);
	if (status < 0)
		client_invalid(client, status, &error);
	return status == 0;
}

bool member_filter_matches(const struct gossip *g, const struct member_view *member,
                           const json_t *args)
{
	const char *text;
	uint32_t state;
	for (size_t i = 0; (text = item_at(args, "tag", i)) != NULL; i++) {
		struct tag tag = tag_split(text_bytes(text));
		if (!tag_matches(gossip_tags(g, member->id), &tag))
			return false;
	}
	for (size_t i = 0; (text = item_at(args, "state", i)) != NULL; i++) {
		if (choice_parse(STATES, text, &state, NULL) == 0 && state == member->state)
			return true;
	}
	return item_at(args, "state", 0) == NULL;
}

/* ---- node set ---- */

struct changes {
	size_t size;
	uint8_t text[2 * TAG_SET_MAX]; /* enough to replace every tag */
};

static int add_change(struct changes *changes, const char *text, bool removes, struct error *error)
{
	struct bytes line = text_bytes(text), earlier;
	struct tag tag = tag_split(line);
	int status = tag_check(&tag, error);
	if (status < 0)
		return status;
	if (removes && tag.value.data != NULL)
		return error_set(error, -EINVAL, "to remove a tag, give only its key: '%.*s'",
		                 (int)tag.key.size, text);
	if (!removes && tag.value.data == NULL)
		return error_set(error, -EINVAL, "the tag '%s' has no value: write KEY=VALUE",
		                 text);
	if (tag_find((struct bytes){changes->text, changes->size}, tag.key, &earlier))
		return error_set(error, -EINVAL, "the tag '%.*s' is given twice", (int)tag.key.size,
		                 text);
	if (line.size >= sizeof changes->text - changes->size)
		return error_set(error, -E2BIG, "a node's tags would exceed the limit of %d bytes",
		                 TAG_SET_MAX);
	memcpy(changes->text + changes->size, line.data, line.size);
	changes->size += line.size;
	changes->text[changes->size++] = '\n';
	return 0;
}

static int take_changes(const json_t *args, struct changes *out, struct error *error)
{
	const char *text;
	int status = 0;
	for (size_t i = 0; status == 0 && (text = item_at(args, "untag", i)) != NULL; i++)
		status = add_change(out, text, true, error);
	for (size_t i = 0; status == 0 && (text = item_at(args, "tag", i)) != NULL; i++)
		status = add_change(out, text, false, error);
	if (status == 0 && out->size == 0)
		return error_set(error, -EINVAL,
		                 "there is nothing to change: give --tag KEY=VALUE or --untag KEY");
	return status;
}

void verb_node_set(struct client *client, const json_t *args)
{
	struct changes changes = {0};
	struct tag_set after = {0};
	struct member_view member;
	struct error error;
	const char *name;
	int status = args_text(args, "name", &name, &error);
	if (status == 0)
		status = take_changes(args, &changes, &error);
	if (status < 0) {
		client_invalid(client, status, &error);
		return;
	}
	if (!client_find_member(client, name, &member))
		return;
	struct command command = {.kind = COMMAND_MEMBER_TAGS,
	                          .subject = member.id,
	                          .value = {changes.text, changes.size}};
	tag_set_apply(&after, gossip_tags(client->body->gossip, member.id), NULL);
	status = tag_set_apply(&after, command.value, &error);
	if (status < 0) {
		client_invalid(client, status, &error);
		return;
	}
	client->kept =
	    json_pack("{s:s, s:o}", "node", name, "tags", tags_json(tag_set_bytes(&after)));
	if (args_flag(args, "dry_run"))
		client_done(client, json_incref(client->kept));
	else
		client_ask_visible(client, &command);
}
