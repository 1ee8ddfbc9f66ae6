/*
 * show_topology.c: prints the answer to `cluster topology` as the file that essaim-sim reads.
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "node/cli/show/show.h"
#include "node/commands/json.h"
#include "proto/text/text.h"

#define MACHINES_MAX 32 /* that essaim-sim accepts */
#define LABEL_KEPT 50   /* bytes of a name that has to be changed */
#define DISTANT_ROUND_TRIP_US 2000

static bool is_plain(char c)
{
	return isalnum((unsigned char)c) || c == '-' || c == '_' || c == '.' || c == '/';
}

/* Rooms and adopted machines can have any name. A hash keeps changed names apart. */
static void print_label(const char *name)
{
	size_t size = 0;
	while (is_plain(name[size]) || (unsigned char)name[size] > 127)
		size++;
	if (name[size] == '\0' && size <= NAME_MAX_SIZE && strchr(name, '\xc2') == NULL) {
		fputs(name, stdout);
		return;
	}
	for (size_t i = 0; name[i] != '\0' && i < LABEL_KEPT; i++)
		putchar(is_plain(name[i]) ? name[i] : '_');
	printf("-%06x", (unsigned)(text_hash(name, 0) & 0xffffff));
}

static void print_section(const char *kind, const char *name)
{
	printf("\n[%s ", kind);
	print_label(name);
	puts("]");
}

static bool same(const json_t *a, const json_t *b, const char *key)
{
	const json_t *one = json_object_get(a, key);
	const json_t *other = json_object_get(b, key);
	return one == other || json_equal(one, other); /* An older daemon omits some keys. */
}

/* Lists the nodes whose `flag` has that value. `room` NULL: of all rooms. */
static void print_nodes(const json_t *nodes, const char *key, const char *room, const char *flag,
                        bool value)
{
	size_t count = 0;
	for (size_t i = 0; i < json_array_size(nodes); i++) {
		const json_t *node = json_array_get(nodes, i);
		if (json_truth(node, flag) == value &&
		    (room == NULL || strcmp(json_text(node, "room"), room) == 0))
			printf("%s %s", count++ == 0 ? key : ",", json_text(node, "name"));
	}
	if (count > 0)
		putchar('\n');
}

static void print_members(const json_t *nodes, const char *room)
{
	print_nodes(nodes, "nodes =", room, "witness", false);
	print_nodes(nodes, "witness =", room, "witness", true);
}

static bool opens_room(const json_t *nodes, size_t position)
{
	const json_t *node = json_array_get(nodes, position);
	for (size_t i = 0; i < position; i++) {
		if (same(json_array_get(nodes, i), node, "room"))
			return false;
	}
	return *json_text(node, "room") != '\0';
}

static void print_link_end(const json_t *node)
{
	bool has_room = *json_text(node, "room") != '\0';
	fputs(has_room ? " room:" : " ", stdout);
	print_label(json_text(node, has_room ? "room" : "name"));
}

static void print_links(const json_t *nodes, const json_t *self)
{
	for (size_t i = 0; i < json_array_size(nodes); i++) {
		const json_t *node = json_array_get(nodes, i);
		json_int_t round_trip = json_number(node, "round_trip_us");
		if (round_trip < DISTANT_ROUND_TRIP_US ||
		    (*json_text(node, "room") != '\0' && !opens_room(nodes, i)))
			continue;
		fputs("\n[link", stdout);
		print_link_end(self);
		print_link_end(node);
		printf("]\ndelay = %lldms  # Only the links of %s were measured.\n",
		       (long long)(round_trip + 1000) / 2000, json_text(self, "name"));
	}
}

static void print_pair(const json_t *pair)
{
	const json_t *hosts = json_member(pair, "nodes");
	print_section("drbd", json_text(pair, "name"));
	fputs("nodes =", stdout);
	for (size_t i = 0; json_is_string(json_array_get(hosts, i)); i++)
		printf("%s %s", i > 0 ? "," : "", json_string_value(json_array_get(hosts, i)));
	printf("%s\ntype = %s\n",
	       json_array_size(hosts) == 2 ? "" : "  # Name the two hosts that have a copy.",
	       json_text(pair, "type"));
}

static bool has_earlier_twin(const json_t *machines, size_t position)
{
	const json_t *machine = json_array_get(machines, position);
	for (size_t i = 0; i < position; i++) {
		const json_t *other = json_array_get(machines, i);
		if (same(machine, other, "host") && same(machine, other, "drbd") &&
		    same(machine, other, "armed") &&
		    json_truth(machine, "fast") == json_truth(other, "fast") &&
		    same(machine, other, "nodes"))
			return true;
	}
	return false;
}

static void print_machines(const json_t *machines)
{
	char names[1100]; /* 16 names */
	bool abridged = json_array_size(machines) > MACHINES_MAX;
	if (abridged)
		printf("\n# Of %zu machines, one is listed for each host and storage.\n",
		       json_array_size(machines));
	for (size_t i = 0; i < json_array_size(machines); i++) {
		const json_t *machine = json_array_get(machines, i);
		bool armed = json_truth(machine, "armed");
		if (abridged && has_earlier_twin(machines, i))
			continue;
		print_section("machine", json_text(machine, "name"));
		printf("host = %s\nha = %s%s\n", json_text(machine, "host"),
		       armed ? "restart" : "no",
		       json_truth(machine, "ha") && !armed
		           ? "  # It is not armed; see 'essaim vm why'."
		           : "");
		if (*json_text(machine, "drbd") != '\0')
			printf("drbd = %s\n", json_text(machine, "drbd"));
		if (json_truth(machine, "fast"))
			puts("failover = fast");
		show_names(json_member(machine, "nodes"), "", names, sizeof names);
		if (names[0] != '\0')
			printf("nodes = %s\n", names);
		if (*json_text(machine, "apart") != '\0')
			printf("apart = %s\n", json_text(machine, "apart"));
	}
}

void show_topology(const struct invocation *in, const json_t *result)
{
	const json_t *nodes = json_member(result, "nodes");
	const json_t *pairs = json_member(result, "drbd");
	const char *name = NULL;
	json_t *value = NULL;
	size_t rooms = 0;
	puts("# To see which failures this cluster survives: essaim-sim check FILE");
	print_nodes(nodes, "# Not reachable now, but simulated as healthy:", NULL, "reachable",
	            false);
	puts("\n[cluster]");
	print_members(nodes, "");
	print_nodes(nodes, "master =", NULL, "master", true);
	print_nodes(nodes, "voting =", NULL, "voter", true);
	printf("fence = %s\n", json_truth(result, "fence") ? "yes" : "no");
	for (size_t i = 0; i < json_array_size(nodes); i++) {
		if (!opens_room(nodes, i))
			continue;
		rooms++;
		print_section("room", json_text(json_array_get(nodes, i), "room"));
		print_members(nodes, json_text(json_array_get(nodes, i), "room"));
	}
	for (size_t i = 0; i < json_array_size(nodes); i++) {
		if (json_truth(json_array_get(nodes, i), "self"))
			print_links(nodes, json_array_get(nodes, i));
	}
	puts("\n[settings]");
	json_object_foreach(json_member(result, "settings"), name, value)
	{
		printf("%s = %s\n", name, json_is_string(value) ? json_string_value(value) : "");
	}
	for (size_t i = 0; i < json_array_size(pairs); i++)
		print_pair(json_array_get(pairs, i));
	print_machines(json_member(result, "machines"));
	printf("\n[expect]\nsurvives = any-node%s%s\n", rooms > 1 ? ", any-room" : "",
	       json_array_size(nodes) > 1 ? ", any-link" : "");
}
