#include "node/requests/requests_identity.h"

#include "actions/doctor/doctor_codes.h"
#include "actions/doctor/remedy.h"
#include "actions/vm/ha/ability.h"
#include "node/body_clock.h"
#include "node/control/control_request.h"
#include "node/loop.h"
#include "node/runner/engine_body.h"
#include "node/store/data_folder.h"

/* The core stores the change and stops; the daemon then opens its store again. */
static void restart_with(struct client *client, const json_t *args, enum input_kind kind)
{
	struct body *body = client->body;
	bool dry_run = args_flag(args, "dry_run");
	client_done(client, json_pack("{s:b}", "dry_run", dry_run));
	if (!dry_run)
		body_step(body,
		          &(struct input){.kind = kind, .rejoin = {args_flag(args, "force")}});
}

void verb_node_rejoin(struct client *client, const json_t *args)
{
	static const char refused[] = "'node rejoin' was refused";
	struct status_view status;
	struct now now;
	client_status(client, &status);
	body_clock_read(&now);
	enum remedy remedy = remedy_of(
	    &status, status.standing == STANDING_MEMBER
			 ? voters_rolled_back(engine_body_view(client->body->engine, &now))
			 : 0);
	const char *if_stranger = remedy_may_be_stranger(&status) ? ". " DOCTOR_IF_STRANGER : "";
	if (status.damaged && gossip_has_only_ledger(client->body->gossip, &now) &&
	    !args_flag(args, "force"))
		client_refuse(client, 1,
		              "essaim node rejoin --force   # only if no intact ledger is left: "
		              "goes on with the damaged one",
		              refused,
		              "no member with an intact ledger has called in the last minute. "
		              "Start the other members, make sure that they can write to their "
		              "data folders, and try again. "
		              "If they are running and the network works, remove this node there, "
		              "reset it and join it again. "
		              "If none has an intact ledger, restore a backup if you have one");
	else if (status.standing == STANDING_DIVERGED &&
	         data_folder_has(client->body->config.data, DIVERGED_UNFINISHED))
		client_refuse(client, 1, NULL, refused,
		              "the store could not be copied aside, and may hold writes that no "
		              "other node has. In '%s', "
		              "save store.db and then delete " DIVERGED_UNFINISHED,
		              client->body->config.data);
	else if (remedy == REMEDY_RESET_IF_OTHERS_RUN)
		client_refuse(client, 1,
		              "essaim node reset --yes --force   # only if other members run and "
		              "the network works",
		              refused,
		              "this node has discarded its ledger and reaches no member to fetch "
		              "it from; its records of them may be damaged");
	else if (remedy == REMEDY_SEIZE)
		client_refuse(
		    client, 1,
		    "essaim master seize --confirm nobody   # on one node that is no witness",
		    refused,
		    "too many voters have lost their vote for a master to be elected; a seizure "
		    "merges "
		    "the ledgers of all members and removes none%s",
		    if_stranger);
	else if (remedy == REMEDY_REJOIN && status.standing != STANDING_RESTARTING)
		restart_with(client, args, INPUT_REJOIN);
	else if (standing_is_final(status.standing))
		client_refuse(client, 1, "essaim status", refused, "this node %s",
		              loop_gone(status.standing));
	else
		client_refuse(client, 1, "essaim status", refused,
		              "this node's ledger has not diverged, and its data folder was not "
		              "rolled back%s",
		              if_stranger);
}

void verb_node_moved(struct client *client, const json_t *args)
{
	struct status_view status;
	client_status(client, &status);
	if (status.other_host)
		restart_with(client, args, INPUT_MOVED);
	else
		client_refuse(
		    client, 1, "essaim status", "'node moved' was refused",
		    "this node has not found another DMI UUID or machine ID than the recorded one");
}
