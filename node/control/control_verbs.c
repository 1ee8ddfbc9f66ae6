#include "node/control/control_verbs.h"

#include <stdio.h>
#include <string.h>

#include "node/access/access.h"
#include "node/body_clock.h"
#include "node/commands/json.h"
#include "node/control/control_access.h"
#include "node/control/control_request.h"
#include "node/observe/checkup.h"
#include "node/procedures/procedure.h"
#include "node/requests/near_names.h"
#include "node/requests/requests_identity.h"

/* Why a node of that standing cannot do what needs this, with the command that helps; NULL: it can. */
static const char *lacks(const struct status_view *status, enum command_need need, const char **out_hint)
{
	enum standing standing = status->standing;
	*out_hint = standing == STANDING_BLANK ? "essaim init NAME" : status_way_out(status);
	if (standing == STANDING_BLANK && need != NEEDS_NOTHING)
		return "this node belongs to no cluster yet";
	if (need != NEEDS_MEMBERSHIP)
		return NULL;
	if (standing == STANDING_OLD_GENERATION)
		return "the cluster was recreated without this node: reset it, then let it join";
	if (status->damaged)
		return "the ledger in this node's data folder is damaged: it does not match its checksum";
	if (standing == STANDING_DIVERGED)
		return "this node's ledger differs from the majority's";
	if (status->other_host)
		return "this host's DMI UUID or machine ID has changed, so the node may be a copy; see 'essaim status'";
	if (standing == STANDING_ROLLED_BACK)
		return "this node's data folder is older than the other members: reset it, then let it join. "
		       "If no member has a ledger, first run 'essaim cluster backup' here, and restore that";
	if (standing == STANDING_COPY)
		return "this node runs on a copy of a member's data folder: reset it, then let it join";
	if (standing == STANDING_REMOVED)
		return "this node was removed from its cluster: reset it, then let it join";
	return standing == STANDING_LEFT ? "this node left its cluster: reset it, then let it join" : NULL;
}

static bool reads_values(const struct command_row *command, const json_t *args)
{
	return command->handler == verb_kv_get || command->handler == verb_kv_watch ||
	       (command->handler == verb_keys_list && args_flag(args, "values"));
}

/* The doctor and the consoles still work on a ledger that may be wrong, and a diverged one can still be backed up. */
static enum command_need need_of(const struct command_row *command, const json_t *args, const struct status_view *status)
{
	bool helps = command->handler == verb_doctor || command->handler == verb_vm_console || command->handler == verb_ct_exec;
	bool withheld = status->damaged ? !helps : status->standing == STANDING_DIVERGED && reads_values(command, args);
	return command->needs == NEEDS_LEDGER && withheld ? NEEDS_MEMBERSHIP : command->needs;
}

static void run_command(struct client *client, const struct command_row *command, const json_t *args)
{
	if (command->has_procedure) {
		procedure_start(client, command, args);
	} else if (command->operation) {
		json_t *request = operation_request(command->noun, command->verb, args);
		verb_op_start(client, request);
		json_decref(request);
	} else {
		command->handler(client, args);
	}
}

static void run_checked(struct client *client, const struct command_row *command, const json_t *args)
{
	char what[64];
	struct status_view status;
	const char *hint;
	snprintf(what, sizeof what, "'%s' was refused", client->verb);
	client_status(client, &status);
	const char *lacking = lacks(&status, need_of(command, args, &status), &hint);
	if (!pool_admit(client, command, args) || !access_may_ask(client, command, args))
		return;
	if (reads_values(command, args) && client->role < ACCESS_ADMIN &&
	         client->body->config.kv_readers == KV_READERS_GROUP)
		client_refuse(client, ERROR_PERMISSION_DENIED, "sudo essaim ...", what,
		              "only root and members of group 'essaim' may read values ('readers' in [kv] of essaim.conf)");
	else if (lacking != NULL)
		client_refuse(client, ERROR_NOT_MEMBER, hint, what, "%s", lacking);
	else
		run_command(client, command, args);
}

static void run_verb(struct client *client, const struct control_request *request)
{
	const struct command_row *command = command_of_request(request->verb, request->procedure);
	if (command == NULL || (command->handler == NULL && !command->operation && !command->has_procedure) ||
	    (request->forwarded && !command->websocket)) {
		client->cause = CAUSE_UNKNOWN_COMMAND;
		client_refuse(client, 2, "essaim help", "unknown command",
		              "this daemon does not know '%s'", request->verb);
		return;
	}
	if (access_may_use(client, command) && pool_admit(client, command, request->args))
		access_confirm(client, command, request->args, run_checked);
}

bool control_asks_master(const json_t *root)
{
	static const char *const asks[] = {"op start", "op wait", "op cancel", "kv get", "kv put", "kv delete", "lock renew"};
	struct control_request request;
	struct error error;
	bool found = false;
	if (control_request_parse(root, &request, &error) < 0)
		return false;
	for (size_t i = 0; i < sizeof asks / sizeof asks[0]; i++)
		found = found || strcmp(asks[i], request.verb) == 0;
	control_request_free(&request);
	return found;
}

void control_dispatch(struct client *client, const json_t *root)
{
	struct control_request request;
	struct error error;
	if (control_request_parse(root, &request, &error) < 0) {
		client_usage(client, &error);
		return;
	}
	memcpy(client->verb, request.verb, sizeof client->verb);
	client->patience = request.patience;
	if (request.who[0] != '\0' && client->may_write && access_is_own_process(client->fd)) {
		snprintf(client->who, sizeof client->who, "%s", request.who);
		client->role = (enum access_role)request.role;
	}
	if (request.forwarded)
		access_present(client, json_text(root, "credential"), NULL);
	run_verb(client, &request);
	control_request_free(&request);
}

void client_usage(struct client *client, const struct error *error)
{
	client_refuse(client, 2, "essaim help", "the command is not understood", "%s", error->text);
}

void client_status(const struct client *client, struct status_view *out)
{
	struct now now;
	body_clock_read(&now);
	gossip_status(client->body->gossip, &now, out);
}

bool client_find_member(struct client *client, const char *name, struct member_view *out)
{
	struct now now;
	body_clock_read(&now);
	if (gossip_member_named(client->body->gossip, &now, name, out))
		return true;
	char near[NEAR_NAMES_TEXT];
	near_names(client->body->gossip, &now, name, near);
	client_refuse(client, ERROR_NODE_NOT_FOUND, "essaim node list", "no such node", "no member is called '%s'%s%s%s",
	              name, near[0] != '\0' ? "; did you mean " : "", near, near[0] != '\0' ? "?" : "");
	return false;
}
