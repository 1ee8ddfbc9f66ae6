#include "node/store/host_identity.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "proto/crypto/seal.h"

#define ID_DIGITS 32
#define DMI_UUID "/sys/class/dmi/id/product_uuid"
#define DMI_UUID_COPY                                                                              \
	"/run/essaim/product_uuid" /* Only root can read the original; see essaimd.service. */

/* A hash of the file's 128-bit identifier. 0 if there is none, or only a placeholder of equal
 * digits. */
static uint64_t read_id(const char *path)
{
	char line[2 * ID_DIGITS] = "";
	char digits[sizeof line] = "";
	size_t count = 0;
	FILE *in = fopen(path, "re");
	if (in == NULL)
		return 0;
	bool read = fgets(line, sizeof line, in) != NULL;
	(void)fclose(in);
	for (const char *c = line; read && *c != '\0'; c++) {
		if (isxdigit((unsigned char)*c))
			digits[count++] = (char)tolower((unsigned char)*c);
	}
	if (count != ID_DIGITS || memcmp(digits, digits + 1, count - 1) == 0)
		return 0;
	struct hash hash;
	uint64_t id = 0;
	hash_bytes(SEAL_REAL, (const uint8_t *)digits, count, &hash);
	for (size_t i = 0; i < sizeof id; i++)
		id = id << 8 | hash.bytes[i];
	return id | 1;
}

struct host_identity host_identity_read(void)
{
	uint64_t hardware = read_id(DMI_UUID);
	return (struct host_identity){.hardware = hardware != 0 ? hardware : read_id(DMI_UUID_COPY),
	                              .system = read_id("/etc/machine-id"),
	                              .boot = read_id("/proc/sys/kernel/random/boot_id")};
}
