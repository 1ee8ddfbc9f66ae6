#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/time.h>

#include "gossip/cluster/life.h"
#include "actions/doctor/remedy.h"
#include "node/body_clock.h"
#include "node/control/control_request.h"
#include "node/control/control_verbs.h"
#include "node/journal.h"
#include "node/loop.h"
#include "node/random_bytes.h"
#include "node/requests/locate.h"
#include "node/store/data_folder.h"
#include "node/upkeep/auto_join.h"
#include "proto/records/registry.h"
#include "proto/text/text.h"
#include "proto/crypto/token.h"

#define JOIN_ADDRESSES 16
#define MOVED_COMMAND "essaim node moved   # unless this host is a clone of one that still exists"
#define FORCED_RESET "essaim node reset --yes --force && systemctl restart essaimd"

/* ---- init and join ---- */

json_t *client_formed(struct client *client, bool changed)
{
	struct status_view status;
	char cluster[2 * CLUSTER_ID_SIZE + 1];
	client_status(client, &status);
	hex_format(status.cluster.bytes, CLUSTER_ID_SIZE, cluster);
	return json_pack("{s:s, s:s, s:b, s:s}", "cluster", cluster, "node", status.name, "changed", changed,
	                 "configured_name", client->body->config.name);
}

static json_t *render_formed(struct client *client, const struct answer *none)
{
	return client_formed(client, true);
}

static bool has_only_ledger(const struct status_view *status)
{
	return (status->standing == STANDING_MEMBER || status->other_host || status->damaged) && status->members_total == 1 &&
	       status->config.voter_count == 1 && status->config.voters[0] == status->self;
}

bool status_is_alone(const struct status_view *status)
{
	return status->standing == STANDING_MEMBER && has_only_ledger(status);
}

const char *status_way_out(const struct status_view *status)
{
	enum remedy remedy = remedy_of(status, 0);
	if (remedy == REMEDY_REJOIN && status->standing != STANDING_MEMBER)
		return "essaim node rejoin";
	if (remedy == REMEDY_MOVED)
		return MOVED_COMMAND;
	if (remedy == REMEDY_RESET || status_is_alone(status))
		return RESET_COMMAND;
	if (status->master_known)
		return "essaim leave --yes && systemctl restart essaimd && " RESET_COMMAND "   # only to give up this cluster";
	return FORCED_RESET "   # only if its cluster will not come back";
}

bool client_may_form(struct client *client)
{
	struct status_view status;
	client_status(client, &status);
	if (auto_join_yield(client->body->auto_join)) {
		client_refuse(client, ERROR_STATE_CONFLICT, "the same command, in a few seconds", "this node is busy",
		              "it is trying the hosts of 'join' in essaim.conf; if that fails, it pauses for a minute");
		return false;
	}
	if (client->control->forming || status.standing == STANDING_JOINING) {
		client_refuse(client, ERROR_STATE_CONFLICT, "essaim status", "this node is busy",
		              "another init, join or restore is under way");
		return false;
	}
	if (status.standing == STANDING_BLANK)
		return true;
	client->cause = CAUSE_HAS_CLUSTER;
	client_refuse(client, ERROR_STATE_CONFLICT, status_way_out(&status), "this node already has a cluster",
	              "its name there is '%s' and its state is '%s'; it must give up that cluster first", status.name,
	              standing_name(status.standing));
	return false;
}

/* A member whose daemon has just started counts too: scripts run `init` and `join` right after a start. */
static bool is_member(const struct client *client, const struct status_view *status)
{
	return !client->control->forming &&
	       (status->standing == STANDING_MEMBER || status->standing == STANDING_STARTING);
}

/* For a repeated `init` or `join`. Refuses the client if it asks for another name. */
static bool name_matches(struct client *client, const struct status_view *status, const char *name)
{
	char hint[2 * NAME_MAX_SIZE + 32];
	if (strcmp(name, status->name) == 0)
		return true;
	snprintf(hint, sizeof hint, "essaim node rename %s %s", status->name, name);
	client->cause = CAUSE_HAS_CLUSTER;
	client_refuse(client, 1, hint, "this node already has a cluster", "its name there is '%s', not '%s'",
	              status->name, name);
	return false;
}

static void begin(struct client *client, const struct input *input)
{
	client->control->forming = true;
	client->control->forming_client = client->id;
	client->render = render_formed;
	struct timeval limit;
	duration_timeval(client->patience, &limit);
	event_add(client->limit, &limit);
	body_step(client->body, input);
}

int client_take_name(struct client *client, const json_t *args, const char **out,
                     struct error *error)
{
	*out = body_name(client->body);
	int status = args_text_optional(args, "name", out, error);
	return status < 0 ? status : name_check(*out, error);
}

static int take_profile(const json_t *args, enum profile *out, struct error *error)
{
	const char *name = "lan";
	int status = args_text_optional(args, "profile", &name, error);
	if (status < 0)
		return status;
	*out = strcmp(name, "lan") == 0 ? PROFILE_LAN : PROFILE_DEFAULT;
	if (strcmp(name, profile_name(*out)) != 0)
		return error_set(error, -EINVAL, "'%s' is not a profile: use default or lan", name);
	return 0;
}

static void repeat_init(struct client *client, const json_t *args, const struct status_view *status,
                        const struct input *input)
{
	char hint[64];
	if (!name_matches(client, status, input->init.name))
		return;
	if (json_object_get(args, "profile") == NULL || input->init.profile == status->config.profile) {
		client_done(client, client_formed(client, false));
		return;
	}
	snprintf(hint, sizeof hint, "essaim cluster set profile %s", profile_name(input->init.profile));
	client->cause = CAUSE_HAS_CLUSTER;
	client_refuse(client, 1, hint, "this node already has a cluster", "its profile is '%s'",
	              profile_name((enum profile)status->config.profile));
}

void verb_init(struct client *client, const json_t *args)
{
	struct input input = {.kind = INPUT_INIT};
	struct error error;
	if (client_take_name(client, args, &input.init.name, &error) < 0 ||
	    take_profile(args, &input.init.profile, &error) < 0) {
		client_usage(client, &error);
		return;
	}
	struct status_view status;
	client_status(client, &status);
	if (is_member(client, &status) && life_is_founder(client->body->gossip)) {
		repeat_init(client, args, &status, &input);
		return;
	}
	if (!client_may_form(client))
		return;
	random_bytes(&input.init.cluster, sizeof input.init.cluster);
	begin(client, &input);
}

static int take_addresses(const json_t *args, struct address *out, uint32_t *out_count,
                          struct error *error)
{
	const json_t *list = json_object_get(args, "addresses");
	size_t count = json_array_size(list);
	if (count == 0 || count > JOIN_ADDRESSES)
		return error_set(error, -EINVAL, "'addresses' must hold 1 to %d addresses", JOIN_ADDRESSES);
	for (size_t i = 0; i < count; i++) {
		const char *text = json_string_value(json_array_get(list, i));
		if (text == NULL)
			return error_set(error, -EINVAL, "'addresses' must contain only strings");
		int status = address_parse(text, &out[i], error);
		if (status < 0)
			return status;
	}
	*out_count = (uint32_t)count;
	return 0;
}

static int take_token(const json_t *args, struct input *input, struct error *error)
{
	const char *text;
	struct token token;
	int status = args_text(args, "token", &text, error);
	if (status == 0)
		status = token_parse(text, &token, error);
	if (status < 0)
		return status;
	input->join.token = token.id;
	input->join.cluster = token.cluster;
	token_hash(&token, &input->join.token_hash);
	bytes_wipe(&token, sizeof token);
	return 0;
}

static bool role_matches(struct client *client, const struct status_view *status, enum role role)
{
	struct member_view self;
	struct now now;
	body_clock_read(&now);
	if (!gossip_member(client->body->gossip, &now, status->self, &self) || self.role == role)
		return true;
	client->cause = CAUSE_HAS_CLUSTER;
	client_refuse(client, 1, status_way_out(status), "this node already has a cluster",
	              "it joined as a %s; to become a %s it must leave and join again", role_name(self.role),
	              role_name(role));
	return false;
}

static void first_join(struct client *client, const struct input *input, bool has_token)
{
	struct error error;
	if (!client_may_form(client))
		return;
	if (!has_token)
		client_refuse(client, 2, "essaim token create   # on a member", "'join' needs --token",
		              "this node belongs to no cluster yet");
	else if (node_seed_keep(client->body->config.data, &error) < 0)
		client_refuse(client, 1, NULL, "'join' failed", "%s", error.text);
	else
		begin(client, input);
}

void verb_join(struct client *client, const json_t *args)
{
	struct address addresses[JOIN_ADDRESSES];
	struct input input = {.kind = INPUT_JOIN};
	struct error error;
	bool has_token = json_object_get(args, "token") != NULL;
	input.join.addresses = addresses;
	if (client_take_name(client, args, &input.join.name, &error) < 0 ||
	    args_role(args, &input.join.role, &error) < 0 ||
	    take_addresses(args, addresses, &input.join.address_count, &error) < 0 ||
	    (has_token && take_token(args, &input, &error) < 0)) {
		client_usage(client, &error);
		return;
	}
	struct status_view status;
	client_status(client, &status);
	bool same_cluster = !has_token || memcmp(&input.join.cluster, &status.cluster, sizeof status.cluster) == 0;
	bool role_given = has_token || input.join.role == ROLE_WITNESS;
	if (!is_member(client, &status) || !same_cluster)
		first_join(client, &input, has_token);
	else if (name_matches(client, &status, input.join.name) &&
	         (!role_given || role_matches(client, &status, input.join.role)))
		locate_begin(client, json_object_get(args, "addresses"), has_token);
}

/* ---- reset ---- */

static bool holds_user_data(const struct gossip *g)
{
	struct kv_view row;
	uint32_t cursor = 0;
	if (gossip_kv_at(g, &cursor, &row))
		return true;
	for (cursor = 0; gossip_registry_at(g, &cursor, &row);) {
		if (row.key.data[0] != REGISTRY_AUDIT && row.key.data[0] != REGISTRY_SESSIONS)
			return true;
	}
	return false;
}

/* A slip must not cost a cluster a member, or its only copy of the ledger. */
static bool may_reset(struct client *client)
{
	static const char refused[] = "'node reset' was refused";
	struct status_view status;
	client_status(client, &status);
	if (status.standing == STANDING_BLANK || (standing_is_final(status.standing) && !has_only_ledger(&status)))
		return true;
	if (!has_only_ledger(&status)) {
		client_refuse(client, 1, status_way_out(&status), refused, "this node is a member of a cluster%s",
		              status.master_known ? " and must leave it first" : ", and cannot leave without a master");
		return false;
	}
	bool unapplied = status.standing != STANDING_MEMBER && gossip_last(client->body->gossip) > status.applied; /* It may be data. */
	if (!unapplied && !holds_user_data(client->body->gossip))
		return true;
	client_refuse(client, 1, status.other_host ? MOVED_COMMAND "; on a clone, add --force to the reset"
	                                           : status.damaged ? "essaim node rejoin   # or add --force to the reset"
	                                           : "essaim cluster backup essaim.backup && " FORCED_RESET, refused,
	              "this is the only member, and its ledger holds keys or records of storages, machines or jobs");
	return false;
}

void verb_node_reset(struct client *client, const json_t *args)
{
	if (!args_flag(args, "force") && !may_reset(client))
		return;
	journal_say(LEVEL_notice, "asked to wipe this node's key and store");
	struct status_view status;
	client_status(client, &status);
	client->body->wipe = true;
	client->body->reset_keeps_store = status.standing != STANDING_BLANK;
	client->body->reset_keeps_key = has_only_ledger(&status);
	client_done(client, NULL);
	loop_end(client->body);
}
