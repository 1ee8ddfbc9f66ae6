#include "node/hand/virt/addresses.h"

#include <arpa/inet.h>
#include <net/if_arp.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/hand/virt/edit/edit.h"

#define GUEST_ADDRESSES_MAX 16 /* of one guest, whose agent may claim any number */
#define AGENT_WORKERS 4 /* An agent that hangs occupies one, and one of libvirtd's threads. */
#define AGENT_PATIENCE_MS 700
#define MESSAGE_MAX 2048

static bool is_reachable(const char *address)
{
	struct in6_addr six;
	struct in_addr four;
	if (inet_pton(AF_INET, address, &four) == 1)
		return ntohl(four.s_addr) >> 24 != 127 && ntohl(four.s_addr) >> 16 != 0xa9fe;
	return inet_pton(AF_INET6, address, &six) == 1 && !IN6_IS_ADDR_LOOPBACK(&six) &&
	       !IN6_IS_ADDR_LINKLOCAL(&six);
}

/* The addresses of the machine's own cards come before those of bridges inside the guest. */
static json_t *ask(virDomainPtr domain, const char *xml, unsigned source)
{
	virDomainInterfacePtr *cards = NULL;
	json_t *lists[2] = {json_array(), json_array()};
	int count = virDomainInterfaceAddresses(domain, &cards, source, 0);
	for (int i = 0; i < count; i++) {
		const char *mac = cards[i]->hwaddr;
		bool own = mac != NULL && strlen(mac) == 17 && strcasestr(xml, mac) != NULL;
		for (unsigned k = 0; k < cards[i]->naddrs; k++) {
			if (is_reachable(cards[i]->addrs[k].addr))
				json_array_append_new(lists[!own],
				                      json_string(cards[i]->addrs[k].addr));
		}
		virDomainInterfaceFree(cards[i]);
	}
	free(cards);
	json_array_extend(lists[0], lists[1]);
	json_decref(lists[1]);
	while (json_array_size(lists[0]) > GUEST_ADDRESSES_MAX)
		json_array_remove(lists[0], GUEST_ADDRESSES_MAX);
	return lists[0];
}

/* ---- agents: each worker is a process, so that one that hangs can be killed ---- */

/* Sends [UUID, ADDRESSES] for every AGENT_WORKERSth of the [UUID, XML] in `guests`. */
[[noreturn]] static void ask_agents(const char *uri, const json_t *guests, size_t first, int fd)
{
	char text[MESSAGE_MAX];
	virConnectPtr libvirt = virConnectOpen(uri);
	for (size_t i = first; libvirt != NULL && i < json_array_size(guests); i += AGENT_WORKERS) {
		const json_t *guest = json_array_get(guests, i);
		const char *uuid = json_string_value(json_array_get(guest, 0));
		virDomainPtr domain = virDomainLookupByUUIDString(libvirt, uuid);
		if (domain == NULL)
			continue;
		json_t *message = json_pack("[s, o]", uuid,
		                            ask(domain, json_string_value(json_array_get(guest, 1)),
		                                VIR_DOMAIN_INTERFACE_ADDRESSES_SRC_AGENT));
		size_t size = json_dumpb(message, text, sizeof text, JSON_COMPACT);
		if (size <= sizeof text)
			send(fd, text, size, MSG_NOSIGNAL);
	}
	_exit(0);
}

static void take_answers(int fd, json_t *answer)
{
	char text[MESSAGE_MAX];
	struct pollfd workers = {.fd = fd, .events = POLLIN};
	for (int64_t until = monotonic_ms() + AGENT_PATIENCE_MS, left = AGENT_PATIENCE_MS;
	     left > 0 && poll(&workers, 1, (int)left) > 0; left = until - monotonic_ms()) {
		ssize_t size = recv(fd, text, sizeof text, 0);
		if (size <= 0)
			return;
		json_t *message = json_loadb(text, (size_t)size, 0, NULL);
		if (json_array_size(json_array_get(message, 1)) > 0)
			json_object_set(
			    json_object_get(answer, json_string_value(json_array_get(message, 0))),
			    "addresses", json_array_get(message, 1));
		json_decref(message);
	}
}

static void add_from_agents(virConnectPtr libvirt, const json_t *guests, json_t *answer)
{
	pid_t workers[AGENT_WORKERS] = {0};
	int pair[2];
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0)
		return;
	char *uri = virConnectGetURI(libvirt);
	for (size_t i = 0; uri != NULL && i < AGENT_WORKERS && i < json_array_size(guests); i++) {
		workers[i] = fork();
		if (workers[i] == 0)
			ask_agents(uri, guests, i, pair[1]);
	}
	free(uri);
	close(pair[1]);
	take_answers(pair[0], answer);
	close(pair[0]);
	for (size_t i = 0; i < AGENT_WORKERS; i++) {
		if (workers[i] > 0 && kill(workers[i], SIGKILL) == 0)
			waitpid(workers[i], NULL, 0);
	}
}

/*
 * The host's ARP table as pairs of a MAC, written as in a definition, and an address. libvirt would
 * read it again for each guest, and version 9 fails to read that of newer kernels.
 */
static json_t *read_neighbours(void)
{
	char line[256], address[INET_ADDRSTRLEN], flags[8], mac[18];
	json_t *pairs = json_array();
	FILE *table = fopen("/proc/self/net/arp", "re");
	while (table != NULL && fgets(line, sizeof line, table) != NULL) {
		if (sscanf(line, "%15s %*s %7s %17s", address, flags, mac) == 3 &&
		    (strtoul(flags, NULL, 16) & ATF_COM) != 0)
			json_array_append_new(pairs,
			                      json_pack("[s+, s]", "<mac address='", mac, address));
	}
	if (table != NULL)
		fclose(table);
	return pairs;
}

static json_t *ask_host(virDomainPtr domain, const char *xml, const json_t *neighbours)
{
	json_t *found = strstr(xml, "<source network=") != NULL
	                    ? ask(domain, xml, VIR_DOMAIN_INTERFACE_ADDRESSES_SRC_LEASE)
	                    : json_array();
	if (json_array_size(found) > 0)
		return found;
	for (size_t i = 0; i < json_array_size(neighbours); i++) {
		const json_t *pair = json_array_get(neighbours, i);
		json_t *address = json_array_get(pair, 1);
		if (strstr(xml, json_string_value(json_array_get(pair, 0))) != NULL &&
		    is_reachable(json_string_value(address)) &&
		    json_array_size(found) < GUEST_ADDRESSES_MAX)
			json_array_append(found, address);
	}
	return found;
}

void addresses_add(virDomainPtr *running, json_t *answer)
{
	char uuid[VM_UUID_TEXT];
	json_t *with_agent = json_array(), *neighbours = read_neighbours();
	for (virDomainPtr *domain = running; *domain != NULL; domain++) {
		char *xml = virDomainGetUUIDString(*domain, uuid) == 0
		                ? virDomainGetXMLDesc(*domain, 0)
		                : NULL;
		if (xml == NULL)
			continue;
		json_object_set_new(json_object_get(answer, uuid), "addresses",
		                    ask_host(*domain, xml, neighbours));
		if (strstr(xml, "name='org.qemu.guest_agent.0' state='connected'") != NULL)
			json_array_append_new(with_agent, json_pack("[s, s]", uuid, xml));
		free(xml);
	}
	if (json_array_size(with_agent) > 0)
		add_from_agents(virDomainGetConnect(running[0]), with_agent, answer);
	json_decref(with_agent);
	json_decref(neighbours);
}
