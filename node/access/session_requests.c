/*
 * session_requests.c: logging in and out, and changing one's own password.
 */
#include <stdio.h>
#include <string.h>

#include "node/access/access.h"
#include "node/access/requests.h"
#include "node/commands/json.h"
#include "node/journal.h"
#include "node/random_bytes.h"
#include "proto/crypto/seal.h"

static json_t *session_json(const struct client *client, const struct caller *caller)
{
	static const char *const totp[] = {
	    [TOTP_OFF] = "off", [TOTP_REQUIRED] = "required", [TOTP_ON] = "on"};
	const struct access *access = client->control->access;
	struct status_view status;
	client_status(client, &status);
	const char *why = status.master_known || caller->read_only
	                      ? access_restriction(access, caller)
	                      : READ_ONLY_REASON;
	return json_pack("{s:s, s:s, s:s?, s:s, s:b, s:s?, s:b, s:s?}", "user",
	                 caller->account.key[0] != '\0' ? caller->account.key + 1 : caller->who,
	                 "role", access_role_name(caller->role), "tag",
	                 caller->tag[0] != '\0' ? caller->tag : NULL, "node",
	                 body_name(client->body), "read_only", why != NULL, "why", why,
	                 "has_password", caller->account.key[0] == REGISTRY_USER, "totp",
	                 totp[access_totp_state(access, caller)]);
}

void verb_session_show(struct client *client, const json_t *args)
{
	struct caller local = {.role = client->role};
	client_who(client, local.who);
	client_done(client, session_json(client, client->remote ? &client->caller : &local));
}

static void answer_logout(struct client *client)
{
	bool everywhere = session_store_has_logouts(client->control->access->store);
	json_object_set_new(client->kept, "everywhere", json_boolean(everywhere));
	client_done(client, json_incref(client->kept));
}

void verb_session_delete(struct client *client, const json_t *args)
{
	struct access *access = client->control->access;
	sessions_close(access->sessions, client->caller.session);
	access_review(access);
	client->kept = json_pack("{s:s, s:b}", SESSION_FIELD, SESSION_ENDED, "everywhere", true);
	if (gossip_level(client->body->gossip) < LOGIN_LEVEL)
		client_done(client, json_incref(client->kept));
	else
		session_store_await(client, answer_logout);
}

static void list_valid(const struct access *access, const struct session_list *list, json_t *out)
{
	for (size_t i = 0; i < list->count; i++) {
		struct caller caller = access_session_caller(access, &list->sessions[i]);
		if (access_is_valid(access, &caller))
			json_array_append_new(out, json_string(caller.who));
	}
}

void verb_web_logout(struct client *client, const json_t *args)
{
	struct access *access = client->control->access;
	bool dry_run = json_truth(args, "dry_run");
	json_t *ended = json_array();
	session_store_read(access->store);
	list_valid(access, &access->sessions->shared, ended);
	list_valid(access, &access->sessions->local, ended);
	client->kept = json_pack("{s:o, s:b}", "sessions", ended, "dry_run", dry_run);
	if (dry_run) {
		client_done(client, json_incref(client->kept));
		return;
	}
	sessions_close_all(access->sessions, gossip_level(client->body->gossip) < LOGIN_LEVEL
	                                         ? 0
	                                         : random_number() | 1);
	access_review(access);
	session_store_await(client, answer_logout);
}

const char *session_address(const struct client *client)
{
	return client->address[0] != '\0' ? client->address : "this host";
}

static void answer_login(struct client *client)
{
	if (!access_is_valid(client->control->access, &client->caller)) {
		client_refuse(client, ERROR_UNAUTHENTICATED, NULL, LOGIN_FAILED, LOGIN_OVERTAKEN);
		return;
	}
	json_t *result = session_json(client, &client->caller);
	json_object_set(result, SESSION_FIELD, client->kept);
	journal_say(LEVEL_info, "%s logged in from %s", client->caller.who,
	            session_address(client));
	client_done(client, result);
}

void session_begin(struct client *client)
{
	char secret[SECRET_TEXT_SIZE];
	struct caller *caller = &client->caller;
	caller->session =
	    access_open(client->control->access,
	                caller->read_only ? SESSION_READ_ONLY : SESSION_OPEN, caller, secret);
	client->kept = json_string(secret);
	bytes_wipe(secret, sizeof secret);
	session_store_await(client, answer_login);
}

/* A link cannot be guessed, so it also works while passwords are blocked. */
static void log_in_by_link(struct client *client, const char *secret)
{
	struct access *access = client->control->access;
	struct hash hash;
	session_store_read(access->store);
	const struct web_session *link =
	    secret_hash(secret, &hash) ? sessions_find(access->sessions, &hash) : NULL;
	client->caller = link != NULL && link->state == SESSION_LINK
	                     ? access_session_caller(access, link)
	                     : (struct caller){0};
	if (!access_is_valid(access, &client->caller)) {
		client_refuse(
		    client, ERROR_UNAUTHENTICATED, "essaim web login", "the link is not valid",
		    "a link works once, for 10 minutes, and only on the node that made it; "
		    "this node is '%s'",
		    body_name(client->body));
		return;
	}
	sessions_close(access->sessions, client->caller.session);
	session_begin(client);
}

/* ---- passwords: client->kept names the user ---- */

/* An attempt counts from its beginning, so that parallel ones are limited too. */
static bool may_try(struct client *client, const char *user)
{
	struct access *access = client->control->access;
	duration wait =
	    rate_limit_take(&access->failures_by_address, client->address, access_now());
	if (wait == 0 &&
	    (wait = rate_limit_take(&access->failures_by_user, user, access_now())) > 0)
		rate_limit_refund(&access->failures_by_address, client->address);
	if (wait > 0)
		client_refuse(client, ERROR_LIMIT_REACHED, "essaim web login",
		              "there were too many failed or simultaneous log-ins",
		              "try again in %lld s", (long long)((wait + SECOND - 1) / SECOND));
	return wait == 0;
}

/* Sets only an empty key if no user can have that name. */
static bool find_user(const struct client *client, const char *name, struct account_id *out_id,
                      struct account *out)
{
	char word[ACCOUNT_NAME_MAX + 2]; /* A phone's keyboard adds a blank after a word. */
	name += strspn(name, " ");
	size_t size = strlen(name);
	while (size > 0 && name[size - 1] == ' ')
		size--;
	snprintf(word, sizeof word, "%.*s", (int)size, name);
	if (account_name(REGISTRY_USER, word, out_id, NULL) < 0)
		*out_id = (struct account_id){0};
	return account_find(client->body->gossip, out_id, out);
}

bool session_password_is_right(struct client *client, const struct password_hash *given,
                               struct caller *out_caller)
{
	struct access *access = client->control->access;
	struct account_id id;
	struct account user;
	bool exists = find_user(client, json_text(client->kept, "user"), &id, &user);
	json_decref(client->kept);
	client->kept = NULL;
	if (!exists || !secret_matches(&given->hash, &user.password.hash)) {
		/* An unknown name is not logged: it may be a password in the wrong field. */
		journal_say(LEVEL_warning, "wrong password for %s from %s",
		            exists ? id.key + 1 : "an unknown user", session_address(client));
		return false;
	}
	rate_limit_refund(&access->failures_by_address, client->address);
	rate_limit_refund(&access->failures_by_user, id.key);
	*out_caller = access_caller_of(&id, &user);
	return true;
}

/* An unknown user costs the same time and gets the same answer as a wrong password. */
void session_check_password(struct client *client, const char *name, const char *password,
                            password_hashed *done)
{
	struct account_id id;
	struct account user;
	bool usable = find_user(client, name, &id, &user) && strlen(password) <= PASSWORD_MAX;
	if (!may_try(client, id.key))
		return;
	client->kept = json_pack("{s:s}", "user", name);
	password_worker_hash(client->control->access->passwords, client, password,
	                     usable ? &user.password : NULL, done);
}

static void on_login_hashed(struct client *client, const struct password_hash *given)
{
	if (!session_password_is_right(client, given, &client->caller))
		client_refuse(client, ERROR_UNAUTHENTICATED, NULL, LOGIN_FAILED,
		              "the user name or the password is wrong");
	else if (access_totp_state(client->control->access, &client->caller) == TOTP_ON)
		totp_log_in(client);
	else
		session_begin(client);
}

void verb_session_create(struct client *client, const json_t *args)
{
	client->args = json_pack("{s:s}", "code", json_text(args, "code"));
	if (json_member(args, "link") != NULL)
		log_in_by_link(client, json_text(args, "link"));
	else if (json_member(args, "user") != NULL && json_member(args, "password") != NULL)
		session_check_password(client, json_text(args, "user"), json_text(args, "password"),
		                       on_login_hashed);
	else
		client_refuse(client, ERROR_INVALID_REQUEST, NULL, LOGIN_FAILED,
		              "give 'user' and 'password', or 'link'");
}

static void on_old_hashed(struct client *client, const struct password_hash *given)
{
	struct caller caller;
	if (session_password_is_right(client, given, &caller))
		account_change_own_password(client);
	else
		client_refuse(client, ERROR_PERMISSION_DENIED, NULL, "the password was not changed",
		              "the old password is wrong");
}

void verb_session_password(struct client *client, const json_t *args)
{
	if (client->caller.account.key[0] != REGISTRY_USER) {
		client_refuse(client, ERROR_STATE_CONFLICT, "essaim user set NAME --password",
		              "the password was not changed", "you are not logged in as a user");
		return;
	}
	client->args = json_deep_copy(args);
	session_check_password(client, client->caller.account.key + 1,
	                       json_text(args, "old_password"), on_old_hashed);
}
