/*
 * topology.h: a user's cluster, as read from the file that docs/simulator.md describes.
 *
 * A topology holds no pointers, so that a copy can be changed to try a remedy.
 */
#ifndef ESSAIM_TOPOLOGY_H
#define ESSAIM_TOPOLOGY_H

#include <stdio.h>

#include "proto/records/setting.h"
#include "simulator/play/cast.h"
#include "simulator/workload/mirrors.h"

#define TOPOLOGY_LINKS_MAX 256
#define EXPECTATIONS_MAX 64
#define GROUP_NAME_SIZE (sizeof ROOM_PREFIX + NAME_MAX_SIZE)

enum failure_kind {
	FAILURE_NODE,
	FAILURE_ROOM,
	FAILURE_LINK,
	FAILURE_ONE_WAY,
	FAILURE_PAUSE,
	FAILURE_DISK,
	FAILURE_KINDS,
};

#define FAILURE_KIND_NAMES "node|room|link|one-way-link|pause|stalled-disk"
#define FAILURE_KINDS_ALL ((1U << FAILURE_KINDS) - 1)

struct failure_pattern {
	uint32_t kinds; /* one bit for each */
	uint64_t nodes; /* the node or room that fails; 0: any */
};

/* One item of `survives`. */
struct expectation {
	char text[2 * GROUP_NAME_SIZE];
	uint32_t line;
	uint32_t count; /* of simultaneous failures */
	struct failure_pattern patterns[2];
};

struct topology_link {
	char ends[2][GROUP_NAME_SIZE];
	duration delay;
	uint32_t loss_ppm;
};

struct topology_pair {
	char name[NAME_MAX_SIZE + 1];
	uint64_t hosts;
	bool classic;
};

struct topology_machine {
	char name[VM_NAME_MAX + 1];
	uint64_t host;
	int pair; /* -1: shared storage */
	bool ha, fast;
	uint64_t nodes; /* its rule; 0: any */
	char apart[VM_GROUP_MAX + 1];
};

struct topology {
	struct cast cast;
	uint64_t master, voting; /* before the failure; 0: essaim chooses */
	bool fence;
	uint64_t seed;
	char settings[SETTINGS][SETTING_VALUE_MAX + 1]; /* "": the default */
	uint32_t link_count, pair_count, machine_count, expectation_count;
	struct topology_link links[TOPOLOGY_LINKS_MAX];
	struct topology_pair pairs[MIRRORS_MAX];
	struct topology_machine machines[GUESTS_MAX];
	struct expectation expectations[EXPECTATIONS_MAX];
};

/* Returns 0, or -1 with "NAME:LINE: cause". */
int topology_parse(struct bytes text, const char *name, struct topology *out, struct error *error);
/* Writes the steps of a play that bring this cluster up. */
void topology_write_play(const struct topology *t, FILE *out);

/* The name of the first node of a set, which must not be empty. */
static inline const char *topology_first(const struct topology *t, uint64_t nodes)
{
	return t->cast.names[__builtin_ctzll(nodes)];
}

#endif
