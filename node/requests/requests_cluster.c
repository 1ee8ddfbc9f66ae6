#include <string.h>

#include "node/body_clock.h"
#include "node/control/control_request.h"
#include "node/control/control_verbs.h"
#include "proto/records/setting.h"
#include "node/requests/ha_maintenance.h"
#include "proto/text/text.h"

/* ---- settings ---- */

static json_t *render_setting(struct client *client, const struct answer *answer)
{
	return json_incref(client->kept);
}

/* The master judges the value again: it may be of another version. */
static int take_setting(const json_t *args, char stored[SETTING_VALUE_MAX + 1], struct command *out, struct error *error)
{
	const char *name, *value;
	enum setting setting;
	int status = args_text(args, "name", &name, error);
	if (status == 0)
		status = args_text(args, "value", &value, error);
	if (status < 0)
		return status;
	out->key = (struct bytes){(const uint8_t *)name, strlen(name)};
	status = setting_find(out->key, &setting, error);
	if (status == 0)
		status = setting_canonical(setting, value, stored, error);
	if (status == 0)
		out->value = text_bytes(stored);
	return status;
}

void verb_cluster_set(struct client *client, const json_t *args)
{
	struct command command = {.kind = COMMAND_SETTING_PUT, .if_version = NO_VERSION};
	struct error error;
	char stored[SETTING_VALUE_MAX + 1];
	if (take_setting(args, stored, &command, &error) < 0) {
		client_refuse(client, 2, "essaim help cluster set", "'cluster set' is not understood",
		              "%s", error.text);
		return;
	}
	client->kept = json_pack("{s:O, s:s}", "name", json_object_get(args, "name"), "value", stored);
	if (bytes_are(command.key, setting_info(SETTING_HA_MAINTENANCE)->name) && setting_value(SETTING_HA_MAINTENANCE, command.value) != 0)
		ha_maintenance_begin(client, &command);
	else
		client_ask(client, &command, render_setting);
}

/* ---- the master's seat ---- */

static json_t *render_position(struct client *client, const struct answer *answer)
{
	const struct gossip *g = client->body->gossip;
	struct status_view status;
	struct member_view master;
	struct now now;
	body_clock_read(&now);
	gossip_status(g, &now, &status);
	if (!gossip_member(g, &now, status.master, &master)) {
		client_refuse(client, 3, "essaim status", "there is no master", "it was lost during the request");
		return NULL;
	}
	return json_pack("{s:I, s:I}", "commit", (json_int_t)master.commit, "applied", (json_int_t)status.applied);
}

/* Every message carries its sender's commit index, so any read from the master brings that up to date. */
void verb_master_position(struct client *client, const json_t *args)
{
	struct command read = {.kind = COMMAND_KV_GET, .key = {(const uint8_t *)"position", 8}};
	client_ask(client, &read, render_position);
}

/* `version` is the gap as the old master measured it, in ns: from its stop to the applied CLAIM.
 * Unknown (0) if the lease had moved before it was asked. */
static json_t *render_transfer(struct client *client, const struct answer *answer)
{
	json_t *gap = json_null();
	if (answer->version > 0)
		gap = json_real((double)answer->version / (double)MILLISECOND);
	return json_pack("{s:o, s:I, s:o}", "name",
	                 views_name(client->body->gossip, answer->master), "epoch",
	                 (json_int_t)answer->epoch, "gap_ms", gap);
}

void verb_master_transfer(struct client *client, const json_t *args)
{
	struct command command = {.kind = COMMAND_MASTER_TRANSFER, .if_version = NO_VERSION};
	struct member_view member;
	struct error error;
	const char *name = NULL;
	if (args_text_optional(args, "to", &name, &error) < 0) {
		client_usage(client, &error);
		return;
	}
	if (name != NULL && !client_find_member(client, name, &member))
		return;
	command.subject = name != NULL ? member.id : 0;
	client_ask(client, &command, render_transfer);
}

static void answer_position(struct client *client)
{
	client_done(client, json_pack("{s:I}", "applied", (json_int_t)gossip_applied(client->body->gossip)));
}

void verb_node_sync(struct client *client, const json_t *args)
{
	client_read_fresh(client, args, answer_position);
}
