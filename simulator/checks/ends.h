/*
 * ends.h: after healing each operation ends, or is open with a reason that a person is told; and what its end
 * says is true: DONE has all its steps done, UNDONE none, FAILED and UNKNOWN say why.
 */
#ifndef ESSAIM_CHECK_ENDS_H
#define ESSAIM_CHECK_ENDS_H

#include "proto/records/registry.h"
#include "simulator/checks/violation.h"

/*
 * One that is still open; `reason`: what it waits for, "" if nobody can say; `whole`: the nodes that it runs on
 * are there, so that a running one should have ended.
 */
void ends_open(struct violations *v, instant at, uint64_t number, enum operation_state state,
               const char *reason, bool whole);

/* One that ended: so many of its steps are done and not undone. */
void ends_ended(struct violations *v, instant at, const struct audit_row *row, uint32_t done,
                uint32_t steps);

#endif
