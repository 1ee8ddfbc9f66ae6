/*
 * extract.h: `backup extract` writes what the daemon sends to a new file, or to stdout.
 */
#ifndef ESSAIM_CLI_EXTRACT_H
#define ESSAIM_CLI_EXTRACT_H

#include "node/commands/commands.h"
#include "node/commands/fail.h"

int extract_perform(struct invocation *in, struct failure *f);

#endif
