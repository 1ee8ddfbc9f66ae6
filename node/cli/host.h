/*
 * host.h: commands about nodes as hosts of virtual machines. Types as in commands.h.
 */
#ifndef ESSAIM_CLI_HOST_H
#define ESSAIM_CLI_HOST_H

#include "node/commands/commands.h"
#include "node/commands/fail.h"

/* `node declare-dead`: somebody types the name, or a fence is asked. */
int host_dead_perform(struct invocation *in, struct failure *f);
int host_ok_to_stop_perform(struct invocation *in, struct failure *f);

#endif
