/*
 * state_search.h: breadth-first search of a model whose state fits 64 bits. Each event happens on
 * one of two parts, such as two hosts or two disks.
 */
#ifndef ESSAIM_STATE_SEARCH_H
#define ESSAIM_STATE_SEARCH_H

#include "proto/words.h"

struct state_model {
	uint64_t initial;
	uint32_t event_count, variant_count;
	const char *const *variant_names; /* The first is the intact protocol. */
	const char *part_names[2];
	const char *(*event_name)(uint32_t event);
	/* False: the event is not possible, and its changes are dropped. */
	bool (*happen)(uint64_t *state, uint32_t event, uint32_t part, uint32_t variant);
	bool (*is_wrong)(uint64_t state, uint32_t part, uint32_t variant);
};

/* Prints a JSON line for each variant. Returns 0 if exactly the weakened ones fail. */
int state_search(const struct state_model *model);

#endif
