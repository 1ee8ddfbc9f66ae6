/*
 * placement_new.h: does a host have what a machine needs that is still to be created? This is
 * judged by the host's reports, for `vm create --node auto`.
 */
#ifndef ESSAIM_PLACEMENT_NEW_H
#define ESSAIM_PLACEMENT_NEW_H

#include <jansson.h>

#include "actions/vm/ha/placement.h"

/*
 * `options` are those of `vm create`; each is absent, a string or an array. A malformed value is
 * left for the creation to refuse. False: `why` has the first reason against the host.
 */
bool placement_suits(const struct engine_view *view, const struct placement_host *host,
                     const json_t *options, uint64_t memory, struct step_why *why);

#endif
