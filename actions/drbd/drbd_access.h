/*
 * drbd_access.h: whether a node's copy of a managed DRBD resource may be read or written.
 *
 * Every verb that uses a copy asks drbd_access_of, which judges by the ledger and the hosts'
 * reports. Reports can be old, so essaim-drbd also asks its kernel: with drbd_judge_promotion
 * before a write, and with drbd_read_obstacle before and after a read.
 */
#ifndef ESSAIM_DRBD_ACCESS_H
#define ESSAIM_DRBD_ACCESS_H

#include "actions/drbd/drbd_fence.h"
#include "actions/drbd/drbd_rows.h"

enum drbd_purpose {
	DRBD_TO_WRITE,
	DRBD_TO_COPY,    /* The result is used as if it were the original. */
	DRBD_TO_BACK_UP, /* One side of a split brain is better than no backup. */
};

struct drbd_use {
	enum drbd_purpose purpose;
	node_id node;
	bool arrives, live; /* The machine comes from another host, and does so while it runs. */
	node_id answering_host; /* that host, if it answers; else 0 */
};

enum drbd_permission {
	DRBD_ALLOWED,
	DRBD_DOUBTFUL, /* only for a backup, which must then not displace an older one */
	DRBD_DENIED,
};

struct drbd_access {
	enum drbd_permission permission;
	char reason[DRBD_TITLE_SIZE + NAME_MAX_SIZE + 160];
	char command[DRBD_NAME_MAX + 32];
};

/* It invalidates drbd_reported's result. */
struct drbd_access drbd_access_of(const struct engine_view *view, const struct drbd_row *row,
                                  const struct drbd_use *use);
/* Returns 0, or -EBUSY with the reason if the access is denied. */
int drbd_require_access(const struct drbd_access *access, struct step_why *why);

/* Why this host's kernel does not vouch for the data that a reader would get. NULL: it does. */
const char *drbd_read_obstacle(const struct drbd_local *local);

#endif
