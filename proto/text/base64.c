#include "proto/text/base64.h"

#include <sodium.h>

void base64_encode(const uint8_t *in, size_t size, char *out)
{
	sodium_bin2base64(out, BASE64_SIZE(size), in, size, sodium_base64_VARIANT_ORIGINAL);
}

bool base64_decode(const char *text, size_t size, uint8_t *out, size_t capacity, size_t *out_size)
{
	/* libsodium 1.0.18 decodes bytes outside ASCII as digits where char is signed. */
	for (size_t i = 0; i < size; i++)
		if ((unsigned char)text[i] > 127)
			return false;
	size_t used = 0;
	if (size > 0 && sodium_base642bin(out, capacity, text, size, NULL, &used, NULL,
	                                  sodium_base64_VARIANT_ORIGINAL) != 0)
		return false;
	*out_size = used;
	return true;
}
