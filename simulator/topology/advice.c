#include "simulator/topology/advice.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* Changes the topology and appends what to tell the user, or does neither. */
typedef void remedy(struct topology *t, json_t *sentences);

static void add_member(struct topology *t, bool witness, json_t *sentences)
{
	struct cast *cast = &t->cast;
	char name[NAME_MAX_SIZE + 1];
	uint32_t number = 0;
	do
		say(name, sizeof name, "new%u", ++number);
	while (cast_group(cast, name) != 0);
	int node = cast_add_node(cast, name, NULL);
	if (node < 0)
		return;
	int room = cast->room_count > 0 ? cast_add_room(cast, name, NULL) : -1;
	if (room >= 0)
		cast->rooms[room] = cast_bit((uint32_t)node);
	cast->witnesses |= (uint64_t)witness << node;
	json_array_append_new(
	    sentences,
	    json_sprintf("Add a %s%s: essaim node add root@HOST%s%s", witness ? "witness" : "host",
	                 room >= 0 ? " in a room of its own" : "", witness ? " --witness" : "",
	                 room >= 0 ? "; essaim node set NAME --tag room=ROOM" : ""));
}

static void add_host(struct topology *t, json_t *sentences)
{
	add_member(t, false, sentences);
}

static void add_witness(struct topology *t, json_t *sentences)
{
	add_member(t, true, sentences);
}

static void spread_pairs(struct topology *t, json_t *sentences)
{
	for (int i = 0; i < (int)t->pair_count; i++) {
		struct topology_pair *pair = &t->pairs[i];
		uint64_t kept = pair->hosts & -pair->hosts;
		int room = cast_room_of(&t->cast, (uint32_t)__builtin_ctzll(kept));
		uint64_t far =
		    room < 0 ? 0 : cast_all(&t->cast) & ~t->cast.witnesses & ~t->cast.rooms[room];
		if (far == 0 || (pair->hosts & far) != 0)
			continue;
		pair->hosts = kept | (far & -far);
		for (uint32_t k = 0; k < t->machine_count; k++) {
			if (t->machines[k].pair != i)
				continue;
			t->machines[k].host = kept;
			t->machines[k].nodes |= t->machines[k].nodes != 0 ? kept : 0;
		}
		json_array_append_new(
		    sentences,
		    json_sprintf("Move one copy of %s out of room %s: essaim help drbd replace",
		                 pair->name, t->cast.room_names[room]));
	}
}

static void manage_pairs(struct topology *t, json_t *sentences)
{
	for (struct topology_pair *pair = t->pairs; pair < t->pairs + t->pair_count; pair++) {
		if (pair->classic)
			json_array_append_new(
			    sentences,
			    json_sprintf("Move the disks of %s to a storage of type drbd, "
			                 "which has one primary: essaim help storage add",
			                 pair->name));
		pair->classic = false;
	}
}

static void lift_rules(struct topology *t, json_t *sentences)
{
	for (struct topology_machine *m = t->machines; m < t->machines + t->machine_count; m++) {
		if (m->nodes != 0 && m->ha)
			json_array_append_new(
			    sentences,
			    json_sprintf("Allow %s on more hosts: essaim vm set %s --nodes any",
			                 m->name, m->name));
		m->nodes = 0;
	}
}

static void add_fence(struct topology *t, json_t *sentences)
{
	if (t->fence || t->machine_count == 0)
		return;
	t->fence = true;
	json_array_append_new(
	    sentences,
	    json_string("Give every node a fence: 'fence' in essaim.conf, see essaimd(8)"));
}

static void repair_links(struct topology *t, json_t *sentences)
{
	if (t->link_count > 0)
		json_array_append_new(sentences,
		                      json_string("Reduce the delay and the loss of the links"));
	t->link_count = 0;
}

static void set(struct topology *t, enum setting setting, const char *value, const char *purpose,
                json_t *sentences)
{
	if (strcmp(t->settings[setting], value) == 0)
		return;
	say(t->settings[setting], sizeof t->settings[0], "%s", value);
	json_array_append_new(sentences, json_sprintf("%s: essaim cluster set %s %s", purpose,
	                                              setting_info(setting)->name, value));
}

static void use_three_voters(struct topology *t, json_t *sentences)
{
	if (t->cast.count >= 5 && t->cast.room_count >= 3)
		set(t, SETTING_VOTERS, "3", "Keep every room below a majority of the voters",
		    sentences);
}

static void use_long_lease(struct topology *t, json_t *sentences)
{
	if (t->link_count > 0)
		set(t, SETTING_PROFILE, "default", "Use a longer lease", sentences);
}

/* The most expensive first. */
static remedy *const remedies[] = {add_host,     add_fence,        add_witness,
                                   spread_pairs, manage_pairs,     repair_links,
                                   lift_rules,   use_three_voters, use_long_lease};
#define REMEDIES (sizeof remedies / sizeof remedies[0])

struct attempt {
	json_t *sentences, *result;
	uint32_t survived;
};

static bool survives(const json_t *result, uint32_t row)
{
	return json_is_true(
	    json_object_get(json_array_get(json_object_get(result, "rows"), row), "survives"));
}

/* Keeps the attempt in `best` and returns true unless it is worse. `chosen` has a bit per remedy.
 */
static bool try_remedies(struct topology t, const struct trials *failed, uint32_t chosen,
                         struct attempt *best)
{
	struct attempt attempt = {.sentences = json_array()};
	struct error ignored;
	for (size_t i = 0; i < REMEDIES; i++) {
		if (chosen >> i & 1)
			remedies[i](&t, attempt.sentences);
	}
	if (json_equal(attempt.sentences, best->sentences))
		attempt.result = json_incref(best->result);
	else if (json_array_size(attempt.sentences) > 0)
		attempt.result = trials_run(&t, failed, &ignored);
	for (uint32_t i = 0; i < failed->count; i++)
		attempt.survived += survives(attempt.result, i);
	bool as_good = attempt.survived >= best->survived;
	json_decref(as_good ? best->sentences : attempt.sentences);
	json_decref(as_good ? best->result : attempt.result);
	if (as_good)
		*best = attempt;
	return as_good;
}

static struct attempt search(const struct topology *t, const struct trials *failed)
{
	struct attempt best = {0};
	uint32_t chosen = (1U << REMEDIES) - 1;
	try_remedies(*t, failed, chosen, &best);
	for (size_t i = 0; i < REMEDIES; i++) {
		if (try_remedies(*t, failed, chosen & ~(1U << i), &best))
			chosen &= ~(1U << i);
	}
	return best;
}

void advice_add(json_t *report, const struct topology *t, const struct trials *trials)
{
	struct scenario *list = calloc(trials->count, sizeof *list);
	struct trials failed = {
	    .scenarios = list, .jobs = trials->jobs, .activity = "trying a remedy"};
	json_t *points = json_array();
	assert(list != NULL);
	for (uint32_t i = 0; i < trials->count && trials->scenarios[i].count < 2; i++) {
		const json_t *row = json_array_get(json_object_get(report, "rows"), i);
		if (survives(report, i))
			continue;
		list[failed.count++] = trials->scenarios[i];
		json_array_append_new(points,
		                      json_pack("{s:O, s:O}", "name", json_object_get(row, "name"),
		                                "reason", json_object_get(row, "reason")));
	}
	struct attempt best =
	    failed.count > 0 ? search(t, &failed) : (struct attempt){.sentences = json_array()};
	for (uint32_t i = 0; i < failed.count; i++)
		json_object_set_new(json_array_get(points, i), "removed_by_advice",
		                    json_boolean(survives(best.result, i)));
	json_object_set_new(report, "single_points_of_failure", points);
	json_object_set_new(report, "advice", best.sentences);
	json_decref(best.result);
	free(list);
}
