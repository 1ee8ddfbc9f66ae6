/*
 * split_state.h: whether a managed resource is in a split brain, according to its hosts' facts.
 */
#ifndef ESSAIM_SPLIT_STATE_H
#define ESSAIM_SPLIT_STATE_H

#include "actions/drbd/drbd_rows.h"

/* Also true if the copies have diverged and not met yet. It invalidates drbd_reported's result. */
bool drbd_is_split(const struct engine_view *view, const struct drbd_row *row);
/* Its two hosts. False, with the reason: one cannot take part in a recovery. */
bool split_hosts(const struct engine_view *view, const struct drbd_row *row,
                 struct engine_member out[2], struct step_why *why);

#endif
