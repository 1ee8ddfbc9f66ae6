#include "simulator/operations/workflow_children.h"

#include "actions/engine/workflow.h"

#define PARENT 1

static bool is_undo(const struct audit_row *child)
{
	struct workflow_state first = {0};
	return (child->id.sequence - workflow_child_id(PARENT, &first).sequence) % 2 == 1;
}

static bool may_follow(const struct audit_row *last, const struct audit_row *child)
{
	if (last == NULL)
		return !is_undo(child);
	if (is_undo(last))
		return is_undo(child) && child->id.sequence < last->id.sequence;
	return is_undo(child) || child->id.sequence > last->id.sequence;
}

static void check_start(struct hosts *w, const struct workflow_children *seen,
                        const struct audit_row *child)
{
	const char *problem = NULL;
	if (seen->ended)
		problem = "after its parent has ended";
	else if (seen->last != NULL && seen->last->ended_wall == 0)
		problem = "while another child is open";
	else if (!may_follow(seen->last, child))
		problem = "twice, or out of order";
	else if (seen->cancelled && !is_undo(child))
		problem = "after the cancel";
	if (problem != NULL)
		hosts_wrong(w, "%s %s of %s starts %s", child->noun, child->verb, child->subject,
		            problem);
}

static bool is_abandoned(const struct hosts *w)
{
	return w->clients[0].abandoned;
}

static void check_audit(struct hosts *w, struct workflow_children *seen,
                        const struct audit_row *row)
{
	if (workflow_parent(&row->id) == PARENT) {
		if (seen->last == NULL || seen->last->number != row->number)
			check_start(w, seen, row);
		seen->last = row;
	} else if (row->number == PARENT && row->ended_wall != 0) {
		seen->ended = true;
		if (seen->last != NULL && seen->last->ended_wall == 0 && !is_abandoned(w))
			hosts_wrong(w, "the parent ends before its child");
	}
}

void workflow_children_check(struct hosts *w, struct workflow_children *seen)
{
	for (; seen->log_seen < w->log_count; seen->log_seen++) {
		const struct log_entry *entry = w->log[seen->log_seen];
		for (uint32_t i = 0; i < entry->count; i++) {
			const struct registry_row *row = &entry->changes[i].row;
			if (entry->changes[i].deleted)
				continue;
			if (row->kind == REGISTRY_AUDIT)
				check_audit(w, seen, row->audit);
			else if (row->kind == REGISTRY_OPERATION &&
			         row->operation->number == PARENT)
				seen->cancelled |= row->operation->state == OPERATION_CANCELLING;
		}
	}
}
