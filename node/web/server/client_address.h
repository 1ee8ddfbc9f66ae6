/*
 * client_address.h: the address that limits and logs attribute a request to. IPv4 addresses are
 * held as mapped IPv6 addresses.
 */
#ifndef ESSAIM_CLIENT_ADDRESS_H
#define ESSAIM_CLIENT_ADDRESS_H

#include <netinet/in.h>

#include "node/control/forwarding.h"

#define TRUSTED_PROXIES_MAX 32

struct trusted_proxies {
	size_t count;
	struct proxy_network {
		struct in6_addr address;
		unsigned bits;
	} networks[TRUSTED_PROXIES_MAX];
};

/* `list` has addresses or ADDRESS/BITS, with commas between them. */
bool trusted_proxies_add(struct trusted_proxies *proxies, const char *list);
bool is_trusted_proxy(const struct trusted_proxies *proxies, const struct in6_addr *address);

struct in6_addr mapped_address(struct in_addr v4);
/*
 * Follows X-Forwarded-For from its end for as long as a trusted proxy has written the entry. Gives
 * the network /64 of an IPv6 address, because one host can use all of it.
 */
void client_address(const struct trusted_proxies *proxies, struct in6_addr peer,
                    const char *forwarded_for, char out[FORWARDED_ADDRESS_SIZE]);

#endif
