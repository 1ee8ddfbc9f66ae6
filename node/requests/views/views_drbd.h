/*
 * views_drbd.h: what the ledger adds to `drbd list` and `drbd show`. Never the shared secret.
 */
#ifndef ESSAIM_VIEWS_DRBD_H
#define ESSAIM_VIEWS_DRBD_H

#include <jansson.h>

#include "gossip/gossip.h"
#include "node/body.h"
#include "proto/records/drbd_row.h"

/* The resource of STORAGE/VOLUME, written to `out`. Any other name is returned as it is. */
const char *drbd_view_resolve(const struct gossip *g, const char *name,
                              char out[DRBD_NAME_MAX + 1]);
/* Adds fields to the managed resources in `list`, and appends those that no host reports. */
void drbd_view_managed(struct body *body, const char *only, json_t *list);

#endif
