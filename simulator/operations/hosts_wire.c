/*
 * hosts_wire.c: what a host writes down or sends becomes bytes and is read again, as daemons do it: what the
 * codec forgets is forgotten here, too.
 */
#include <assert.h>

#include "proto/codec/codec_registry.h"
#include "simulator/operations/hosts_inside.h"

static _Thread_local _Alignas(16) uint8_t memory[ENGINE_ARENA_SIZE];
static _Thread_local uint8_t bytes[ENGINE_BYTES_MAX];

#define THROUGH(type, value) \
	do { \
		struct arena arena_ = {memory, sizeof(memory), 0}; \
		size_t size_ = type##_encode(value, bytes, sizeof(bytes)); \
		bool read_ = size_ > 0 && type##_decode((struct bytes){bytes, size_}, &arena_, value); \
		assert(read_); \
	} while (0)

void hosts_wire_record(struct journal_record *record)
{
	THROUGH(journal_record, record);
}

void hosts_wire_operation(struct operation_row *row)
{
	THROUGH(operation_row, row);
}

void hosts_wire_message(struct engine_message *message)
{
	THROUGH(engine_message, message);
}
