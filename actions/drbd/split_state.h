/*
 * split_state.h: whether a managed resource is in a split brain, according to its hosts' facts.
 */
#ifndef ESSAIM_SPLIT_STATE_H
#define ESSAIM_SPLIT_STATE_H

#include "actions/drbd/drbd_rows.h"

enum drbd_split {
	DRBD_SPLIT_NONE,
	DRBD_SPLIT_ENDED,     /* DRBD reported one, but one copy is now an ancestor of the other. */
	DRBD_SPLIT_DIVERGED,  /* Both hosts answer, and each has its own generation. They have not
	                         met. */
	DRBD_SPLIT_DETECTED,  /* DRBD has dropped the connection for that reason. */
	DRBD_SPLIT_UNRELATED, /* The same, but it found no common generation. */
};

/* It invalidates drbd_reported's result. */
enum drbd_split drbd_split_of(const struct engine_view *view, const struct drbd_row *row);
/* Whether `drbd recover` has something to repair: the copies have diverged, detected or not. */
bool drbd_is_split(const struct engine_view *view, const struct drbd_row *row);
/* Its two hosts. False, with the reason: one cannot take part in a recovery. */
bool split_hosts(const struct engine_view *view, const struct drbd_row *row,
                 struct engine_member out[2], struct step_why *why);

#endif
