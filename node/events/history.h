/*
 * history.h: the most recent JSON records of a stream, bounded in number and size.
 */
#ifndef ESSAIM_HISTORY_H
#define ESSAIM_HISTORY_H

#include <jansson.h>
#include <stdint.h>

#define HISTORY_RECORDS 2048
#define HISTORY_BYTES (768 * 1024) /* A replay must fit a follower's queue. */

/* Zero is an empty history. It holds the records `first` to `end` - 1. */
struct history {
	uint64_t first, end;
	size_t bytes;
	uint64_t lost_position; /* of the newest record that was dropped */
	struct history_record {
		char *text;
		uint64_t position;
	} ring[HISTORY_RECORDS];
};

/* Drops the oldest records to make room. Without memory it drops all, including this one. */
void history_add(struct history *history, uint64_t position, const json_t *record);
void history_clear(struct history *history);

static inline const struct history_record *history_at(const struct history *history,
                                                      uint64_t number)
{
	return &history->ring[number % HISTORY_RECORDS];
}

#endif
