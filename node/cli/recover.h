/*
 * recover.h: `drbd recover` and `drbd undo`. Types as in commands.h.
 */
#ifndef ESSAIM_CLI_RECOVER_H
#define ESSAIM_CLI_RECOVER_H

#include "node/commands/commands.h"

int recover_perform(struct invocation *in, struct failure *f);
int undo_perform(struct invocation *in, struct failure *f);
void show_split(const struct invocation *in, const json_t *result);

#endif
