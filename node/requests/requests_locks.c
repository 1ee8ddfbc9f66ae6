#include "node/requests/requests_locks.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/ledger/locks.h"
#include "node/body_clock.h"
#include "node/control/control_request.h"
#include "node/control/control_verbs.h"
#include "node/events/health_checks.h"
#include "node/random_bytes.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

#define RETRY_AFTER (100 * MILLISECOND)
#define LAST_PATIENCE (750 * MILLISECOND) /* for a request at the end of a limited wait */
#define CONFIRM_LEVEL 6
#define WAIT_MAX_MS (365 * 24 * 3600 * 1000LL)

struct lock_wait {
	char name[LOCK_NAME_MAX + 1];
	uint64_t ticket;    /* 0: none can be in the queue */
	duration ttl;       /* of the holder; 0, if kept: none */
	duration queue_ttl; /* until the grant is confirmed */
	uint32_t holders;
	bool kept;
	char check[CHECK_NAME_MAX + 1]; /* "": none */
	enum { UNCONFIRMED, CONFIRMING, CONFIRMED } confirmation;
	instant until;             /* monotonic */
	struct now arrived, asked; /* the client's request; our last one to the master */
	bool no_wait;
	bool queued;     /* the present ticket is */
	bool was_queued; /* From then on the client waits through times without a master. */
	bool woken;      /* since the last request was sent */
	bool granted;
};

static int take_name(const json_t *args, const char **out, struct error *error)
{
	int status = args_text(args, "name", out, error);
	return status < 0 ? status : args_name_check("a lock's name", *out, LOCK_NAME_MAX, error);
}

/* ---- waiting ---- */

static void give_up_ticket(struct body *body, struct lock_wait *wait)
{
	struct command release = {.kind = COMMAND_LOCK_RELEASE,
	                          .key = text_bytes(wait->name),
	                          .token = wait->ticket,
	                          .who = text_bytes("essaimd")};
	wait->ticket = 0;
	wait->queued = false;
	if (release.token != 0)
		body_step(body, &(struct input){.kind = INPUT_REQUEST,
		                                .request = {.command = &release,
		                                            .patience = LOCK_TTL_DEFAULT}});
}

static void refuse_check(struct client *client, const char *what, const char *check)
{
	client_refuse(client, ERROR_CHECK_FAILED, "essaim check list", what,
	              "the check '%s' does not pass on this node", check);
}

static enum command_kind next_kind(const struct lock_wait *wait)
{
	if (!wait->queued)
		return wait->holders > 1 ? COMMAND_LOCK_SHARE : COMMAND_LOCK_ACQUIRE;
	return wait->confirmation == CONFIRMING ? COMMAND_LOCK_CONFIRM : COMMAND_LOCK_RENEW;
}

static void ask_next(struct client *client)
{
	struct lock_wait *wait = client->lock_wait;
	if (wait->check[0] != '\0' &&
	    health_check_state(client->body, wait->check) != CHECK_PASSING) {
		give_up_ticket(client->body, wait);
		if (body_clock_monotonic() < wait->until)
			client_later(client, RETRY_AFTER, ask_next);
		else
			refuse_check(client, "the lock was not acquired", wait->check);
		return;
	}
	if (!wait->queued) {
		wait->ticket = random_number() | 1;
		wait->confirmation =
		    wait->kept || wait->ttl != wait->queue_ttl ? UNCONFIRMED : CONFIRMED;
	}
	bool has_own_ttl = wait->queued && wait->confirmation != UNCONFIRMED;
	struct command command = {.kind = next_kind(wait),
	                          .key = text_bytes(wait->name),
	                          .token = wait->ticket,
	                          .ttl = has_own_ttl ? wait->ttl : wait->queue_ttl,
	                          .holders = wait->holders > 1 ? wait->holders : 0,
	                          .kept = wait->kept,
	                          .if_version = wait->no_wait ? 0 : NO_VERSION};
	duration left = wait->until - body_clock_monotonic();
	if (wait->was_queued && !wait->no_wait && left < client->patience)
		client->patience = left > LAST_PATIENCE ? left : LAST_PATIENCE;
	wait->woken = false;
	body_clock_read(&wait->asked);
	client_ask(client, &command, NULL);
	if (client->abandon)
		event_del(client->limit); /* The core answers in time; a pause of the daemon must
		                             not end the wait. */
}

static void grant(struct client *client, uint64_t fence)
{
	struct lock_wait *wait = client->lock_wait;
	char ticket[17];
	node_id_format(wait->ticket, ticket);
	wait->granted = true;
	/* The client adds this to the time of its request, so it must not be too long on either
	 * clock. */
	duration boot = wait->asked.boot - wait->arrived.boot,
		 raw = wait->asked.raw - wait->arrived.raw;
	duration valid = wait->ttl == 0 ? 0 : (boot < raw ? boot : raw) + wait->ttl;
	client_done(client, json_pack("{s:s, s:s, s:I, s:I, s:I}", "name", wait->name, "ticket",
	                              ticket, "fence", (json_int_t)fence, "ttl_ms",
	                              (json_int_t)(wait->ttl / MILLISECOND), "valid_ms",
	                              (json_int_t)(valid / MILLISECOND)));
}

static void refuse_held(struct client *client)
{
	const char *name = client->lock_wait->name, *holder = "";
	const struct lock_row *row;
	for (uint32_t i = 0; (row = gossip_lock_at(client->body->gossip, i)) != NULL; i++) {
		if (row->fence != 0 && strcmp(row->name, name) == 0)
			holder = gossip_name(client->body->gossip, row->node);
	}
	client_refuse(client, ERROR_LOCK_HELD, "essaim lock list", "the lock was not acquired",
	              "'%s' is held%s%s", name, *holder != '\0' ? " on " : "", holder);
}

static void on_failure(struct client *client, const struct answer *answer, bool time_left)
{
	struct lock_wait *wait = client->lock_wait;
	bool refused_entry = !wait->queued && answer->code == ANSWER_REFUSED;
	if (refused_entry || refusal_code(client, answer) == ERROR_LOCK_LOST) {
		wait->ticket = 0;
		wait->queued = false;
	}
	if (refusal_code(client, answer) == ERROR_LOCK_HELD)
		refuse_held(client);
	else if (refused_entry || !wait->was_queued || !time_left)
		client_refuse_answer(client, answer);
	else
		client_later(client, RETRY_AFTER, ask_next);
}

static void on_answer(struct client *client, const struct answer *answer)
{
	struct lock_wait *wait = client->lock_wait;
	duration left = wait->until - body_clock_monotonic(),
		 period = wait->queue_ttl / LOCK_RENEWALS_PER_TTL;
	if (answer->code != ANSWER_DONE) {
		on_failure(client, answer, left > 0);
	} else if (wait->queued && answer->version != 0 && wait->confirmation != CONFIRMED) {
		wait->confirmation = wait->confirmation == UNCONFIRMED ? CONFIRMING : CONFIRMED;
		client_later(client, 0, ask_next);
	} else if (wait->queued && answer->version != 0) {
		grant(client, answer->version);
	} else if (!wait->queued || wait->woken) {
		wait->queued = wait->was_queued = true;
		client_later(client, 0, ask_next);
	} else if (left <= 0) {
		refuse_held(client);
	} else {
		client_later(client, left < period ? left : period, ask_next);
	}
}

void lock_wait_wake(struct control *control, uint64_t ticket)
{
	struct client *client;
	TAILQ_FOREACH(client, &control->clients, link)
	{
		if (client->lock_wait == NULL || client->lock_wait->ticket != ticket ||
		    client->state != CLIENT_RUNNING)
			continue;
		client->lock_wait->woken = true;
		if (!client->abandon)
			client_later(client, 0, ask_next);
	}
}

void lock_wait_end(struct body *body, struct lock_wait *wait, bool answer_sent)
{
	if (wait != NULL && !(wait->granted && answer_sent))
		give_up_ticket(body, wait);
	free(wait);
}

static bool is_waiter(const struct client *client)
{
	return client->lock_wait != NULL && !client->lock_wait->no_wait;
}

static int count_waiters(const struct control *control)
{
	const struct client *client;
	int count = 0;
	TAILQ_FOREACH(client, &control->clients, link)
	{
		count += is_waiter(client);
	}
	return count;
}

static void preview(struct client *client)
{
	const char *name = json_string_value(json_object_get(client->args, "name"));
	const char *check = json_string_value(json_object_get(client->args, "check"));
	const struct lock_row *row;
	int ahead = 0;
	json_int_t holders = json_integer_value(json_object_get(client->args, "holders"));
	bool differs = false;
	for (uint32_t i = 0; (row = gossip_lock_at(client->body->gossip, i)) != NULL; i++) {
		bool same = strcmp(row->name, name) == 0;
		ahead += same;
		differs = differs || (same && row->holders != (holders > 0 ? holders : 1));
	}
	if (differs)
		client_refuse(client, 1, "essaim lock list", "the lock would not be acquired now",
		              "it is in use with a different number of holders");
	else if (check != NULL && health_check_state(client->body, check) != CHECK_PASSING)
		refuse_check(client, "the lock would not be acquired now", check);
	else
		client_done(client, json_pack("{s:s, s:i}", "name", name, "ahead", ahead));
}

static int take_check(const struct client *client, const json_t *args, const char **out,
                      struct error *error)
{
	int status = args_text_optional(args, "check", out, error);
	if (status == 0 && *out != NULL &&
	    health_check_state(client->body, *out) == CHECK_UNDEFINED)
		return error_set(error, -EINVAL,
		                 "this node's essaim.conf has no section [check %.64s]", *out);
	return status;
}

void verb_lock_acquire(struct client *client, const json_t *args)
{
	bool kept = args_flag(args, "keep"),
	     confirms = gossip_level(client->body->gossip) >= CONFIRM_LEVEL;
	duration ttl = kept ? 0 : LOCK_TTL_DEFAULT;
	int64_t wait_ms = -1, holders = 1;
	struct error error;
	const char *name, *check = NULL;
	int status = take_name(args, &name, &error);
	if (status == 0)
		status = args_ttl(args, LOCK_TTL_MIN, LOCK_TTL_MAX, &ttl, &error);
	if (status == 0)
		status = args_number_optional(args, "wait_ms", 0, WAIT_MAX_MS, &wait_ms, &error);
	if (status == 0)
		status =
		    args_number_optional(args, "holders", 1, LOCK_HOLDERS_MAX, &holders, &error);
	if (status == 0)
		status = take_check(client, args, &check, &error);
	if (status < 0) {
		client_invalid(client, status, &error);
		return;
	}
	if (kept && !confirms) {
		client_refuse(client, ERROR_UPGRADE_REQUIRED, "essaim node list --wide",
		              "the lock was not acquired",
		              "not before every member runs this version of essaim");
		return;
	}
	if (wait_ms != 0 &&
	    !pool_check_share(client, is_waiter, LOCK_WAITERS_PER_NODE, "waits for locks"))
		return;
	if (wait_ms != 0 && count_waiters(client->control) >= LOCK_WAITERS_PER_NODE) {
		client_refuse(
		    client, ERROR_LIMIT_REACHED, "essaim lock list", "the lock was not acquired",
		    "this node has reached the limit of %d waiters", LOCK_WAITERS_PER_NODE);
		return;
	}
	if (args_flag(args, "dry_run")) {
		client_read_fresh(client, args, preview);
		return;
	}
	struct lock_wait *wait = malloc(sizeof *wait);
	if (wait == NULL) {
		client_refuse(client, ERROR_FAILED, NULL, "the lock was not acquired",
		              "out of memory");
		return;
	}
	*wait = (struct lock_wait){
	    .ttl = ttl,
	    .queue_ttl = ttl == 0 || (confirms && ttl > LOCK_TTL_DEFAULT) ? LOCK_TTL_DEFAULT : ttl,
	    .holders = (uint32_t)holders,
	    .kept = kept,
	    .no_wait = wait_ms == 0,
	    .until = wait_ms < 0 ? NEVER : body_clock_monotonic() + wait_ms * MILLISECOND};
	snprintf(wait->name, sizeof wait->name, "%s", name);
	snprintf(wait->check, sizeof wait->check, "%s", check != NULL ? check : "");
	body_clock_read(&wait->arrived);
	client->lock_wait = wait;
	client->on_answer = on_answer;
	ask_next(client);
}

/* ---- holding ---- */

static bool take_ticket(struct client *client, const json_t *args, struct command *command)
{
	struct error error;
	const char *name, *ticket;
	int status = take_name(args, &name, &error);
	if (status == 0)
		status = args_text(args, "ticket", &ticket, &error);
	if (status == 0 && !node_id_parse(ticket, &command->token))
		status = error_set(&error, -EINVAL,
		                   "'ticket' must be the 16 hex digits that came with the lock");
	if (status == 0 && command->kind == COMMAND_LOCK_RENEW)
		status = args_ttl(args, 0, LOCK_TTL_MAX, &command->ttl, &error);
	if (status < 0) {
		client_invalid(client, status, &error);
		return false;
	}
	command->key = text_bytes(name);
	return true;
}

static json_t *render_fence(struct client *client, const struct answer *answer)
{
	return json_pack("{s:I}", "fence", (json_int_t)answer->version);
}

void verb_lock_renew(struct client *client, const json_t *args)
{
	struct command command = {.kind = COMMAND_LOCK_RENEW};
	const char *check = json_string_value(json_object_get(args, "check"));
	enum check_state state =
	    check != NULL ? health_check_state(client->body, check) : CHECK_PASSING;
	if (state == CHECK_PENDING) /* after a restart; the holder asks again */
		client_refuse(client, ERROR_DAEMON_UNAVAILABLE, "essaim check list",
		              "the lock was not renewed", "the check '%s' has no result yet",
		              check);
	else if (state != CHECK_PASSING)
		refuse_check(client, "the lock was not renewed", check);
	else if (take_ticket(client, args, &command))
		client_ask(client, &command, render_fence);
}

/* ---- releasing without a ticket ---- */

static bool is_chosen(const struct client *client, const struct lock_row *row)
{
	const struct gossip *g = client->body->gossip;
	const char *node = json_string_value(json_object_get(client->args, "node"));
	json_int_t fence = json_integer_value(json_object_get(client->args, "fence"));
	node_id holder = gossip_known_as(g, row->node);
	if (row->fence == 0 || (fence != 0 && (uint64_t)fence != row->fence) ||
	    strcmp(row->name, json_string_value(json_object_get(client->args, "name"))) != 0)
		return false;
	if (!args_flag(client->args, "force"))
		return row->kept && holder == node_key_id(&client->body->keys.public_key);
	return node == NULL || strcmp(gossip_name(g, holder), node) == 0;
}

static void release_chosen(struct client *client)
{
	const struct gossip *g = client->body->gossip;
	const char *name = json_string_value(json_object_get(client->args, "name"));
	const struct lock_row *row, *chosen = NULL;
	bool force = args_flag(client->args, "force");
	int count = 0;
	for (uint32_t i = 0; (row = gossip_lock_at(g, i)) != NULL; i++) {
		if (is_chosen(client, row)) {
			chosen = row;
			count++;
		}
	}
	if (chosen == NULL) {
		client_refuse(
		    client, ERROR_LOCK_LOST, "essaim lock list", "nothing was released",
		    force ? "'%s' has no such holder"
			  : "this node does not hold '%s' by 'lock acquire'; --force releases "
			    "any holder",
		    name);
		return;
	}
	if (count > 1) {
		client_refuse(client, ERROR_FAILED, "essaim lock list", "nothing was released",
		              "'%s' has %d such holders; choose one with --fence", name, count);
		return;
	}
	client->kept = json_pack("{s:s, s:o, s:I}", "name", name, "node",
	                         views_name(g, chosen->node), "fence", (json_int_t)chosen->fence);
	if (args_flag(client->args, "dry_run"))
		client_done(client, json_incref(client->kept));
	else
		client_ask_visible(client, &(struct command){.kind = force ? COMMAND_LOCK_BREAK
		                                                           : COMMAND_LOCK_RELEASE,
		                                             .key = text_bytes(name),
		                                             .token = chosen->ticket});
}

static int check_release(const json_t *args, struct error *error)
{
	const char *name, *confirm = "";
	int64_t fence = 0;
	bool force = args_flag(args, "force");
	int status = take_name(args, &name, error);
	if (status == 0)
		status = args_number_optional(args, "fence", 1, INT64_MAX, &fence, error);
	if (status == 0)
		status = args_text_optional(args, "confirm", &confirm, error);
	if (status == 0 && !force && json_object_get(args, "node") != NULL)
		return error_set(error, -EINVAL, "--node needs --force");
	if (status == 0 && force && !args_flag(args, "dry_run") && strcmp(confirm, name) != 0)
		return error_set(error, -EINVAL, "a forced release needs --confirm %s",
		                 SHELL_WORD(name));
	return status;
}

void verb_lock_release(struct client *client, const json_t *args)
{
	struct command command = {.kind = COMMAND_LOCK_RELEASE};
	struct error error;
	if (json_object_get(args, "ticket") != NULL && !args_flag(args, "force") &&
	    !args_flag(args, "dry_run")) {
		if (take_ticket(client, args, &command))
			client_ask_visible(client, &command);
		return;
	}
	int status = check_release(args, &error);
	if (status == 0 && json_object_get(args, "ticket") != NULL)
		status =
		    error_set(&error, -EINVAL, "'ticket' goes with neither 'force' nor 'dry_run'");
	if (status < 0)
		client_invalid(client, status, &error);
	else
		client_read_fresh(client, args, release_chosen);
}

/* ---- lock list ---- */

static int by_queue_position(const void *a, const void *b)
{
	const struct lock_row *x = *(const void *const *)a, *y = *(const void *const *)b;
	int order = strcmp(x->name, y->name);
	return order != 0 ? order : (x->order > y->order) - (x->order < y->order);
}

static json_t *contender_json(const struct gossip *g, const struct lock_row *row)
{
	char since[WALL_TEXT_SIZE];
	wall_format(row->since_wall, since);
	return json_pack("{s:o, s:s, s:I, s:s, s:b}", "node", views_name(g, row->node), "who",
	                 row->who, "ttl_ms", (json_int_t)(row->ttl / MILLISECOND), "since", since,
	                 "kept", row->kept);
}

void verb_lock_list(struct client *client, const json_t *args)
{
	const struct gossip *g = client->body->gossip;
	const void *rows[LOCK_TICKETS_MAX + 1];
	json_t *list = json_array(), *waiters = NULL;
	uint32_t count = 0;
	while ((rows[count] = gossip_lock_at(g, count)) != NULL)
		count++;
	qsort(rows, count, sizeof rows[0], by_queue_position);
	for (uint32_t i = 0; i < count; i++) {
		const struct lock_row *row = rows[i];
		if (row->fence == 0) {
			json_array_append_new(waiters, contender_json(g, row));
			continue;
		}
		json_t *lock = json_pack("{s:s, s:I, s:i, s:o, s:[]}", "name", row->name, "fence",
		                         (json_int_t)row->fence, "holders", (int)row->holders,
		                         "holder", contender_json(g, row), "waiters");
		waiters = json_array_append_new(list, lock) == 0 ? json_object_get(lock, "waiters")
		                                                 : NULL;
	}
	client_done(client, list);
}
