#include "node/requests/browse.h"

#include <stdlib.h>
#include <string.h>

#include "actions/storage/storage_rows.h"
#include "node/body_clock.h"
#include "node/commands/json.h"
#include "node/control/control_request.h"
#include "node/observe/usage_history.h"
#include "node/requests/host_query.h"
#include "node/requests/storages.h"
#include "node/requests/views/views_engine.h"
#include "node/runner/engine_body.h"

#define BROWSE_LEVEL 7
#define REFUSED "the request was refused"

static bool is_upgraded(struct client *client)
{
	if (gossip_level(client->body->gossip) >= BROWSE_LEVEL)
		return true;
	client_refuse(client, ERROR_UPGRADE_REQUIRED, "essaim node list --wide", REFUSED,
	              "it needs every member to run this version of essaim");
	return false;
}

static const struct engine_view *view_of(const struct client *client)
{
	struct now now;
	body_clock_read(&now);
	return engine_body_view(client->body->engine, &now);
}

static int by_key(const void *a, const void *b, void *key)
{
	const json_t *one = *(json_t *const *)a, *other = *(json_t *const *)b;
	json_int_t x = json_number(one, key), y = json_number(other, key);
	return x != y ? (x > y) - (x < y) : strverscmp(json_text(one, key), json_text(other, key));
}

static void sort_by(json_t *rows, const char *key)
{
	size_t count = json_array_size(rows);
	json_t **items = calloc(count + 1, sizeof(json_t *));
	if (items == NULL)
		return;
	for (size_t i = 0; i < count; i++)
		items[i] = json_incref(json_array_get(rows, i));
	qsort_r(items, count, sizeof(json_t *), by_key, (void *)(uintptr_t)key);
	for (size_t i = 0; i < count; i++)
		json_array_set_new(rows, i, items[i]);
	free(items);
}

static void add_unknown(struct client *client, const char *node, const char *why)
{
	json_array_append_new(json_member(client->kept, "nodes"),
	                      json_pack("{s:s, s:s}", "node", node, "unknown", why));
}

static void finish_nodes(struct client *client, const json_t *answers)
{
	json_t *rows = json_member(client->kept, "nodes");
	for (size_t i = 0; i < json_array_size(rows); i++) {
		json_t *row = json_array_get(rows, i);
		json_t *answer = json_member(answers, json_text(row, "node"));
		if (json_object_update_missing(row, answer) == 0)
			json_object_del(row, "unknown");
		else
			json_object_set(row, "unknown", answer);
		sort_by(json_member(row, "files"), "name");
	}
	sort_by(rows, "node");
	client_done(client, json_incref(client->kept));
}

/* Takes `nodes`. */
static void ask(struct client *client, const char *word, json_t *nodes, host_query_finish *finish)
{
	const char *name;
	json_t *argument;
	json_object_foreach(nodes, name, argument)
	{
		add_unknown(client, name, "it could not be asked");
	}
	host_query_for(client, word, nodes, finish);
	json_decref(nodes);
}

static json_t *all_members(const struct client *client, const char *argument)
{
	const struct engine_view *view = view_of(client);
	struct engine_member member;
	json_t *nodes = json_object();
	for (uint32_t i = 0; view->member(view->context, i, &member); i++)
		json_object_set_new(nodes, member.name, json_string(argument));
	return nodes;
}

/* ---- storage files ---- */

struct readers {
	struct client *client;
	const struct storage_row *storage;
	json_t *nodes;
};

/* An unmounted folder would look empty, and a stale one would block the helper. */
static void consider_reader(void *context, const struct storages_node *node,
                            const struct storage_seen *seen)
{
	struct readers *readers = context;
	struct engine_member member;
	if (!view_member_by_id(view_of(readers->client), node->id, &member) ||
	    member.state == UNREACHABLE) {
		add_unknown(readers->client, node->name, "it cannot be reached");
	} else if (seen->state != STORAGE_FINE) {
		add_unknown(readers->client, node->name,
		            seen->why[0] != '\0' ? seen->why : storage_state_name(seen->state));
	} else {
		if (readers->storage->shared && node->self)
			json_object_clear(readers->nodes);
		if (!readers->storage->shared || json_object_size(readers->nodes) == 0)
			json_object_set_new(readers->nodes, node->name,
			                    json_string(readers->storage->name));
	}
}

static void list_files(struct client *client, const struct storage_row *storage, node_id only)
{
	struct storages all;
	struct now now;
	body_clock_read(&now);
	if (storages_open(&all, client->body->gossip, &now)) {
		struct readers readers = {client, storage, json_object()};
		client->kept = json_pack("{s:s, s:s, s:b, s:[]}", "storage", storage->name, "path",
		                         storage->path, "shared", storage->shared, "nodes");
		storages_see(&all, storage, only, consider_reader, &readers);
		if (storage->shared && json_object_size(readers.nodes) > 0)
			json_array_clear(json_member(client->kept, "nodes"));
		ask(client, "contents", readers.nodes, finish_nodes);
	} else {
		client_refuse(client, ERROR_FAILED, NULL, REFUSED, "out of memory");
	}
	storages_free(&all);
}

void verb_storage_files(struct client *client, const json_t *args)
{
	struct storage_row storage;
	struct member_view only = {0};
	struct step_why why;
	const char *name = json_text(args, "name"), *node = json_text(args, "node");
	if (!is_upgraded(client) || (node[0] != '\0' && !client_find_member(client, node, &only)))
		return;
	if (!storage_name_legal(name) || !storage_find(view_of(client), name, &storage, NULL))
		storage_refuse_unknown(client, name);
	else if (storage_lacks(&storage, CAPABILITY_FILES, "it has no files", &why))
		client_refuse(client, ERROR_FAILED, "essaim volume list", REFUSED, "%s", why.text);
	else if (only.id != 0 && (only.role == ROLE_WITNESS || !storage_on(&storage, only.id)))
		client_refuse(client, ERROR_FAILED, "essaim storage list", REFUSED,
		              "'%s' is not a storage of '%s'", name, only.name);
	else
		list_files(client, &storage, only.id);
}

/* ---- node usage ---- */

void verb_node_usage(struct client *client, const json_t *args)
{
	struct member_view member;
	const char *name = json_text(args, "name");
	bool one = name[0] != '\0';
	if (!is_upgraded(client) || (one && !client_find_member(client, name, &member)))
		return;
	client->kept = json_pack("{s:i, s:[]}", "period_ms", USAGE_PERIOD_MS, "nodes");
	ask(client, "host-usage",
	    one ? json_pack("{s:s}", member.name, "all") : all_members(client, "latest"),
	    finish_nodes);
}

/* ---- op steps ---- */

static void finish_steps(struct client *client, const json_t *answers)
{
	json_t *nodes = json_member(client->kept, "nodes");
	json_t *steps = json_array(), *silent = json_array();
	for (size_t i = 0; i < json_array_size(nodes); i++) {
		json_t *name = json_member(json_array_get(nodes, i), "node");
		json_t *own = json_member(json_member(answers, json_string_value(name)), "steps");
		for (size_t k = 0; k < json_array_size(own); k++)
			json_object_set(json_array_get(own, k), "node", name);
		if (json_array_extend(steps, own) < 0)
			json_array_append(silent, name);
	}
	sort_by(steps, "time_ms");
	client_done(client, json_pack("{s:I, s:o, s:o}", "operation",
	                              json_number(client->kept, "operation"), "steps", steps,
	                              "silent", silent));
}

/* The audit log does not record where an operation ran, so every member is asked. */
void verb_op_steps(struct client *client, const json_t *args)
{
	struct registry_row row;
	char text[24];
	struct error error;
	int64_t number;
	if (args_number(args, "operation", 1, INT64_MAX, &number, &error) < 0) {
		client_usage(client, &error);
		return;
	}
	say(text, sizeof text, "%lld", (long long)number);
	if (!views_audit_row(client->body->gossip, (uint64_t)number, &row)) {
		client_refuse(
		    client, ERROR_OPERATION_NOT_FOUND, "essaim audit", "no such operation",
		    "operation %s does not exist, or is no longer in the audit log", text);
	} else if (is_upgraded(client)) {
		client->kept = json_pack("{s:I, s:[]}", "operation", (json_int_t)number, "nodes");
		ask(client, "steps", all_members(client, text), finish_steps);
	}
}
