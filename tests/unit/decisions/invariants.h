/*
 * invariants.h: what a node must never do, whatever the test. The statements come from ha.h,
 * vm_reconcile.h and docs/high-availability.md, and read only the world and the node's outputs.
 */
#ifndef ESSAIM_TEST_INVARIANTS_H
#define ESSAIM_TEST_INVARIANTS_H

#include "tests/unit/decisions/daemon.h"

bool has_current_permit(void);

void check_request(const struct sent_request *request);
void check_order(const struct ha_guard_effects *order);
void check_fact(struct bytes before, struct bytes after);
/* After every step. */
void check_guard(void);

#endif
