/*
 * kv_watch.h: `kv watch`, and the recent changes from which a watch can resume.
 *
 * Invariant: a watch shows every change after its starting position, in order, or ends with an
 * error.
 */
#ifndef ESSAIM_KV_WATCH_H
#define ESSAIM_KV_WATCH_H

#include "node/body.h"

struct kv_history *kv_history_create(void);
void kv_history_destroy(struct kv_history *history);

/* CHANGE_KEY */
void kv_watch_changed(struct body *body, const struct effect *effect);
/* Keys may have changed without an effect, as at a start or by a snapshot. */
void kv_watch_missed(struct body *body);

#endif
