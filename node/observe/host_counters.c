#include "node/observe/host_counters.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/text/text.h"

#define LINE_SIZE 512

/* The columns of proc(5). The two after CPU_COLUMNS are guests' time, which "user" includes. */
enum { CPU_IDLE = 3, CPU_IOWAIT = 4, CPU_COLUMNS = 8 };
enum { NET_RECEIVED = 0, NET_SENT = 8, NET_COLUMNS };

/* Reads the numbers that follow `label` on the first line that begins with it. */
static bool read_numbers(const char *proc, const char *file, const char *label, int count,
                         double *out)
{
	char path[PATH_MAX], line[LINE_SIZE], *at = NULL, *end;
	snprintf(path, sizeof path, "%s/%s", proc, file);
	FILE *in = fopen(path, "re");
	if (in == NULL)
		return false;
	while (at == NULL && fgets(line, sizeof line, in) != NULL) {
		char *start = line + strspn(line, " ");
		if (strncmp(start, label, strlen(label)) == 0)
			at = start + strlen(label);
	}
	fclose(in);
	for (int i = 0; at != NULL && i < count; i++) {
		out[i] = strtod(at, &end);
		at = end == at ? NULL : end;
	}
	return at != NULL;
}

static double read_number(const char *proc, const char *file, const char *label)
{
	double value;
	return read_numbers(proc, file, label, 1, &value) ? value : -1;
}

/* Bonds, bridges and VLANs would count the bytes of their cards again. */
static bool is_card(const struct host_links *links, const struct host_link *link)
{
	bool card = link->kind == LINK_ETHERNET;
	for (size_t i = 0; card && i < links->count; i++)
		card = links->list[i].master != link->index;
	return card;
}

/* For a member that has no card, because it runs in a container. */
static bool is_virtual_uplink(const struct host_links *links, const struct host_link *link)
{
	return link->master == 0 && (link->kind == LINK_VETH || link->kind == LINK_BRIDGE);
}

static void add_traffic(const char *proc, const struct host_links *links,
                        bool (*counts)(const struct host_links *, const struct host_link *),
                        struct host_counters *out)
{
	for (size_t i = 0; i < links->count; i++) {
		const struct host_link *link = &links->list[i];
		char label[LINK_NAME_SIZE + 1];
		double bytes[NET_COLUMNS];
		say(label, sizeof label, "%s:", link->name);
		if (!counts(links, link) ||
		    !read_numbers(proc, "net/dev", label, NET_COLUMNS, bytes))
			continue;
		out->received_bytes += bytes[NET_RECEIVED];
		out->sent_bytes += bytes[NET_SENT];
		out->cards ^= text_hash(link->name, link->index);
	}
}

struct host_counters host_counters_read(const char *proc, const struct host_links *links,
                                        instant at)
{
	struct host_counters out = {.at = at,
	                            .load = read_number(proc, "loadavg", ""),
	                            .total_kib = read_number(proc, "meminfo", "MemTotal:"),
	                            .available_kib = read_number(proc, "meminfo", "MemAvailable:")};
	double ticks[CPU_COLUMNS];
	bool known = read_numbers(proc, "stat", "cpu ", CPU_COLUMNS, ticks);
	for (int i = 0; known && i < CPU_COLUMNS; i++) {
		out.all_ticks += ticks[i];
		out.busy_ticks += i == CPU_IDLE || i == CPU_IOWAIT ? 0 : ticks[i];
	}
	add_traffic(proc, links, is_card, &out);
	if (out.cards == 0)
		add_traffic(proc, links, is_virtual_uplink, &out);
	return out;
}

/* A negative value is unknown, or comes from a counter that was reset. */
static void put(json_t *usage, const char *key, double value)
{
	if (value >= 0)
		json_object_set_new(usage, key, json_real(value));
}

json_t *host_counters_usage(const struct host_counters *before, const struct host_counters *now)
{
	json_t *usage = json_object();
	double seconds = (double)(now->at - before->at) / SECOND;
	double all = now->all_ticks - before->all_ticks,
	       busy = now->busy_ticks - before->busy_ticks;
	double used_kib = now->total_kib - now->available_kib;
	put(usage, "load", now->load);
	if (now->total_kib > 0 && now->available_kib >= 0) {
		put(usage, "memory_bytes", used_kib * 1024);
		put(usage, "memory_percent", 100 * used_kib / now->total_kib);
	}
	if (before->all_ticks > 0 && all > 0) /* The kernel's iowait can go backwards. */
		put(usage, "cpu_percent", busy < all ? 100 * busy / all : 100);
	if (now->cards != 0 && now->cards == before->cards && seconds > 0) {
		put(usage, "network_in_bps",
		    (now->received_bytes - before->received_bytes) / seconds);
		put(usage, "network_out_bps", (now->sent_bytes - before->sent_bytes) / seconds);
	}
	return usage;
}
