/*
 * host.h: what was decided about a node as a host of virtual machines: the value of a registry row of kind 'n', whose
 * name is the node's id (host_name). No row: nothing was.
 *
 *     node declare-dead --> dead, fenced         the node is heard again and knows of it --> neither
 *     node evacuate     --> evacuated            node restore --> not
 */
#ifndef ESSAIM_HOST_H
#define ESSAIM_HOST_H

#include "proto/codec/codec.h"
#include "proto/records/registry.h"

#define HOST_NAME_SIZE 8
#define HOST_ROW_MAX 64

struct host_row {
	node_id node;
	bool dead;        /* somebody has said so, since when it was heard by nobody */
	bool fenced;      /* dead, and a fence's command has proven that it is off */
	bool evacuated;   /* it is given no machines */
	instant dead_wall, evacuated_wall; /* since when */
};

void host_name(node_id node, uint8_t out[HOST_NAME_SIZE]);

size_t host_row_encode(const struct host_row *in, uint8_t *out, size_t capacity);
bool host_row_decode(struct bytes in, struct arena *arena, struct host_row *out);

#endif
