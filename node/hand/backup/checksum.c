/*
 * checksum.c: the checksums in a manifest.
 */
#include <string.h>

#include "node/hand/backup/backup.h"

XXH3_state_t *checksum_new(void)
{
	XXH3_state_t *state = XXH3_createState();
	if (XXH3_128bits_reset(state) != XXH_OK)
		fail("out of memory");
	return state;
}

static void hash_text(XXH128_hash_t hash, char out[CHECKSUM_SIZE])
{
	say(out, CHECKSUM_SIZE, "%016llx%016llx", (unsigned long long)hash.high64,
	    (unsigned long long)hash.low64);
}

void checksum_text(const XXH3_state_t *state, char out[CHECKSUM_SIZE])
{
	hash_text(XXH3_128bits_digest(state), out);
}

void checksum_add_piece(XXH3_state_t *list, const char *target, unsigned long long number,
                        XXH128_hash_t hash)
{
	char text[CHECKSUM_SIZE], line[CHECKSUM_SIZE + VM_TARGET_MAX + 64];
	hash_text(hash, text);
	say(line, sizeof line, "%s  %s/" GROUP_NAME "/" PIECE_NAME "\n", text, target,
	    number / PIECES_IN_GROUP, number);
	XXH3_128bits_update(list, line, strlen(line));
}
