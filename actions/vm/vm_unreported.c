#include "actions/vm/vm_unreported.h"

#include "actions/vm/migration/vm_portable.h"

#define REPORTED_MAX 2048

struct walk {
	vm_seen_by *seen;
	void *context;
	/* This list saves decoding a page of a report for each guest, and may be incomplete. */
	struct {
		node_id node;
		struct vm_uuid uuid;
	} reported[REPORTED_MAX];
	uint32_t count;
};

static bool visit_reported(void *context, const struct engine_member *node,
                           const struct vm_seen *vm)
{
	struct walk *walk = context;
	if (walk->count < REPORTED_MAX) {
		walk->reported[walk->count].node = node->id;
		walk->reported[walk->count++].uuid = vm->uuid;
	}
	return walk->seen(walk->context, node, vm);
}

static bool was_visited(const struct walk *walk, const struct vm_row *row)
{
	for (uint32_t i = 0; i < walk->count; i++) {
		if (walk->reported[i].node == row->node &&
		    vm_uuid_equal(&walk->reported[i].uuid, &row->uuid))
			return true;
	}
	return false;
}

bool vm_walk_with_unreported(const struct engine_view *view, vm_seen_by *seen, void *context)
{
	static struct walk walk; /* All are too large for the stack. */
	static struct vm_kept kept;
	static struct vm_seen vm;
	struct engine_member host;
	walk.seen = seen;
	walk.context = context;
	walk.count = 0;
	if (vm_walk(view, visit_reported, &walk))
		return true;
	for (uint32_t cursor = 0; vm_next(view, &cursor, &kept);) {
		if (was_visited(&walk, &kept.row) ||
		    !view_member_by_id(view, kept.row.node, &host) ||
		    vm_seen_at_home(view, &kept.row, &vm))
			continue;
		vm_described(view, &kept.row, &vm);
		if (seen(context, &host, &vm))
			return true;
	}
	return false;
}
