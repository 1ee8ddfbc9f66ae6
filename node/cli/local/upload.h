/*
 * upload.h: `volume upload`. The client starts the operation, or joins the one that is waiting for
 * the same file, while a child process sends the file whenever the daemon asks for it
 * (node/runner/stream_source.h).
 */
#ifndef ESSAIM_CLI_UPLOAD_H
#define ESSAIM_CLI_UPLOAD_H

#include "node/commands/commands.h"

int upload_perform(struct invocation *in, struct failure *f);

#endif
