#include "node/store/store_wal.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HEADER_SIZE 32
#define FRAME_HEADER_SIZE 24
#define PAGE_SIZE_MAX 65536
#define MAGIC 0x377f0682u /* the lowest bit: sums are of big-endian words */
/* SQLite fills the log up to here with repeated frames before it syncs (POWERSAFE_OVERWRITE is off). */
#define SECTOR_SIZE 4096

struct sum {
	uint32_t first, second;
};

struct log {
	FILE *file;
	bool big_endian; /* the words that are summed */
	uint32_t page_size;
	uint8_t salts[8];
	uint64_t at; /* where the frame begins that is read next */
};

struct frame {
	bool ours;       /* of this log's present round, not left over from the one before */
	bool ends;       /* a transaction ends with it */
	struct sum said; /* the sum of all up to its end, by its own words */
	uint8_t bytes[FRAME_HEADER_SIZE + PAGE_SIZE_MAX];
};

static uint32_t big_endian(const uint8_t *in)
{
	return (uint32_t)in[0] << 24 | (uint32_t)in[1] << 16 | (uint32_t)in[2] << 8 | in[3];
}

static uint32_t little_endian(const uint8_t *in)
{
	return (uint32_t)in[3] << 24 | (uint32_t)in[2] << 16 | (uint32_t)in[1] << 8 | in[0];
}

static struct sum add(const struct log *log, struct sum sum, const uint8_t *in, size_t size)
{
	uint32_t (*word)(const uint8_t *) = log->big_endian ? big_endian : little_endian;
	for (size_t i = 0; i < size; i += 8) {
		sum.first += word(in + i) + sum.second;
		sum.second += word(in + i + 4) + sum.first;
	}
	return sum;
}

static struct sum sum_at(const uint8_t *in)
{
	return (struct sum){big_endian(in), big_endian(in + 4)};
}

static bool same(struct sum a, struct sum b)
{
	return a.first == b.first && a.second == b.second;
}

/* False if there is no header, or not a sound one. */
static bool read_header(struct log *log, struct sum *out)
{
	uint8_t header[HEADER_SIZE];
	if (fread(header, 1, sizeof header, log->file) != sizeof header)
		return false;
	log->big_endian = header[3] & 1;
	log->page_size = big_endian(header + 8);
	log->at = HEADER_SIZE;
	memcpy(log->salts, header + 16, sizeof log->salts);
	*out = add(log, (struct sum){0, 0}, header, 24);
	return (big_endian(header) & ~1u) == MAGIC && same(*out, sum_at(header + 24)) &&
	       log->page_size >= 512 && log->page_size <= PAGE_SIZE_MAX && log->page_size % 8 == 0;
}

/* False at the end of the file. */
static bool read_frame(struct log *log, struct frame *out)
{
	size_t size = FRAME_HEADER_SIZE + log->page_size;
	if (fread(out->bytes, 1, size, log->file) != size)
		return false;
	log->at += size;
	out->ours = memcmp(out->bytes + 8, log->salts, sizeof log->salts) == 0;
	out->ends = big_endian(out->bytes + 4) != 0;
	out->said = sum_at(out->bytes + 16);
	return true;
}

/* Does the frame continue a log whose sum was that? */
static bool continues(const struct log *log, const struct frame *frame, struct sum before)
{
	struct sum sum = add(log, before, frame->bytes, 8);
	sum = add(log, sum, frame->bytes + FRAME_HEADER_SIZE, log->page_size);
	return frame->ours && same(sum, frame->said);
}

/*
 * From the first frame that does not continue the log: does a transaction end further on, and does what
 * follows on that end in an unbroken row begin beyond the sector up to which it was synced?
 */
static bool synced_beyond(struct log *log, struct frame *frame)
{
	uint64_t synced = UINT64_MAX; /* up to where, when the first transaction of this row ended */
	struct sum before = frame->said;
	for (uint64_t begins = log->at; read_frame(log, frame); begins = log->at) {
		if (!continues(log, frame, before))
			synced = UINT64_MAX;
		else if (begins >= synced)
			return true;
		else if (frame->ends && synced == UINT64_MAX)
			synced = (log->at + SECTOR_SIZE - 1) / SECTOR_SIZE * SECTOR_SIZE;
		before = frame->said;
	}
	return false;
}

static uint64_t file_size(FILE *file)
{
	off_t size = fseeko(file, 0, SEEK_END) == 0 ? ftello(file) : -1;
	return size < 0 ? UINT64_MAX : (uint64_t)size;
}

static bool read_at(FILE *file, uint64_t offset, uint8_t *out, size_t size)
{
	return fseeko(file, (off_t)offset, SEEK_SET) == 0 && fread(out, 1, size, file) == size;
}

/*
 * Compares the last version of each page in the newest round with the database. The first frame shares a sector
 * with the header, so the second one names the round: SQLite's padding gives every transaction at least two.
 */
static bool database_has_round(struct log *log, FILE *database, uint64_t pages, bool *compared)
{
	uint8_t frame[FRAME_HEADER_SIZE + PAGE_SIZE_MAX], page[PAGE_SIZE_MAX];
	size_t size = FRAME_HEADER_SIZE + log->page_size;
	bool inside = false;
	if (!read_at(log->file, HEADER_SIZE + size + 8, log->salts, sizeof log->salts))
		return false;
	for (uint64_t n = (file_size(log->file) - HEADER_SIZE) / size; n >= 2; n--) {
		if (!read_at(log->file, HEADER_SIZE + (n - 1) * size, frame, size))
			return false;
		if (memcmp(frame + 8, log->salts, sizeof log->salts) != 0) {
			/* A gap in the round, or a later round (each adds one to the first salt), is other damage. */
			if (inside || big_endian(frame + 8) == big_endian(log->salts) + 1)
				return false;
			continue;
		}
		uint64_t number = big_endian(frame);
		if (number == 0 || number > pages || (!inside && big_endian(frame + 4) != pages))
			return false;
		if (!compared[number] && (!read_at(database, (number - 1) * log->page_size, page, log->page_size) ||
		                          memcmp(page, frame + FRAME_HEADER_SIZE, log->page_size) != 0))
			return false;
		compared[number] = inside = true;
	}
	return inside;
}

/* Was a log with an unreadable header completely checkpointed? The database's header has the page size too. */
static bool checkpointed(struct log *log, const char *database_path)
{
	uint8_t field[2];
	FILE *database = fopen(database_path, "re");
	if (database == NULL)
		return false;
	log->page_size = read_at(database, 16, field, sizeof field) ? (uint32_t)field[0] << 8 | field[1] : 0;
	uint64_t pages = log->page_size < SECTOR_SIZE ? 0 : file_size(database) / log->page_size;
	bool *compared = pages == 0 ? NULL : calloc(pages + 1, sizeof *compared);
	bool complete = compared != NULL && database_has_round(log, database, pages, compared);
	free(compared);
	fclose(database);
	return complete;
}

static bool check(struct log *log, const char *database_path)
{
	struct frame frame;
	struct sum sum;
	if (!read_header(log, &sum)) {
		/* It is synced before the first frame is written, so only a checkpointed round can follow a torn one. */
		return file_size(log->file) <= HEADER_SIZE || checkpointed(log, database_path);
	}
	while (read_frame(log, &frame)) {
		if (!continues(log, &frame, sum))
			return !synced_beyond(log, &frame);
		sum = frame.said;
	}
	return true;
}

bool store_wal_whole(const char *path, const char *database_path)
{
	struct log log = {.file = fopen(path, "re")};
	if (log.file == NULL)
		return true;
	bool whole = check(&log, database_path);
	fclose(log.file);
	return whole;
}
