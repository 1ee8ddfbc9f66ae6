#include "node/hand/virt/state/state_slots.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "proto/crypto/checksum.h"

#define HASH_SIZE SHA256_TEXT_SIZE
#define TEXT_MAX (STATE_SLOT_SIZE - HASH_SIZE - 1)
#define PIECE (128 << 10)

static char slot[STATE_SLOT_SIZE];
static char *const text = slot + HASH_SIZE;

static json_int_t sequence_of(const json_t *record)
{
	return json_integer_value(json_object_get(record, "sequence"));
}

static bool load(int fd, off_t start)
{
	for (off_t at = 0; at < STATE_SLOT_SIZE; at += PIECE) {
		errno = ENOSPC; /* a short read sets none */
		if (pread(fd, slot + at, PIECE, start + at) != PIECE)
			return false;
		if (memchr(text + at, '\0', PIECE - HASH_SIZE) != NULL)
			break;
	}
	return true;
}

static json_t *parse(const char *uuid)
{
	char hash[HASH_SIZE];
	size_t size = strnlen(text, TEXT_MAX);
	sha256_text(text, size, hash);
	json_t *record =
	    memcmp(hash, slot, sizeof hash) == 0 ? json_loadb(text, size, 0, NULL) : NULL;
	const char *owner = json_string_value(json_object_get(record, "uuid"));
	if (owner != NULL && strcmp(owner, uuid) == 0 && sequence_of(record) < INT64_MAX)
		return record;
	json_decref(record);
	return NULL;
}

int state_slots_read(int fd, const char *uuid, json_t **out)
{
	json_t *newest = NULL;
	for (off_t i = 0; i < 2; i++) {
		if (!load(fd, i * STATE_SLOT_SIZE)) {
			int error = errno;
			json_decref(newest);
			return error;
		}
		json_t *record = parse(uuid);
		bool newer = sequence_of(record) > sequence_of(newest);
		json_decref(newer ? newest : record);
		newest = newer ? record : newest;
	}
	*out = newest;
	return 0;
}

int state_slots_write(int fd, const char *uuid, json_t *record)
{
	json_int_t sequence = sequence_of(record) + 1;
	if (json_object_set_new(record, "sequence", json_integer(sequence)) != 0 ||
	    json_object_set_new(record, "uuid", json_string(uuid)) != 0)
		return ENOMEM;
	size_t size = json_dumpb(record, text, TEXT_MAX, JSON_COMPACT);
	if (size == 0 || size > TEXT_MAX)
		return EFBIG;
	text[size] = '\0';
	sha256_text(text, size, slot);
	size += HASH_SIZE + 1;
	errno = ENOSPC;
	bool written = pwrite(fd, slot, size, sequence % 2 * STATE_SLOT_SIZE) == (ssize_t)size;
	return written && fsync(fd) == 0 ? 0 : errno;
}
