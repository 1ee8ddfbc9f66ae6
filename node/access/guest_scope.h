/*
 * guest_scope.h: what an operator may act on.
 */
#ifndef ESSAIM_GUEST_SCOPE_H
#define ESSAIM_GUEST_SCOPE_H

#include "node/control/control_client.h"

/* Whether every guest of that name or UUID has the tag. The tag "" allows everything. */
bool scope_has_guest(struct body *body, const char *tag, const char *name);
/* For a command of the role operator. A command that is not known to name guests is refused to an
 * operator with a tag. */
bool scope_allows(struct client *client, const struct command_row *command, const json_t *args,
                  struct error *why);

#endif
