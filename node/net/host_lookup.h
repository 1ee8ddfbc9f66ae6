/*
 * host_lookup.h: turns "HOST" or "HOST:PORT" into addresses. A lookup blocks, so only the command
 * line and a starting daemon use it.
 */
#ifndef ESSAIM_HOST_LOOKUP_H
#define ESSAIM_HOST_LOOKUP_H

#include "proto/error.h"
#include "proto/words.h"

#define HOST_ADDRESSES_MAX 16 /* as many as a join tries */

struct host_addresses {
	uint32_t count;
	struct address list[HOST_ADDRESSES_MAX];
};

/* False for a numeric address, a mistyped one ("10.0.1") and text that cannot be a host name. */
bool host_is_name(const char *text);

/*
 * Returns 0 with the distinct addresses of a name or with the one numeric address, -EINVAL for
 * malformed text, or -ENOENT if the lookup fails.
 */
int host_lookup(const char *text, uint16_t default_port, struct host_addresses *out,
                struct error *error);

#endif
