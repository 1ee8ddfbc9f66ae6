#include "node/hand/copy/nbd_filter.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* From the specification of the NBD protocol. */
#define OPTION_MAGIC 0x49484156 /* the first half of "IHAVEOPT" */
#define REQUEST_MAGIC 0x25609513
#define EXTENDED_MAGIC 0x21e41c71
#define PAYLOAD_MAX ((size_t)32 << 20)
enum { WORD_SIZE = 4, OPTION_SIZE = 16, REQUEST_SIZE = 28, EXTENDED_SIZE = 32 };
enum { OPTION_AT = 8, OPTION_LENGTH_AT = 12 };
enum { FLAGS_AT = 4, TYPE_AT = 6, OFFSET_AT = 16, LENGTH_AT = 24 };
enum { OPTION_EXPORT_NAME = 1, OPTION_GO = 7 };
enum { COMMAND_WRITE = 1, COMMAND_TRIM = 4, COMMAND_WRITE_ZEROES = 6 };
enum { FLAG_FUA = 1, FLAG_PAYLOAD = 32 };

#define BLOCK_BYTES ((uint64_t)64 * 1024) /* for each bit; the mirror's usual granularity */
#define SECTOR_BYTES 512

static uint64_t number_at(const uint8_t *at, size_t size)
{
	uint64_t number = 0;
	for (size_t i = 0; i < size; i++)
		number = number << 8 | at[i];
	return number;
}

static void put_number(uint8_t *at, size_t size, uint64_t number)
{
	for (size_t i = size; i > 0; i--, number >>= 8)
		at[i - 1] = (uint8_t)number;
}

/* ---- the handshake ---- */

static void choose_export(struct nbd_filter *f, const uint8_t *name, uint64_t size)
{
	free(f->written);
	f->written = NULL;
	f->chosen = NULL;
	for (struct nbd_export *e = f->exports; e < f->exports + f->export_count; e++) {
		if (strlen(e->name) != size || memcmp(e->name, name, size) != 0)
			continue;
		e->connections++;
		f->written = calloc(e->size_bytes / BLOCK_BYTES / 8 + 1, 1);
		f->chosen = f->written == NULL ? NULL : e;
		return;
	}
}

static void read_option(struct nbd_filter *f, size_t size)
{
	uint64_t option = number_at(f->buffer + OPTION_AT, WORD_SIZE);
	const uint8_t *data = f->buffer + OPTION_SIZE;
	size -= OPTION_SIZE;
	if (option == OPTION_EXPORT_NAME)
		choose_export(f, data, size);
	if (option == OPTION_GO && size >= WORD_SIZE &&
	    number_at(data, WORD_SIZE) <= size - WORD_SIZE)
		choose_export(f, data + WORD_SIZE, number_at(data, WORD_SIZE));
}

/* ---- requests ---- */

static bool is_written(const struct nbd_filter *f, uint64_t offset)
{
	return f->written[offset / BLOCK_BYTES / 8] >> (offset / BLOCK_BYTES % 8) & 1;
}

static void mark_written(struct nbd_filter *f, uint64_t start, uint64_t end)
{
	for (uint64_t block = start / BLOCK_BYTES; block <= (end - 1) / BLOCK_BYTES; block++)
		f->written[block / 8] |= (uint8_t)(1U << block % 8);
}

static bool all_zeros(const uint8_t *data, size_t size)
{
	return size == 0 || (data[0] == 0 && memcmp(data, data + 1, size - 1) == 0);
}

static size_t replace_request(struct nbd_filter *f, size_t header, unsigned type, uint64_t offset,
                              uint64_t length)
{
	uint64_t flags = number_at(f->buffer + FLAGS_AT, 2);
	put_number(f->buffer + FLAGS_AT, 2, flags & FLAG_FUA);
	put_number(f->buffer + TYPE_AT, 2, type);
	put_number(f->buffer + OFFSET_AT, 8, offset);
	put_number(f->buffer + LENGTH_AT, header - LENGTH_AT, length);
	return header;
}

/* Returns the new size of the message. */
static size_t filter_request(struct nbd_filter *f, size_t header, size_t size)
{
	uint64_t type = number_at(f->buffer + TYPE_AT, 2),
		 start = number_at(f->buffer + OFFSET_AT, 8),
		 length = number_at(f->buffer + LENGTH_AT, header - LENGTH_AT);
	if (f->chosen == NULL || length == 0 ||
	    (type != COMMAND_WRITE && type != COMMAND_WRITE_ZEROES))
		return size;
	f->gave_up = f->chosen->connections > 1 || length > f->chosen->size_bytes ||
	             start > f->chosen->size_bytes - length;
	if (f->gave_up)
		return size;
	uint64_t end = start + length;
	if (!all_zeros(f->buffer + header, size - header)) {
		mark_written(f, start, end);
		return size;
	}
	uint64_t from = start, to = end;
	while (from < end && !is_written(f, from))
		from = (from / BLOCK_BYTES + 1) * BLOCK_BYTES;
	/* The client needs a reply, and discarding an unwritten sector has no effect. */
	if (from >= end)
		return replace_request(f, header, COMMAND_TRIM, start,
		                       length < SECTOR_BYTES ? length : SECTOR_BYTES);
	while (!is_written(f, to - 1))
		to = (to - 1) / BLOCK_BYTES * BLOCK_BYTES;
	return replace_request(f, header, COMMAND_WRITE_ZEROES, from, to - from);
}

/* ---- framing ---- */

static bool read_up_to(struct nbd_filter *f, int fd, size_t wanted, size_t *size)
{
	for (ssize_t got; *size < wanted; *size += (size_t)got) {
		got = read(fd, f->buffer + *size, wanted - *size);
		if (got <= 0)
			return false;
	}
	return true;
}

static size_t header_size(uint64_t magic)
{
	return magic == OPTION_MAGIC     ? OPTION_SIZE
	       : magic == REQUEST_MAGIC  ? REQUEST_SIZE
	       : magic == EXTENDED_MAGIC ? EXTENDED_SIZE
	                                 : 0;
}

static uint64_t payload_size(const uint8_t *message, size_t header)
{
	if (header == OPTION_SIZE)
		return number_at(message + OPTION_LENGTH_AT, WORD_SIZE);
	bool has_payload =
	    number_at(message + TYPE_AT, 2) == COMMAND_WRITE ||
	    (header == EXTENDED_SIZE && (number_at(message + FLAGS_AT, 2) & FLAG_PAYLOAD));
	return has_payload ? number_at(message + LENGTH_AT, header - LENGTH_AT) : 0;
}

/* False: the first `size` bytes in the buffer are not a whole message. */
static bool read_message(struct nbd_filter *f, int fd, size_t *size)
{
	if (!read_up_to(f, fd, WORD_SIZE, size))
		return false;
	if (!f->greeted) { /* The client begins with its flags. */
		f->greeted = true;
		return true;
	}
	size_t header = header_size(number_at(f->buffer, WORD_SIZE));
	if (header == 0 || !read_up_to(f, fd, header, size))
		return false;
	uint64_t payload = payload_size(f->buffer, header);
	if (payload > PAYLOAD_MAX || !read_up_to(f, fd, header + payload, size))
		return false;
	if (header == OPTION_SIZE)
		read_option(f, *size);
	else
		*size = filter_request(f, header, *size);
	return true;
}

struct bytes nbd_filter_read(struct nbd_filter *filter, int fd)
{
	size_t size = 0;
	if (filter->buffer == NULL)
		filter->buffer = malloc(EXTENDED_SIZE + PAYLOAD_MAX);
	if (filter->buffer == NULL)
		return (struct bytes){0};
	if (filter->gave_up) {
		ssize_t got = read(fd, filter->buffer, PAYLOAD_MAX);
		size = got > 0 ? (size_t)got : 0;
	} else if (!read_message(filter, fd, &size)) {
		filter->gave_up = true;
	}
	return (struct bytes){filter->buffer, size};
}

void nbd_filter_free(struct nbd_filter *filter)
{
	free(filter->written);
	free(filter->buffer);
}
