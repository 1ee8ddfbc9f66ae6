/*
 * account_requests.c: `user` and `api-token`. A request keeps its arguments in client->args, with
 * the kind of account as "kind".
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/access/access.h"
#include "node/access/requests.h"
#include "node/access/totp.h"
#include "node/body_clock.h"
#include "node/commands/json.h"
#include "node/control/control_request.h"
#include "proto/crypto/seal.h"
#include "proto/records/vm.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

#define ACCOUNT_LEVEL 6
#define EXPIRY_MAX_MS ((int64_t)3650 * 24 * 3600 * 1000)

struct draft {
	enum command_kind change;
	enum registry_kind kind;
	struct account_id id;
	struct account account;
};

static json_t *wall_json(instant wall)
{
	char text[WALL_TEXT_SIZE];
	wall_format(wall, text);
	return wall == 0 ? json_null() : json_string(text);
}

static json_t *account_json(const struct account_id *id, const struct account *a)
{
	json_t *out = json_pack("{s:s, s:s, s:s?, s:o}", "name", id->key + 1, "role",
	                        access_role_name((enum access_role)a->role), "tag",
	                        a->role == ACCOUNT_OPERATOR && a->tag[0] != '\0' ? a->tag : NULL,
	                        "created", wall_json(a->created_wall));
	if (id->key[0] == REGISTRY_API_TOKEN) {
		json_object_set_new(out, "expires", wall_json(a->expires_wall));
		json_object_set_new(out, "expired", json_boolean(account_has_expired(a)));
	} else {
		json_object_set_new(out, "totp", json_boolean(a->totp.id != 0));
	}
	return out;
}

static json_t *listed_json(const struct access *access, const struct account_id *id,
                           const struct account *a)
{
	json_t *out = account_json(id, a);
	struct code_use use = sessions_code_use(access->sessions, &a->totp, id->version);
	if (id->key[0] == REGISTRY_USER)
		json_object_set_new(out, "locked", json_boolean(use.failures >= TOTP_FAILURES_MAX));
	return out;
}

static void list_accounts(struct client *client, enum registry_kind kind)
{
	json_t *list = json_array();
	struct kv_view row;
	for (uint32_t cursor = 0; gossip_registry_at(client->body->gossip, &cursor, &row);) {
		struct account_id id = {.version = row.version};
		struct account account;
		if (row.key.size == 0 || row.key.size >= sizeof id.key || row.key.data[0] != kind ||
		    !account_decode(row.value, &account))
			continue;
		memcpy(id.key, row.key.data, row.key.size);
		size_t at = 0;
		while (at < json_array_size(list) &&
		       strcmp(json_text(json_array_get(list, at), "name"), id.key + 1) < 0)
			at++;
		json_array_insert_new(list, at,
		                      listed_json(client->control->access, &id, &account));
	}
	client_done(client, list);
}

/* ---- arguments ---- */

static int take_role(const json_t *args, struct account *account, struct error *error)
{
	struct error reason;
	uint32_t position = 0;
	if (json_member(args, "role") == NULL)
		return account->role != 0
		           ? 0
		           : error_set(error, -EINVAL,
		                       "--role is missing: viewer, operator or admin");
	if (choice_parse("viewer|operator|admin", json_text(args, "role"), &position, &reason) < 0)
		return error_set(error, -EINVAL, "--role: %s", reason.text);
	account->role = (enum account_role)(ACCOUNT_VIEWER + position);
	return 0;
}

static int take_tag(const json_t *args, struct account *account, struct error *error)
{
	const char *tag = json_text(args, "tag");
	if (json_member(args, "tag") == NULL)
		return 0;
	if (tag[0] != '\0' && account->role != ACCOUNT_OPERATOR)
		return error_set(error, -EINVAL, "--tag limits only the role operator");
	if (strlen(tag) > ACCOUNT_TAG_MAX || strchr(tag, ',') != NULL || !vm_tags_legal(tag))
		return error_set(
		    error, -EINVAL,
		    "--tag is one word of letters, digits and + _ . -, with at most %d "
		    "characters",
		    ACCOUNT_TAG_MAX);
	snprintf(account->tag, sizeof account->tag, "%s", tag);
	return 0;
}

static int take_expiry(const json_t *args, struct account *account, struct error *error)
{
	int64_t ms = 0;
	bool never = json_truth(args, "never_expires");
	if (args_number_optional(args, "expires_ms", 1, EXPIRY_MAX_MS, &ms, error) < 0)
		return error_set(error, -EINVAL, "--expires must be between 1ms and 3650d");
	if (never && ms != 0)
		return error_set(error, -EINVAL, "give either --expires or --never-expires");
	if (never || ms != 0)
		account->expires_wall = never ? 0 : body_clock_wall() + ms * MILLISECOND;
	return 0;
}

static int check_password(const json_t *args, const struct draft *d, struct error *error)
{
	size_t size = strlen(json_text(args, "password"));
	bool needed = d->kind == REGISTRY_USER && d->change == COMMAND_ACCOUNT_ADD &&
	              !json_truth(args, "dry_run");
	if ((!needed && json_member(args, "password") == NULL) ||
	    (size >= PASSWORD_MIN && size <= PASSWORD_MAX))
		return 0;
	return error_set(error, -EINVAL, "a password has %d to %d bytes", PASSWORD_MIN,
	                 PASSWORD_MAX);
}

static int check_change(const json_t *args, const struct draft *d, struct error *error)
{
	static const char *const keys[] = {"role", "tag", "password", "expires_ms"};
	bool given = d->change != COMMAND_ACCOUNT_SET || json_truth(args, "never_expires") ||
	             json_truth(args, "reset_totp");
	for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++)
		given = given || json_member(args, keys[i]) != NULL;
	return given ? 0
	             : error_set(error, -EINVAL, "no setting was given: use --role, --tag or %s",
	                         d->kind == REGISTRY_USER ? "--password" : "--expires");
}

/* Refuses the client unless the account is there or absent, as the change needs it. */
static bool find_account(struct client *client, struct draft *d)
{
	const char *noun = d->kind == REGISTRY_USER ? "user" : "API token";
	const char *hint = d->kind == REGISTRY_USER ? "essaim user list" : "essaim api-token list";
	bool exists = account_find(client->body->gossip, &d->id, &d->account);
	if (exists == (d->change != COMMAND_ACCOUNT_ADD))
		return true;
	client_refuse(client, exists ? ERROR_ALREADY_EXISTS : ERROR_NOT_FOUND, hint,
	              "nothing was changed", "the %s '%s' %s", noun, d->id.key + 1,
	              exists ? "exists already" : "does not exist");
	return false;
}

/* The account as the request would leave it. False: the client was refused. */
static bool make_draft(struct client *client, struct draft *d)
{
	const json_t *args = client->args;
	struct error error;
	*d = (struct draft){.change = (enum command_kind)json_number(args, "change"),
	                    .kind = (enum registry_kind)json_number(args, "kind"),
	                    .account = {.created_wall = body_clock_wall()}};
	int status = account_name(d->kind, json_text(args, "name"), &d->id, &error);
	if (status == 0 && !find_account(client, d))
		return false;
	if (status == 0)
		status = check_change(args, d, &error);
	if (status == 0)
		status = take_role(args, &d->account, &error);
	if (status == 0)
		status = take_tag(args, &d->account, &error);
	if (status == 0)
		status = take_expiry(args, &d->account, &error);
	if (status == 0)
		status = check_password(args, d, &error);
	if (json_truth(args, "reset_totp"))
		d->account.totp = (struct totp){0};
	if (status < 0)
		client_invalid(client, status, &error);
	return status == 0;
}

/* ---- changing ---- */

static void commit(struct client *client, struct draft *d)
{
	uint8_t value[ACCOUNT_ROW_MAX];
	char secret[SECRET_TEXT_SIZE];
	client->kept = account_json(&d->id, &d->account);
	if (d->kind == REGISTRY_API_TOKEN && d->change == COMMAND_ACCOUNT_ADD) {
		secret_create(secret, &d->account.token);
		json_object_set_new(client->kept, "token",
		                    json_sprintf(API_TOKEN_PREFIX "%s.%s", d->id.key + 1, secret));
		bytes_wipe(secret, sizeof secret);
	}
	struct command command = {
	    .kind = d->change, .key = text_bytes(d->id.key), .if_version = d->id.version};
	if (d->change != COMMAND_ACCOUNT_REMOVE)
		command.value =
		    (struct bytes){value, account_encode(&d->account, value, sizeof value)};
	client_ask_visible(client, &command);
}

/* The ledger may have changed while the password was hashed. */
static void on_hashed(struct client *client, const struct password_hash *password)
{
	struct draft d;
	if (client->remote && !access_is_valid(client->control->access, &client->caller))
		client->role = ACCESS_UNSET;
	if (!access_may_use(client, NULL) || !make_draft(client, &d))
		return;
	d.account.password = *password;
	commit(client, &d);
}

static void change_fresh(struct client *client)
{
	struct draft d;
	if (!make_draft(client, &d))
		return;
	if (json_truth(client->args, "dry_run")) {
		json_t *result = account_json(&d.id, &d.account);
		json_object_set_new(result, "dry_run", json_true());
		client_done(client, result);
	} else if (d.kind == REGISTRY_USER && json_member(client->args, "password") != NULL) {
		event_del(client->limit);
		password_worker_hash(client->control->access->passwords, client,
		                     json_text(client->args, "password"), NULL, on_hashed);
	} else {
		commit(client, &d);
	}
}

static void change(struct client *client, const json_t *args, enum registry_kind kind,
                   enum command_kind how)
{
	if (gossip_level(client->body->gossip) < ACCOUNT_LEVEL) {
		client_refuse(
		    client, ERROR_UPGRADE_REQUIRED, "essaim node list --wide",
		    "nothing was changed",
		    "users and API tokens need every member to run this version of essaim");
		return;
	}
	json_t *request = json_deep_copy(args);
	json_object_set_new(request, "kind", json_integer(kind));
	json_object_set_new(request, "change", json_integer(how));
	client_read_fresh(client, request, change_fresh);
	json_decref(request);
}

void account_change_own_password(struct client *client)
{
	json_t *args = json_pack("{s:s, s:s}", "name", client->caller.account.key + 1, "password",
	                         json_text(client->args, "password"));
	json_decref(client->args);
	client->args = NULL;
	change(client, args, REGISTRY_USER, COMMAND_ACCOUNT_SET);
	json_decref(args);
}

void verb_user_list(struct client *client, const json_t *args)
{
	list_accounts(client, REGISTRY_USER);
}

void verb_user_add(struct client *client, const json_t *args)
{
	change(client, args, REGISTRY_USER, COMMAND_ACCOUNT_ADD);
}

void verb_user_set(struct client *client, const json_t *args)
{
	change(client, args, REGISTRY_USER, COMMAND_ACCOUNT_SET);
}

void verb_user_remove(struct client *client, const json_t *args)
{
	change(client, args, REGISTRY_USER, COMMAND_ACCOUNT_REMOVE);
}

void verb_api_token_list(struct client *client, const json_t *args)
{
	list_accounts(client, REGISTRY_API_TOKEN);
}

void verb_api_token_create(struct client *client, const json_t *args)
{
	change(client, args, REGISTRY_API_TOKEN, COMMAND_ACCOUNT_ADD);
}

void verb_api_token_set(struct client *client, const json_t *args)
{
	change(client, args, REGISTRY_API_TOKEN, COMMAND_ACCOUNT_SET);
}

void verb_api_token_revoke(struct client *client, const json_t *args)
{
	change(client, args, REGISTRY_API_TOKEN, COMMAND_ACCOUNT_REMOVE);
}
