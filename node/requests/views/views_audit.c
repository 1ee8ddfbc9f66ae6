/*
 * views_audit.c: `audit`: what was asked of the engine (proto/records/registry.h) and what was written
 * otherwise (gossip/ledger/writes.h), in one list by the time at which it was asked.
 */
#include <stdlib.h>
#include <string.h>

#include "gossip/ledger/accounts.h"
#include "node/body_clock.h"
#include "proto/codec/codec.h"
#include "node/control/control_request.h"
#include "node/control/control_verbs.h"
#include "proto/records/registry.h"
#include "proto/text/text.h"
#include "node/requests/views/views_engine.h"

#define MOST (AUDIT_ROWS_MAX + 2048) /* that are kept, at all */

/* ---- one write ---- */

static bool restored(const struct gossip *g, uint64_t index, uint64_t *number)
{
	struct generation_view made;
	for (uint32_t i = 0; gossip_generation_at(g, i, &made); i++) {
		*number = made.number;
		if (made.index == index)
			return made.restored;
	}
	*number = 0;
	return false;
}

struct words {
	const char *noun, *verb;
};

/* As the command is typed. */
static struct words words_of(const struct write_row *w, bool from_backup)
{
	bool user = w->key.size > 0 && w->key.data[0] == REGISTRY_USER;
	switch (w->kind) {
	case COMMAND_ACCOUNT_ADD:
		return user ? (struct words){"user", "add"} : (struct words){"api-token", "create"};
	case COMMAND_ACCOUNT_SET:
		return (struct words){user ? "user" : "api-token", "set"};
	case COMMAND_ACCOUNT_REMOVE:
		return user ? (struct words){"user", "remove"} : (struct words){"api-token", "revoke"};
	case COMMAND_MEMBER_TAGS:
		return (struct words){"node", "set"};
	case COMMAND_EVENT:
		return (struct words){"event", "send"};
	case COMMAND_LOCK_ACQUIRE:
		return (struct words){"lock", "acquire"};
	case COMMAND_LOCK_RELEASE:
		return (struct words){"lock", "release"};
	case COMMAND_LOCK_SHARE:
		return (struct words){"lock", "acquire"};
	case COMMAND_LOCK_CONFIRM:
		return (struct words){"lock", "confirm"};
	case COMMAND_LOCK_BREAK:
		return (struct words){"lock", "release --force"};
	case COMMAND_KV_TXN:
		return (struct words){"kv", "txn"};
	case COMMAND_KV_DELETE_PREFIX:
		return (struct words){"kv", "delete --prefix"};
	case COMMAND_KV_REFRESH:
		return (struct words){"kv", "refresh"};
	case COMMAND_KV_PUT_TTL:
	case COMMAND_KV_PUT:
		return (struct words){"kv", "put"};
	case COMMAND_KV_DELETE:
		return (struct words){"kv", "delete"};
	case COMMAND_TOKEN_CREATE:
		return (struct words){"token", "create"};
	case COMMAND_TOKEN_REVOKE:
		return (struct words){"token", "revoke"};
	case COMMAND_TOKEN_REDEEM:
		return (struct words){"", "join"};
	case COMMAND_MEMBER_REMOVE:
		return (struct words){"node", "remove"};
	case COMMAND_MEMBER_LEAVE:
		return (struct words){"", "leave"};
	case COMMAND_MEMBER_REKEY:
		return (struct words){"node", "rekey"};
	case COMMAND_MEMBER_RENAME:
		return (struct words){"node", "rename"};
	case COMMAND_SETTING_PUT:
		return (struct words){"cluster", "set"};
	case COMMAND_CLAIM:
		return (struct words){"master", "transfer"};
	case COMMAND_SEIZED:
		return from_backup ? (struct words){"cluster", "restore"}
		                   : (struct words){"master", "seize"};
	case COMMAND_NOOP:
	case COMMAND_KV_EXPIRE:
	case COMMAND_LOCK_IDLE:
	case COMMAND_KV_GET:
	case COMMAND_LOCK_RENEW:
	case COMMAND_MASTER_TRANSFER:
	case COMMAND_LEVEL:
	case COMMAND_MEMBER_ADDRESSES:
	case COMMAND_REGISTRY:
	case COMMAND_ENGINE:
	case COMMAND_KINDS:
		break;
	}
	return (struct words){"", "unknown"};
}

static json_t *subject_json(const struct gossip *g, const struct write_row *w, uint64_t generation)
{
	char text[32] = "";
	if (w->kind == COMMAND_SEIZED)
		return json_sprintf("generation %llu", (unsigned long long)generation);
	if (w->kind == COMMAND_TOKEN_CREATE || w->kind == COMMAND_TOKEN_REVOKE)
		node_id_format(w->token, text);
	else if (w->subject != 0)
		return views_name(g, w->subject);
	else if (w->key.size > 0 && is_account_command(w->kind))
		return json_stringn((const char *)w->key.data + 1, w->key.size - 1);
	else if (w->key.size > 0)
		return json_stringn((const char *)w->key.data, w->key.size);
	return json_string(text);
}

/* Whoever joins has no name at the member that lets it in, but a token. */
static json_t *who_json(const struct write_row *w)
{
	char token[17];
	if (w->kind != COMMAND_TOKEN_REDEEM)
		return json_stringn((const char *)w->who.data, w->who.size);
	node_id_format(w->token, token);
	return json_sprintf("token %s", token);
}

static json_t *write_json(const struct gossip *g, const struct write_row *w)
{
	char wall[WALL_TEXT_SIZE];
	uint64_t generation = 0;
	bool from_backup = w->kind == COMMAND_SEIZED && restored(g, w->index, &generation);
	struct words words = words_of(w, from_backup);
	wall_format(w->wall, wall);
	json_t *out = json_pack("{s:n, s:I, s:s, s:s, s:o, s:o, s:o, s:I}", "operation", "index",
	                        (json_int_t)w->index, "noun", words.noun, "verb", words.verb, "subject",
	                        subject_json(g, w, generation), "who", who_json(w), "from",
	                        views_name(g, w->from), "epoch", (json_int_t)w->epoch);
	json_object_set_new(out, "asked", json_string(wall));
	json_object_set_new(out, "ended", json_string(wall));
	json_object_set_new(out, "state", json_string(w->outcome == 0 ? "done" : "refused"));
	json_object_set_new(out, "lasted_ms", json_integer(0));
	json_object_set_new(out, "arguments", json_object());
	json_object_set_new(out, "text", json_string(gossip_refusal(w->outcome)));
	return out;
}

/* ---- all of them ---- */

/* The last `most` of a ring. */
static void add_writes(const struct gossip *g, enum write_ring ring, size_t most, json_t *list)
{
	static _Alignas(16) uint8_t memory[WRITE_PAGE_ARENA];
	struct arena arena = {memory, sizeof memory, 0};
	struct write_page page;
	for (uint32_t at = 0; most > 0 && gossip_writes_at(g, ring, at, &arena, &page); at++) {
		for (uint32_t i = page.count; i > 0 && most > 0; i--, most--)
			json_array_append_new(list, write_json(g, &page.rows[i - 1]));
	}
}

/* Times are all written alike, so that they sort as texts; what one moment brought goes by its entry. */
static int by_time(const void *a, const void *b)
{
	const json_t *one = *(json_t *const *)a, *other = *(json_t *const *)b;
	int order = strcmp(json_string_value(json_object_get(one, "asked")),
	                   json_string_value(json_object_get(other, "asked")));
	json_int_t x = json_integer_value(json_object_get(one, "index"));
	json_int_t y = json_integer_value(json_object_get(other, "index"));
	return order != 0 ? order : x < y ? -1 : x > y;
}

static json_t *last_by_time(json_t *list, size_t most)
{
	size_t count = json_array_size(list);
	json_t **items = calloc(count + 1, sizeof *items), *out = json_array();
	for (size_t i = 0; items != NULL && i < count; i++)
		items[i] = json_array_get(list, i);
	if (items != NULL)
		qsort(items, count, sizeof *items, by_time);
	for (size_t i = count > most ? count - most : 0; items != NULL && i < count; i++)
		json_array_append(out, items[i]);
	free(items);
	json_decref(list);
	return out;
}

void verb_audit(struct client *client, const json_t *args)
{
	const struct gossip *g = client->body->gossip;
	struct error error;
	int64_t lines = 50;
	if (args_number_optional(args, "lines", 0, MOST, &lines, &error) < 0) {
		client_usage(client, &error);
		return;
	}
	json_t *list = views_operations_asked(g, (size_t)lines);
	add_writes(g, WRITES_OF_KEYS, (size_t)lines, list);
	add_writes(g, WRITES_OF_CLUSTER, (size_t)lines, list);
	client_done(client, last_by_time(list, (size_t)lines));
}
