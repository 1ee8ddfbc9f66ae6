/*
 * catch_up.h: `node sync` waits until this node has applied what the master had committed.
 */
#ifndef ESSAIM_CLI_CATCH_UP_H
#define ESSAIM_CLI_CATCH_UP_H

#include "node/cli/commands.h"

int catch_up_perform(struct invocation *in, struct failure *f);
void show_caught_up(const struct invocation *in, const json_t *result);

#endif
