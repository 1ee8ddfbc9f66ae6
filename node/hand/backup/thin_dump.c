#include "node/hand/backup/thin_dump.h"

#include <stdlib.h>
#include <string.h>

#include "proto/text/value.h"

#define UNITS_MAX ((uint64_t)1 << 24) /* 2 MiB of bits; a unit of 1 TiB is then 64 KiB */
#define CHUNKS_MAX ((uint64_t)1 << 62)
#define SECTOR_BYTES 512

static uint64_t number_of(struct thin_dump *dump, const char **attributes, const char *name)
{
	uint64_t number = 0;
	while (*attributes != NULL && strcmp(*attributes, name) != 0)
		attributes += 2;
	if (*attributes == NULL || !decimal_parse(attributes[1], CHUNKS_MAX, &number))
		dump->wrong = true;
	return number;
}

/* A volume that was shrunk still has chunks behind its end. */
static void add_chunks(struct thin_dump *dump, uint64_t first, uint64_t count)
{
	struct allocation *a = &dump->allocation;
	uint64_t per_unit = a->unit_bytes / dump->chunk_bytes;
	dump->found_chunks += count;
	for (uint64_t unit = first / per_unit; unit < a->units && unit * per_unit < first + count;
	     unit++)
		a->bits[unit / 8] |= (uint8_t)(1U << unit % 8);
}

static void on_element(void *context, const char *name, const char **attributes)
{
	struct thin_dump *dump = context;
	bool good = true;
	if (strcmp(name, "range_mapping") == 0) {
		uint64_t first = number_of(dump, attributes, "origin_begin");
		add_chunks(dump, first, number_of(dump, attributes, "length"));
	} else if (strcmp(name, "single_mapping") == 0) {
		add_chunks(dump, number_of(dump, attributes, "origin_block"), 1);
	} else if (strcmp(name, "device") == 0) {
		dump->devices++;
		dump->stated_chunks = number_of(dump, attributes, "mapped_blocks");
		good = number_of(dump, attributes, "dev_id") == dump->id;
	} else if (strcmp(name, "superblock") == 0) {
		good = number_of(dump, attributes, "data_block_size") ==
		       dump->chunk_bytes / SECTOR_BYTES;
	} else {
		good = strcmp(name, "def") == 0 || strcmp(name, "ref") == 0;
	}
	dump->wrong = dump->wrong || !good;
}

void thin_dump_begin(struct thin_dump *dump, uint64_t id, uint64_t size_bytes, uint64_t chunk_bytes)
{
	uint64_t unit_bytes = ((size_bytes - 1) / chunk_bytes / UNITS_MAX + 1) * chunk_bytes;
	uint64_t units = (size_bytes - 1) / unit_bytes + 1;
	*dump = (struct thin_dump){.parser = XML_ParserCreate(NULL),
	                           .allocation = {calloc(units / 8 + 1, 1), unit_bytes, units},
	                           .id = id,
	                           .chunk_bytes = chunk_bytes};
	dump->wrong = dump->parser == NULL || dump->allocation.bits == NULL;
	if (dump->wrong)
		return;
	XML_SetUserData(dump->parser, dump);
	XML_SetStartElementHandler(dump->parser, on_element);
}

static void parse(struct thin_dump *dump, struct bytes piece, bool last)
{
	if (!dump->wrong && XML_Parse(dump->parser, (const char *)piece.data, (int)piece.size,
	                              last) != XML_STATUS_OK)
		dump->wrong = true;
}

void thin_dump_feed(struct thin_dump *dump, struct bytes piece)
{
	parse(dump, piece, false);
}

bool thin_dump_end(struct thin_dump *dump, struct allocation *out)
{
	parse(dump, (struct bytes){NULL, 0}, true);
	XML_ParserFree(dump->parser);
	*out = dump->allocation;
	return !dump->wrong && dump->devices == 1 && dump->found_chunks >= dump->stated_chunks;
}
