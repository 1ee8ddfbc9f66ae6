#include "node/access/access.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/coupling/coupling.h"
#include "node/access/guest_scope.h"
#include "node/body_clock.h"
#include "node/commands/json.h"
#include "node/control/control_verbs.h"
#include "node/net/tunnel.h"
#include "node/random_bytes.h"
#include "proto/records/setting.h"
#include "proto/records/vm.h"

/* Consoles outlast a fail-over, but not a partition in which revocations cannot arrive. */
#define CONSOLE_WITHOUT_MASTER (30 * SECOND)
#define FAILURES_BY_ADDRESS 5
#define FAILURES_BY_USER 20
#define FAILURE_INTERVAL (12 * SECOND)
#define CONFIRM_PATIENCE (3 * SECOND) /* Anybody can make a request wait so long. */
#define ENDED "the session or API token has ended"

static_assert((int)ACCOUNT_VIEWER == ACCESS_VIEWER && (int)ACCOUNT_OPERATOR == ACCESS_OPERATOR &&
                  (int)ACCOUNT_ADMIN == ACCESS_ADMIN,
              "stored roles have the numbers of the command table");

instant access_now(void)
{
	struct now now;
	body_clock_read(&now);
	return now.boot;
}

static bool has_master(struct access *access)
{
	struct status_view status;
	struct now now;
	body_clock_read(&now);
	gossip_status(access->body->gossip, &now, &status);
	if (status.master_known)
		access->master_seen_at = now.boot;
	return status.master_known;
}

/* ---- credentials ---- */

struct caller access_caller_of(const struct account_id *id, const struct account *account)
{
	struct caller caller = {.role = (enum access_role)account->role, .account = *id};
	if (account->role == ACCOUNT_OPERATOR)
		memcpy(caller.tag, account->tag, sizeof caller.tag);
	snprintf(caller.who, sizeof caller.who, "%s %s",
	         id->key[0] == REGISTRY_USER ? "user" : "token", id->key + 1);
	return caller;
}

struct caller access_session_caller(const struct access *access, const struct web_session *session)
{
	struct account_id id = session->account;
	struct account account;
	struct caller caller = {.role = (enum access_role)session->role,
	                        .account = id,
	                        .session = session_number(&session->secret),
	                        .read_only = session->state == SESSION_READ_ONLY};
	memcpy(caller.who, session->who, sizeof caller.who);
	if (account_find(access->body->gossip, &id, &account) && account.role == ACCOUNT_OPERATOR)
		memcpy(caller.tag, account.tag, sizeof caller.tag);
	return caller;
}

uint64_t access_open(struct access *access, enum session_state state, const struct caller *caller,
                     char out_secret[SECRET_TEXT_SIZE])
{
	struct web_session terms = {
	    .state = state, .role = (enum account_role)caller->role, .account = caller->account};
	memcpy(terms.who, caller->who, sizeof terms.who);
	session_store_read(access->store);
	return sessions_open(access->sessions, &terms, access_now(), out_secret);
}

enum totp_state access_totp_state(const struct access *access, const struct caller *caller)
{
	const struct gossip *g = access->body->gossip;
	struct account_id id = caller->account;
	struct account user;
	struct setting_view setting;
	if (id.key[0] != REGISTRY_USER || !account_find(g, &id, &user))
		return TOTP_UNAVAILABLE;
	if (user.totp.id != 0)
		return TOTP_ON;
	bool required = user.role == ACCOUNT_ADMIN &&
	                gossip_setting_at(g, SETTING_ADMIN_TOTP, &setting) &&
	                setting_value(SETTING_ADMIN_TOTP, setting.value) != 0;
	return required ? TOTP_REQUIRED : TOTP_OFF;
}

const char *access_restriction(const struct access *access, const struct caller *caller)
{
	if (caller->read_only)
		return "this session is read-only, because its code was checked without a master; "
		       "log in again when there is one";
	if (access_totp_state(access, caller) == TOTP_REQUIRED)
		return "this cluster requires TOTP for admins, so you can only read until you have "
		       "set it up";
	return NULL;
}

bool access_is_valid(const struct access *access, const struct caller *caller)
{
	return caller->role != ACCESS_UNSET &&
	       (caller->session == 0 ||
	        session_is_live(sessions_get(access->sessions, caller->session), access_now())) &&
	       (caller->account.key[0] == '\0' ||
	        account_is_current(access->body->gossip, &caller->account));
}

static struct caller caller_of_token(const struct gossip *g, struct account_id id,
                                     const struct hash *secret)
{
	struct account account;
	struct now now;
	if (account_find(g, &id, &account) && secret_matches(secret, &account.token))
		return access_caller_of(&id, &account);
	body_clock_read(&now);
	return (struct caller){.who = "an unknown token",
	                       .account = id,
	                       .unconfirmed = !coupling_ledger_current(g, &now),
	                       .secret = *secret};
}

/* `text` is NAME.SECRET. */
static struct caller read_token(const struct gossip *g, const char *text)
{
	char name[ACCOUNT_NAME_MAX + 2];
	struct account_id id;
	struct hash hash;
	const char *dot = strrchr(text, '.');
	snprintf(name, sizeof name, "%.*s", dot == NULL ? 0 : (int)(dot - text), text);
	if (dot == NULL || account_name(REGISTRY_API_TOKEN, name, &id, NULL) < 0 ||
	    !secret_hash(dot + 1, &hash))
		return (struct caller){0};
	return caller_of_token(g, id, &hash);
}

static struct caller caller_of_session(const struct access *access, const struct hash *secret)
{
	bool current = session_store_read(access->store);
	const struct web_session *session = sessions_find(access->sessions, secret);
	struct caller unknown = {.who = "an unknown session",
	                         .unconfirmed = gossip_level(access->body->gossip) >= LOGIN_LEVEL,
	                         .secret = *secret};
	if (session == NULL)
		return unknown;
	if (session->state == SESSION_LINK || !session_is_live(session, access_now()))
		return (struct caller){0};
	struct caller caller = access_session_caller(access, session);
	return current || access_is_valid(access, &caller) ? caller : unknown;
}

static void set_caller(struct client *client, struct caller caller)
{
	const struct access *access = client->control->access;
	client->caller =
	    caller.unconfirmed || access_is_valid(access, &caller) ? caller : (struct caller){0};
	client->role = access_restriction(access, &client->caller) != NULL ? ACCESS_VIEWER
	                                                                   : client->caller.role;
	memcpy(client->who, client->caller.who, sizeof client->who);
}

void access_present(struct client *client, const char *secret, const char *address)
{
	const size_t prefix = strlen(API_TOKEN_PREFIX);
	struct caller caller = {0};
	struct hash hash;
	if (secret != NULL && strncmp(secret, API_TOKEN_PREFIX, prefix) == 0)
		caller = read_token(client->body->gossip, secret + prefix);
	else if (secret != NULL && secret_hash(secret, &hash))
		caller = caller_of_session(client->control->access, &hash);
	client->remote = true;
	set_caller(client, caller);
	snprintf(client->address, sizeof client->address, "%s", address != NULL ? address : "");
}

/* ---- roles ---- */

static bool deny(struct client *client, const struct command_row *command, const char *why)
{
	char name[48], what[64];
	command_name(command, name, sizeof name);
	snprintf(what, sizeof what, "'%s' was refused", name);
	client_refuse(client, ERROR_PERMISSION_DENIED, client->remote ? NULL : "sudo essaim ...",
	              what, "%s", why);
	return false;
}

bool access_may_use(struct client *client, const struct command_row *command)
{
	char why[160];
	/* access_confirm asks again about an unconfirmed session. */
	if (command != NULL &&
	    (command->anonymous || (client->caller.unconfirmed && !command->uploads)))
		return true;
	if (command != NULL && client->role >= command->role &&
	    !(client->caller.read_only && command->writes))
		return true;
	if (client->role == ACCESS_UNSET) {
		client_refuse(client, ERROR_UNAUTHENTICATED, "essaim web login",
		              "you are not logged in",
		              "the request has no valid session or API token");
		return false;
	}
	if (command == NULL)
		return true;
	const char *restriction = access_restriction(client->control->access, &client->caller);
	if (restriction != NULL)
		return deny(client, command, restriction);
	if (client->remote)
		snprintf(why, sizeof why, "it needs the role %s, and %s has the role %s",
		         access_role_name(command->role), client->who,
		         access_role_name(client->role));
	else
		snprintf(why, sizeof why,
		         "it needs the role %s, which only root and members of group 'essaim' have",
		         access_role_name(command->role));
	return deny(client, command, why);
}

bool access_may_ask(struct client *client, const struct command_row *command, const json_t *args)
{
	struct error why;
	if (client->role >= ACCESS_ADMIN)
		return true;
	const char *option = command_admin_option(command, args);
	if (option != NULL) {
		error_set(&why, 0, "--%s needs the role admin", option);
		return deny(client, command, why.text);
	}
	return command->role < ACCESS_OPERATOR || scope_allows(client, command, args, &why) ||
	       deny(client, command, why.text);
}

/* ---- revocation ---- */

static bool is_remote_wait(const struct client *client)
{
	return client->remote && !client->caller.unconfirmed &&
	       (client->state == CLIENT_FOLLOWING ||
	        (client->state == CLIENT_RUNNING &&
	         (client->follow_operation || client->lock_wait != NULL ||
	          (client->command != NULL && client->command->streams))));
}

static void run_if_valid(struct client *client)
{
	json_t *args = client->args;
	client->args = NULL;
	client->on_answer = NULL;
	client->awaits_revocations = false;
	client->key[0] = '\0';
	event_del(client->limit);
	has_master(client->control->access);
	session_store_read(client->control->access->store);
	if (client->caller.unconfirmed && client->caller.account.key[0] == REGISTRY_API_TOKEN)
		client->caller = caller_of_token(client->body->gossip, client->caller.account,
		                                 &client->caller.secret);
	else if (client->caller.unconfirmed)
		client->caller = caller_of_session(client->control->access, &client->caller.secret);
	client->caller.unconfirmed = false;
	set_caller(client, client->caller);
	if (access_may_use(client, client->command))
		client->granted(client, client->command, args);
	if (is_remote_wait(client))
		access_review(client->control->access);
	json_decref(args);
}

void access_confirm(struct client *client, const struct command_row *command, const json_t *args,
                    access_granted *run)
{
	bool unconfirmed = client->caller.unconfirmed && !command->anonymous;
	bool is_session = client->caller.account.key[0] != REGISTRY_API_TOKEN;
	if (unconfirmed && is_session && !has_master(client->control->access)) {
		client_refuse(client, ERROR_NO_MASTER, "essaim status",
		              "the session cannot be checked",
		              "this node does not know it and has no master; log in here, or use "
		              "another node");
		return;
	}
	if (unconfirmed || (client->remote && (command->role > ACCESS_VIEWER || command->writes))) {
		duration patience = client->patience;
		client->command = command;
		client->granted = run;
		client->awaits_revocations = true;
		if (unconfirmed && patience > CONFIRM_PATIENCE)
			client->patience = CONFIRM_PATIENCE;
		client_read_fresh(client, args, run_if_valid);
		client->patience = patience;
		return;
	}
	if (client->remote && client->role > ACCESS_VIEWER && !has_master(client->control->access))
		client->role = ACCESS_VIEWER;
	run(client, command, args);
	if (is_remote_wait(client))
		access_review(client->control->access);
}

struct console_holder {
	struct caller caller;
	char uuid[VM_UUID_TEXT];
};

bool access_hold_console(struct client *client, struct tunnel *tunnel, const char *uuid)
{
	struct console_holder *holder = client->remote ? malloc(sizeof *holder) : NULL;
	if (holder == NULL)
		return !client->remote;
	holder->caller = client->caller;
	snprintf(holder->uuid, sizeof holder->uuid, "%s", uuid);
	tunnel_set_holder(tunnel, holder);
	access_review(client->control->access);
	return true;
}

static const char *why_console_ends(struct body *body, const void *context)
{
	const struct console_holder *holder = context;
	const struct access *access = body->control->access;
	if (!access_is_valid(access, &holder->caller))
		return ENDED;
	const char *restriction = access_restriction(access, &holder->caller);
	if (restriction != NULL)
		return restriction;
	if (!scope_has_guest(body, holder->caller.tag, holder->uuid))
		return "the machine has lost the operator's tag";
	return access_now() - access->master_seen_at > CONSOLE_WITHOUT_MASTER ? READ_ONLY_REASON
	                                                                      : NULL;
}

/* It repeats itself while there is something to end, because credentials also expire. */
static void on_review(evutil_socket_t none, short what, void *context)
{
	struct access *access = context;
	struct client *client;
	has_master(access);
	session_store_read(access->store);
	size_t open = tunnels_review(access->body->tunnels, why_console_ends);
	TAILQ_FOREACH(client, &access->body->control->clients, link)
	{
		if (!is_remote_wait(client))
			continue;
		open++;
		const char *outcome = client->lock_wait != NULL ? "the lock was not acquired"
		                                                : "further changes are not shown";
		const char *restriction = access_restriction(access, &client->caller);
		if (!access_is_valid(access, &client->caller))
			client_refuse(client, ERROR_UNAUTHENTICATED, "essaim web login", outcome,
			              ENDED);
		else if (restriction != NULL && client->role > ACCESS_VIEWER)
			client_refuse(client, ERROR_PERMISSION_DENIED, NULL, outcome, "%s",
			              restriction);
	}
	if (open > 0)
		event_add(access->review, &(struct timeval){1, 0});
}

void access_review(struct access *access)
{
	event_add(access->review, &(struct timeval){0, 0});
}

void access_rows(struct control *control, const struct effect *effect)
{
	if (control == NULL)
		return;
	int kind = effect->kind == EFFECT_ROWS ? REGISTRY_SESSIONS : effect->row.key.data[0];
	if (kind == REGISTRY_SESSIONS)
		session_store_changed(control->access->store);
	if (kind == REGISTRY_SESSIONS || kind == REGISTRY_USER || kind == REGISTRY_API_TOKEN)
		access_review(control->access);
}

/* ---- life ---- */

struct access *access_create(struct body *body)
{
	struct access *access = calloc(1, sizeof *access);
	if (access == NULL)
		return NULL;
	access->body = body;
	access->failures_by_address.burst = FAILURES_BY_ADDRESS;
	access->failures_by_user.burst = FAILURES_BY_USER;
	access->failures_by_address.interval = access->failures_by_user.interval = FAILURE_INTERVAL;
	access->failures_by_address.seed = access->failures_by_user.seed = random_number();
	access->passwords = password_worker_create(body);
	access->review = evtimer_new(body->base, on_review, access);
	access->sessions = calloc(1, sizeof *access->sessions);
	if (access->sessions != NULL)
		access->store = session_store_create(body, access->sessions);
	if (access->store != NULL && access->passwords != NULL && access->review != NULL)
		return access;
	access_destroy(access);
	return NULL;
}

void access_destroy(struct access *access)
{
	if (access == NULL)
		return;
	password_worker_destroy(access->passwords);
	if (access->review != NULL)
		event_free(access->review);
	session_store_destroy(access->store);
	free(access->sessions);
	free(access);
}
