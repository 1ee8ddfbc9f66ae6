/*
 * survey.c: finds what a new resource can use on this host: an address, a minor and a port.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <glob.h>
#include <ifaddrs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "actions/drbd/drbd_build.h"
#include "actions/storage/disk_list.h"
#include "node/hand/drbd/copies.h"
#include "proto/text/text.h"

static struct address address_of(const struct sockaddr *in)
{
	struct address out = {0};
	if (in != NULL && in->sa_family == AF_INET) {
		out.family = 4;
		memcpy(out.ip, &((const struct sockaddr_in *)in)->sin_addr, 4);
	} else if (in != NULL && in->sa_family == AF_INET6) {
		const struct in6_addr *ip = &((const struct sockaddr_in6 *)in)->sin6_addr;
		out.family = IN6_IS_ADDR_LINKLOCAL(ip) ? 0 : 6;
		memcpy(out.ip, ip, 16);
	}
	return out;
}

static void print_address(const char *network)
{
	char text[INET6_ADDRSTRLEN] = "";
	struct ip_network wanted;
	struct ifaddrs *all;
	if (!ip_network_parse(network, &wanted))
		refuse("'%.80s' is not a network", network);
	if (getifaddrs(&all) != 0)
		refuse("cannot list the host's addresses: %s", strerror(errno));
	for (const struct ifaddrs *one = all; one != NULL && text[0] == '\0'; one = one->ifa_next) {
		struct address address = address_of(one->ifa_addr);
		if (ip_network_contains(&wanted, &address))
			inet_ntop(address.family == 4 ? AF_INET : AF_INET6, address.ip, text,
			          sizeof text);
	}
	freeifaddrs(all);
	if (text[0] == '\0')
		refuse("no interface has an address in the replication network %s: ip address",
		       network);
	printf("address=%s\n", text);
}

bool host_has_address(const char *address)
{
	struct address wanted = {.family = strchr(address, ':') != NULL ? 6 : 4};
	struct ifaddrs *all;
	bool found = false;
	if (inet_pton(wanted.family == 4 ? AF_INET : AF_INET6, address, wanted.ip) != 1)
		refuse("'%s' is not an address", address);
	if (getifaddrs(&all) != 0)
		refuse("cannot list the host's addresses: %s", strerror(errno));
	for (const struct ifaddrs *one = all; one != NULL; one = one->ifa_next) {
		struct address own = address_of(one->ifa_addr);
		found |= one->ifa_addr != NULL && (own.family == 4) == (wanted.family == 4) &&
		         memcmp(own.ip, wanted.ip, sizeof own.ip) == 0;
	}
	freeifaddrs(all);
	return found;
}

/* ---- minors and ports ---- */

struct usage {
	uint32_t first_minor, first_port;
	const char *name; /* a resource name to look for, or NULL */
	struct drbd_slots minors, ports;
	bool name_taken;
};

static void add_sockets(struct usage *usage, const char *table)
{
	char line[256], port[8], state[4];
	FILE *in = fopen(table, "re");
	if (in == NULL && errno == ENOENT) /* IPv6 is disabled */
		return;
	if (in == NULL)
		refuse("cannot read %s: %s", table, strerror(errno));
	while (fgets(line, sizeof line, in) != NULL) {
		/* State 06 is TIME_WAIT, which does not keep DRBD from listening. */
		if (sscanf(line, "%*s %*[0-9A-F]:%4s %*s %2s", port, state) == 2 &&
		    strcmp(state, "06") != 0)
			drbd_slots_take(&usage->ports, strtoull(port, NULL, 16), usage->first_port);
	}
	fclose(in);
}

static void add_devices(struct usage *usage)
{
	static const char pattern[] = "/sys/block/drbd*";
	glob_t devices;
	if (glob(pattern, GLOB_NOSORT, NULL, &devices) != 0)
		return;
	for (size_t i = 0; i < devices.gl_pathc; i++)
		drbd_slots_take(&usage->minors,
		                strtoull(devices.gl_pathv[i] + strlen(pattern) - 1, NULL, 10),
		                usage->first_minor);
	globfree(&devices);
}

static void add_attributes(const char *xml, const char *attribute, struct drbd_slots *slots,
                           uint32_t first)
{
	for (const char *at = xml; (at = strstr(at, attribute)) != NULL; at++)
		drbd_slots_take(slots, strtoull(at + strlen(attribute), NULL, 10), first);
}

/* A resource that is down still owns its name, minor and port. */
static void add_configuration(struct usage *usage)
{
	char element[DRBD_NAME_MAX + 32];
	bool succeeded;
	/* Without -d, one address that this host lacks would count as an error. */
	const char *xml = run_try(WORDS("drbdadm", "-d", "dump-xml"), &succeeded);
	if (!succeeded && strstr(xml, "resources defined") == NULL)
		refuse("the DRBD configuration has an error: drbdadm dump");
	add_attributes(xml, " minor=\"", &usage->minors, usage->first_minor);
	add_attributes(xml, " port=\"", &usage->ports, usage->first_port);
	say(element, sizeof element, "<resource name=\"%s\"",
	    usage->name != NULL ? usage->name : "");
	usage->name_taken = strstr(xml, element) != NULL;
}

static void find_usage(struct usage *usage)
{
	add_sockets(usage, "/proc/net/tcp");
	add_sockets(usage, "/proc/net/tcp6");
	add_devices(usage);
	add_configuration(usage);
}

void refuse_conflicts(const struct resource *resource)
{
	const struct drbd_row *row = &resource->row;
	struct usage usage = {
	    .first_minor = row->minor, .first_port = row->port, .name = row->name};
	if (resource_file_is_ours(resource))
		return;
	find_usage(&usage);
	if (usage.name_taken || (row->kind == DRBD_CLASSIC && resource_state(row->name).exists))
		refuse("another DRBD resource is called '%s': drbdadm dump %s", row->name,
		       row->name);
	if (drbd_slot_is_taken(&usage.minors, 0))
		refuse("another DRBD resource has the minor %u: drbdadm dump", row->minor);
	if (drbd_slot_is_taken(&usage.ports, 0))
		refuse("TCP port %u is in use: ss -tanp sport = %u", row->port, row->port);
}

static void print_slots(uint32_t first_port)
{
	struct usage usage = {.first_minor = DRBD_FIRST_MINOR, .first_port = first_port};
	char text[2 * sizeof usage.ports.taken + 1];
	find_usage(&usage);
	for (size_t i = 0; i < sizeof usage.ports.taken; i++)
		usage.ports.taken[i] |= usage.minors.taken[i];
	hex_format(usage.ports.taken, sizeof usage.ports.taken, text);
	printf("slots=%s\n", text);
}

/* ---- the word ---- */

static void print_new_secret(void)
{
	uint8_t secret[DRBD_SECRET_MAX / 2];
	char text[DRBD_SECRET_MAX + 1];
	if (getentropy(secret, sizeof secret) != 0)
		refuse("cannot get random bytes: %s", strerror(errno));
	hex_format(secret, sizeof secret, text);
	printf("secret=%s\n", text);
}

static void print_zeroing(const char *pool)
{
	if (source_is_zvol(pool)) {
		zvol_require_pool(pool);
		puts("zeroed=yes");
		return;
	}
	const char *report = run(
	    WORDS("lvm", "lvs", "--noheadings", "--nameprefixes", "--binary", "-o", "zero", pool));
	printf("zeroed=%s\n", strstr(report, "LVM2_ZERO='1'") != NULL ? "yes" : "no");
}

int survey(const struct resource *none, char **arguments)
{
	module_version();
	print_address(arguments[0]);
	print_slots((uint32_t)number_argument(arguments[1]));
	if (arguments[2] != NULL)
		print_zeroing(arguments[2]);
	print_new_secret();
	return DRBD_EXIT_DONE;
}
