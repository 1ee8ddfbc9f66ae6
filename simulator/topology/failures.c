#include "simulator/topology/failures.h"

#include <assert.h>
#include <stdlib.h>

/* A node or a room. */
struct part {
	uint64_t nodes;
	char name[GROUP_NAME_SIZE];
};

static struct failure *add(struct scenarios *all, enum failure_kind kind, uint64_t nodes,
                           uint64_t peers)
{
	if (all->failure_count % 256 == 0) {
		all->failures =
		    realloc(all->failures, (all->failure_count + 256) * sizeof *all->failures);
		assert(all->failures != NULL);
	}
	struct failure *failure = &all->failures[all->failure_count++];
	*failure = (struct failure){.kind = kind, .nodes = nodes, .peers = peers};
	return failure;
}

/* The words around the name of a part, in a report and in a play. */
struct wording {
	const char *noun, *state, *step, *argument;
	bool powers_off;
};

static void add_each(struct scenarios *all, enum failure_kind kind, const struct part *parts,
                     uint32_t count, struct wording words)
{
	for (uint32_t i = 0; i < count; i++) {
		struct failure *f = add(all, kind, parts[i].nodes, 0);
		f->powers_off = words.powers_off;
		say(f->name, sizeof f->name, "%s %s %s", words.noun, parts[i].name, words.state);
		say(f->step, sizeof f->step, "%s %s%s", words.step, parts[i].name, words.argument);
	}
}

/* A link between two rooms of one node each is listed as that of the nodes only. */
static void add_links(struct scenarios *all, enum failure_kind kind, const struct part *parts,
                      uint32_t count, int least_nodes)
{
	bool one_way = kind == FAILURE_ONE_WAY;
	for (const struct part *a = parts; a < parts + count; a++) {
		for (const struct part *b = one_way ? parts : a; b < parts + count; b++) {
			if (a == b || __builtin_popcountll(a->nodes | b->nodes) < least_nodes)
				continue;
			struct failure *f = add(all, kind, a->nodes, b->nodes);
			say(f->name, sizeof f->name, "link %s %s %s cut", a->name,
			    one_way ? "->" : "<->", b->name);
			say(f->step, sizeof f->step, "cut %s%c%s", a->name, one_way ? '>' : ' ',
			    b->name);
		}
	}
}

static void add_replication_links(struct scenarios *all, const struct topology *t)
{
	for (const struct topology_pair *pair = t->pairs; pair < t->pairs + t->pair_count; pair++) {
		uint64_t second = pair->hosts & (pair->hosts - 1);
		struct failure *f = add(all, FAILURE_LINK, pair->hosts & ~second, second);
		say(f->name, sizeof f->name, "DRBD link of %s cut", pair->name);
		say(f->step, sizeof f->step, "replication %s cut", pair->name);
	}
}

/* A machine with fast fail-over depends on its replication link instead. */
static void add_cluster_networks(struct scenarios *all, const struct topology *t)
{
	uint64_t listed = 0;
	for (const struct topology_machine *m = t->machines; m < t->machines + t->machine_count;
	     m++) {
		if (!m->fast || listed & m->host)
			continue;
		listed |= m->host;
		const char *host = topology_first(t, m->host);
		struct failure *f = add(all, FAILURE_LINK, m->host, 0);
		say(f->name, sizeof f->name, "node %s cut off except for DRBD", host);
		say(f->step, sizeof f->step, "replication %s direct\nisolate %s",
		    t->pairs[m->pair].name, host);
	}
}

static void list_failures(struct scenarios *all, const struct topology *t)
{
	const struct cast *c = &t->cast;
	const uint32_t count = c->count;
	const uint32_t room_count = c->room_count;
	struct part nodes[CAST_MAX] = {0};
	struct part rooms[CAST_MAX] = {0};
	for (uint32_t i = 0; i < count; i++) {
		nodes[i].nodes = cast_bit(i);
		say(nodes[i].name, GROUP_NAME_SIZE, "%s", c->names[i]);
	}
	for (uint32_t i = 0; i < room_count; i++) {
		rooms[i].nodes = c->rooms[i];
		say(rooms[i].name, GROUP_NAME_SIZE, "%s%s",
		    cast_group(c, c->room_names[i]) != c->rooms[i] ? ROOM_PREFIX : "",
		    c->room_names[i]);
	}
	add_each(all, FAILURE_NODE, nodes, count,
	         (struct wording){"node", "down", "crash", "", true});
	add_each(all, FAILURE_ROOM, rooms, room_count,
	         (struct wording){"room", "down", "crash", "", true});
	if (c->rooms[0] != cast_all(c))
		add_each(all, FAILURE_ROOM, rooms, room_count,
		         (struct wording){"room", "cut off", "isolate", "", false});
	if (count > 2)
		add_each(all, FAILURE_LINK, nodes, count,
		         (struct wording){"node", "cut off", "isolate", "", false});
	add_replication_links(all, t);
	add_cluster_networks(all, t);
	for (enum failure_kind kind = FAILURE_LINK; kind <= FAILURE_ONE_WAY; kind++) {
		add_links(all, kind, rooms, room_count, 3);
		add_links(all, kind, nodes, count, 2);
	}
	add_each(all, FAILURE_PAUSE, nodes, count,
	         (struct wording){"daemon on", "paused", "pause", "", false});
	add_each(all, FAILURE_DISK, nodes, count,
	         (struct wording){"disk of", "stalled", "disk", " stall", false});
}

/* ---- scenarios ---- */

static bool fits(const struct failure *failure, const struct failure_pattern *pattern)
{
	return pattern->kinds >> failure->kind & 1 &&
	       (pattern->nodes == 0 || pattern->nodes == failure->nodes);
}

bool scenario_matches(const struct scenario *scenario, const struct expectation *expectation)
{
	const struct failure *const *f = scenario->failures;
	const struct failure_pattern *p = expectation->patterns;
	if (scenario->count == 0 || scenario->count != expectation->count)
		return false;
	if (scenario->count == 1)
		return fits(f[0], &p[0]);
	return (fits(f[0], &p[0]) && fits(f[1], &p[1])) || (fits(f[0], &p[1]) && fits(f[1], &p[0]));
}

/* Nothing more can happen to a node without power. */
static bool hides(const struct failure *a, const struct failure *b)
{
	return a->powers_off &&
	       ((b->nodes & ~a->nodes) == 0 || (b->peers != 0 && (b->peers & ~a->nodes) == 0));
}

static bool consider(struct scenarios *all, const struct topology *t, uint32_t depth,
                     uint32_t kinds, struct scenario scenario)
{
	bool wanted = scenario.count <= depth;
	for (uint32_t i = 0; i < scenario.count; i++)
		wanted = wanted && kinds >> scenario.failures[i]->kind & 1;
	if (scenario.count == 2 &&
	    (hides(scenario.failures[0], scenario.failures[1]) ||
	     (!scenario.sequential && hides(scenario.failures[1], scenario.failures[0]))))
		wanted = false;
	for (uint32_t i = 0; i < t->expectation_count; i++)
		wanted = wanted || scenario_matches(&scenario, &t->expectations[i]);
	if (wanted && all->count == SCENARIOS_MAX)
		return false;
	if (wanted)
		all->list[all->count++] = scenario;
	return true;
}

bool scenarios_list(const struct topology *t, uint32_t depth, uint32_t kinds, bool sequential,
                    struct scenarios *out)
{
	*out = (struct scenarios){.list = calloc(SCENARIOS_MAX, sizeof *out->list), .count = 1};
	assert(out->list != NULL);
	list_failures(out, t);
	const struct failure *f = out->failures;
	bool fit = true;
	for (uint32_t a = 0; fit && a < out->failure_count; a++)
		fit = consider(out, t, depth, kinds, (struct scenario){1, {&f[a]}, false});
	for (uint32_t a = 0; a < out->failure_count; a++) {
		for (uint32_t b = sequential ? 0 : a + 1; fit && b < out->failure_count; b++)
			fit = a == b || consider(out, t, depth, kinds,
			                         (struct scenario){2, {&f[a], &f[b]}, sequential});
	}
	return fit;
}

void scenarios_finish(struct scenarios *all)
{
	free(all->failures);
	free(all->list);
}

void scenario_name(const struct scenario *scenario, char out[SCENARIO_NAME_SIZE])
{
	if (scenario->count == 2)
		say(out, SCENARIO_NAME_SIZE, "%s%s%s", scenario->failures[0]->name,
		    scenario->sequential ? ", then " : " + ", scenario->failures[1]->name);
	else
		say(out, SCENARIO_NAME_SIZE, "%s",
		    scenario->count == 1 ? scenario->failures[0]->name : "no failure");
}

void scenario_write_play(const struct scenario *scenario, FILE *out)
{
	for (uint32_t i = 0; i < scenario->count; i++)
		fprintf(out, "%s%s\n", i > 0 && scenario->sequential ? "settle\n" : "",
		        scenario->failures[i]->step);
	fputs("settle\nexpect survival\n", out);
}
