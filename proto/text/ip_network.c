#include "proto/text/ip_network.h"

#include <string.h>

#include "proto/text/text.h"

bool ip_network_parse(const char *text, struct ip_network *out)
{
	char address[IP_NETWORK_TEXT_MAX + 1] = "";
	struct error ignored;
	size_t length = strspn(text, "0123456789abcdefABCDEF.:");
	if (strlen(text) > IP_NETWORK_TEXT_MAX || text[length] != '/')
		return false;
	memcpy(address, text, length);
	const char *prefix = text + length + 1;
	size_t digits = strspn(prefix, "0123456789");
	if (digits == 0 || digits > 3 || prefix[digits] != '\0' ||
	    address_parse(address, &out->address, &ignored) < 0)
		return false;
	for (out->prefix = 0; *prefix != '\0'; prefix++)
		out->prefix = out->prefix * 10 + (uint32_t)(*prefix - '0');
	if (out->address.family == 4)
		return out->prefix <= 32 && strchr(address, ':') == NULL;
	return out->prefix <= 128;
}

bool ip_network_contains(const struct ip_network *network, const struct address *address)
{
	for (uint32_t bit = 0; bit < network->prefix; bit++) {
		if ((network->address.ip[bit / 8] ^ address->ip[bit / 8]) & (0x80 >> bit % 8))
			return false;
	}
	return network->address.family == address->family;
}
