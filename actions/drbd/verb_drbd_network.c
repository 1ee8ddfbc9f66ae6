/*
 * verb_drbd_network.c: `storage set NAME --network NETWORK` moves replication to other addresses.
 *
 * The copies keep their metadata, so DRBD copies only what is written during the change. The rows
 * change last, when the pairs have connected. After a failure, each host's reconciler returns to
 * the addresses in the rows.
 */
#include <errno.h>
#include <string.h>

#include "actions/drbd/drbd_fence.h"
#include "actions/drbd/verb_drbd.h"
#include "actions/view_names.h"

static bool applies(const struct plan_context *context)
{
	return arguments_get(context->arguments, "network") != NULL;
}

static int changed_storage(const struct engine_view *view, const struct arguments *arguments,
                           struct storage_row *out, uint64_t *out_version, struct step_why *why)
{
	const char *name = arguments_get(arguments, "name");
	if (!storage_find(view, name, out, out_version))
		return refuse_unknown_storage(view, name, why);
	if (storage_lacks(out, CAPABILITY_REPLICATED_VOLUMES,
	                  "--network is for a storage of type drbd", why))
		return -EINVAL;
	if (arguments_get(arguments, "nodes") != NULL || arguments_get(arguments, "shared") != NULL)
		return DRBD_REFUSE(why, -EINVAL, "give --network in a command of its own");
	return storage_take_network(arguments_get(arguments, "network"), out, why);
}

static int check_resource(const struct engine_view *view, const struct drbd_row *row,
                          const node_id hosts[2], struct step_why *why)
{
	if (row->recovery != 0)
		return drbd_require_ready(row, why);
	if (row->retired.node != 0 || drbd_side_of(view, row, hosts[0]) < 0 ||
	    drbd_side_of(view, row, hosts[1]) < 0)
		return DRBD_REFUSE(
		    why, -EBUSY,
		    "the replacement of '%s/%s' is not finished: essaim help drbd replace",
		    row->storage, row->volume);
	/* Without a connection no repair is possible, and the saved blocks have to do. */
	struct drbd_local local = drbd_local_of(drbd_reported(view, hosts[0], row->name));
	if (row->differing > 0 && local.connected && !local.in_sync)
		return DRBD_REFUSE(why, -EBUSY,
		                   "reconnecting would overwrite blocks that differ: essaim drbd "
		                   "verify %s/%s --repair --keep NODE",
		                   row->storage, row->volume);
	return local.connected ? drbd_require_own_data(view, row, why) : 0;
}

static int plan(const struct plan_context *context, struct operation_plan *out,
                struct step_why *why)
{
	const struct engine_view *view = context->view;
	char lock[STORAGE_LOCK_MAX];
	struct storage_row storage = {0};
	struct engine_member host = {0};
	struct drbd_row row;
	if (view_level(view) < DRBD_DEGRADED_LEVEL)
		return DRBD_REFUSE(
		    why, -ENOTSUP,
		    "--network needs every member upgraded first: essaim node list --wide");
	int r = changed_storage(view, context->arguments, &storage, NULL, why);
	for (int side = 0; r == 0 && side < 2; side++) {
		r = drbd_require_host(view, storage.nodes[side], &host, why);
		out->targets[out->target_count++] = host.id;
	}
	for (uint32_t cursor = 0; r == 0 && drbd_next(view, &cursor, &row, NULL);) {
		if (strcmp(row.storage, storage.name) == 0 && row.phase == DRBD_READY)
			r = check_resource(view, &row, out->targets, why);
	}
	if (r < 0)
		return r;
	drbd_select_storage(out->memo, storage.name);
	drbd_survey_plan(out->memo, &storage, "");
	storage_lock(storage.name, lock);
	locks_add(&out->locks, false, lock);
	say(out->subject, sizeof out->subject, "%s", storage.name);
	say(out->told, sizeof out->told, "reconnect the volumes of '%s' over %s", storage.name,
	    storage.network[0] != '\0' ? storage.network : "the hosts' cluster addresses");
	return drbd_enter_storage(view, storage.name, true, out, why);
}

/* Returns whether that changes the row. */
static bool take_addresses(CONTEXT, struct drbd_row *row)
{
	bool changed = false;
	for (int side = 0; side < 2; side++) {
		struct drbd_copy *copy = &row->copies[side], before = *copy;
		drbd_answer_of(context->memo, view_known_as(context->view, copy->node), "address",
		               copy->address, sizeof copy->address);
		changed |= strcmp(before.address, copy->address) != 0;
	}
	return changed;
}

static CHECK(can_move)
{
	char first[ADDRESS_TEXT_SIZE] = "", second[ADDRESS_TEXT_SIZE] = "";
	struct drbd_row row;
	drbd_answer_of(context->memo, context->operation->targets[0], "address", first,
	               sizeof first);
	drbd_answer_of(context->memo, context->operation->targets[1], "address", second,
	               sizeof second);
	if (!drbd_addresses_fit(first, second, why))
		return STEP_FAILED;
	return drbd_selected(context, &(uint32_t){0}, &row, NULL) ? STEP_OK : STEP_SKIP;
}

static bool should_connect(const struct engine_view *view, const struct drbd_row *row)
{
	for (int side = 0; side < 2; side++) {
		const struct drbd_resource *seen =
		    drbd_reported(view, view_known_as(view, row->copies[side].node), row->name);
		if (row->copies[side].missing || (seen != NULL && seen->trouble.unreadable))
			return false;
	}
	return !row->disconnected && drbd_require_unsplit(view, row, &(struct step_why){""}) == 0;
}

/* Without a resource on its input, the word does nothing. */
static bool call_moved(CONTEXT, enum program program, const char *word, struct command_line *out,
                       struct step_why *why)
{
	struct drbd_row row;
	if (!drbd_turn(context, word, &row))
		return DRBD_REFUSE(why, false, "the DRBD resource is not recorded any more");
	int side = drbd_side_of(context->view, &row, context->self);
	take_addresses(context, &row);
	bool built = drbd_call(
	    context, program, word,
	    row.phase == DRBD_READY && side >= 0 && !row.copies[side].missing ? &row : NULL, out,
	    why);
	if (!should_connect(context->view, &row))
		command_word(out, "alone");
	return built;
}

static BUILD(change_peer)
{
	return call_moved(context, PROGRAM_DRBD, "change-peer", out, why);
}

static BUILD(await_peer)
{
	return call_moved(context, PROGRAM_DRBD_WAIT, "await-peer", out, why);
}

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	struct storage_row storage;
	struct drbd_row row;
	uint64_t version;
	if (state != OPERATION_DONE) {
		verdict_why(why, STEP_OK, "the volumes keep their previous addresses");
		return true;
	}
	for (uint32_t cursor = 0; !out->more && drbd_selected(context, &cursor, &row, &version);) {
		if (!take_addresses(context, &row))
			continue;
		row.connect_request = context->operation->number;
		if (!drbd_change(out, &row, false, version))
			return false;
		out->more = out->count == VERB_CHANGES_MAX;
	}
	return out->more || (changed_storage(context->view, &context->operation->arguments,
	                                     &storage, &version, why) == 0 &&
	                     storage_change(out, storage.name, &storage, version));
}

#define MOVE_STEP(title, at, build)                                                                \
	DRBD_STEP(title, at, build, .check = can_move, .harmless = true, .cancellable = true,      \
	          .timeout = LVM_TIMEOUT)

static const struct verb_step steps[] = {
    DRBD_SURVEY_STEP(0, drbd_answered),
    DRBD_SURVEY_STEP(1, drbd_answered),
    MOVE_STEP("use the new addresses", 1, change_peer),
    MOVE_STEP("use the new addresses", 0, change_peer),
    MOVE_STEP("wait for the connections", 0, await_peer),
};

const struct verb verb_drbd_set_network = {
    .noun = "storage",
    .verb = "set",
    .variant = "network",
    .applies = applies,
    DRBD_VERB(steps),
    .plan = plan,
    .rows = rows,
    .silence = drbd_brief_silence,
};
