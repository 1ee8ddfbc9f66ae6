/*
 * check.h: `essaim-sim check`: which failures would this cluster survive?
 */
#ifndef ESSAIM_TOPOLOGY_CHECK_H
#define ESSAIM_TOPOLOGY_CHECK_H

#include <stdint.h>

#include "simulator/reports/reports.h"

struct check_options {
	uint64_t depth, seed;
	uint32_t jobs;
	bool sequential;   /* Pairs of failures come one after the other, in both orders. */
	const char *only;  /* a list of kinds of failure; NULL: all */
	const char *plays; /* the folder for the plays of rows that are not survived; or NULL */
};

/* Returns the exit code: 0 if the expectations hold, 1 if not, 2 for a bad file or option. */
int check_topology(const char *path, const struct check_options *options,
                   const struct report_options *reports);

#endif
