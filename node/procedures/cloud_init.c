#include "node/procedures/cloud_init.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#include "actions/engine/verb.h"
#include "actions/vm/definition/xml_walk.h"
#include "node/random_bytes.h"
#include "proto/text/ip_network.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

#define SEED_SIZE "4M" /* one extent of LVM, so that a live copy keeps its size */
#define USER_DATA_MAX 16384
#define KEYS_MAX 8192
#define HOSTNAME_MAX 63
#define MAC_SIZE 18
#define SCOPE "%eth0"
#define DUAL_STACK_LEVEL 7 /* An older host would give a container only its first address. */
#define REFUSE(text) procedure_refuse(p, ERROR_INVALID_REQUEST, text, NULL)

bool cloud_init_wanted(const json_t *args)
{
	return json_member(args, "user_data") != NULL || json_member(args, "ssh_keys") != NULL ||
	       json_member(args, "ip") != NULL || json_member(args, "gateway") != NULL ||
	       json_member(args, "dns") != NULL;
}

static int family_of(const char *address)
{
	return strchr(address, ':') != NULL ? AF_INET6 : AF_INET;
}

/* The lines of an authorized_keys file without its comments. */
static json_t *keys_of(const json_t *args)
{
	json_t *keys = json_array();
	for (const char *at = json_text(args, "ssh_keys"); *at != '\0'; at += strcspn(at, "\r\n")) {
		at += strspn(at, " \t\r\n");
		if (*at != '\0' && *at != '#')
			json_array_append_new(keys, json_stringn(at, strcspn(at, "\r\n")));
	}
	return keys;
}

/* All addresses belong to eth0, so that scope is dropped. */
static json_t *addresses_of(const json_t *args, const char *key)
{
	json_t *addresses = json_array();
	const char *rest = json_text(args, key);
	for (struct bytes item; list_next(&rest, &item);) {
		if (item.size > strlen(SCOPE) &&
		    memcmp(item.data + item.size - strlen(SCOPE), SCOPE, strlen(SCOPE)) == 0)
			item.size -= strlen(SCOPE);
		json_array_append_new(addresses, json_stringn((const char *)item.data, item.size));
	}
	return addresses;
}

static size_t count_of(const json_t *args, const char *key)
{
	json_t *addresses = addresses_of(args, key);
	size_t count = json_array_size(addresses);
	json_decref(addresses);
	return count;
}

/* A new reference, or NULL. */
static json_t *address_in(const json_t *args, const char *key, int family)
{
	json_t *addresses = addresses_of(args, key), *found = NULL;
	for (size_t i = 0; found == NULL && i < json_array_size(addresses); i++) {
		if (family_of(json_string_value(json_array_get(addresses, i))) == family)
			found = json_incref(json_array_get(addresses, i));
	}
	json_decref(addresses);
	return found;
}

/* [{"ip", "gateway"}], with at most one for each IP version. */
static json_t *subnets_of(const json_t *args)
{
	static const int families[] = {AF_INET, AF_INET6};
	json_t *subnets = json_array();
	for (size_t i = 0; i < sizeof families / sizeof families[0]; i++) {
		json_t *ip = address_in(args, "ip", families[i]);
		if (ip != NULL)
			json_array_append_new(subnets,
			                      json_pack("{s:o, s:o*}", "ip", ip, "gateway",
			                                address_in(args, "gateway", families[i])));
	}
	return subnets;
}

/* Does each address of that option have a subnet to itself? */
static bool all_are_used(const json_t *args, const char *key)
{
	json_t *subnets = subnets_of(args);
	size_t used = 0;
	for (size_t i = 0; i < json_array_size(subnets); i++)
		used += json_member(json_array_get(subnets, i), key) != NULL;
	json_decref(subnets);
	return used == count_of(args, key);
}

static bool is_public_key(const char *line)
{
	return strstr(line, " AAAA") != NULL &&
	       (strstr(line, "ssh-") != NULL || strstr(line, "ecdsa-") != NULL);
}

static bool is_address(const char *text)
{
	struct in6_addr address;
	return inet_pton(family_of(text), text, &address) == 1;
}

static bool has_prefix_length(const char *text)
{
	struct ip_network network;
	return strchr(text, '/') != NULL && ip_network_parse(text, &network);
}

/* Takes the list. */
static bool has_only(json_t *list, bool (*is_valid)(const char *text))
{
	bool valid = json_array_size(list) > 0;
	for (size_t i = 0; i < json_array_size(list); i++)
		valid = valid && is_valid(json_string_value(json_array_get(list, i)));
	json_decref(list);
	return valid;
}

static int check_network(struct procedure *p)
{
	bool gateway = json_member(p->args, "gateway") != NULL,
	     dns = json_member(p->args, "dns") != NULL;
	if (json_member(p->args, "ip") == NULL)
		return gateway || dns ? REFUSE("--gateway and --dns need --ip") : CODE_DONE;
	if (!has_only(addresses_of(p->args, "ip"), has_prefix_length))
		return REFUSE(
		    "--ip takes an address with its prefix length, such as 192.0.2.10/24");
	if (!all_are_used(p->args, "ip"))
		return REFUSE("--ip takes at most one IPv4 and one IPv6 address");
	if (gateway && (!has_only(addresses_of(p->args, "gateway"), is_address) ||
	                !all_are_used(p->args, "gateway")))
		return REFUSE(
		    "--gateway takes one address for each family of --ip, such as 192.0.2.1");
	if (count_of(p->args, "ip") > 1 && p->level < DUAL_STACK_LEVEL)
		return REFUSE(
		    "--ip takes only one address until every member runs this version of essaim");
	return !dns || has_only(addresses_of(p->args, "dns"), is_address)
	           ? CODE_DONE
	           : REFUSE("--dns takes IP addresses, with commas between them and no scope other "
	                    "than " SCOPE);
}

int cloud_init_check(struct procedure *p)
{
	const char *data = json_text(p->args, "user_data"), *keys = json_text(p->args, "ssh_keys");
	data += strspn(data, " \t\r\n");
	if (strlen(json_text(p->args, "user_data")) > USER_DATA_MAX || strlen(keys) > KEYS_MAX)
		return procedure_refuse(p, ERROR_TOO_LARGE,
		                        "--cloud-init takes at most 16 KiB, and the ssh keys 8 KiB",
		                        NULL);
	if (data[0] != '\0' && data[0] != '#' && strcasestr(data, "content-type:") == NULL)
		return REFUSE(
		    "cloud-init would ignore this file: its first line must be #cloud-config, "
		    "or #! for a script");
	if (strstr(keys, "PRIVATE KEY") != NULL)
		return REFUSE("--ssh-key was given a private key: give the file that ends in .pub");
	if (json_member(p->args, "ssh_keys") != NULL && !has_only(keys_of(p->args), is_public_key))
		return REFUSE("--ssh-key takes a file of OpenSSH public keys, one on each line");
	return check_network(p);
}

static void find_mac(void *context, const char *path, const char *attribute, const char *value)
{
	char *mac = context;
	if (mac[0] == '\0' && attribute != NULL && strcmp(attribute, "address") == 0 &&
	    strcmp(path, "domain/devices/interface/mac") == 0)
		say(mac, MAC_SIZE, "%s", value);
}

/*
 * Debian 12's cloud-init does not tell netplan that a gateway outside the subnet is on the link. A
 * route to it through the unspecified address does. NULL: none is needed.
 */
static json_t *routes_to(const char *gateway, const char *ip)
{
	char text[IP_NETWORK_TEXT_MAX + 1];
	struct ip_network subnet, host;
	bool v6 = family_of(ip) == AF_INET6;
	say(text, sizeof text, "%s/%s", gateway, v6 ? "128" : "32");
	if (strncasecmp(gateway, "fe80:", strlen("fe80:")) == 0 || !ip_network_parse(text, &host) ||
	    !ip_network_parse(ip, &subnet) || ip_network_contains(&subnet, &host.address))
		return NULL;
	return json_pack("[{s:s, s:s}]", "network", text, "gateway", v6 ? "::" : "0.0.0.0");
}

static json_t *network_config(const json_t *args, const char *mac)
{
	json_t *given = subnets_of(args), *subnets = json_array();
	for (size_t i = 0; i < json_array_size(given); i++) {
		const json_t *one = json_array_get(given, i);
		const char *ip = json_text(one, "ip");
		json_array_append_new(
		    subnets, json_pack("{s:s, s:s, s:O*, s:o*}", "type",
		                       family_of(ip) == AF_INET6 ? "static6" : "static", "address",
		                       ip, "gateway", json_member(one, "gateway"), "routes",
		                       routes_to(json_text(one, "gateway"), ip)));
	}
	json_decref(given);
	if (json_member(args, "dns") != NULL)
		json_object_set_new(json_array_get(subnets, 0), "dns_nameservers",
		                    addresses_of(args, "dns"));
	return json_pack("{s:i, s:[{s:s, s:s, s:s, s:o}]}", "version", 1, "config", "type",
	                 "physical", "name", "eth0", "mac_address", mac, "subnets", subnets);
}

static json_t *host_name(const char *name)
{
	char hostname[HOSTNAME_MAX + 1];
	say(hostname, sizeof hostname, "%s", name);
	for (char *at = hostname; (at = strpbrk(at, "_+")) != NULL;)
		*at = '-';
	return json_string(hostname);
}

/* cloud-init sets up a guest again whenever the instance ID is new to it. */
static json_t *meta_data(const json_t *args, const char *name)
{
	return json_pack("{s:o, s:o, s:o}", "instance-id",
	                 json_sprintf("essaim-%016llx", (unsigned long long)random_number()),
	                 "local-hostname", host_name(name), "public-keys", keys_of(args));
}

/* Takes `value`. */
static json_t *as_text(json_t *value)
{
	char *text = json_dumps(value, JSON_PRESERVE_ORDER);
	json_t *string = json_string(text);
	free(text);
	json_decref(value);
	return string;
}

int cloud_init_seed(struct procedure *p, const char *name, const char *definition, json_t **out)
{
	char mac[MAC_SIZE] = "";
	const char *data = json_text(p->args, "user_data");
	bool static_address = json_member(p->args, "ip") != NULL;
	xml_walk(text_bytes(definition), find_mac, mac, NULL);
	if (static_address && mac[0] == '\0')
		return REFUSE("--ip needs a network card, and the machine has none");
	json_t *files =
	    json_pack("[[s, o], [s, s]]", "meta-data", as_text(meta_data(p->args, name)),
	              "user-data", data[0] != '\0' ? data : "#cloud-config\n{}\n");
	if (static_address)
		json_array_append_new(files, json_pack("[s, o]", "network-config",
		                                       as_text(network_config(p->args, mac))));
	*out = json_pack("{s:s, s:o}", "size", SEED_SIZE, "definition", as_text(files));
	return CODE_DONE;
}

json_t *container_address(const json_t *args)
{
	json_t *subnets = subnets_of(args), *first = json_array_get(subnets, 0);
	json_t *address =
	    json_pack("{s:b, s:O*, s:O*, s:o, s:O*}", "network", true, "ip",
	              json_object_get(first, "ip"), "gateway", json_object_get(first, "gateway"),
	              "dns", addresses_of(args, "dns"), "second", json_array_get(subnets, 1));
	json_decref(subnets);
	return address;
}

json_t *container_settings(const json_t *args, const char *name, bool network)
{
	json_t *settings = container_address(args);
	json_object_update_new(settings, json_pack("{s:o, s:o, s:b}", "hostname", host_name(name),
	                                           "keys", keys_of(args), "network", network));
	return as_text(settings);
}
