/*
 * metrics_views.h: metrics with one series per member, finding, machine, storage, DRBD resource or
 * operation.
 *
 * They are read from the answers that the command line gets, so the two cannot disagree. Machines,
 * storages and DRBD are reported only by their own node, to keep the number of series linear.
 */
#ifndef ESSAIM_METRICS_VIEWS_H
#define ESSAIM_METRICS_VIEWS_H

#include <jansson.h>

#include "node/web/metrics.h"

/* {view: [row, ...]}; the caller owns it. */
json_t *metric_views_read(struct body *body, const json_t *usage);

/* NULL past the last. */
const struct metric_info *view_metric_at(uint32_t position);
void view_metric_write(uint32_t position, const json_t *views, struct evbuffer *out);

#endif
