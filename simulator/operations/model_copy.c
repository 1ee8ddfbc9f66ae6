/*
 * model_copy.c: `volume copy`, `volume migrate` and `volume confirm` at every crash point.
 *
 * Invariants
 *   1. A complete copy exists at all times, and only a complete target is recorded.
 *   2. A volume that migrates is recorded on exactly one node.
 *   3. An operation that was undone leaves nothing behind.
 *   4. The source serves the disk only to the target, and only while the operation is open.
 */
#include <string.h>

#include "actions/engine/far_end.h"
#include "actions/storage/disk_kept.h"
#include "actions/storage/storage_rows.h"
#include "actions/storage/volume_rows.h"
#include "actions/verbs.h"
#include "proto/text/text.h"
#include "simulator/operations/model.h"

enum { BYSTANDER, SOURCE, TARGET };
#define PIECES 2 /* the link breaks after each */

struct disks {
	enum { SOURCE_NAMED, SOURCE_KEPT, SOURCE_DELETED } source;
	bool created, released, seeded, observed;
	unsigned pieces;
	uint64_t operation;
};

static struct disk_list list;

static bool verb_is(const struct hosts *w, const char *verb)
{
	return strcmp(w->plan->verb, verb) == 0;
}

static void seed(struct hosts *w)
{
	struct disks *disks = w->state;
	bool moved = verb_is(w, "confirm");
	struct storage_row storage = {.name = "local", .type = STORAGE_DIR, .path = "/srv"};
	struct volume_row volume = {.storage = "local",
	                            .name = "web",
	                            .node = host_id(moved ? TARGET : SOURCE),
	                            .size = 4096,
	                            .tag = "old",
	                            .sparse = true};
	struct verb_changes rows = {0};
	storage_change(&rows, storage.name, &storage, REGISTRY_ABSENT);
	volume_change(&rows, &volume, false, REGISTRY_ABSENT);
	if (moved) {
		*disks = (struct disks){
		    .source = SOURCE_KEPT, .created = true, .released = true, .pieces = PIECES};
		list = (struct disk_list){
		    .source = host_id(SOURCE),
		    .target = host_id(TARGET),
		    .owner = "local/web",
		    .tag = "essaim-1-0",
		    .count = 1,
		    .disks = {{.from.path = "/srv/web.raw", .to.path = "/srv/web.raw"}}};
		kept_change(&rows, &list, false);
	}
	for (uint32_t i = 0; i < rows.count; i++)
		hosts_seed_row(w, rows.list[i].row.kind, rows.list[i].row.name,
		               rows.list[i].row.bytes);
	disks->seeded = true;
}

static bool fact(struct hosts *w, uint32_t node, struct bytes key, struct fact_view *out)
{
	static const struct dirs_seen dirs = {
	    1, {{.storage = "local", .path = "/srv", .state = INVENTORY_SEEN, .writable = true}}};
	static alignas(16) uint8_t scratch[INVENTORY_SCRATCH];
	static uint8_t value[512];
	struct arena arena = {scratch, sizeof scratch, 0};
	if (key.size != strlen(FACT_KEY_DIRS) || memcmp(key.data, FACT_KEY_DIRS, key.size) != 0)
		return false;
	*out =
	    (struct fact_view){.value = {value, dirs_encode(&dirs, &arena, value, sizeof value)}};
	return true;
}

static duration ask(struct hosts *w, uint32_t index, struct engine_request *out)
{
	struct engine_member target;
	say(out->noun, sizeof out->noun, "volume");
	say(out->verb, sizeof out->verb, "%s", w->plan->verb);
	arguments_add(&out->arguments, "volume", "local/web");
	if (!verb_is(w, "confirm") && view_member_by_id(&w->views[0], host_id(TARGET), &target))
		arguments_add(&out->arguments, "to", target.name);
	return 0;
}

static bool serves(struct hosts *w, uint32_t node, uint32_t peer, const char *name)
{
	const struct disks *disks = w->state;
	struct far_end_request request = {host_id(node), host_id(peer), disks->operation, name, 0};
	struct command_line command;
	struct step_why why;
	return w->hosts[node].up &&
	       far_end_command(&verbs, &w->views[node], &request, &command, &why);
}

static int pull(struct hosts *w)
{
	struct disks *disks = w->state;
	disks->operation = kept_operation(&list);
	if (serves(w, SOURCE, BYSTANDER, "disk 0") || serves(w, TARGET, SOURCE, "disk 0") ||
	    serves(w, SOURCE, TARGET, "disk 1"))
		hosts_wrong(w, "a channel that the operation does not need was opened");
	if (!disks->created || disks->source != SOURCE_NAMED)
		hosts_wrong(w, "a copy runs without its source or its target");
	if (disks->pieces < PIECES && serves(w, SOURCE, TARGET, "disk 0"))
		disks->pieces++;
	return disks->pieces == PIECES ? COPY_DONE : COPY_INTERRUPTED;
}

static void perform_on_source(struct hosts *w, const char *word, struct process *p)
{
	struct disks *disks = w->state;
	if (strcmp(word, "inspect") == 0)
		say(p->out, sizeof p->out, "4096 4096 1 ");
	else if (strcmp(word, "keep") == 0 && disks->pieces == PIECES)
		disks->source = SOURCE_KEPT;
	else if (strcmp(word, "restore") == 0)
		disks->source = SOURCE_NAMED;
	else if (strcmp(word, "delete") == 0 && disks->observed)
		disks->source = SOURCE_DELETED;
	else
		hosts_wrong(w, "the source must not run '%s' now", word);
}

static void perform(struct host *h, struct process *p)
{
	struct hosts *w = h->world;
	struct disks *disks = w->state;
	const char *word = p->command->words[0];
	if (!disk_list_decode(
		(struct bytes){(const uint8_t *)p->command->input, p->command->input_size},
		&list)) {
		hosts_wrong(w, "'%s' has no list", word);
	} else if (h->index == SOURCE) {
		perform_on_source(w, word, p);
	} else if (strcmp(word, "pull") == 0) {
		p->code = pull(w);
	} else if (strcmp(word, "observe") == 0) {
		disks->observed = h->index == TARGET;
	} else if (strcmp(word, "release") == 0) {
		disks->released = true;
	} else if (!disks->released &&
	           (strcmp(word, "create") == 0 || strcmp(word, "remove") == 0)) {
		disks->created = strcmp(word, "create") == 0;
		disks->pieces = 0;
	} else {
		hosts_wrong(w, "the target must not run '%s' now", word);
	}
}

static bool recorded_on(const struct hosts *w, uint32_t node)
{
	char key[VOLUME_KEY_MAX + 1];
	volume_key("local", "web", host_id(node), key);
	return hosts_find(&w->committed, REGISTRY_VOLUME, text_bytes(key)) != NULL;
}

static bool has_row(const struct row_store *rows, enum registry_kind kind)
{
	for (uint32_t i = 0; i < rows->count; i++) {
		if (rows->list[i].kind == kind)
			return true;
	}
	return false;
}

static void check(struct hosts *w)
{
	const struct disks *disks = w->state;
	if (disks->pieces < PIECES && (disks->source == SOURCE_DELETED || recorded_on(w, TARGET)))
		hosts_wrong(w, "an incomplete copy is relied on");
	if (disks->seeded &&
	    recorded_on(w, SOURCE) != (verb_is(w, "copy") || !recorded_on(w, TARGET)))
		hosts_wrong(w, "the volume is recorded twice, or not at all");
}

static void check_end(struct hosts *w, enum operation_state state)
{
	const struct disks *disks = w->state;
	bool kept = disks->source == SOURCE_KEPT, listed = has_row(&w->committed, REGISTRY_KEPT);
	bool healthy = w->plan->tool_fault_count == 0;
	for (uint32_t i = 0; i < w->plan->mishap_count; i++)
		healthy = healthy && w->plan->mishaps[i].kind != MISHAP_CANCEL &&
		          w->plan->mishaps[i].kind != MISHAP_ABANDON;
	if (healthy && (state != OPERATION_DONE || !disks->released))
		hosts_wrong(w, "it did not resume, and is %s", operation_state_name(state));
	if (state == OPERATION_DONE &&
	    (!recorded_on(w, TARGET) || kept != verb_is(w, "migrate") || kept != listed))
		hosts_wrong(w, "it is done, and the ledger and the disks disagree");
	if (verb_is(w, "confirm") ? kept && !listed
	                          : state == OPERATION_UNDONE && (disks->created || kept || listed))
		hosts_wrong(w, "an orphan is left");
	if (!has_row(&w->hosts[SOURCE].rows, REGISTRY_OPERATION) &&
	    serves(w, SOURCE, TARGET, "disk 0"))
		hosts_wrong(w, "the disk is served after the operation");
}

static void enumerate(const struct hosts_plan *base, struct hosts_tally *tally)
{
	static const char *const names[] = {"copy", "migrate", "confirm"};
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		struct hosts_plan plan = *base;
		plan.verb = names[i];
		if ((base->verb == NULL || strcmp(base->verb, plan.verb) == 0) &&
		    (!hosts_try_mishaps(&plan, tally) || !hosts_try_tools(&plan, false, tally)))
			return;
	}
}

const struct hosts_model copy_model = {
    .name = "copy",
    .state_size = sizeof(struct disks),
    .enumerate = enumerate,
    .seed = seed,
    .ask = ask,
    .perform = perform,
    .check_end = check_end,
    .check = check,
    .fact = fact,
};
