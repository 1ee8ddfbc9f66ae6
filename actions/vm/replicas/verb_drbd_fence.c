#include "actions/vm/replicas/verb_drbd_fence.h"

#include <errno.h>
#include <string.h>

#include "actions/drbd/drbd.h"
#include "actions/drbd/drbd_fence.h"
#include "actions/drbd/drbd_steps.h"
#include "actions/view_names.h"
#include "actions/vm/migration/migration.h"
#include "actions/vm/replicas/fast_failover.h"
#include "actions/vm/replicas/vm_replica_steps.h"
#include "proto/text/text.h"

#define LIST(field, list) .field##s = (list), .field##_count = sizeof(list) / sizeof((list)[0])

struct copy {
	struct drbd_row row;
	uint64_t version;
	int side;
	bool revived; /* In `row`, the retired copy and its replacement have swapped places. */
};

static bool find_copy(const struct engine_view *view, const char *name, node_id node,
                      struct copy *out, struct step_why *why)
{
	struct drbd_row named;
	if (drbd_named(view, name, &named, why) < 0 ||
	    !drbd_find(view, named.name, &out->row, &out->version))
		return false;
	out->side = drbd_side_of(view, &out->row, node);
	out->revived = false;
	if (out->side < 0)
		verdict_why(why, STEP_FAILED, "that node has no copy of '%s': essaim drbd show %s",
		            name, out->row.name);
	return out->side >= 0;
}

/* ---- outdate, resynced ---- */

static int plan_mark(const struct plan_context *context, struct operation_plan *out,
                     struct step_why *why)
{
	struct engine_member peer;
	struct copy copy;
	if (!find_copy(context->view, arguments_get(context->arguments, "name"), context->from,
	               &copy, why))
		return -ENOENT;
	bool known = drbd_member(context->view, &copy.row, 1 - copy.side, &peer);
	say(out->subject, sizeof out->subject, "%s on %s", copy.row.name,
	    known ? peer.name : "a former member");
	say(out->told, sizeof out->told, "record the state of %s", out->subject);
	return 0;
}

static bool only_peer_has_machine(const struct engine_view *view, const struct copy *copy)
{
	static struct vm_kept kept; /* too large for the stack */
	bool placed[2] = {false, false};
	for (uint32_t cursor = 0;
	     copy->row.kind == DRBD_PER_DISK && vm_next(view, &cursor, &kept);) {
		int side = drbd_side_of(view, &copy->row, kept.row.node);
		if (side >= 0)
			placed[side] |= vm_uses_replica(view, &kept.row, &copy->row);
	}
	return placed[1 - copy->side] && !placed[copy->side];
}

/* Rewrites the row of a guest that migrates, so that a move that is being committed conflicts. */
static bool exclude_move(const struct engine_view *view, const struct copy *copy,
                         struct verb_changes *out)
{
	static struct vm_kept kept; /* too large for the stack */
	char name[VM_NAME_MAX + 1];
	struct registry_row open;
	uint64_t version;
	for (uint32_t cursor = 0;
	     copy->row.kind == DRBD_PER_DISK &&
	     view->next_row(view->context, REGISTRY_OPERATION, &cursor, &open);) {
		if (migration_has(open.operation->memo, MIGRATION_PREPARED) &&
		    memo_get(open.operation->memo, "name", name, sizeof name) &&
		    vm_find(view, name, &kept, &version) &&
		    vm_uses_replica(view, &kept.row, &copy->row))
			return vm_change(out, &kept.row, false, version);
	}
	return true;
}

static bool rows_outdate(CONTEXT, enum operation_state state, struct verb_changes *out,
                         struct step_why *why)
{
	enum drbd_request request =
	    step_argument(context, "report") != NULL ? DRBD_REPORT : DRBD_CLAIM;
	struct copy copy;
	if (!find_copy(context->view, step_argument(context, "name"), context->operation->from,
	               &copy, why))
		return false;
	if (request == DRBD_CLAIM && fast_takeover_may_be_lost(context->view, &copy.row, copy.side))
		return DRBD_REFUSE(
		    why, false,
		    "its guest may have failed over to a former member: essaim help drbd resume");
	enum drbd_answer answer = drbd_outdate_peer(&copy.row, copy.version, copy.side, request,
	                                            only_peer_has_machine(context->view, &copy));
	if (answer == DRBD_GRANTED)
		return drbd_change(out, &copy.row, false, copy.version) &&
		       exclude_move(context->view, &copy, out);
	verdict_why(why, STEP_FAILED, "%s: essaim drbd show %s",
	            answer == DRBD_SELF_OUTDATED ? "this host's copy is outdated"
	                                         : "its machine is placed on the other host",
	            copy.row.name);
	return false;
}

static bool rows_resynced(CONTEXT, enum operation_state state, struct verb_changes *out,
                          struct step_why *why)
{
	struct copy copy;
	uint64_t mark;
	if (!find_copy(context->view, step_argument(context, "name"), context->operation->from,
	               &copy, why))
		return false;
	bool pending = copy.row.copies[1 - copy.side].takeover == DRBD_TAKEOVER_PENDING &&
	               fast_takeover_is_open(context->view);
	if (!pending && node_id_parse(step_argument(context, "mark"), &mark) &&
	    drbd_clear_peer(&copy.row, copy.side, mark))
		return drbd_change(out, &copy.row, false, copy.version);
	verdict_why(why, STEP_FAILED, "the record has changed since that resync");
	return false;
}

static const struct verb_argument outdate_arguments[] = {
    {"name", ARGUMENT_TEXT, true, "the resource"},
    {"report", ARGUMENT_FLAG, false, "the requesting host already writes without its peer"},
};

const struct verb verb_drbd_outdate = {
    .noun = "drbd",
    .verb = "outdate",
    .help = "record that the other host's copy lacks writes",
    LIST(argument, outdate_arguments),
    .plan = plan_mark,
    .rows = rows_outdate,
};

static const struct verb_argument resynced_arguments[] = {
    {"name", ARGUMENT_TEXT, true, "the resource"},
    {"mark", ARGUMENT_TEXT, true, "the mark that was read before both copies were seen in sync"},
};

const struct verb verb_drbd_resynced = {
    .noun = "drbd",
    .verb = "resynced",
    .help = "record that the other host's copy is current again",
    LIST(argument, resynced_arguments),
    .plan = plan_mark,
    .rows = rows_resynced,
};

/* ---- use-copy ---- */

static struct drbd_generation generation_on(const struct engine_view *view,
                                            const struct drbd_row *row, int side)
{
	const struct drbd_resource *seen =
	    drbd_reported(view, view_known_as(view, row->copies[side].node), row->name);
	return drbd_local_of(seen).disk < DRBD_DISK_CONSISTENT ? (struct drbd_generation){0}
	                                                       : seen->volumes[0].generation;
}

/* After a restore, the hosts' reports can stand in for a replication link that is down. */
static bool is_newer(const struct engine_view *view, const struct copy *copy)
{
	struct drbd_generation own = generation_on(view, &copy->row, copy->side);
	struct drbd_generation other = generation_on(view, &copy->row, 1 - copy->side);
	enum drbd_lineage lineage = drbd_compare(&own, &other);
	return drbd_is_uncompared(&copy->row) &&
	       (lineage == LINEAGE_SAME || lineage == LINEAGE_FIRST_NEWER);
}

/* DRBD 8.4 accepts a peer from any address, so only another secret keeps an abandoned copy out. */
static void rotate_secret(char *secret)
{
	size_t length = strlen(secret);
	char first = secret[0];
	memmove(secret, secret + 1, length);
	if (length > 0)
		secret[length - 1] = first;
}

/* A replacement that was complete once is newer than the retired copy, even if it is outdated. */
static bool find_usable_copy(const struct engine_view *view, const char *name, node_id node,
                             struct copy *out, struct step_why *why)
{
	struct drbd_row *row = &out->row;
	if (drbd_named(view, name, row, why) < 0)
		return false;
	bool found = find_copy(view, name, node, out, why);
	struct drbd_copy replacement = row->copies[row->retired_side];
	if (row->retired.node == 0 || view_known_as(view, row->retired.node) != node ||
	    row->retired.outdated == 0)
		return found;
	out->side = (int)row->retired_side;
	out->revived = true;
	row->copies[out->side] = row->retired;
	row->retired = replacement;
	row->retired.outdated = 0;
	rotate_secret(row->secret);
	why->text[0] = '\0';
	return true;
}

static bool other_copy_has_bad_sector(const struct engine_view *view, const struct copy *copy)
{
	const struct drbd_resource *seen = drbd_reported(
	    view, view_known_as(view, copy->row.copies[1 - copy->side].node), copy->row.name);
	return seen != NULL && seen->trouble.unreadable;
}

static bool other_copy_is_away(const struct engine_view *view, const struct copy *copy,
                               struct step_why *why)
{
	struct engine_member peer;
	if (!drbd_member(view, &copy->row, 1 - copy->side, &peer) ||
	    (peer.state != REACHABLE && peer.state != SUSPECT))
		return true;
	if (!drbd_head_reported(view, peer.id, &(struct drbd_head){0})) {
		verdict_why(why, STEP_FAILED,
		            "'%s' answers but does not report its copy: repair DRBD there, or "
		            "switch it off",
		            peer.name);
		return false;
	}
	struct drbd_local there = drbd_local_of(drbd_reported(view, peer.id, copy->row.name));
	bool damaged = copy->revived || other_copy_has_bad_sector(view, copy);
	if (!there.primary &&
	    (there.disk < DRBD_DISK_CONSISTENT || damaged || is_newer(view, copy)))
		return true;
	if (damaged)
		return DRBD_REFUSE(
		    why, false,
		    "the copy on '%s' is in use; stop its machine first: essaim drbd show %s",
		    peer.name, copy->row.name);
	verdict_why(why, STEP_FAILED,
	            "the copy on '%s' is not lost; connect the two instead: essaim drbd show %s",
	            peer.name, copy->row.name);
	return false;
}

static int plan_use_copy(const struct plan_context *context, struct operation_plan *out,
                         struct step_why *why)
{
	const char *name = arguments_get(context->arguments, "name");
	const char *host = arguments_get(context->arguments, "node");
	const char *confirm = arguments_get(context->arguments, "confirm");
	struct engine_member node;
	struct copy copy;
	if (!view_member_by_name(context->view, host, &node))
		return refuse_unknown_node(context->view, host, why);
	if (!find_usable_copy(context->view, name, node.id, &copy, why) ||
	    !other_copy_is_away(context->view, &copy, why))
		return -EINVAL;
	if (copy.row.copies[copy.side].missing)
		return DRBD_REFUSE(why, -ENOENT,
		                   "the copy on '%s' was never built, so it has no data: essaim "
		                   "help backup restore",
		                   node.name);
	if (confirm == NULL || strcmp(confirm, name) != 0) {
		verdict_why(why, STEP_FAILED,
		            "this discards writes; confirm by repeating the name: --confirm %s",
		            name);
		return -EPERM;
	}
	out->targets[out->target_count++] = node.id;
	say(out->subject, sizeof out->subject, "%s on %s", copy.row.name, node.name);
	say(out->told, sizeof out->told,
	    "make the copy of '%s' on %s current, without the writes that only the other copy has",
	    name, node.name);
	return drbd_lock(out, copy.row.name) ? 0 : -ENOSPC;
}

static bool find_chosen(CONTEXT, struct copy *out, struct step_why *why)
{
	return find_usable_copy(context->view, step_argument(context, "name"),
	                        context->operation->targets[0], out, why);
}

static BUILD(revive_copy)
{
	struct copy copy;
	if (!find_chosen(context, &copy, why))
		return false;
	bool damaged = view_level(context->view) >= DRBD_DEGRADED_LEVEL &&
	               other_copy_has_bad_sector(context->view, &copy);
	const char *word = damaged ? "prefer-copy" : "use-copy";
	return drbd_call(context, PROGRAM_DRBD, copy.revived ? "revive" : word, &copy.row, out,
	                 why);
}

/* During a replacement, the volumes of a storage are on three hosts. */
static bool admit_to_storage(const struct engine_view *view, const struct copy *copy,
                             struct verb_changes *out)
{
	node_id node = view_known_as(view, copy->row.copies[copy->side].node);
	struct storage_row storage;
	uint64_t version;
	if (!storage_find(view, copy->row.storage, &storage, &version) || storage.node_count != 2 ||
	    storage_on(&storage, node))
		return true;
	storage.nodes[drbd_side_of(view, &copy->row, storage.nodes[0]) == 1 - copy->side] = node;
	return storage_change(out, storage.name, &storage, version);
}

static bool rows_use_copy(CONTEXT, enum operation_state state, struct verb_changes *out,
                          struct step_why *why)
{
	struct copy copy;
	if (state != OPERATION_DONE)
		return true;
	if (!find_chosen(context, &copy, why) || !other_copy_is_away(context->view, &copy, why))
		return false;
	copy.row.copies[copy.side].outdated = 0;
	drbd_outdate_peer(&copy.row, copy.version, copy.side, DRBD_REPORT, false);
	return drbd_change(out, &copy.row, false, copy.version) &&
	       admit_to_storage(context->view, &copy, out);
}

static const struct verb_step use_copy_steps[] = {
    {.name = "make the copy usable", .act = {revive_copy, drbd_call_done}, .repeatable = true},
};

static const struct verb_argument use_copy_arguments[] = {
    {"name", ARGUMENT_TEXT, true, "the resource, or STORAGE/VOLUME"},
    {"node", ARGUMENT_NODE, true, "the host whose copy is to be used"},
    {"confirm", ARGUMENT_TEXT, false, "the name again"},
};

const struct verb verb_drbd_use_copy = {
    .noun = "drbd",
    .verb = "use-copy",
    .help = "declare an outdated copy current",
    LIST(argument, use_copy_arguments),
    LIST(step, use_copy_steps),
    .plan = plan_use_copy,
    .rows = rows_use_copy,
};
