/*
 * totp_requests.c: the code of a log-in, and enrolment.
 *
 * A client learns whether its code was right only after the attempt was recorded. The write is
 * conditional, so parallel attempts on several nodes are judged one after the other.
 */
#include <stdio.h>

#include "node/access/access.h"
#include "node/access/requests.h"
#include "node/access/totp.h"
#include "node/body_clock.h"
#include "node/commands/json.h"
#include "node/journal.h"
#include "node/random_bytes.h"
#include "proto/crypto/seal.h"
#include "proto/text/text.h"

#define MASTER_PATIENCE (5 * SECOND) /* A fail-over does not make the session read-only. */
#define CONFLICT_PAUSE (50 * MILLISECOND)
#define CONFLICT_LIMIT (10 * SECOND)
#define NOT_ENROLLED "TOTP was not set up"

/* It does not say how far the clocks differ, which would tell when a guessed code is valid. */
static void refuse_code(struct client *client, enum totp_verdict verdict, enum error_code code,
                        const char *what)
{
	char time[WALL_TEXT_SIZE], reset[96];
	wall_format(body_clock_wall(), time);
	snprintf(reset, sizeof reset, "essaim user set %s --password",
	         client->caller.account.key + 1);
	if (verdict == TOTP_LOCKED)
		client_refuse(client, code, reset, what,
		              "the account is locked after %d wrong codes, until an admin sets a "
		              "new password",
		              TOTP_FAILURES_MAX);
	else if (verdict == TOTP_MALFORMED)
		client_refuse(client, code, NULL, what, "a code has %d digits", TOTP_DIGITS);
	else if (verdict == TOTP_USED)
		client_refuse(client, code, NULL, what,
		              "this code or a later one has been used; wait for the next one");
	else
		client_refuse(client, code, verdict == TOTP_SKEWED ? "essaim clock" : NULL, what,
		              "%s; the clock of '%s' shows %.10s %.8s UTC",
		              verdict == TOTP_SKEWED
		                  ? "the code is for another time, so it is old, or your device's "
		                    "or this node's clock is wrong"
		                  : "the code is wrong",
		              body_name(client->body), time, time + sizeof "2000-01-01");
}

/* ---- logging in: client->args has the code, and then the verdict ---- */

static void tell_verdict(struct client *client)
{
	enum totp_verdict verdict = (enum totp_verdict)json_number(client->args, "verdict");
	if (verdict == TOTP_RIGHT) {
		session_begin(client);
		return;
	}
	journal_say(LEVEL_warning, "%s for %s from %s",
	            verdict == TOTP_LOCKED ? "too many wrong codes" : "wrong code",
	            client->caller.account.key + 1, session_address(client));
	refuse_code(client, verdict, ERROR_UNAUTHENTICATED, LOGIN_FAILED);
}

/* False: the client has its answer, and there is nothing to record. */
static bool judge(struct client *client, struct code_use *out_use)
{
	struct access *access = client->control->access;
	struct account_id id = client->caller.account;
	struct account user;
	if (!account_find(client->body->gossip, &id, &user) ||
	    !account_same(&id, &client->caller.account)) {
		client_refuse(client, ERROR_UNAUTHENTICATED, NULL, LOGIN_FAILED, LOGIN_OVERTAKEN);
		return false;
	}
	session_store_read(access->store);
	*out_use = sessions_code_use(access->sessions, &user.totp, id.version);
	enum totp_verdict verdict = totp_check(&user.totp, json_text(client->args, "code"),
	                                       json_number(client->args, "arrived_wall"), out_use);
	json_object_set_new(client->args, "verdict", json_integer(verdict));
	if (verdict >= TOTP_USED)
		tell_verdict(client);
	return verdict < TOTP_USED;
}

static void check_alone(struct client *client)
{
	struct code_use use;
	if (!judge(client, &use))
		return;
	client->caller.read_only = true;
	session_store_note_code(client->control->access->store, &use);
	session_store_await(client, tell_verdict);
}

static void check_with_master(struct client *client);

static void on_recorded(struct client *client, const struct answer *answer)
{
	bool conflict = answer->code == ANSWER_REFUSED &&
	                (answer->cause == CAUSE_CONFLICT || answer->cause == CAUSE_EXISTS);
	if (answer->code == ANSWER_DONE)
		client_later(client, 0, tell_verdict);
	else if (!conflict)
		client_later(client, 0, check_alone);
	else if (body_clock_monotonic() < client->catch_up_until)
		client_later(client, CONFLICT_PAUSE, check_with_master);
	else
		client_refuse(client, ERROR_NO_MASTER, "essaim node sync", LOGIN_FAILED,
		              "this node did not catch up with the master in time");
}

static void check_with_master(struct client *client)
{
	struct code_use use;
	if (!judge(client, &use))
		return;
	struct command command = session_store_code_command(client->control->access->store, &use);
	client->on_answer = on_recorded;
	client_ask(client, &command, NULL);
}

void totp_log_in(struct client *client)
{
	if (json_text(client->args, "code")[0] == '\0') {
		client->cause = CAUSE_CODE_REQUIRED;
		client_refuse(client, ERROR_UNAUTHENTICATED, NULL, "the log-in needs a code",
		              "give the %d digits from your authenticator app as 'code'",
		              TOTP_DIGITS);
		return;
	}
	json_object_set_new(client->args, "arrived_wall", json_integer(body_clock_wall()));
	client->patience = MASTER_PATIENCE;
	client->catch_up_until = body_clock_monotonic() + CONFLICT_LIMIT;
	if (gossip_level(client->body->gossip) < LOGIN_LEVEL)
		check_alone(client);
	else
		check_with_master(client);
}

/* ---- enrolment: nothing is stored until a code has confirmed the secret ---- */

static bool may_enrol(struct client *client, struct account *out_user)
{
	char reset[96];
	struct account_id id = client->caller.account;
	snprintf(reset, sizeof reset, "essaim user set %s --reset-totp", id.key + 1);
	if (gossip_level(client->body->gossip) < LOGIN_LEVEL)
		client_refuse(client, ERROR_UPGRADE_REQUIRED, "essaim node list --wide",
		              NOT_ENROLLED,
		              "TOTP needs every member to run this version of essaim");
	else if (id.key[0] != REGISTRY_USER ||
	         !access_is_valid(client->control->access, &client->caller) ||
	         !account_find(client->body->gossip, &id, out_user))
		client_refuse(client, ERROR_STATE_CONFLICT, NULL, NOT_ENROLLED,
		              "you are not logged in as a user");
	else if (out_user->totp.id != 0)
		client_refuse(client, ERROR_ALREADY_EXISTS, reset, NOT_ENROLLED,
		              "you have TOTP already, and an admin must reset it first");
	else
		return true;
	return false;
}

/* An app may overwrite an entry with the same label, so the label identifies the cluster. */
void verb_session_totp_secret(struct client *client, const json_t *args)
{
	char secret[TOTP_TEXT_SIZE], cluster[2 * CLUSTER_ID_SIZE + 1];
	struct status_view status;
	struct account user;
	if (!may_enrol(client, &user))
		return;
	if (!totp_secret_create(secret)) {
		client_refuse(client, ERROR_FAILED, NULL, NOT_ENROLLED,
		              "the daemon is out of memory");
		return;
	}
	client_status(client, &status);
	hex_format(status.cluster.bytes, CLUSTER_ID_SIZE, cluster);
	json_t *uri = json_sprintf("otpauth://totp/essaim-%.8s:%s?secret=%s&issuer=essaim-%.8s",
	                           cluster, client->caller.account.key + 1, secret, cluster);
	client_done(client, json_pack("{s:s, s:o}", "secret", secret, "uri", uri));
	bytes_wipe(secret, sizeof secret);
}

/* The change has ended the user's sessions. A new log-in would have to wait for the next code. */
static void replace_session(struct client *client)
{
	struct account user;
	uint64_t written = client->caller.account.version;
	if (account_find(client->body->gossip, &client->caller.account, &user) &&
	    client->caller.account.version == written)
		session_begin(client);
	else
		client_refuse(client, ERROR_UNAUTHENTICATED, NULL,
		              "TOTP is set up, and your session has ended",
		              "log in with the next code");
}

static void on_enrolled(struct client *client, const struct answer *answer)
{
	struct status_view status;
	client_status(client, &status);
	if (answer->code != ANSWER_DONE) {
		client_refuse_answer(client, answer);
		return;
	}
	journal_say(LEVEL_info, "%s set up TOTP from %s", client->who, session_address(client));
	client->caller.account.version = answer->index;
	client_catch_up(client, ledger_position(status.generation.number, answer->index),
	                replace_session);
	client->catch_up_until += CONFLICT_LIMIT; /* Giving up would end the session. */
}

static bool take_secret(struct client *client, struct totp *out)
{
	struct code_use use = {0};
	if (!totp_secret_parse(json_text(client->args, "secret"), out->secret)) {
		client_refuse(client, ERROR_INVALID_REQUEST, NULL, NOT_ENROLLED,
		              "'secret' has %d characters of base32", TOTP_TEXT_SIZE - 1);
		return false;
	}
	enum totp_verdict verdict =
	    totp_check(out, json_text(client->args, "code"), body_clock_wall(), &use);
	if (verdict != TOTP_RIGHT)
		refuse_code(client, verdict, ERROR_INVALID_REQUEST, NOT_ENROLLED);
	out->id = random_number() | 1;
	out->first_step = use.step;
	return verdict == TOTP_RIGHT;
}

static void on_password_hashed(struct client *client, const struct password_hash *given)
{
	uint8_t value[ACCOUNT_ROW_MAX];
	struct caller owner;
	struct account user;
	if (!session_password_is_right(client, given, &owner)) {
		client_refuse(client, ERROR_PERMISSION_DENIED, NULL, NOT_ENROLLED,
		              "the password is wrong");
		return;
	}
	if (!may_enrol(client, &user) || !take_secret(client, &user.totp))
		return;
	struct command command = {.kind = COMMAND_ACCOUNT_SET,
	                          .key = text_bytes(owner.account.key),
	                          .value = {value, account_encode(&user, value, sizeof value)},
	                          .if_version = owner.account.version};
	client->on_answer = on_enrolled;
	client_ask(client, &command, NULL);
}

void verb_session_totp(struct client *client, const json_t *args)
{
	struct account user;
	if (!may_enrol(client, &user))
		return;
	client->args = json_deep_copy(args);
	session_check_password(client, client->caller.account.key + 1, json_text(args, "password"),
	                       on_password_hashed);
}
