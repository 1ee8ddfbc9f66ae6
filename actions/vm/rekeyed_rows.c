#include "actions/vm/rekeyed_rows.h"

#include <errno.h>
#include <string.h>

#include "actions/vm/ha/host_rows.h"
#include "actions/storage/storage_rows.h"
#include "actions/verbs.h"
#include "actions/vm/ha/placement_rule.h"
#include "actions/vm/migration/vm_leave.h"
#include "actions/vm/vm_rows.h"
#include "actions/storage/volume_rows.h"

#define CHANGES_OF_ONE 2 /* under another name it is another row: one goes, one comes */

static bool changed(const struct engine_view *view, node_id node)
{
	return node != 0 && view_known_as(view, node) != node;
}

int rekeyed_refuse(const struct engine_view *view, node_id node, struct step_why *why)
{
	struct engine_member member;
	if (!changed(view, node))
		return 0;
	bool there = view_member_by_id(view, view_known_as(view, node), &member);
	verdict_why(why, STEP_FAILED, "%s%s%s has just changed its key, and its records are being moved to its new id: try again",
	            there ? "'" : "", there ? member.name : "its node", there ? "'" : "");
	return -EBUSY;
}

/* ---- each kind: the next row that names an old id becomes changes. False: there is none, or no room for it ---- */

/* Who is named twice then, is once. Does it name another than before? */
static bool carry_nodes(const struct engine_view *view, struct storage_row *row)
{
	uint32_t before = row->node_count;
	bool news = false;
	row->node_count = 0;
	for (uint32_t i = 0; i < before; i++) {
		node_id now = view_known_as(view, row->nodes[i]);
		news = news || now != row->nodes[i];
		if (row->node_count == 0 || !storage_on(row, now))
			row->nodes[row->node_count++] = now;
	}
	return news;
}

static bool carry_storage(const struct engine_view *view, uint32_t *cursor, struct verb_changes *out)
{
	struct storage_row row, same;
	uint64_t version;
	while (storage_next(view, cursor, &row)) {
		if (carry_nodes(view, &row) && storage_find(view, row.name, &same, &version))
			return storage_change(out, row.name, &row, version);
	}
	return false;
}

static bool carry_host(const struct engine_view *view, uint32_t *cursor, struct verb_changes *out)
{
	struct registry_row found;
	struct host_row old, now;
	uint64_t version, version_now;
	while (view->next_row(view->context, REGISTRY_HOST, cursor, &found)) {
		_Alignas(16) uint8_t memory[256];
		struct arena arena = {memory, sizeof memory, 0};
		if (!host_row_decode(found.bytes, &arena, &old) || !changed(view, old.node))
			continue;
		host_find(view, old.node, &old, &version);
		host_find(view, view_known_as(view, old.node), &now, &version_now);
		now.dead_wall = now.dead ? now.dead_wall : old.dead_wall;
		now.evacuated_wall = now.evacuated ? now.evacuated_wall : old.evacuated_wall;
		now.dead = now.dead || old.dead;
		now.fenced = now.fenced || old.fenced;
		now.evacuated = now.evacuated || old.evacuated;
		return host_change(out, &now, version_now) && host_change(out, &(struct host_row){.node = old.node}, version);
	}
	return false;
}

/* It has done its work when it was written (gossip/ledger/permit.h). */
static bool drop_permit(const struct engine_view *view, uint32_t *cursor, struct verb_changes *out)
{
	struct registry_row row;
	while (view->next_row(view->context, REGISTRY_PERMIT, cursor, &row)) {
		node_id host = 0;
		for (size_t i = 0; i < row.name.size; i++)
			host = host << 8 | row.name.data[i];
		if (!changed(view, host))
			continue;
		struct bytes name = changes_keep(out, row.name);
		if (name.data == NULL)
			return false;
		out->list[out->count++] = (struct registry_change){
			.row = {.kind = REGISTRY_PERMIT, .name = name}, .deleted = true, .expected = row.version};
		return true;
	}
	return false;
}

static bool carry_volume(const struct engine_view *view, uint32_t *cursor, struct verb_changes *out)
{
	struct volume_row row, other;
	uint64_t version;
	while (volume_next(view, cursor, &row)) {
		if (!changed(view, row.node) || !volume_find(view, row.storage, row.name, row.node, &row, &version))
			continue;
		if (!volume_change(out, &row, true, version))
			return false;
		row.node = view_known_as(view, row.node);
		return volume_find(view, row.storage, row.name, row.node, &other, NULL) || /* made since: so the old one is no more */
		       volume_change(out, &row, false, REGISTRY_ABSENT);
	}
	return false;
}

static bool carry_vm(const struct engine_view *view, uint32_t *cursor, struct verb_changes *out)
{
	static struct vm_kept kept, same; /* large, and used for the length of one call */
	struct vm_row *row = &kept.row;
	uint64_t version;
	while (vm_next(view, cursor, &kept)) {
		if (!(placement_carry(view, &row->placement) || changed(view, row->node) || changed(view, row->home)) || !vm_find(view, row->name, &same, &version))
			continue;
		row->armed = changed(view, row->armed) ? 0 : row->armed;
		row->node = view_known_as(view, row->node);
		row->home = view_known_as(view, row->home);
		return vm_change(out, row, false, version);
	}
	return false;
}

/* Machines last: two of them may fill all the room that there is. */
static void carry(const struct engine_view *view, struct verb_changes *out)
{
	static bool (*const kinds[])(const struct engine_view *, uint32_t *, struct verb_changes *) = {
		carry_storage, carry_host, drop_permit, carry_volume, carry_vm};
	for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
		uint32_t cursor = 0;
		while (out->count + CHANGES_OF_ONE <= VERB_CHANGES_MAX && kinds[i](view, &cursor, out))
			continue;
	}
}

bool rekeyed_left(const struct engine_view *view)
{
	static struct verb_changes changes; /* large, and used for the length of one call */
	changes.count = changes.used = 0;
	carry(view, &changes);
	return changes.count > 0;
}

/* ---- the verb ---- */

/* Has an open operation to do with an old id? Its number; 0: none has. */
static uint64_t still_open(const struct engine_view *view)
{
	struct registry_row row;
	for (uint32_t cursor = 0; view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);) {
		struct leave_note note = leave_read(row.operation->memo);
		bool concerned = changed(view, note.from) || changed(view, note.home);
		for (uint32_t i = 0; i < row.operation->target_count; i++)
			concerned = concerned || changed(view, row.operation->targets[i]);
		if (concerned)
			return row.operation->number;
	}
	return 0;
}

static int plan_carry(const struct plan_context *context, struct operation_plan *out, struct step_why *why)
{
	unsigned long long number = still_open(context->view);
	if (number != 0) {
		verdict_why(why, STEP_FAILED, "operation %llu began before the key was changed, and has not ended: essaim op show %llu", number,
		            number);
		return -EBUSY;
	}
	if (!rekeyed_left(context->view)) {
		verdict_why(why, STEP_FAILED, "no records remain under a node's old id");
		return -ENOENT;
	}
	say(out->subject, sizeof out->subject, "what is recorded under an old id");
	return 0;
}

static bool rows_carry(const struct step_context *context, enum operation_state state, struct verb_changes *out, struct step_why *why)
{
	carry(context->view, out);
	return out->count > 0;
}

const struct verb verb_node_carry = {
	.noun = "node", .verb = "carry", .help = "record what a node has under the id that its new key gives it",
	.plan = plan_carry, .rows = rows_carry,
};
