#include "simulator/checks/ends.h"

#include <inttypes.h>

void ends_open(struct violations *v, instant at, uint64_t number, enum operation_state state,
               const char *reason, bool whole)
{
	if (whole && state != OPERATION_QUEUED)
		violation_add(v, at, "ends", "operation %" PRIu64 " is %s, though its nodes are up: %s",
		              number, operation_state_name(state), reason);
	if (!reason[0])
		violation_add(v, at, "ends", "operation %" PRIu64 " is %s, and no reason is recorded", number,
		              operation_state_name(state));
}

void ends_ended(struct violations *v, instant at, const struct audit_row *row, uint32_t done,
                uint32_t steps)
{
	const char *state = operation_state_name(row->state);
	if (row->state != OPERATION_DONE && !row->text[0])
		violation_add(v, at, "ends", "operation %" PRIu64 " is %s, and no reason is recorded",
		              row->number, state);
	if ((row->state == OPERATION_DONE && done != steps) ||
	    (row->state == OPERATION_UNDONE && done != 0))
		violation_add(v, at, "ends", "operation %" PRIu64 " is %s, and %u of its %u steps are done",
		              row->number, state, done, steps);
}
