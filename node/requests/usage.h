/*
 * usage.h: asks hosts for the addresses and the resource use of their guests
 * (node/hand/virt/usage.c). The values of a host that does not answer in time are unknown.
 */
#ifndef ESSAIM_USAGE_H
#define ESSAIM_USAGE_H

#include "node/requests/host_query.h"

#define USAGE_LEVEL 6

/* host_query, with `nodes` as {NAME: UUID of one machine, or ""}. */
void usage_ask(struct body *body, json_t *nodes, host_query_ready *ready, void *context);

/* Adds the answers to rows of `vm list`. */
void usage_add_to_machines(const json_t *answers, json_t *rows);

/* These take `result`, add the usage to it, and end the request. */
void usage_finish_machines(struct client *client, json_t *result, bool details);
void usage_finish_members(struct client *client, json_t *result);

#endif
