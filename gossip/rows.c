#include "gossip/rows.h"

#include <assert.h>
#include <string.h>

#include "gossip/core.h"
#include "proto/text/text.h"

/*
 * Records lie one behind the other; a record that grew, or was deleted and written to the store, is
 * dead and squeezed out when the end is reached. `index` holds offset / 8 + 1, and grows with what it holds: a
 * table for the most there can be would be touched all over by a few, and stay in memory.
 */
#define SLOTS_FIRST 1024
#define DEAD_BYTES (4 * 1024) /* beyond the live ones; every walk over the rows has to skip them */

struct record {
	uint32_t key_size, value_size;
	uint8_t state; /* enum record_state */
	uint8_t dirty;
	uint16_t sum_high; /* its part of rows.sums, 48 bits; 0: not added yet */
	uint32_t sum_low;
};

#define BLOCK_BYTES 2048

/* The registry records that start in one block of `data`. Dead ones count until they are squeezed out. */
struct rows_block {
	uint32_t kinds; /* the kind_bit of each */
	uint32_t first; /* the offset of the first */
};

enum record_state { RECORD_DEAD = 0, RECORD_LIVE = 1, RECORD_DELETED = 2 };

static struct record *record_at(const struct rows *rows, uint32_t offset)
{
	return (struct record *)(void *)(rows->data + offset);
}

static uint8_t *record_key(struct record *r)
{
	return (uint8_t *)(r + 1);
}

static uint8_t *record_value(struct record *r)
{
	return record_key(r) + r->key_size;
}

/* 0: it is not a registry row. */
static uint8_t record_kind(struct record *r)
{
	return r->key_size > 1 && record_key(r)[0] == 'r' ? record_key(r)[1] : 0;
}

static uint32_t kind_bit(uint8_t kind)
{
	return 1u << kind % 32;
}

static size_t blocks_size(uint32_t bytes)
{
	return (bytes / BLOCK_BYTES + 1) * sizeof(struct rows_block);
}

static void add_to_block(struct rows *rows, uint32_t offset)
{
	struct rows_block *block = &rows->blocks[offset / BLOCK_BYTES];
	uint8_t kind = record_kind(record_at(rows, offset));
	if (kind == 0)
		return;
	if (block->kinds == 0)
		block->first = offset;
	block->kinds |= kind_bit(kind);
}

uint64_t row_checksum(struct bytes key, struct bytes value)
{
	uint64_t hash = bytes_hash(value, bytes_hash(key, key.size));
	return (hash ^ hash >> 48) & ((UINT64_C(1) << 48) - 1);
}

static void set_checksum(struct rows *rows, struct record *r, uint64_t sum)
{
	rows->sums[record_key(r)[0]] += sum - ((uint64_t)r->sum_high << 32 | r->sum_low);
	r->sum_high = (uint16_t)(sum >> 32);
	r->sum_low = (uint32_t)sum;
}

static void add_checksum(struct rows *rows, struct record *r)
{
	struct bytes key = {record_key(r), r->key_size}, value = {record_value(r), r->value_size};
	if (r->state == RECORD_LIVE && r->sum_high == 0 && r->sum_low == 0)
		set_checksum(rows, r, row_checksum(key, value));
}

/* Some rows change with every entry, so they are hashed only when a sum is needed. */
static void add_dirty_checksums(struct rows *rows)
{
	for (uint32_t i = 0; i < rows->dirty_count; i++)
		add_checksum(rows, record_at(rows, rows->dirty[i]));
}

uint64_t rows_table_checksum(struct rows *rows, uint8_t table)
{
	add_dirty_checksums(rows);
	return rows->sums[table];
}

uint64_t rows_checksum(struct rows *rows)
{
	uint64_t sum = 0;
	add_dirty_checksums(rows);
	for (int table = 0; table <= UINT8_MAX; table++)
		sum += rows->sums[table];
	return sum;
}

uint32_t rows_record_size(uint32_t key_size, uint32_t value_size)
{
	return ((uint32_t)sizeof(struct record) + key_size + value_size + 7) & ~7u;
}

void rows_init(struct rows *rows, uint32_t bytes, struct carve *memory)
{
	rows->capacity = bytes & ~7u;
	uint32_t slots = SLOTS_FIRST;
	while (slots < rows->capacity / ROWS_RECORD_MIN / 3 * 4) /* never more than three quarters full */
		slots *= 2;
	rows->slots_max = slots;
	rows->index_mask = SLOTS_FIRST - 1;
	rows->data = carve(memory, rows->capacity);
	rows->index = carve(memory, slots * sizeof *rows->index);
	rows->blocks = carve(memory, blocks_size(rows->capacity));
}

void rows_clear(struct rows *rows)
{
	memset(rows->blocks, 0, blocks_size(rows->used));
	memset(rows->sums, 0, sizeof rows->sums);
	memset(rows->index, 0, (rows->index_mask + 1) * sizeof *rows->index);
	rows->index_mask = SLOTS_FIRST - 1;
	rows->used = rows->live = rows->stored = rows->count = rows->indexed = rows->dirty_count = 0;
	rows->dirty_bytes = 0;
}

/* FNV-1a with a final mix: short keys, no adversary that could not simply fill the table. */
static uint32_t hash_key(struct bytes key)
{
	uint64_t h = bytes_hash(key, 0);
	return (uint32_t)(h ^ h >> 32);
}

/* The index slot that holds `key`, or the empty one where it would go. */
static uint32_t find_slot(const struct rows *rows, struct bytes key)
{
	uint32_t slot = hash_key(key) & rows->index_mask;
	for (; rows->index[slot] != 0; slot = (slot + 1) & rows->index_mask) {
		struct record *r = record_at(rows, (rows->index[slot] - 1) * 8);
		if (r->key_size == key.size && memcmp(record_key(r), key.data, key.size) == 0)
			break;
	}
	return slot;
}

static struct record *find(const struct rows *rows, struct bytes key)
{
	uint32_t at = rows->index[find_slot(rows, key)];
	return at == 0 ? NULL : record_at(rows, (at - 1) * 8);
}

bool rows_get(const struct rows *rows, struct bytes key, struct bytes *value)
{
	struct record *r = find(rows, key);
	if (r == NULL || r->state != RECORD_LIVE)
		return false;
	*value = (struct bytes){record_value(r), r->value_size};
	return true;
}

/* Backward-shift deletion keeps probe runs whole without markers. */
static void unindex(struct rows *rows, uint32_t slot)
{
	uint32_t hole = slot;
	for (uint32_t next = (hole + 1) & rows->index_mask; rows->index[next] != 0;
	     next = (next + 1) & rows->index_mask) {
		struct record *r = record_at(rows, (rows->index[next] - 1) * 8);
		uint32_t home = hash_key((struct bytes){record_key(r), r->key_size}) & rows->index_mask;
		if (((next - home) & rows->index_mask) >= ((next - hole) & rows->index_mask)) {
			rows->index[hole] = rows->index[next];
			hole = next;
		}
	}
	rows->index[hole] = 0;
	rows->indexed--;
}

/* Half full: twice as large, if there is room. */
static void widen(struct rows *rows)
{
	if (rows->indexed * 2 < rows->index_mask || rows->index_mask + 1 == rows->slots_max)
		return;
	rows->index_mask = rows->index_mask * 2 + 1;
	memset(rows->index, 0, (rows->index_mask + 1) * sizeof *rows->index);
	for (uint32_t at = 0; at < rows->used;) {
		struct record *r = record_at(rows, at);
		if (r->state != RECORD_DEAD)
			rows->index[find_slot(rows, (struct bytes){record_key(r), r->key_size})] = at / 8 + 1;
		at += rows_record_size(r->key_size, r->value_size);
	}
}

static void bury(struct rows *rows, struct record *r)
{
	rows->live -= rows_record_size(r->key_size, r->value_size);
	r->state = RECORD_DEAD;
	r->dirty = 0;
}

/* Slides live records together and points index and dirty list at their new places. */
static void squeeze(struct rows *rows)
{
	uint32_t to = 0;
	memset(rows->blocks, 0, blocks_size(rows->used));
	rows->dirty_count = 0;
	for (uint32_t from = 0, size; from < rows->used; from += size) {
		struct record *r = record_at(rows, from);
		size = rows_record_size(r->key_size, r->value_size);
		if (r->state == RECORD_DEAD)
			continue;
		uint32_t slot = find_slot(rows, (struct bytes){record_key(r), r->key_size});
		rows->index[slot] = to / 8 + 1;
		if (r->dirty)
			rows->dirty[rows->dirty_count++] = to;
		memmove(rows->data + to, rows->data + from, size);
		add_to_block(rows, to);
		to += size;
	}
	rows->used = to;
	assert(rows->used == rows->live);
}

bool rows_fit(const struct rows *rows, size_t key_size, size_t value_size)
{
	uint64_t size = sizeof(struct record) + key_size + value_size + 7;
	return rows->live + size <= rows->capacity;
}

static void mark(struct rows *rows, uint32_t offset)
{
	struct record *r = record_at(rows, offset);
	if (r->dirty)
		return;
	assert(rows->dirty_count < ROWS_DIRTY_MAX);
	r->dirty = 1;
	rows->dirty[rows->dirty_count++] = offset;
	rows->dirty_bytes += r->key_size + r->value_size;
}

/* Takes a dirty record out of the dirty list (it was replaced by a longer one elsewhere). */
static void unmark(struct rows *rows, const struct record *r)
{
	uint32_t offset = (uint32_t)((const uint8_t *)r - rows->data);
	for (uint32_t i = 0; i < rows->dirty_count; i++) {
		if (rows->dirty[i] == offset) {
			rows->dirty[i] = rows->dirty[--rows->dirty_count];
			return;
		}
	}
}

static uint32_t append(struct rows *rows, struct bytes key, struct bytes value)
{
	uint32_t size = rows_record_size((uint32_t)key.size, (uint32_t)value.size);
	if (rows->used + size > rows->capacity || rows->used - rows->live > rows->live + DEAD_BYTES)
		squeeze(rows);
	uint32_t offset = rows->used;
	struct record *r = record_at(rows, offset);
	memset(r, 0, sizeof *r);
	r->key_size = (uint32_t)key.size;
	r->value_size = (uint32_t)value.size;
	r->state = RECORD_LIVE;
	memcpy(record_key(r), key.data, key.size);
	if (value.size > 0)
		memcpy(record_value(r), value.data, value.size);
	add_to_block(rows, offset);
	rows->used += size;
	rows->live += size;
	return offset;
}

static void count_in(struct rows *rows, const struct record *r)
{
	rows->count++;
	rows->stored += rows_record_size(r->key_size, r->value_size);
}

static void count_out(struct rows *rows, const struct record *r)
{
	rows->count--;
	rows->stored -= rows_record_size(r->key_size, r->value_size);
}

bool rows_put(struct rows *rows, struct bytes key, struct bytes value, bool dirty)
{
	if (!rows_fit(rows, key.size, value.size))
		return false;
	struct record *old = find(rows, key);
	if (old != NULL)
		set_checksum(rows, old, 0);
	if (old != NULL && old->value_size == value.size) {
		if (value.size > 0)
			memmove(record_value(old), value.data, value.size);
		if (old->state == RECORD_DELETED)
			count_in(rows, old);
		old->state = RECORD_LIVE;
		if (dirty)
			mark(rows, (uint32_t)((uint8_t *)old - rows->data));
		else
			add_checksum(rows, old);
		return true;
	}
	if (old != NULL) {
		if (old->state == RECORD_LIVE)
			count_out(rows, old);
		if (old->dirty)
			unmark(rows, old);
		bury(rows, old);
		unindex(rows, find_slot(rows, key));
	}
	uint32_t offset = append(rows, key, value);
	widen(rows);
	rows->index[find_slot(rows, key)] = offset / 8 + 1;
	rows->indexed++;
	count_in(rows, record_at(rows, offset));
	if (dirty)
		mark(rows, offset);
	else
		add_checksum(rows, record_at(rows, offset));
	return true;
}

bool rows_delete(struct rows *rows, struct bytes key)
{
	struct record *r = find(rows, key);
	if (r == NULL || r->state != RECORD_LIVE)
		return false;
	set_checksum(rows, r, 0);
	r->state = RECORD_DELETED; /* stays until a checkpoint has told the store */
	count_out(rows, r);
	mark(rows, (uint32_t)((uint8_t *)r - rows->data));
	return true;
}

bool rows_next(const struct rows *rows, uint32_t *cursor, struct bytes *key, struct bytes *value)
{
	while (*cursor < rows->used) {
		struct record *r = record_at(rows, *cursor);
		*cursor += rows_record_size(r->key_size, r->value_size);
		if (r->state != RECORD_LIVE)
			continue;
		*key = (struct bytes){record_key(r), r->key_size};
		*value = (struct bytes){record_value(r), r->value_size};
		return true;
	}
	return false;
}

bool rows_seek_kind(const struct rows *rows, uint8_t kind, uint32_t *cursor)
{
	for (uint32_t block = *cursor / BLOCK_BYTES; block <= rows->used / BLOCK_BYTES; block++) {
		if ((rows->blocks[block].kinds & kind_bit(kind)) == 0)
			continue;
		for (uint32_t at = rows->blocks[block].first; at < rows->used && at / BLOCK_BYTES == block;) {
			struct record *r = record_at(rows, at);
			if (at >= *cursor && r->state == RECORD_LIVE && record_kind(r) == kind) {
				*cursor = at;
				return true;
			}
			at += rows_record_size(r->key_size, r->value_size);
		}
	}
	return false;
}

void rows_dirty_at(const struct rows *rows, uint32_t position, struct bytes *key,
                   struct bytes *value)
{
	assert(position < rows->dirty_count);
	struct record *r = record_at(rows, rows->dirty[position]);
	*key = (struct bytes){record_key(r), r->key_size};
	*value = r->state == RECORD_LIVE ? (struct bytes){record_value(r), r->value_size}
	                                 : (struct bytes){NULL, 0};
}

void rows_clean(struct rows *rows)
{
	add_dirty_checksums(rows);
	for (uint32_t i = 0; i < rows->dirty_count; i++) {
		struct record *r = record_at(rows, rows->dirty[i]);
		r->dirty = 0;
		if (r->state != RECORD_DELETED)
			continue;
		bury(rows, r);
		unindex(rows, find_slot(rows, (struct bytes){record_key(r), r->key_size}));
	}
	rows->dirty_count = 0;
	rows->dirty_bytes = 0;
}
