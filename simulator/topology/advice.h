/*
 * advice.h: finds changes of a topology that remove its single points of failure.
 *
 * Every remedy that applies is tried at once. Then each is left out in turn, the most expensive
 * first, and stays out if the simulation survives as many failures without it.
 */
#ifndef ESSAIM_ADVICE_H
#define ESSAIM_ADVICE_H

#include "simulator/topology/trials.h"

/* Adds "single_points_of_failure" and "advice" to the report of these trials. */
void advice_add(json_t *report, const struct topology *t, const struct trials *trials);

#endif
