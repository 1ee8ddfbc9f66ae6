/*
 * import.h: the client's part of `vm import`: folders, pipes, --inspect and the confirmation.
 */
#ifndef ESSAIM_CLI_IMPORT_H
#define ESSAIM_CLI_IMPORT_H

#include "node/commands/commands.h"
#include "node/commands/fail.h"

int import_perform(struct invocation *in, struct failure *f);

#endif
