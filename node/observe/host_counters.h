/*
 * host_counters.h: exact readings of this host's CPU, memory and network use. Unlike the usage that
 * observe_host.h publishes, they are not rounded.
 */
#ifndef ESSAIM_HOST_COUNTERS_H
#define ESSAIM_HOST_COUNTERS_H

#include <jansson.h>

#include "actions/vm/network/uplinks.h"

struct host_counters {
	instant at;
	double load;                     /* negative: unknown */
	double busy_ticks, all_ticks;    /* 0: unknown */
	double total_kib, available_kib; /* negative: unknown */
	double received_bytes, sent_bytes;
	uint64_t cards; /* a hash of the links that were counted; 0: none */
};

/* `proc` is where procfs is mounted. */
struct host_counters host_counters_read(const char *proc, const struct host_links *links,
                                        instant at);
/* A new object with the figures of `node usage` that are known. `before` may be zeroed. */
json_t *host_counters_usage(const struct host_counters *before, const struct host_counters *now);

#endif
