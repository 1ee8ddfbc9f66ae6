/*
 * host.h: commands about nodes as hosts of virtual machines. Types as in commands.h.
 */
#ifndef ESSAIM_CLI_HOST_H
#define ESSAIM_CLI_HOST_H

#include "node/cli/commands.h"
#include "node/cli/fail.h"

/* `node declare-dead`: somebody types the name, or a fence is asked. */
int host_dead_perform(struct invocation *in, struct failure *f);

/* `node evacuate`, `node restore`: the node, then its machines, one after the other. */
int host_evacuate_perform(struct invocation *in, struct failure *f);
int host_restore_perform(struct invocation *in, struct failure *f);

#endif
