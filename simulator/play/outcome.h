/*
 * outcome.h: what has become of a play's cluster: its master, its writers and its machines.
 *
 * Times count from the last step that changed the world, such as `crash` or `cut`.
 */
#ifndef ESSAIM_OUTCOME_H
#define ESSAIM_OUTCOME_H

#include <jansson.h>

#include "simulator/play/cast.h"

struct answer;
struct machine;
struct stage;

/* One write through each node. */
struct write_probe {
	uint64_t round;
	uint64_t waiting, done;     /* sets of nodes */
	instant ended_at;           /* of the last complete round */
	instant first_at[CAST_MAX]; /* the first success during `settle` */
};

/* True if the answer belongs to a write probe. */
bool outcome_answered(struct stage *s, const struct machine *m, uint64_t client,
                      const struct answer *answer);
/* The nodes through which a write succeeds. Finding out takes virtual time. */
uint64_t outcome_writers(struct stage *s);
/* The acting master, or NULL. */
struct machine *outcome_master(const struct stage *s);
/* The host on which the guest runs, or NULL. */
const struct machine *outcome_host(const struct stage *s, uint32_t guest);
/* NULL if the cluster survives. Otherwise the name of the cause, with a sentence in `why`. */
const char *outcome_failure(struct stage *s, struct error *why);
/* A row of a report, as docs/simulator.md describes it, without its name and its verdict. */
json_t *outcome_json(struct stage *s);

#endif
