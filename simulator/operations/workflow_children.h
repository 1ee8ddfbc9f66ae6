/*
 * workflow_children.h: follows the children of operation 1 through the committed log.
 *
 * Invariants
 *   1. No child starts twice, or while another is open.
 *   2. Children start in the order of the list, and undo requests after them in reverse order.
 *   3. After a committed cancel only undo requests start. After the parent's end nothing does.
 *   4. The parent ends after its last child, unless it is abandoned.
 */
#ifndef ESSAIM_WORKFLOW_CHILDREN_H
#define ESSAIM_WORKFLOW_CHILDREN_H

#include "simulator/operations/model.h"

struct workflow_children {
	uint32_t log_seen;
	const struct audit_row *last; /* of the latest child, or NULL */
	bool cancelled, ended;
};

/* Call it after every commit. */
void workflow_children_check(struct hosts *w, struct workflow_children *seen);

#endif
