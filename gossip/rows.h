/*
 * rows.h: the ledger's applied state: a table of byte keys to byte values in memory sized at start.
 *
 * The first byte of a key names its table (ledger.h). Rows changed since the last checkpoint are
 * remembered, so that a checkpoint writes just those.
 *
 * Invariants
 *   1. No pointer handed out survives the next rows_put or rows_delete.
 *   2. dirty_count never exceeds ROWS_DIRTY_MAX: the ledger checkpoints before.
 */
#ifndef ESSAIM_ROWS_H
#define ESSAIM_ROWS_H

#include "proto/words.h"

struct carve;

#define ROWS_DIRTY_MAX (512 + MEMBERS_MAX) /* one entry, a seizure, can remove every member */
#define ROWS_RECORD_MIN 24                 /* bytes that the smallest row takes */

struct rows_block;

struct rows {
	uint8_t *data;
	uint32_t capacity, used, live;
	uint32_t stored; /* `live` without deleted rows: equal on all nodes that applied the same entries */
	uint32_t *index; /* offset / 8 + 1 of a record, open addressing */
	struct rows_block *blocks; /* for rows_seek_kind */
	uint32_t index_mask, slots_max;
	uint32_t indexed; /* live ones, and deleted ones that the store does not know of */
	uint32_t count;
	uint32_t dirty[ROWS_DIRTY_MAX]; /* offsets of records changed or deleted since the checkpoint */
	uint32_t dirty_count;
	uint64_t dirty_bytes;
	uint64_t sums[UINT8_MAX + 1]; /* by table, of the checksums of live rows; dirty ones are added on demand */
};

void rows_init(struct rows *rows, uint32_t bytes, struct carve *memory);
void rows_clear(struct rows *rows);

bool rows_get(const struct rows *rows, struct bytes key, struct bytes *value);

/* False if there is no room: nothing changed. `dirty`: to be written by the next checkpoint. */
bool rows_put(struct rows *rows, struct bytes key, struct bytes value, bool dirty);
bool rows_delete(struct rows *rows, struct bytes key); /* false: was not there */

/* Bytes that a row takes. */
uint32_t rows_record_size(uint32_t key_size, uint32_t value_size);

/* Would a row of this size fit? */
bool rows_fit(const struct rows *rows, size_t key_size, size_t value_size);

/* Walks live rows; start with *cursor = 0. rows_put and rows_clear invalidate the cursor. */
bool rows_next(const struct rows *rows, uint32_t *cursor, struct bytes *key, struct bytes *value);
/*
 * Advances the cursor so that rows_next returns the next registry row of that kind, whose key starts with 'r' and
 * `kind`. It reads few other rows. A cursor from before a change is safe, but may repeat or skip rows.
 */
bool rows_seek_kind(const struct rows *rows, uint8_t kind, uint32_t *cursor);

/* Checksums detect accidents only. That of several rows is the sum of theirs, in any order. */
uint64_t row_checksum(struct bytes key, struct bytes value);
uint64_t rows_checksum(struct rows *rows);
uint64_t rows_table_checksum(struct rows *rows, uint8_t table);

/* The dirty row at `position`: value.data is NULL if it was deleted. */
void rows_dirty_at(const struct rows *rows, uint32_t position, struct bytes *key,
                   struct bytes *value);
void rows_clean(struct rows *rows);

#endif
