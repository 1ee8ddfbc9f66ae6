/*
 * locate.h: `essaim join ADDRESS...` on a member: look for other members at those addresses.
 *
 * It needs no token and no master, because members authenticate each other by their keys.
 */
#ifndef ESSAIM_LOCATE_H
#define ESSAIM_LOCATE_H

#include "node/control/control_client.h"

/*
 * Answers the client once a member is reachable at each of `addresses` (an array of valid
 * addresses), or after a few seconds. Finding nobody is an error unless the client's token named
 * this cluster and this node has a master.
 */
void locate_begin(struct client *client, json_t *addresses, bool has_token);

/* Tells the waiting clients that this node is out of its cluster; `why` continues "this node ...".
 */
void locate_abort(struct control *control, const char *why);

#endif
