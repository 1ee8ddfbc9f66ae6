/*
 * confirm.h: operations that can lose data, for which the user types the subject's name.
 */
#ifndef ESSAIM_CLI_CONFIRM_H
#define ESSAIM_CLI_CONFIRM_H

#include "node/commands/commands.h"

/*
 * Fills the argument "confirm" with the command's first argument once the user has typed it.
 * Asks nothing after --confirm or --dry-run; the verb's plan compares the two. Returns an exit
 * code.
 */
int confirm_by_name(struct invocation *in, const char *warning, struct failure *f);
/* The same with a dry run's answer, which may be NULL. It confirms only the guest of that plan. */
int confirm_planned(struct invocation *in, const json_t *plan, struct failure *f);

int shrink_perform(struct invocation *in, struct failure *f);
int revert_perform(struct invocation *in, struct failure *f);

#endif
