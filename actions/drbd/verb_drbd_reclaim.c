/*
 * verb_drbd_reclaim.c: `drbd reclaim NAME --node NODE` gives a host with a new node ID the copies
 * that are still on its disks, after a restore, a reset or a reinstallation.
 *
 * Invariants
 *   1. The host must have a copy's address, and its logical volume with the recorded tag.
 *   2. A copy is never taken from a member.
 *   3. If neither copy belongs to a member, the marks may come from an old backup. Both copies are
 *      then marked, until DRBD has compared their generations or `drbd use-copy` has chosen one.
 *   4. A resource that was extended after the backup gets its real size, which a new copy needs.
 *      If the memo has no room for it, `drbd replace` refuses until the extension is repeated.
 */
#include <errno.h>
#include <string.h>

#include "actions/drbd/verb_drbd.h"
#include "actions/view_names.h"
#include "proto/text/text.h"

#define MEMO_FORMER "former" /* the host's earlier ID */
#define MEMO_RESERVE 160     /* bytes: one more size, the ID, and the name of the last resource */
#define SIZE_KEY_SIZE 16

/* ---- the plan ---- */

static int select_resources(const struct engine_view *view, const char *name,
                            struct operation_plan *out, char storage[NAME_MAX_SIZE + 1],
                            struct step_why *why)
{
	struct storage_row declared;
	struct drbd_row row;
	if (storage_find(view, name, &declared, NULL) &&
	    storage_has(&declared, CAPABILITY_REPLICATED_VOLUMES)) {
		drbd_select_storage(out->memo, name);
		say(storage, NAME_MAX_SIZE + 1, "%s", name);
		return 0;
	}
	if (drbd_named(view, name, &row, why) < 0)
		return -ENOENT;
	if (row.kind == DRBD_PER_DISK)
		return DRBD_REFUSE(why, -EINVAL,
		                   "all volumes of a storage are on the same two nodes: essaim "
		                   "drbd reclaim %s --node NODE",
		                   row.storage);
	if (row.adopted)
		return DRBD_REFUSE(why, -ENOTSUP,
		                   "'%s' was adopted, so adopt it again: essaim drbd forget %s; "
		                   "essaim drbd adopt %s",
		                   row.name, row.name, row.name);
	drbd_select_resource(out->memo, row.name);
	say(storage, NAME_MAX_SIZE + 1, "%s", row.storage);
	return 0;
}

static bool has_orphans(CONTEXT, node_id node)
{
	struct drbd_row row;
	for (uint32_t cursor = 0; drbd_selected(context, &cursor, &row, NULL);) {
		if (drbd_orphans(context->view, &row) > 0 &&
		    drbd_side_of(context->view, &row, node) < 0)
			return true;
	}
	return false;
}

static int plan_reclaim(const struct plan_context *context, struct operation_plan *out,
                        struct step_why *why)
{
	static const struct operation_row no_operation;
	const char *name = arguments_get(context->arguments, "name");
	const char *host = arguments_get(context->arguments, "node");
	char storage[NAME_MAX_SIZE + 1], lock[STORAGE_LOCK_MAX];
	struct engine_member node;
	if (!view_member_by_name(context->view, host, &node))
		return refuse_unknown_node(context->view, host, why);
	int r = select_resources(context->view, name, out, storage, why);
	if (r == 0)
		r = drbd_require_host(context->view, node.id, &node, why);
	if (r < 0)
		return r;
	const struct step_context selection = {
	    .view = context->view, .operation = &no_operation, .memo = out->memo};
	if (!has_orphans(&selection, node.id))
		return DRBD_REFUSE(why, -EEXIST,
		                   "'%s' has its copies of '%s' already, or all copies belong to "
		                   "other members: essaim drbd list",
		                   node.name, name);
	out->targets[out->target_count++] = node.id;
	storage_lock(storage, lock);
	locks_add(&out->locks, false, lock);
	say(out->subject, sizeof out->subject, "%s", name);
	say(out->told, sizeof out->told, "take back the copies of '%s' that are on the disks of %s",
	    name, node.name);
	return drbd_enter_storage(context->view, storage, true, out, why);
}

/* ---- the steps ---- */

static node_id former_id(CONTEXT)
{
	char text[17];
	node_id id = 0;
	if (memo_get(context->memo, MEMO_FORMER, text, sizeof text))
		node_id_parse(text, &id);
	return id;
}

static BUILD(identify)
{
	struct drbd_row row;
	if (!drbd_turn(context, "identify", &row))
		return DRBD_REFUSE(why, false, "the DRBD resource is not recorded any more");
	drbd_call_add(out, &row, 0); /* the word looks at both copies */
	return drbd_call(context, PROGRAM_DRBD_LVM, "identify", NULL, out, why);
}

static const char *size_key(const struct drbd_row *row, char out[SIZE_KEY_SIZE])
{
	say(out, SIZE_KEY_SIZE, "s%u", row->minor);
	return out;
}

static void note_larger_size(CONTEXT, const char *answer)
{
	char key[SIZE_KEY_SIZE], text[24];
	const char *at = text;
	struct drbd_row row;
	uint64_t size;
	if (drbd_turn(context, "identify", &row) && memo_get(answer, "size", text, sizeof text) &&
	    decimal_scan(&at, &size) && row.size != 0 && size > row.size && size <= DRBD_SIZE_MAX &&
	    strlen(context->memo) + MEMO_RESERVE <= MEMO_SHORT_MAX)
		memo_set(context->memo, size_key(&row, key), text);
}

/* A volume that was removed after the backup has no owner, and goes with the others. */
static JUDGE(identified)
{
	struct engine_member member;
	char text[17];
	node_id owner;
	if (result->code == DRBD_EXIT_DONE && result->out.size > 0 &&
	    memo_get((const char *)result->out.data, "owner", text, sizeof text) &&
	    node_id_parse(text, &owner) && view_known_as(context->view, owner) != context->self) {
		if (view_member_by_id(context->view, view_known_as(context->view, owner), &member))
			return verdict_why(
			    why, STEP_FAILED,
			    "these copies belong to the member '%s'; if that is this "
			    "host's old identity: essaim node remove %s",
			    member.name, member.name);
		memo_set(context->memo, MEMO_FORMER, text);
		note_larger_size(context, (const char *)result->out.data);
	}
	return drbd_each_done(context, result, why);
}

static CHECK(found_copies)
{
	const char *node = step_argument(context, "node");
	if (former_id(context) != 0)
		return STEP_OK;
	return verdict_why(why, STEP_FAILED,
	                   "'%s' does not have the address and the volumes of these copies; "
	                   "to give it new ones: essaim drbd replace %s --node %s --with %s",
	                   node, step_argument(context, "name"), node, node);
}

/* ---- the rows ---- */

static void take_over_copy(CONTEXT, struct drbd_row *row, int side, uint64_t version)
{
	char key[SIZE_KEY_SIZE];
	uint64_t size = volume_memo_number(context, size_key(row, key));
	if (size > row->size)
		row->size = size;
	if (drbd_orphans(context->view, row) == 2) {
		for (int i = 0; i < 2; i++)
			drbd_mark_outdated(&row->copies[i], version);
		row->disconnected = false;
	}
	row->copies[side].node = context->operation->targets[0];
}

static bool move_storage(CONTEXT, const char *name, struct verb_changes *out)
{
	node_id node = context->operation->targets[0];
	struct storage_row storage;
	uint64_t version;
	if (!storage_find(context->view, name, &storage, &version) || storage_on(&storage, node))
		return true;
	for (uint32_t i = 0; i < storage.node_count; i++) {
		if (storage.nodes[i] == former_id(context))
			storage.nodes[i] = node;
	}
	return storage_change(out, name, &storage, version);
}

static void advise(CONTEXT, const struct drbd_row *row, struct step_why *why)
{
	if (drbd_orphans(context->view, row) == 0)
		verdict_why(why, STEP_OK, "DRBD now compares the copies: essaim drbd list");
	else
		verdict_why(
		    why, STEP_OK,
		    "now take back the other host's copies: essaim drbd reclaim %s --node OTHER",
		    step_argument(context, "name"));
}

static bool reassign(CONTEXT, enum operation_state state, struct verb_changes *out,
                     struct step_why *why)
{
	char storage[NAME_MAX_SIZE + 1] = "";
	struct drbd_row row;
	uint64_t version;
	if (state != OPERATION_DONE)
		return true;
	for (uint32_t cursor = 0; !out->more && drbd_selected(context, &cursor, &row, &version);) {
		int side = drbd_side_of(context->view, &row, former_id(context));
		memcpy(storage, row.storage, sizeof storage);
		if (side >= 0) {
			take_over_copy(context, &row, side, version);
			if (!drbd_change(out, &row, false, version))
				return false;
		}
		advise(context, &row, why);
		out->more = out->count == VERB_CHANGES_MAX;
	}
	return out->more || move_storage(context, storage, out);
}

static const struct verb_step reclaim_steps[] = {
    {.name = "find the copies on the host",
     .act = {identify, identified},
     .resumable = true,
     .harmless = true,
     .cancellable = true,
     .timeout = LVM_TIMEOUT},
    {.name = "check that it has copies", .check = found_copies, .harmless = true},
};

static const struct verb_argument reclaim_arguments[] = {
    {"name", ARGUMENT_TEXT, true, "a drbd storage, or a classic resource"},
    {"node", ARGUMENT_NODE, true, "the host that still has its copies"},
};

const struct verb verb_drbd_reclaim = {
    .noun = "drbd",
    .verb = "reclaim",
    .help = "give a host with a new node ID its copies back",
    .level = DRBD_HEALING_LEVEL,
    .arguments = reclaim_arguments,
    .argument_count = sizeof reclaim_arguments / sizeof reclaim_arguments[0],
    .steps = reclaim_steps,
    .step_count = sizeof reclaim_steps / sizeof reclaim_steps[0],
    .plan = plan_reclaim,
    .rows = reassign,
};
