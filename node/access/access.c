#include "node/access/access.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/access/guest_scope.h"
#include "node/body_clock.h"
#include "node/commands/json.h"
#include "node/control/control_verbs.h"
#include "node/net/tunnel.h"
#include "node/random_bytes.h"
#include "proto/records/vm.h"

/* Consoles outlast a fail-over, but not a partition in which revocations cannot arrive. */
#define CONSOLE_WITHOUT_MASTER (30 * SECOND)
#define FAILURES_BY_ADDRESS 5
#define FAILURES_BY_USER 20
#define FAILURE_INTERVAL (12 * SECOND)
#define ENDED "the session or API token has ended"

_Static_assert((int)ACCOUNT_VIEWER == ACCESS_VIEWER && (int)ACCOUNT_OPERATOR == ACCESS_OPERATOR &&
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

bool access_is_valid(const struct access *access, const struct caller *caller)
{
	return caller->role != ACCESS_UNSET &&
	       (caller->session == 0 ||
	        sessions_has(&access->sessions, caller->session, access_now())) &&
	       (caller->account.key[0] == '\0' ||
	        account_is_current(access->body->gossip, &caller->account));
}

/* `text` is NAME.SECRET. */
static struct caller caller_of_token(const struct gossip *g, const char *text)
{
	char name[ACCOUNT_NAME_MAX + 2];
	struct account_id id;
	struct account account;
	struct hash hash;
	const char *dot = strrchr(text, '.');
	snprintf(name, sizeof name, "%.*s", dot == NULL ? 0 : (int)(dot - text), text);
	if (dot == NULL || account_name(REGISTRY_API_TOKEN, name, &id, NULL) < 0 ||
	    !secret_hash(dot + 1, &hash) || !account_find(g, &id, &account) ||
	    !secret_matches(&hash, &account.token))
		return (struct caller){0};
	return access_caller_of(&id, &account);
}

void access_present(struct client *client, const char *secret, const char *address)
{
	const struct access *access = client->control->access;
	const size_t prefix = strlen(API_TOKEN_PREFIX);
	const struct caller *session =
	    secret == NULL ? NULL
			   : sessions_find(&access->sessions, SESSION_LOGIN, secret, access_now());
	struct caller caller = session != NULL ? *session : (struct caller){0};
	if (secret != NULL && strncmp(secret, API_TOKEN_PREFIX, prefix) == 0)
		caller = caller_of_token(client->body->gossip, secret + prefix);
	client->remote = true;
	client->caller = access_is_valid(access, &caller) ? caller : (struct caller){0};
	client->role = client->caller.role;
	memcpy(client->who, client->caller.who, sizeof client->who);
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
	if (command != NULL && (command->anonymous || client->role >= command->role))
		return true;
	if (client->role == ACCESS_UNSET) {
		client_refuse(client, ERROR_UNAUTHENTICATED, "essaim web login",
		              "you are not logged in",
		              "the request has no valid session or API token");
		return false;
	}
	if (command == NULL)
		return true;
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

static bool is_remote_stream(const struct client *client)
{
	return client->remote && (client->state == CLIENT_FOLLOWING ||
	                          (client->state == CLIENT_RUNNING &&
	                           (client->follow_operation ||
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
	if (!access_is_valid(client->control->access, &client->caller))
		client->role = ACCESS_UNSET;
	if (access_may_use(client, client->command))
		client->granted(client, client->command, args);
	if (is_remote_stream(client))
		access_review(client->control->access);
	json_decref(args);
}

void access_confirm(struct client *client, const struct command_row *command, const json_t *args,
                    access_granted *run)
{
	if (client->remote && (command->role > ACCESS_VIEWER || command->writes)) {
		client->command = command;
		client->granted = run;
		client->awaits_revocations = true;
		client_read_fresh(client, args, run_if_valid);
		return;
	}
	if (client->remote && client->role > ACCESS_VIEWER && !has_master(client->control->access))
		client->role = ACCESS_VIEWER;
	run(client, command, args);
	if (is_remote_stream(client))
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
	size_t open = tunnels_review(access->body->tunnels, why_console_ends);
	TAILQ_FOREACH(client, &access->body->control->clients, link)
	{
		if (!is_remote_stream(client))
			continue;
		open++;
		if (!access_is_valid(access, &client->caller))
			client_refuse(client, ERROR_UNAUTHENTICATED, "essaim web login",
			              "further changes are not shown", ENDED);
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
	if (control != NULL &&
	    (effect->kind == EFFECT_ROWS || effect->row.key.data[0] == REGISTRY_USER ||
	     effect->row.key.data[0] == REGISTRY_API_TOKEN))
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
	if (access->passwords != NULL && access->review != NULL)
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
	free(access);
}
