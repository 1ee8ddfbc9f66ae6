/*
 * drbd_override.h: `drbd use-copy` and `drbd resume`, for which the user types the name.
 */
#ifndef ESSAIM_CLI_DRBD_OVERRIDE_H
#define ESSAIM_CLI_DRBD_OVERRIDE_H

#include "node/commands/commands.h"

int drbd_use_copy_perform(struct invocation *in, struct failure *f);
int drbd_resume_perform(struct invocation *in, struct failure *f);

#endif
