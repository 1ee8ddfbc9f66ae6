/*
 * usage.c: the resource use and the addresses of running containers, from their cgroups and network
 * namespaces. A value that the kernel does not have is left out.
 */
#include <arpa/inet.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/lxc/host_mounts.h"
#include "node/hand/lxc/lxc.h"

#define INTERVAL_US 100000 /* between the two samples of a rate */
#define GUEST_ADDRESSES_MAX 16

static const struct {
	const char *key, *rate_key;
} rates[] = {{"cpu_seconds", "cpus"},
             {"read_bytes", "read_rate"},
             {"written_bytes", "write_rate"},
             {"received_bytes", "receive_rate"},
             {"sent_bytes", "send_rate"}};

/* The sum of the numbers that follow `label` in a file of the cgroup, or NULL. */
static json_t *read_sum(const struct run_record *record, const char *file, const char *label)
{
	char path[PATH_MAX], text[8192];
	say(path, sizeof path, "%s/%s", record->cgroup, file);
	if (!file_read(path, text, sizeof text))
		return NULL;
	json_int_t sum = label[0] == '\0' ? strtoll(text, NULL, 10) : 0;
	for (const char *at = text; label[0] != '\0' && (at = strstr(at, label)) != NULL; at++)
		sum += strtoll(at + strlen(label), NULL, 10);
	return json_integer(sum);
}

/* A line of net/dev has a card's name, and eight numbers for each direction. Bytes come first. */
static void add_traffic(long init, json_t *usage)
{
	char path[64], text[8192];
	json_int_t sums[2] = {0, 0};
	say(path, sizeof path, "/proc/%ld/net/dev", init);
	if (!file_read(path, text, sizeof text))
		return;
	for (char *at = text;
	     (at = strstr(at, " eth")) != NULL && (at = strchr(at, ':')) != NULL;) {
		at++;
		for (int field = 0; field <= 8; field++) {
			json_int_t value = strtoll(at, &at, 10);
			sums[field / 8] += field % 8 == 0 ? value : 0;
		}
	}
	json_object_update_new(
	    usage, json_pack("{s:I, s:I}", "received_bytes", sums[0], "sent_bytes", sums[1]));
}

static json_t *sample(const char *uuid, long init)
{
	struct run_record record;
	if (!run_record_read(uuid, &record))
		return json_object();
	json_t *microseconds = read_sum(&record, "cpu.stat", "usage_usec ");
	json_t *usage = json_pack(
	    "{s:o*, s:o*, s:o*, s:o*}", "cpu_seconds",
	    microseconds != NULL ? json_real(json_number_value(microseconds) / 1e6) : NULL,
	    "memory", read_sum(&record, "memory.current", ""), "read_bytes",
	    read_sum(&record, "io.stat", "rbytes="), "written_bytes",
	    read_sum(&record, "io.stat", "wbytes="));
	json_decref(microseconds);
	add_traffic(init, usage);
	return usage;
}

static void add_address(const struct ifaddrs *card, json_t *addresses)
{
	char text[INET6_ADDRSTRLEN];
	const struct sockaddr_in *four = (const void *)card->ifa_addr;
	const struct sockaddr_in6 *six = (const void *)card->ifa_addr;
	if (four == NULL || (card->ifa_flags & IFF_LOOPBACK) ||
	    json_array_size(addresses) == GUEST_ADDRESSES_MAX)
		return;
	if (four->sin_family == AF_INET)
		json_array_append_new(
		    addresses, json_string(inet_ntop(AF_INET, &four->sin_addr, text, sizeof text)));
	else if (four->sin_family == AF_INET6 && !IN6_IS_ADDR_LINKLOCAL(&six->sin6_addr))
		json_array_append_new(addresses, json_string(inet_ntop(AF_INET6, &six->sin6_addr,
		                                                       text, sizeof text)));
}

/* This process stays in the guest's network, where it cannot reach LXC any more. */
static json_t *addresses_of(long init)
{
	char path[64];
	struct ifaddrs *cards = NULL;
	say(path, sizeof path, "/proc/%ld/ns/net", init);
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	json_t *addresses = fd >= 0 && setns(fd, CLONE_NEWNET) == 0 && getifaddrs(&cards) == 0
	                        ? json_array()
	                        : NULL;
	for (const struct ifaddrs *card = cards; card != NULL; card = card->ifa_next)
		add_address(card, addresses);
	freeifaddrs(cards);
	if (fd >= 0)
		close(fd);
	return addresses;
}

static void add_rates(json_t *usage, const json_t *earlier, int64_t interval_ms)
{
	json_object_set_new(usage, "interval_ms", json_integer(interval_ms));
	for (size_t i = 0; i < sizeof rates / sizeof rates[0]; i++) {
		const json_t *now = json_object_get(usage, rates[i].key),
			     *then = json_object_get(earlier, rates[i].key);
		double rate =
		    (json_number_value(now) - json_number_value(then)) * 1000 / (double)interval_ms;
		if (now != NULL && then != NULL && rate >= 0)
			json_object_set_new(usage, rates[i].rate_key,
			                    json_is_real(now) ? json_real(rate)
			                                      : json_integer((json_int_t)rate));
	}
}

/* Adds {UUID: the process ID of its init}. */
static int add_running(void *context, const char *uuid, const struct container *container)
{
	if (run_state(uuid) != VM_OFF)
		json_object_set_new(context, uuid, json_integer(run_init(uuid)));
	return VIRT_DONE;
}

static json_t *with_hardware(const char *uuid)
{
	static struct container container; /* too large for the stack */
	return uuid != NULL && container_load(uuid, &container) == VIRT_DONE
	           ? json_pack("{s:{s:o}}", uuid, "hardware",
	                       host_mounts_describe(&container, container_hardware(&container)))
	           : json_object();
}

int usage_print(const char *uuid)
{
	json_t *inits = json_object(), *first = json_object(), *answer = with_hardware(uuid),
	       *init = NULL;
	int code =
	    uuid != NULL ? add_running(inits, uuid, NULL) : container_each(add_running, inits);
	int64_t began_ms = monotonic_ms();
	json_object_foreach(inits, uuid, init)
	    json_object_set_new(first, uuid, sample(uuid, json_integer_value(init)));
	usleep(json_object_size(inits) > 0 ? INTERVAL_US : 0);
	int64_t interval_ms = monotonic_ms() - began_ms;
	json_object_foreach(inits, uuid, init)
	{
		json_t *usage = sample(uuid, json_integer_value(init));
		add_rates(usage, json_object_get(first, uuid), interval_ms);
		json_t *guest = json_pack("{s:{s:o, s:o*}}", uuid, "usage", usage, "addresses",
		                          addresses_of(json_integer_value(init)));
		json_object_update_recursive(answer, guest);
		json_decref(guest);
	}
	json_dumpf(answer, stdout, JSON_COMPACT | JSON_REAL_PRECISION(12));
	json_decref(answer);
	json_decref(first);
	json_decref(inits);
	return code;
}
