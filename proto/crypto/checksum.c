#include "proto/crypto/checksum.h"
#include "proto/text/text.h"

#include <sodium.h>

void sha256_text(const void *data, size_t size, char out[SHA256_TEXT_SIZE])
{
	uint8_t sum[crypto_hash_sha256_BYTES];
	crypto_hash_sha256(sum, data, size);
	hex_format(sum, sizeof sum, out);
}

void sha256_text_of_pieces(sha256_piece *next, void *context, char out[SHA256_TEXT_SIZE])
{
	uint8_t sum[crypto_hash_sha256_BYTES];
	crypto_hash_sha256_state state;
	const void *data;
	crypto_hash_sha256_init(&state);
	for (size_t size; (size = next(context, &data)) > 0;)
		crypto_hash_sha256_update(&state, data, size);
	crypto_hash_sha256_final(&state, sum);
	hex_format(sum, sizeof sum, out);
}
