/*
 * usage.h: asks hosts for the addresses and the resource use of their guests
 * (node/hand/virt/usage.c). Requests that overlap share one question to a host. A host that does
 * not answer in time is left out, so its guests' values are unknown.
 */
#ifndef ESSAIM_USAGE_H
#define ESSAIM_USAGE_H

#include <jansson.h>

#include "node/body.h"

struct client;

#define USAGE_LEVEL 6

/* `answers` maps node names to what essaim-virt printed. It is NULL if the daemon is stopping. */
typedef void usage_ready(struct body *body, const json_t *answers, void *context);

/* `nodes` is borrowed: {NAME: UUID of one machine, or ""}. `ready` is called once, later. */
void usage_ask(struct body *body, json_t *nodes, usage_ready *ready, void *context);
/* Ends all requests. */
void usage_stop(struct body *body);

/* Adds the answers to rows of `vm list`. */
void usage_add_to_machines(const json_t *answers, json_t *rows);

/* These take `result`, add the usage to it, and end the request. */
void usage_finish_machines(struct client *client, json_t *result, bool details);
void usage_finish_members(struct client *client, json_t *result);

#endif
