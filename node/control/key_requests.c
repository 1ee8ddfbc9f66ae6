/*
 * The requests on several keys at once (`kv list`, `kv delete --prefix`, `kv txn`), and `kv
 * refresh`.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/ledger/expiry.h"
#include "node/body_clock.h"
#include "node/control/control_request.h"
#include "node/control/control_verbs.h"
#include "proto/records/kv_txn.h"
#include "proto/text/text.h"

static uint8_t operations[VALUE_MAX_SIZE]; /* of the command that is being built */

static const char *text_of(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));
	return text != NULL ? text : "";
}

static struct kv_view *keys_below(struct client *client, const char *prefix, size_t *out_count)
{
	struct kv_view *rows = views_kv(client->body->gossip, prefix, out_count);
	if (rows == NULL)
		client_refuse(client, ERROR_FAILED, NULL, "the keys were not read",
		              "out of memory");
	return rows;
}

/* ---- kv list ---- */

static json_t *value_json(const struct gossip *g, struct bytes key)
{
	struct kv_view row;
	char expires[WALL_TEXT_SIZE];
	instant wall = gossip_kv_expiry(g, key);
	if (!gossip_kv(g, key, &row)) /* A view's value lasts only until the next is read. */
		return NULL;
	if (wall != 0)
		wall_format(wall, expires);
	json_t *out =
	    json_pack("{s:s%, s:I, s:s*}", "key", (const char *)key.data, key.size, "version",
	              (json_int_t)row.version, "expires", wall != 0 ? expires : NULL);
	json_set_value(out, row.value.data, row.value.size);
	return out;
}

static void list_now(struct client *client, const json_t *args)
{
	struct status_view status;
	size_t count;
	if (!args_flag(args, "values")) {
		verb_kv_list(client, args);
		return;
	}
	struct kv_view *rows = keys_below(client, text_of(args, "prefix"), &count);
	if (rows == NULL)
		return;
	json_t *list = json_array();
	for (size_t i = 0; i < count; i++)
		json_array_append_new(list, value_json(client->body->gossip, rows[i].key));
	free(rows);
	client_status(client, &status);
	uint64_t position = ledger_position(status.generation.number, status.applied);
	client_done(client,
	            json_pack("{s:I, s:o}", "position", (json_int_t)position, "keys", list));
}

static void list_fresh(struct client *client)
{
	list_now(client, client->args);
}

void verb_keys_list(struct client *client, const json_t *args)
{
	const char *prefix = "";
	struct error error;
	if (args_text_optional(args, "prefix", &prefix, &error) < 0)
		client_usage(client, &error);
	else if (args_flag(args, "local"))
		list_now(client, args);
	else
		client_read_fresh(client, args, list_fresh);
}

/* ---- kv delete --prefix ---- */

/* `kept` holds the keys that are left, in descending order, and the counts. */
static void delete_next(struct client *client)
{
	json_t *left = json_object_get(client->kept, "left");
	json_int_t total = json_integer_value(json_object_get(client->kept, "total"));
	struct command command = {.kind = COMMAND_KV_DELETE_PREFIX,
	                          .key = text_bytes(text_of(client->args, "key"))};
	size_t used = 0, count = json_array_size(left);
	json_object_set_new(client->kept, "done", json_integer(total - (json_int_t)count));
	if (count == 0 || args_flag(client->args, "dry_run")) {
		client_done(client, json_pack("{s:s, s:I}", "prefix", text_of(client->args, "key"),
		                              "deleted", total));
		return;
	}
	for (int taken = 0; taken < KV_TXN_OPERATIONS_MAX && count > 0; taken++) {
		struct kv_operation op = {
		    .kind = KV_DELETE,
		    .key = text_bytes(json_string_value(json_array_get(left, count - 1))),
		    .if_version = NO_VERSION};
		if (!kv_txn_add(&op, operations, &used))
			break;
		json_array_remove(left, --count);
	}
	command.value = (struct bytes){operations, used};
	client_ask(client, &command, NULL);
}

static void on_deleted(struct client *client, const struct answer *answer)
{
	json_int_t done = json_integer_value(json_object_get(client->kept, "done"));
	if (answer->code == ANSWER_DONE)
		client_later(client, 0, delete_next);
	else if (done == 0)
		client_refuse_answer(client, answer);
	else
		client_refuse(client, ERROR_OUTCOME_UNKNOWN, "repeat the command",
		              "only a part of the keys was deleted", "after %lld keys: %.*s", done,
		              (int)answer->text.size, (const char *)answer->text.data);
}

static void delete_fresh(struct client *client)
{
	size_t count;
	struct kv_view *rows = keys_below(client, text_of(client->args, "key"), &count);
	if (rows == NULL)
		return;
	json_t *left = json_array();
	for (size_t i = count; i > 0; i--)
		json_array_append_new(left, json_stringn_nocheck((const char *)rows[i - 1].key.data,
		                                                 rows[i - 1].key.size));
	free(rows);
	client->kept = json_pack("{s:o, s:I}", "left", left, "total", (json_int_t)count);
	client->on_answer = on_deleted;
	delete_next(client);
}

void verb_keys_delete(struct client *client, const json_t *args)
{
	struct error error;
	const char *prefix = text_of(args, "key");
	bool by_prefix = args_flag(args, "prefix");
	if (!by_prefix && !args_flag(args, "dry_run")) {
		verb_kv_delete(client, args);
		return;
	}
	int status = key_check((const uint8_t *)prefix, strlen(prefix), &error);
	if (status == 0 && !by_prefix)
		status = error_set(&error, -EINVAL, "--dry-run needs --prefix");
	if (status == 0 && json_object_get(args, "if_version") != NULL)
		status = error_set(&error, -EINVAL,
		                   "a prefix has no version; 'essaim kv txn' takes conditions");
	if (status < 0)
		client_invalid(client, status, &error);
	else
		client_read_fresh(client, args, delete_fresh);
}

/* ---- kv refresh and kv txn ---- */

static int take_key_terms(const json_t *in, struct kv_operation *out, struct error *error)
{
	const char *key;
	int64_t version = -1;
	int status = args_text(in, "key", &key, error);
	if (status == 0)
		status = key_check((const uint8_t *)key, strlen(key), error);
	if (status == 0 && json_is_null(json_object_get(in, "if_version")))
		status = error_set(error, -EINVAL,
		                   "if_version is null: give a version, or leave the field out");
	if (status == 0)
		status = args_number_optional(in, "if_version", 0, INT64_MAX, &version, error);
	if (status == 0)
		status = args_ttl(in, KEY_TTL_MIN, KEY_TTL_MAX, &out->ttl, error);
	if (status == 0)
		out->key = text_bytes(key);
	out->if_version = version < 0 ? NO_VERSION : (uint64_t)version;
	return status;
}

void verb_kv_refresh(struct client *client, const json_t *args)
{
	struct kv_operation op = {0};
	struct error error;
	int status = take_key_terms(args, &op, &error);
	if (status == 0 && op.ttl == 0)
		status = error_set(&error, -EINVAL, "the new TTL is missing (--ttl, or ttl_ms)");
	if (status < 0) {
		client_invalid(client, status, &error);
		return;
	}
	client_ask(client,
	           &(struct command){.kind = COMMAND_KV_REFRESH,
	                             .key = op.key,
	                             .if_version = op.if_version,
	                             .ttl = op.ttl},
	           NULL);
}

/* A mistyped field is an error: ignoring "if_verison" would make a write unconditional. */
static int check_fields(json_t *in, enum kv_operation_kind kind, struct error *error)
{
	static const char *const fields[] = {"op",     "key",   "if_version",
	                                     "ttl_ms", "value", "value_base64"};
	size_t allowed = kind == KV_PUT ? 6 : 3;
	for (void *at = json_object_iter(in); at != NULL; at = json_object_iter_next(in, at)) {
		size_t i = 0;
		while (i < allowed && strcmp(fields[i], json_object_iter_key(at)) != 0)
			i++;
		if (i == allowed)
			return error_set(error, -EINVAL, "'%s' takes no field '%.64s'",
			                 text_of(in, "op"), json_object_iter_key(at));
	}
	if (json_object_get(in, "value") != NULL && json_object_get(in, "value_base64") != NULL)
		return error_set(error, -EINVAL, "give 'value' or 'value_base64', not both");
	if (kind == KV_CHECK && !json_is_integer(json_object_get(in, "if_version")))
		return error_set(error, -EINVAL, "'check' needs 'if_version'");
	return 0;
}

static bool is_changed(struct bytes earlier, struct bytes key)
{
	for (struct kv_operation op; kv_txn_next(&earlier, &op);) {
		if (op.kind != KV_CHECK && op.key.size == key.size &&
		    memcmp(op.key.data, key.data, key.size) == 0)
			return true;
	}
	return false;
}

static int add_operation(json_t *in, size_t *used, struct error *error)
{
	static const char *const names[] = {
	    [KV_CHECK] = "check", [KV_PUT] = "put", [KV_DELETE] = "delete"};
	struct kv_operation op = {.kind = KV_CHECK};
	uint8_t *value = NULL;
	while (op.kind < KV_DELETE && strcmp(names[op.kind], text_of(in, "op")) != 0)
		op.kind++;
	if (strcmp(names[op.kind], text_of(in, "op")) != 0)
		return error_set(error, -EINVAL, "'op' must be check, put or delete");
	int status = check_fields(in, op.kind, error);
	if (status == 0)
		status = take_key_terms(in, &op, error);
	if (status == 0 && op.kind != KV_CHECK &&
	    is_changed((struct bytes){operations, *used}, op.key))
		status = error_set(error, -EINVAL, "an earlier operation changes the same key");
	if (status == 0 && op.kind == KV_PUT)
		status = args_value(in, &value, &op.value.size, error);
	if (status != 0)
		return status;
	op.value.data = value;
	if (!kv_txn_add(&op, operations, used))
		status = error_set(error, -E2BIG,
		                   "the transaction exceeds the limit of %d bytes, counting keys, "
		                   "values and %d for each operation",
		                   VALUE_MAX_SIZE, KV_TXN_HEAD);
	free(value);
	return status;
}

static int take_operations(const json_t *args, size_t *used, struct error *error)
{
	const json_t *list = json_object_get(args, "operations");
	if (json_array_size(list) == 0)
		return error_set(error, -EINVAL,
		                 "'operations' must be a list with at least one item");
	if (json_array_size(list) > KV_TXN_PUTS_MAX)
		return error_set(error, -E2BIG, "a transaction may have at most %d operations",
		                 KV_TXN_PUTS_MAX);
	for (size_t i = 0; i < json_array_size(list); i++) {
		struct error why;
		int status = add_operation(json_array_get(list, i), used, &why);
		if (status < 0)
			return error_set(error, status, "operation %zu: %.200s", i + 1, why.text);
	}
	return 0;
}

/* Refuses the client with the first condition that does not hold on this node now, if there is one.
 */
static bool refuse_condition(struct client *client)
{
	const json_t *list = json_object_get(client->args, "operations");
	for (size_t i = 0; i < json_array_size(list); i++) {
		struct kv_operation op = {0};
		struct kv_view row;
		struct error error;
		take_key_terms(json_array_get(list, i), &op, &error);
		uint64_t version = gossip_kv(client->body->gossip, op.key, &row) ? row.version : 0;
		if (op.if_version == NO_VERSION || op.if_version == version)
			continue;
		client_refuse(client, ERROR_VERSION_MISMATCH, "essaim kv list --values",
		              "nothing was changed",
		              "key '%.*s' has version %" PRIu64 ", not %" PRIu64, (int)op.key.size,
		              (const char *)op.key.data, version, op.if_version);
		return true;
	}
	return false;
}

static void explain_mismatch(struct client *client)
{
	if (!refuse_condition(client))
		client_refuse(client, ERROR_VERSION_MISMATCH, "essaim kv list --values",
		              "nothing was changed", "a key did not have the required version");
}

static void preview_transaction(struct client *client)
{
	if (!refuse_condition(client))
		client_done(client, json_pack("{s:n}", "version"));
}

static void on_transaction(struct client *client, const struct answer *answer)
{
	struct status_view status;
	client_status(client, &status);
	if (answer->code == ANSWER_DONE)
		client_done(client, json_pack("{s:I}", "version", (json_int_t)answer->version));
	else if (refusal_code(client, answer) == ERROR_VERSION_MISMATCH)
		client_catch_up(client, ledger_position(status.generation.number, answer->index),
		                explain_mismatch);
	else
		client_refuse_answer(client, answer);
}

void verb_kv_txn(struct client *client, const json_t *args)
{
	struct error error;
	size_t used = 0;
	int status = take_operations(args, &used, &error);
	if (status < 0) {
		client_invalid(client, status, &error);
	} else if (args_flag(args, "dry_run")) {
		client_read_fresh(client, args, preview_transaction);
	} else {
		const json_t *first = json_array_get(json_object_get(args, "operations"), 0);
		client->args = json_deep_copy(args);
		client->on_answer = on_transaction;
		client_ask(client,
		           &(struct command){.kind = COMMAND_KV_TXN,
		                             .key = text_bytes(text_of(first, "key")),
		                             .value = {operations, used}},
		           NULL);
	}
}
