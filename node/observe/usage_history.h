/*
 * usage_history.h: the resource use of this host and its guests during the last hour, for graphs.
 * It is kept in memory, and sent only to a node that asks.
 */
#ifndef ESSAIM_USAGE_HISTORY_H
#define ESSAIM_USAGE_HISTORY_H

#include <jansson.h>

#include "node/body.h"

#define USAGE_PERIOD_MS 30000

/* NULL: out of memory. */
struct usage_history *usage_history_create(struct body *body);
void usage_history_destroy(struct usage_history *history);

/* The samples of that guest as a new array, oldest first. */
json_t *usage_history_json(const struct usage_history *history, const char *uuid);
/* The same for the host itself. */
json_t *usage_history_of_host(const struct usage_history *history, bool only_latest);

#endif
