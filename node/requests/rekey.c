/*
 * rekey.c: `node rekey`: the new key lies beside the old one, durable, before anything is asked for.
 * Asked again after a crash or a timeout it is the same key: the change may be committed already.
 * What is recorded under the old key's id is carried to the new one's afterwards (rekeyed.h).
 */
#include "node/body_clock.h"
#include "node/control/control_verbs.h"
#include "node/store/data_folder.h"
#include "node/runner/engine_body.h"
#include "node/random_bytes.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"
#include "node/upkeep/vm_guard.h"
#include "actions/vm/vm_rows.h"

#define REFUSED "'node rekey' was refused"

static json_t *render_rekeyed(struct client *client, const struct answer *answer)
{
	return json_incref(client->kept);
}

static void keep_ids(struct client *client, const struct node_keys *next)
{
	char old_id[17], new_id[17];
	node_id_format(node_key_id(&client->body->keys.public_key), old_id);
	node_id_format(node_key_id(&next->public_key), new_id);
	client->kept = json_pack("{s:s, s:s}", "old_id", old_id, "new_id", new_id);
}

static void begin(struct client *client, const struct node_keys *next)
{
	char who[WHO_MAX_SIZE + 1];
	struct input input = {.kind = INPUT_REKEY};
	client_who(client, who);
	input.rekey.who = text_bytes(who);
	input.rekey.client = client->id;
	input.rekey.next = next;
	input.rekey.patience = client->patience;
	keep_ids(client, next);
	client->render = render_rekeyed;
	client->abandon = true;
	client_limit(client, client->patience + ANSWER_GRACE);
	client_tell(client, tell_voters);
	body_step(client->body, &input);
}

/* ---- what must not go by the old id any more ---- */

/* Its host would stop it, as nobody permits anything to the old id, and nobody could start it elsewhere. */
static bool guards_nothing(struct client *client, const struct engine_view *view, node_id self)
{
	static struct vm_kept kept; /* large, and used for the length of one call */
	char hint[SHELL_WORD_SIZE + 32];
	for (uint32_t cursor = 0; vm_next(view, &cursor, &kept);) {
		if (!kept.row.restart || view_known_as(view, kept.row.node) != self)
			continue;
		snprintf(hint, sizeof hint, "essaim vm set %s --ha no", SHELL_WORD(kept.row.name));
		client_refuse(client, 1, hint, REFUSED,
		              "'%s' is highly available, and its permit to run here is tied to this node's "
		              "current key", kept.row.name);
		return false;
	}
	if (vm_guard_rests(client->body->vm_guard))
		return true;
	client_refuse(client, 1, "essaim node rekey", REFUSED, "the permit of a highly available machine is still being released: try again in a moment");
	return false;
}

/* Nobody could say any more how far it went. */
static bool is_at_nothing(struct client *client, const struct engine_view *view, node_id self)
{
	struct registry_row row;
	for (uint32_t cursor = 0; view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);) {
		for (uint32_t i = 0; i < row.operation->target_count; i++) {
			if (row.operation->targets[i] != self)
				continue;
			client_refuse(client, 1, "essaim op list", REFUSED, "operation %llu, '%s %s', is running on this node: wait for it to finish, or cancel it",
			              (unsigned long long)row.operation->number, row.operation->noun, row.operation->verb);
			return false;
		}
	}
	return true;
}

void verb_node_rekey(struct client *client, const json_t *args)
{
	uint8_t seed[NODE_SEED_SIZE];
	struct node_keys next;
	struct error error;
	struct status_view status;
	const struct engine_view *view;
	struct now now;
	client_status(client, &status);
	if (status.standing != STANDING_MEMBER) {
		client_refuse(client, 1, "essaim status", REFUSED,
		              "this node is not an active member: %s", standing_name(status.standing));
		return;
	}
	body_clock_read(&now);
	view = engine_body_view(client->body->engine, &now);
	if (!guards_nothing(client, view, status.self) || !is_at_nothing(client, view, status.self))
		return;
	if (node_seed_next(client->body->config.data, true, seed, &error) < 0) {
		client_refuse(client, 1, NULL, "'node rekey' failed", "%s", error.text);
		return;
	}
	node_keys_from_seed(SEAL_REAL, seed, &next);
	begin(client, &next);
	bytes_wipe(&next, sizeof next);
	bytes_wipe(seed, sizeof seed);
}
