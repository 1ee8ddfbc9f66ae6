#include "actions/drbd/stack_storage.h"

#include <errno.h>
#include <string.h>

#include "actions/drbd/drbd.h"
#include "actions/drbd/split_state.h"
#include "actions/storage/storage_rows.h"
#include "actions/storage/volume_hosts.h"

int stack_hosts(const struct engine_view *view, const char *name, struct engine_member out[2],
                struct step_why *why)
{
	struct engine_member member;
	uint32_t count = 0;
	for (uint32_t i = 0; view->member(view->context, i, &member); i++) {
		if (drbd_reported(view, member.id, name) != NULL && count++ < 2)
			out[count - 1] = member;
	}
	if (count == 2)
		return 0;
	if (count == 0)
		verdict_why(why, STEP_FAILED,
		            "no node has a DRBD resource '%.170s': essaim drbd list", name);
	else
		verdict_why(
		    why, STEP_FAILED,
		    "'%s' must be up on exactly two nodes, and is up on %u: essaim drbd show %s",
		    name, count, name);
	return -ENOENT;
}

int stack_plan(const struct plan_context *context, const char *name, const char *storage,
               struct operation_plan *out, struct step_why *why)
{
	char lock[STORAGE_LOCK_MAX];
	struct drbd_row row;
	if (!drbd_name_legal(name) || strncmp(name, "essaim-", 7) == 0 ||
	    !storage_name_legal(storage)) {
		verdict_why(why, STEP_FAILED,
		            "a name has at most %d letters, digits and ._-; 'all', 'minor-*' and "
		            "'essaim-*' are reserved",
		            NAME_MAX_SIZE);
		return -EINVAL;
	}
	if (drbd_find(context->view, name, &row, NULL)) {
		verdict_why(why, STEP_FAILED, "essaim manages '%s' already: essaim drbd show %s",
		            name, name);
		return -EEXIST;
	}
	say(out->subject, sizeof out->subject, "%s", name);
	storage_lock(storage, lock);
	return drbd_lock(out, name) && locks_add(&out->locks, false, lock) ? 0 : -ENAMETOOLONG;
}

bool stack_storage(const struct engine_view *view, const struct drbd_row *row,
                   struct storage_row *out, struct step_why *why)
{
	*out = (struct storage_row){.type = STORAGE_DRBD_LVM,
	                            .shared = true,
	                            .node_count = 2,
	                            .nodes = {row->copies[0].node, row->copies[1].node}};
	say(out->name, sizeof out->name, "%s", row->storage);
	say(out->source, sizeof out->source, "%s", row->name);
	say(out->group, sizeof out->group, "%s", row->group);
	if (storage_row_legal(out))
		return storage_may_add(view, out, why) == 0;
	verdict_why(why, STEP_FAILED, "'%s' is not the name of a volume group", row->group);
	return false;
}

bool stack_storage_add(const struct step_context *context, const struct drbd_row *row,
                       struct verb_changes *out, struct step_why *why)
{
	struct storage_row storage;
	if (!stack_storage(context->view, row, &storage, why))
		return false;
	storage_id_make(context->operation, &storage.id);
	return storage_change(out, storage.name, &storage, REGISTRY_ABSENT);
}

enum step_verdict stack_reported(const struct step_context *context, struct step_why *why)
{
	for (uint32_t i = 0; i < context->operation->target_count; i++) {
		const struct drbd_resource *seen = drbd_reported(
		    context->view, context->operation->targets[i], step_argument(context, "name"));
		if (seen != NULL && strcmp(seen->role, "Primary") != 0)
			return verdict_why(why, STEP_WAIT,
			                   "a host has not reported its promotion yet");
	}
	return STEP_OK;
}

/* NULL: the node may change the group. */
static const char *obstacle(const struct engine_view *view, const struct drbd_row *row,
                            node_id node)
{
	struct engine_member peer;
	int side = drbd_side_of(view, row, node);
	if (row->recovery != 0)
		return "is being recovered";
	if (drbd_is_split(view, row))
		return "is in a split brain";
	const struct drbd_resource *seen = side < 0 ? NULL : drbd_reported(view, node, row->name);
	if (seen == NULL || strcmp(seen->role, "Primary") != 0)
		return "is not Primary";
	if (seen->peer_count > 0 && drbd_is_connected(&seen->peers[0]))
		return NULL;
	bool peer_away = !drbd_member(view, row, !side, &peer) || peer.state == UNREACHABLE;
	bool only_copy = row->copies[side].outdated == 0 && row->copies[!side].outdated != 0;
	return peer_away && only_copy ? NULL : "is not connected";
}

int volume_stack_writable(const struct engine_view *view, const struct volume_place *place,
                          struct step_why *why)
{
	const char *name = place->storage.source;
	struct drbd_row row;
	if (!storage_has(&place->storage, CAPABILITY_REPLICATED_GROUP))
		return 0;
	if (!drbd_find(view, name, &row, NULL) || strcmp(row.group, place->storage.group) != 0) {
		verdict_why(why, STEP_FAILED,
		            "the storage '%s' is only monitored until its resource is adopted: "
		            "essaim drbd adopt %s",
		            place->storage.name, name);
		return -EOPNOTSUPP;
	}
	const char *reason = obstacle(view, &row, place->node.id);
	if (reason == NULL)
		return 0;
	verdict_why(why, STEP_FAILED, "on '%s', its DRBD resource %s: essaim drbd show %s",
	            place->node.name, reason, name);
	return -EBUSY;
}

enum step_verdict volume_stack_ready(const struct step_context *context, const char *storage,
                                     struct step_why *why)
{
	struct volume_place place = {0};
	if (!storage_find(context->view, storage, &place.storage, NULL) ||
	    !storage_has(&place.storage, CAPABILITY_REPLICATED_GROUP))
		return STEP_OK;
	view_member_by_id(context->view, context->self, &place.node);
	return volume_stack_writable(context->view, &place, why) == 0 ? STEP_OK : STEP_WAIT;
}

void volume_stack_evidence(const struct engine_view *view, node_id node,
                           const struct storage_row *storage, struct storage_evidence *out)
{
	struct drbd_head head;
	if (!storage_has(storage, CAPABILITY_REPLICATED_GROUP))
		return;
	out->drbd_known = drbd_head_reported(view, node, &head);
	out->resource = drbd_reported(view, node, storage->source);
}
