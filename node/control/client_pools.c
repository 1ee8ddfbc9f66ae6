#include "node/control/client_pools.h"

#include <stdio.h>
#include <string.h>

#include "node/commands/json.h"
#include "node/control/control_access.h"
#include "node/control/control_client.h"

#define RENEWAL_RESERVE 16 /* beyond both limits, because a refused renewal can cost a lock */
#define UNCONFIRMED_MAX 16 /* Anybody can send an unknown session, and each asks the master. */

struct limits {
	unsigned all, share;
};

static const struct {
	const char *name;
	struct limits admins, others;
} shared_pools[CLIENT_POOLS] = {
    [POOL_REMOTE] = {"requests at once",
                     {REMOTE_CLIENTS_MAX, 32},
                     {REMOTE_CLIENTS_MAX * 3 / 4, 32}},
    [POOL_WAITING] = {"watches and waiting requests",
                      {WAITING_CLIENTS_MAX, 128},
                      {WAITING_CLIENTS_MAX * 3 / 4, 64}},
};

enum client_pool pool_of_connection(const struct control *control, int fd)
{
	if (access_may_write(fd, control->group))
		return POOL_WRITERS;
	return access_is_account(fd, control->web_account) ? POOL_WEB : POOL_READERS;
}

bool pool_takes_connection(const struct control *control, enum client_pool pool)
{
	const uint32_t *used = control->in_pool;
	if (pool == POOL_WEB)
		return used[POOL_WEB] < CLIENTS_MAX;
	return used[POOL_WRITERS] + used[POOL_READERS] < CLIENTS_MAX &&
	       (pool == POOL_WRITERS || used[POOL_READERS] < READERS_MAX);
}

static bool waits(const char *verb, const struct command_row *command, const json_t *args)
{
	if (strcmp(verb, "events") == 0)
		return json_truth(args, "follow");
	if (strcmp(verb, "lock acquire") == 0)
		return json_member(args, "wait_ms") == NULL || json_number(args, "wait_ms") != 0;
	return command->follows || command->streams || strcmp(verb, "op wait") == 0 ||
	       strcmp(verb, "volume feed") == 0;
}

static unsigned used_by_account(const struct client *client, enum client_pool pool)
{
	const struct client *other;
	unsigned count = 0;
	TAILQ_FOREACH(other, &client->control->clients, link)
	{
		count += other != client && other->pool == pool &&
		         strcmp(other->account, client->account) == 0;
	}
	return count;
}

static bool check_limits(struct client *client, enum client_pool pool)
{
	const char *name = shared_pools[pool].name;
	struct limits limits =
	    client->role == ACCESS_ADMIN ? shared_pools[pool].admins : shared_pools[pool].others;
	unsigned reserve = strcmp(client->verb, "lock renew") == 0 ? RENEWAL_RESERVE : 0;
	char what[64], why[160];
	if (used_by_account(client, pool) >= limits.share + reserve)
		snprintf(why, sizeof why, "%s has used its share of %u %s on this node",
		         client->account, limits.share, name);
	else if (client->control->in_pool[pool] >= limits.all + reserve)
		snprintf(why, sizeof why, "this node has reached its limit of %u %s", limits.all,
		         name);
	else
		return true;
	snprintf(what, sizeof what, "too many %s", name);
	control_log_limit(client->control, why);
	client_refuse(client, ERROR_LIMIT_REACHED,
	              client->remote ? "end some of them, or use another node" : CLIENTS_HINT, what,
	              "%s", why);
	return false;
}

static bool check_unconfirmed(struct client *client)
{
	if (used_by_account(client, POOL_REMOTE) < UNCONFIRMED_MAX)
		return true;
	client_refuse(client, ERROR_DAEMON_UNAVAILABLE, NULL, "the session cannot be checked",
	              "this node is already checking %d unknown sessions; try again",
	              UNCONFIRMED_MAX);
	return false;
}

bool pool_admit(struct client *client, const struct command_row *command, const json_t *args)
{
	bool unconfirmed = client->caller.unconfirmed;
	enum client_pool pool =
	    !unconfirmed && waits(client->verb, command, args) ? POOL_WAITING : POOL_REMOTE;
	char who[WHO_MAX_SIZE + 1];
	if (pool == POOL_REMOTE && (!client->remote || command->anonymous))
		return true;
	client_who(client, who);
	if (pool == client->pool && strcmp(who, client->account) == 0)
		return true;
	/* Procedures and the status page have limits of their own. */
	if (!access_is_own_process(client->fd)) {
		memcpy(client->account, who, sizeof who);
		if (!(unconfirmed ? check_unconfirmed(client) : check_limits(client, pool)))
			return false;
	}
	client->control->in_pool[client->pool]--;
	client->control->in_pool[pool]++;
	client->pool = pool;
	return true;
}

bool pool_check_share(struct client *client, bool (*has_place)(const struct client *),
                      unsigned limit, const char *name)
{
	const struct client *other;
	bool admin = client->role == ACCESS_ADMIN;
	unsigned used = 0, share = limit * 3 / 4;
	char what[64];
	TAILQ_FOREACH(other, &client->control->clients, link)
	{
		used += has_place(other) && (admin ? strcmp(other->account, client->account) == 0
		                                   : other->role != ACCESS_ADMIN);
	}
	if (!client->remote || used < share)
		return true;
	snprintf(what, sizeof what, "too many %s", name);
	client_refuse(client, ERROR_LIMIT_REACHED, "try again later, or use another node", what,
	              "the share of %s on this node is %u",
	              admin ? client->account : "all operators and viewers", share);
	return false;
}
