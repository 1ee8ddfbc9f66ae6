/*
 * The listing of a host certificate: any text is refused, or yields two fingerprints that it
 * contains.
 */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/cli/add/host_certificate.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct host_certificate read;
	char *text = strndup(size > 0 ? (const char *)data : "", size);
	if (text != NULL && host_certificate_read(text, "n2", "2030-01-01T00:00:00", &read))
		assert(strstr(text, read.key) != NULL && strstr(text, read.authority) != NULL);
	free(text);
	return 0;
}
