#include "node/cli/add/host_certificate.h"

#include <stdio.h>
#include <string.h>

#define LINE_SIZE 512

/* Takes the next line if it begins with `label`, and copies the rest of it. */
static bool take_line(const char **at, const char *label, char out[LINE_SIZE])
{
	const char *line = *at + strspn(*at, " ");
	if (strncmp(line, label, strlen(label)) != 0)
		return false;
	line += strlen(label);
	size_t length = strcspn(line, "\n");
	if (length >= LINE_SIZE || line[length] != '\n')
		return false;
	memcpy(out, line, length);
	out[length] = '\0';
	*at = line + length + 1;
	return true;
}

static bool valid_at(const char *period, const char *now)
{
	char from[20] = "0", to[20] = "A"; /* These sort before and after every date. */
	bool understood =
	    strcmp(period, "forever") == 0 || sscanf(period, "from %19s to %19s", from, to) == 2 ||
	    sscanf(period, "after %19s", from) == 1 || sscanf(period, "before %19s", to) == 1;
	return understood && strcmp(from, now) <= 0 && strcmp(now, to) < 0;
}

/* As in ssh, no principals means every host, and a critical option makes it invalid. */
static bool valid_for(const char *at, const char *host)
{
	char line[LINE_SIZE];
	if (!take_line(&at, "Principals: ", line))
		return false;
	bool named = strcmp(line, "(none)") == 0;
	while (!take_line(&at, "Critical Options: ", line)) {
		if (!take_line(&at, "", line))
			return false;
		named = named || strcmp(line, host) == 0;
	}
	return named && strcmp(line, "(none)") == 0;
}

/*
 * Lines are taken in their order and never searched for: the key ID is free text, which could
 * imitate the line that names the authority.
 */
bool host_certificate_read(const char *listing, const char *host, const char *now,
                           struct host_certificate *out)
{
	char line[LINE_SIZE];
	const char *at = listing;
	if (!take_line(&at, "", line) || !take_line(&at, "Type: ", line) ||
	    strstr(line, " host certificate") == NULL)
		return false;
	if (!take_line(&at, "Public key: ", line) || sscanf(line, "%*s %63s", out->key) != 1)
		return false;
	if (!take_line(&at, "Signing CA: ", line) || sscanf(line, "%*s %63s", out->authority) != 1)
		return false;
	if (strstr(line, "(using ssh-rsa)") != NULL || strstr(line, "(using ssh-dss)") != NULL)
		return false; /* SHA-1 signatures, which ssh refuses too. */
	return take_line(&at, "Key ID: ", line) && take_line(&at, "Serial: ", line) &&
	       take_line(&at, "Valid: ", line) && valid_at(line, now) && valid_for(at, host);
}
