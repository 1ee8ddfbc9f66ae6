/*
 * model_stack.c: `drbd create --legacy-stack`, `drbd adopt` and `drbd undo`.
 *
 * Invariants
 *   1. The layers of a stack are built from the bottom and removed from the top, and the group is
 *      formatted only while no other host has it mapped.
 *   2. A finished operation leaves all its layers and rows; one that was undone leaves none.
 *   3. Adopting only reads.
 */
#include <string.h>

#include "actions/drbd/drbd_call.h"
#include "proto/text/text.h"
#include "simulator/operations/model.h"

#define COPIES 6 /* more than one transaction records */

enum layer { NOTHING, BACKING_VOLUME, RESOURCE, MAPPED };

struct stack {
	enum layer layers[2];
	bool synchronized, formatted;
};

static bool is_case(const struct hosts *w, const char *verb)
{
	return strcmp(w->plan->verb, verb) == 0;
}

static void seed(struct hosts *w)
{
	struct storage_row fast = {.name = "fast", .type = STORAGE_LVM, .group = "vg0"};
	struct drbd_row row = {.name = "r0",
	                       .kind = DRBD_CLASSIC,
	                       .phase = DRBD_READY,
	                       .adopted = true,
	                       .copies = {{.node = HOST_ID(1)}, {.node = HOST_ID(2)}}};
	uint8_t value[STORAGE_ROW_MAX + DRBD_ROW_MAX];
	hosts_seed_row(w, REGISTRY_STORAGE, text_bytes(fast.name),
	               (struct bytes){value, storage_row_encode(&fast, value, sizeof value)});
	if (is_case(w, "undo"))
		hosts_seed_row(w, REGISTRY_DRBD, text_bytes(row.name),
		               (struct bytes){value, drbd_row_encode(&row, value, sizeof value)});
}

static duration ask(struct hosts *w, uint32_t index, struct engine_request *out)
{
	say(out->noun, sizeof out->noun, "drbd");
	arguments_add(&out->arguments, "name", "r0");
	if (is_case(w, "create")) {
		arguments_add(&out->arguments, "legacy_stack", "yes");
		arguments_add(&out->arguments, "nodes", "n1,n2");
		arguments_add(&out->arguments, "on", "fast");
		arguments_add(&out->arguments, "size", "1G");
	}
	return 0;
}

static bool fact(struct hosts *w, uint32_t node, struct bytes key, struct fact_view *out)
{
	static alignas(16) uint8_t memory[INVENTORY_SCRATCH];
	static uint8_t value[1024];
	static struct drbd_page page;
	struct drbd_head head = {.state = INVENTORY_SEEN, .page_count = 1, .resource_count = 1};
	struct arena scratch = {memory, sizeof memory, 0};
	*out = (struct fact_view){.owner = host_id(node), .key = key, .value = {value, 0}};
	if (node == 0 || !is_case(w, "adopt"))
		return false;
	page.resource_count = 1;
	page.resources[0] = (struct drbd_resource){.name = "r0", .role = "Primary"};
	if (bytes_are(key, FACT_KEY_DRBD))
		out->value.size = drbd_head_encode(&head, &scratch, value, sizeof value);
	else if (bytes_are(key, FACT_KEY_DRBD "/0"))
		out->value.size = drbd_page_encode(&page, &scratch, value, sizeof value);
	return out->value.size > 0;
}

/* Returns whether the word was allowed in this state. */
static bool build(struct stack *s, uint32_t side, const char *word)
{
	enum layer *own = &s->layers[side], before = *own, other = s->layers[!side];
	if (strcmp(word, "create") == 0) {
		*own = BACKING_VOLUME;
		return before <= BACKING_VOLUME;
	}
	if (strcmp(word, "start") == 0 || strcmp(word, "first-sync") == 0) {
		*own = RESOURCE;
		s->synchronized = other == RESOURCE;
		return before == BACKING_VOLUME || before == RESOURCE;
	}
	if (strcmp(word, "stack-format") == 0) {
		*own = MAPPED;
		s->formatted = true;
		return s->synchronized && other == RESOURCE;
	}
	if (strcmp(word, "stack-join") == 0) {
		*own = MAPPED;
		return s->formatted;
	}
	if (strcmp(word, "stack-leave") == 0) {
		*own = RESOURCE;
		return before >= RESOURCE;
	}
	if (strcmp(word, "destroy") == 0) {
		*own = NOTHING;
		return before != MAPPED;
	}
	return strcmp(word, "stack-check") == 0 || strcmp(word, "nothing") == 0;
}

static void perform(struct host *h, struct process *p)
{
	struct hosts *w = h->world;
	const char *word = p->command->words[0];
	if (strcmp(word, "survey") == 0) {
		say(p->out, sizeof p->out, "address=10.0.0.%u\nsecret=5ec4e7\nslots=%0*d\n",
		    h->index, DRBD_SLOTS / 4, 0);
	} else if (strcmp(word, "stack-examine") == 0) {
		say(p->out, sizeof p->out,
		    "device 0 /dev/vg0/r0 UpToDate 1 1 0 1\ngeneration 160 0 0 0\ngroup vg 1 "
		    "1\nend\n");
	} else if (strcmp(word, "undo-publish") == 0) {
		for (int i = 0; h->index == 2 && i < COPIES; i++)
			say(p->out + strlen(p->out), 64,
			    "vg0 v%d-undo7 4194304 essaim.copy.7.%d -\n", i, i);
	} else if (!is_case(w, "create") || !build(w->state, h->index - 1, word)) {
		hosts_wrong(w, "'%s' ran out of order on n%u", word, h->index);
	}
}

static uint32_t count_rows(const struct hosts *w, enum registry_kind kind)
{
	uint32_t count = 0;
	for (uint32_t i = 0; i < w->committed.count; i++)
		count += w->committed.list[i].kind == kind;
	return count;
}

static void check_end(struct hosts *w, enum operation_state state)
{
	const struct stack *s = w->state;
	bool done = state == OPERATION_DONE;
	enum layer expected = done && is_case(w, "create") ? MAPPED : NOTHING;
	if (!done && w->plan->mishap_count + w->plan->tool_fault_count == 0)
		hosts_wrong(w, "it failed without a fault");
	if (!done && state != OPERATION_UNDONE)
		return;
	if (s->layers[0] != expected || s->layers[1] != expected)
		hosts_wrong(w, "it is %s, and the hosts have %d and %d layers",
		            operation_state_name(state), s->layers[0], s->layers[1]);
	if (is_case(w, "undo") ? count_rows(w, REGISTRY_VOLUME) != (done ? COPIES : 0)
	                       : count_rows(w, REGISTRY_DRBD) != done ||
	                             count_rows(w, REGISTRY_STORAGE) != 1U + done)
		hosts_wrong(w, "it is %s, and the ledger disagrees", operation_state_name(state));
}

static void enumerate(const struct hosts_plan *base, struct hosts_tally *tally)
{
	static const char *const cases[] = {"create", "adopt", "undo"};
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct hosts_plan plan = *base;
		plan.verb = cases[i];
		if ((base->verb == NULL || strcmp(base->verb, plan.verb) == 0) &&
		    !(hosts_try_mishaps(&plan, tally) && hosts_try_tools(&plan, false, tally)))
			return;
	}
}

const struct hosts_model stack_model = {
    .name = "stack",
    .state_size = sizeof(struct stack),
    .enumerate = enumerate,
    .seed = seed,
    .ask = ask,
    .perform = perform,
    .check_end = check_end,
    .fact = fact,
};
