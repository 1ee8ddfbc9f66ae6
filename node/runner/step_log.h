/*
 * step_log.h: the steps that this daemon has run lately, for `op steps`. They are kept in memory,
 * and sent only to a node that asks.
 */
#ifndef ESSAIM_STEP_LOG_H
#define ESSAIM_STEP_LOG_H

#include <jansson.h>
#include <stdint.h>

struct engine_trace;
struct gossip;

void step_log_record(const struct gossip *gossip, const struct engine_trace *trace);
/* A new {"steps": [...]}, oldest first. */
json_t *step_log_json(const struct gossip *gossip, uint64_t operation);

#endif
