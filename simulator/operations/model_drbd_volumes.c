/*
 * model_drbd_volumes.c: the operations on a drbd storage between n1 and n2, at every crash point.
 *
 * Invariants
 *   1. Each ready resource has its user's data on a copy that the ledger calls current.
 *   2. No two resources have the same minor.
 *   3. In the end, every ready resource can be brought up from its row.
 *   4. "Done" means that both copies are connected and equal, and "undone" that nothing changed.
 *   5. No backing volume is left that the ledger does not lead to, unless a failure is reported.
 *   6. The old copy of a replacement is recorded and intact until the new one is complete.
 *   7. While n1 is declared dead, its copies do not change. A copy that falls behind is marked.
 */
#include <string.h>

#include "proto/records/host.h"
#include "proto/text/text.h"
#include "simulator/operations/drbd_copies.h"

#define SIZE (UINT64_C(1) << 30)

static const struct scenario {
	const char *name, *noun, *verb;
	const char *arguments[3][2];
	uint32_t before, after; /* volumes; five need two transactions */
	bool corrupt;           /* n1's copy of the first one */
} scenarios[] = {
    {"create", "volume", "create", {{"size", "1G"}}, 1, 2, false},
    {"extend", "volume", "extend", {{"volume", "mirror/v0"}, {"size", "2G"}}, 1, 1, false},
    {"rename", "volume", "rename", {{"volume", "mirror/v0"}, {"new", "other"}}, 1, 1, false},
    {"remove", "volume", "remove", {{"volume", "mirror/v0"}}, 2, 1, false},
    {"verify", "drbd", "verify", {{NULL}}, 5, 5, true},
    {"repair",
     "drbd",
     "verify",
     {{"name", "mirror/v0"}, {"repair", "yes"}, {"keep", "n2"}},
     1,
     1,
     true},
    {"new-disk",
     "drbd",
     "replace",
     {{"name", "mirror/v0"}, {"node", "n1"}, {"with", "n1"}},
     1,
     1,
     false},
    {"doubtful-disk",
     "drbd",
     "replace",
     {{"name", "mirror/v0"}, {"node", "n1"}, {"with", "n1"}},
     1,
     1,
     true},
    {"new-host",
     "drbd",
     "replace",
     {{"name", "mirror"}, {"node", "n1"}, {"with", "n0"}},
     2,
     2,
     false},
    {"network", "storage", "set", {{"name", "mirror"}, {"network", "10.0.0.0/24"}}, 5, 5, false},
    {"create-alone", "volume", "create", {{"size", "1G"}}, 1, 2, false},
    {"extend-alone", "volume", "extend", {{"volume", "mirror/v0"}, {"size", "2G"}}, 1, 1, false},
    {"remove-alone", "volume", "remove", {{"volume", "mirror/v0"}}, 1, 0, false},
};

static bool is(const struct hosts *w, const char *name)
{
	return strcmp(w->plan->verb, name) == 0;
}

static const struct scenario *scenario_of(const struct hosts *w)
{
	const struct scenario *scenario = scenarios;
	while (!is(w, scenario->name))
		scenario++;
	return scenario;
}

static bool is_alone(const struct hosts *w)
{
	return strstr(w->plan->verb, "-alone") != NULL;
}

/* ---- the beginning ---- */

static void seed_volume(struct hosts *w, uint32_t slot)
{
	uint8_t value[DRBD_ROW_MAX];
	char title[DRBD_TITLE_SIZE];
	struct volume_row volume = {.storage = "mirror", .size = SIZE, .tag = "tag"};
	struct drbd_row row = {.kind = DRBD_PER_DISK,
	                       .phase = DRBD_READY,
	                       .minor = DRBD_FIRST_MINOR + slot,
	                       .port = DRBD_FIRST_PORT + slot,
	                       .size = SIZE,
	                       .secret = "5eed",
	                       .storage = "mirror"};
	say(row.name, sizeof row.name, "essaim-%u", row.minor);
	say(row.volume, sizeof row.volume, "v%u", slot);
	memcpy(volume.name, row.volume, sizeof volume.name);
	row.copies[0] =
	    (struct drbd_copy){HOST_ID(1), "10.0.1.2", "/dev/vg/old", "pool", "tag", 0, false};
	row.copies[1] =
	    (struct drbd_copy){HOST_ID(2), "10.0.1.3", "/dev/vg/old", "pool", "tag", 0, false};
	for (int side = 0; side < 2; side++) {
		struct model_copy *copy = copy_on(w->state, row.copies[side].node, &row);
		bool corrupt = scenario_of(w)->corrupt && slot == 0 && side == 0;
		copy->backings[0] = (struct model_backing){"/dev/vg/old", SIZE, SIZE,
		                                           corrupt ? DATA_CORRUPT : DATA_USERS};
		copy_bring_up(w->state, &row, side);
		copy->primary = side == 1;
	}
	hosts_seed_row(w, REGISTRY_DRBD, text_bytes(row.name),
	               (struct bytes){value, drbd_row_encode(&row, value, sizeof value)});
	hosts_seed_row(w, REGISTRY_VOLUME, text_bytes(drbd_title(&row, title)),
	               (struct bytes){value, volume_row_encode(&volume, value, sizeof value)});
}

static void seed_dead_host(struct hosts *w)
{
	uint8_t name[HOST_NAME_SIZE], value[64];
	const struct host_row row = {.node = HOST_ID(1), .dead = true, .dead_wall = SECOND};
	host_name(row.node, name);
	hosts_seed_row(w, REGISTRY_HOST, (struct bytes){name, sizeof name},
	               (struct bytes){value, host_row_encode(&row, value, sizeof value)});
	((struct copies *)w->state)->of[1][0].up = false;
}

static void seed(struct hosts *w)
{
	((struct copies *)w->state)->keeps_power = !w->plan->unreachable;
	copies_seed_storages(w, 1, 2);
	for (uint32_t slot = 0; slot < scenario_of(w)->before; slot++)
		seed_volume(w, slot);
	if (is_alone(w))
		seed_dead_host(w);
}

static duration ask(struct hosts *w, uint32_t index, struct engine_request *out)
{
	const struct scenario *scenario = scenario_of(w);
	char title[32];
	say(out->noun, sizeof out->noun, "%s", scenario->noun);
	say(out->verb, sizeof out->verb, "%s", scenario->verb);
	for (int i = 0; i < 3 && scenario->arguments[i][0] != NULL; i++)
		arguments_add(&out->arguments, scenario->arguments[i][0],
		              scenario->arguments[i][1]);
	say(title, sizeof title, "mirror/new%u", index);
	if (strcmp(scenario->verb, "create") == 0)
		arguments_add(&out->arguments, "volume", title);
	return 0;
}

static void perform(struct host *h, struct process *p)
{
	if (is_alone(h->world) && h->index == 1)
		hosts_wrong(h->world, "the dead host was given work");
	copies_perform(h->world->state, h, p);
}

static void crashed(struct host *h)
{
	copies_crashed(h->world->state, h);
}

/* ---- the invariants ---- */

static bool next_resource(const struct hosts *w, uint32_t *cursor, struct drbd_row *out)
{
	while (*cursor < w->committed.count) {
		const struct kept_row *row = &w->committed.list[(*cursor)++];
		if (row->kind == REGISTRY_DRBD && drbd_row_decode(row->value->bytes, out))
			return true;
	}
	return false;
}

static struct model_backing backing_of(struct hosts *w, const struct drbd_row *row, int side)
{
	const struct drbd_copy *copy = &row->copies[side];
	const struct model_backing *found =
	    copy_backing(copy_on(w->state, copy->node, row), copy->backing);
	return found != NULL ? *found : (struct model_backing){0};
}

static void check(struct hosts *w)
{
	struct drbd_slots minors = {0};
	struct drbd_row row;
	for (uint32_t cursor = 0; next_resource(w, &cursor, &row);) {
		if (drbd_slot_is_taken(&minors, row.minor - DRBD_FIRST_MINOR))
			hosts_wrong(w, "the minor %u is used twice", row.minor);
		drbd_slots_take(&minors, row.minor, DRBD_FIRST_MINOR);
		if (row.phase != DRBD_READY)
			continue;
		if (row.copies[1].outdated != 0 ||
		    backing_of(w, &row, 1).data != (row.operation == 0 ? DATA_USERS : DATA_BLANK))
			hosts_wrong(w, "%s has lost its good copy", row.name);
		if (row.copies[0].outdated == 0 && backing_of(w, &row, 0).data == DATA_NONE)
			hosts_wrong(w, "an empty copy of %s counts as current", row.name);
		const struct model_backing *old =
		    row.retired.node == 0 ? NULL
					  : copy_backing(copy_on(w->state, row.retired.node, &row),
		                                         row.retired.backing);
		if (row.copies[0].outdated == 0 &&
		    backing_of(w, &row, 0).size < backing_of(w, &row, 1).size)
			hosts_wrong(w, "a shorter copy of %s counts as current", row.name);
		if (backing_of(w, &row, 0).data == DATA_NONE &&
		    !(is_alone(w) && row.copies[0].missing) &&
		    (old == NULL || old->data == DATA_NONE))
			hosts_wrong(w, "%s has given up its old copy", row.name);
	}
}

static bool has_effect(struct hosts *w, const struct drbd_row *row)
{
	if (is(w, "extend"))
		return backing_of(w, row, 0).size == 2 * SIZE &&
		       backing_of(w, row, 1).size == 2 * SIZE;
	if (is(w, "rename"))
		return strcmp(row->volume, "other") == 0;
	if (is(w, "network"))
		return strcmp(row->copies[0].address, "10.0.0.2") == 0;
	if (strcmp(scenario_of(w)->verb, "replace") == 0 &&
	    strcmp(row->copies[0].backing, "/dev/vg/old") == 0)
		return false;
	return backing_of(w, row, 0).data == DATA_USERS;
}

static void check_ready(struct hosts *w, const struct drbd_row *row, enum operation_state state)
{
	bool done = state == OPERATION_DONE, clean = done || state == OPERATION_UNDONE;
	for (int side = 0; side < 2; side++) {
		const char *link = copy_on(w->state, row->copies[side].node, row)->link;
		if (clean && link[0] != '\0' && strcmp(link, row->volume) != 0)
			hosts_wrong(w, "the link of %s is called %s", row->volume, link);
		if (!copy_bring_up(w->state, row, side))
			hosts_wrong(w, "%s cannot be brought up", row->name);
	}
	if (clean && copy_peer(w->state, copy_on(w->state, row->copies[0].node, row)) == NULL)
		hosts_wrong(w, "%s does not connect", row->name);
	if (done && backing_of(w, row, 0).data != backing_of(w, row, 1).data)
		hosts_wrong(w, "done, but the copies of %s differ", row->name);
	if (row->minor != DRBD_FIRST_MINOR || is(w, "create") || is(w, "remove"))
		return;
	if ((clean || is(w, "verify")) && has_effect(w, row) != done)
		hosts_wrong(w, "%s, but %s shows otherwise", operation_state_name(state),
		            row->name);
	if (is(w, "verify") && row->verified_wall != 0 && row->differing == 0)
		hosts_wrong(w, "corrupt copies are recorded as equal");
}

/* Without a power cut, a failing tool or a cancel, an operation must resume and succeed. */
static bool must_succeed(const struct hosts_plan *plan)
{
	return !plan->unreachable && plan->tool_fault_count == 0 &&
	       (plan->mishap_count == 0 || plan->mishaps[0].kind == MISHAP_CRASH ||
	        plan->mishaps[0].kind == MISHAP_TRANSFER);
}

/* The dead host keeps its two parts, and a row that leads to them. */
static void check_end_alone(struct hosts *w, enum operation_state state)
{
	bool done = state == OPERATION_DONE, recorded = false;
	uint64_t size = done && is(w, "extend-alone") ? 2 * SIZE : SIZE;
	uint32_t ready = 0, wanted = done ? scenario_of(w)->after : scenario_of(w)->before;
	struct drbd_row row;
	for (uint32_t cursor = 0; next_resource(w, &cursor, &row);) {
		recorded |= row.minor == DRBD_FIRST_MINOR;
		if (row.phase != DRBD_READY)
			continue;
		if (!copy_bring_up(w->state, &row, 1))
			hosts_wrong(w, "%s cannot be brought up", row.name);
		ready += backing_of(w, &row, 1).size == size && row.size == size;
	}
	if (!recorded)
		hosts_wrong(w, "the dead host's copy is forgotten");
	if (must_succeed(w->plan) && !done)
		hosts_wrong(w, "it ended as %s: %s", operation_state_name(state),
		            w->clients[0].text);
	if ((done || state == OPERATION_UNDONE) &&
	    (ready != wanted || copies_parts(w->state) != 2 + 2 * wanted))
		hosts_wrong(w, "%s, but parts are left or missing", operation_state_name(state));
}

static void check_end(struct hosts *w, enum operation_state state)
{
	const struct scenario *scenario = scenario_of(w);
	bool done = state == OPERATION_DONE, replaces = strcmp(scenario->verb, "replace") == 0;
	char title[DRBD_TITLE_SIZE];
	struct drbd_row row;
	uint32_t count = 0;
	bool old_is_recorded = false;
	if (is_alone(w)) {
		check_end_alone(w, state);
		return;
	}
	for (uint32_t cursor = 0; next_resource(w, &cursor, &row); count++) {
		old_is_recorded |= row.retired.node != 0;
		if (row.phase == DRBD_BUILDING ||
		    hosts_find(&w->committed, REGISTRY_VOLUME,
		               text_bytes(drbd_title(&row, title))) == NULL)
			hosts_wrong(w, "%s is left without a volume", row.name);
		if (row.phase == DRBD_READY)
			check_ready(w, &row, state);
	}
	enum operation_state expected = is(w, "verify")          ? OPERATION_FAILED
	                                : is(w, "doubtful-disk") ? OPERATION_UNDONE
	                                                         : OPERATION_DONE;
	if (must_succeed(w->plan) && state != expected)
		hosts_wrong(w, "it ended as %s: %s", operation_state_name(state),
		            w->clients[0].text);
	if (!done && state != OPERATION_UNDONE)
		return;
	if (count != (done ? scenario->after + w->plan->operations - 1 : scenario->before))
		hosts_wrong(w, "%s, but there are %u resources", operation_state_name(state),
		            count);
	/* A replacement reports or records an old copy that it could not delete. */
	bool remarked = replaces && done && (old_is_recorded || w->clients[0].text[0] != '\0');
	if (!remarked && copies_parts(w->state) != 4 * count)
		hosts_wrong(w, "%s, but parts are left or missing", operation_state_name(state));
}

static void enumerate(const struct hosts_plan *base, struct hosts_tally *tally)
{
	for (size_t i = 0; i < sizeof scenarios / sizeof scenarios[0]; i++) {
		if (base->verb != NULL && strcmp(base->verb, scenarios[i].name) != 0)
			continue;
		struct hosts_plan plan = *base;
		plan.verb = scenarios[i].name;
		struct hosts_plan power_cut = plan, crowd = plan;
		power_cut.unreachable = true;
		crowd.operations = i == 0 ? 4 : 1; /* all pick the same minor at first */
		if (!hosts_try_once(&crowd, tally) || !hosts_try_mishaps(&plan, tally) ||
		    !hosts_try_tools(&plan, false, tally) ||
		    !hosts_try_mishap(&power_cut, MISHAP_CRASH, 3 * SECOND, tally))
			return;
	}
}

const struct hosts_model drbd_volumes_model = {
    .name = "drbd-volumes",
    .state_size = sizeof(struct copies),
    .enumerate = enumerate,
    .seed = seed,
    .ask = ask,
    .perform = perform,
    .check_end = check_end,
    .check = check,
    .crashed = crashed,
};
