#include "simulator/operations/state_search.h"

#include <stdio.h>
#include <stdlib.h>

#define TABLE_BITS 23
#define STATES_MAX (3U << (TABLE_BITS - 2))

struct search {
	uint32_t count;
	uint32_t table[1U << TABLE_BITS]; /* positions in `list`, plus one */
	struct visit {
		uint64_t state;
		uint32_t parent, step;
	} list[STATES_MAX];
};

static void visit(struct search *search, struct visit next)
{
	uint32_t at = (uint32_t)(next.state * UINT64_C(0x9e3779b97f4a7c15) >> (64 - TABLE_BITS));
	for (; search->table[at] != 0; at = (at + 1) % (1U << TABLE_BITS)) {
		if (search->list[search->table[at] - 1].state == next.state)
			return;
	}
	if (search->count == STATES_MAX)
		abort();
	search->list[search->count++] = next;
	search->table[at] = search->count;
}

/* Returns the position of the first violation, or 0. */
static uint32_t explore(struct search *search, const struct state_model *model, uint32_t variant)
{
	visit(search, (struct visit){.state = model->initial});
	for (uint32_t at = 0; at < search->count; at++) {
		uint64_t state = search->list[at].state;
		if (model->is_wrong(state, 0, variant) || model->is_wrong(state, 1, variant))
			return at;
		for (uint32_t step = 0; step < 2 * model->event_count; step++) {
			uint64_t next = state;
			if (model->happen(&next, step / 2, step % 2, variant) && next != state)
				visit(search, (struct visit){next, at, step});
		}
	}
	return 0;
}

static void print_path(const struct search *search, const struct state_model *model, uint32_t at)
{
	const struct visit *last = &search->list[at];
	if (at == 0)
		return;
	print_path(search, model, last->parent);
	printf("%s%s %s", last->parent == 0 ? "" : ", ", model->part_names[last->step % 2],
	       model->event_name(last->step / 2));
}

int state_search(const struct state_model *model)
{
	bool wrong = false;
	for (uint32_t variant = 0; variant < model->variant_count; variant++) {
		struct search *search = calloc(1, sizeof *search);
		if (search == NULL)
			return 1;
		uint32_t violation = explore(search, model, variant);
		printf("{\"weakened\": \"%s\", \"states\": %u, \"violations\": %d, \"first\": \"",
		       model->variant_names[variant], search->count, violation != 0);
		print_path(search, model, violation);
		puts("\"}");
		wrong |= (violation != 0) == (variant == 0);
		free(search);
	}
	return wrong;
}
