/*
 * cast.h: the named nodes and rooms of a play or a topology. A set of nodes has one bit for each.
 */
#ifndef ESSAIM_CAST_H
#define ESSAIM_CAST_H

#include "proto/error.h"
#include "proto/words.h"

#define CAST_MAX 60
#define ROOM_PREFIX "room:" /* selects a room that has the name of a node */

struct cast {
	uint32_t count;
	char names[CAST_MAX][NAME_MAX_SIZE + 1];
	uint64_t witnesses;
	uint32_t room_count;
	char room_names[CAST_MAX][NAME_MAX_SIZE + 1];
	uint64_t rooms[CAST_MAX];
};

static inline uint64_t cast_bit(uint32_t node)
{
	return UINT64_C(1) << node;
}

static inline uint64_t cast_all(const struct cast *cast)
{
	return cast_bit(cast->count) - 1;
}

/* Each returns a position, or -1. */
int cast_node(const struct cast *cast, const char *name);
int cast_room(const struct cast *cast, const char *name);
int cast_room_of(const struct cast *cast, uint32_t node);
int cast_add_node(struct cast *cast, const char *name, struct error *error);
int cast_add_room(struct cast *cast, const char *name, struct error *error);

/* The node or the nodes of the room with this name; 0 if there is neither. */
uint64_t cast_group(const struct cast *cast, const char *name);

/* Checks the name of a room, a machine or a DRBD pair. Returns 0 or -1. */
int label_check(const char *name, size_t size_max, struct error *error);
/* Reads "2%" or "0.5 %" as parts per million. Returns 0 or -1. */
int loss_parse(const char *text, uint32_t *out_ppm, struct error *error);
/* Reads the one-way delay of a link. Returns 0 or -1. */
int delay_parse(const char *text, duration *out, struct error *error);

#endif
