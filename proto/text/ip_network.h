/*
 * ip_network.h: a range of IP addresses in CIDR notation.
 */
#ifndef ESSAIM_IP_NETWORK_H
#define ESSAIM_IP_NETWORK_H

#include "proto/words.h"

#define IP_NETWORK_TEXT_MAX 63

struct ip_network {
	struct address address;
	uint32_t prefix; /* bits */
};

/* "10.0.1.0/24" or "fd00:1::/64". Host bits may be set, as `ip address` prints them. */
bool ip_network_parse(const char *text, struct ip_network *out);
bool ip_network_contains(const struct ip_network *network, const struct address *address);

#endif
