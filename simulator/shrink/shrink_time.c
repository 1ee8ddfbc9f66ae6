#include "simulator/shrink/shrink_steps.h"

/* What begins after the violation cannot have caused it. */
void shrink_up_to_violation(struct shrinking *s)
{
	struct schedule candidate;
	schedule_empty(&s->best, &candidate);
	choice_list_copy(&s->best.choices, &candidate.choices);
	for (uint32_t i = 0; i < s->best.count; i++)
		if (s->best.list[i].begin <= s->seen.at)
			schedule_add(&candidate, &s->best.list[i]);
	shrink_try_few(s, &candidate);
}

/* The bits above `node` move down by one, as the numbers of the nodes do. */
static uint64_t group_without(uint64_t group, uint32_t node)
{
	uint64_t below = ((uint64_t)1 << node % 64) - 1;
	return (group & below) | (group >> 1 & ~below);
}

/* One machine fewer, and what befell it; later ones take the number before their own. */
static void without_node(const struct schedule *all, uint32_t node, struct schedule *out)
{
	schedule_empty(all, out);
	out->nodes--;
	for (uint32_t i = 0; i < all->count; i++) {
		struct fault fault = all->list[i];
		if (fault.node == node)
			continue;
		fault.node -= fault.node > node;
		fault.group = group_without(fault.group, node);
		schedule_add(out, &fault);
	}
}

static bool drop_node(struct shrinking *s, uint32_t seeds)
{
	for (uint32_t node = s->best.nodes; node-- > 0;) {
		struct schedule candidate;
		without_node(&s->best, node, &candidate);
		if (shrink_try(s, &candidate, seeds))
			return true;
	}
	return false;
}

/* A failure of five voters may occur with two or three, but not with the four nodes on the way there. */
static bool fold_onto(struct shrinking *s, uint32_t nodes)
{
	struct schedule candidate;
	schedule_copy(&s->best, &candidate);
	candidate.nodes = nodes;
	for (uint32_t i = 0; i < candidate.count; i++)
		candidate.list[i].node %= nodes;
	/* Without the quiet time before the first fault, many more seeds fit into the budget. */
	if (shrink_move_up(&candidate))
		candidate.length -= (s->best.list[0].begin - candidate.list[0].begin) / SECOND * SECOND;
	return shrink_try(s, &candidate, 4 * SHRINK_SEEDS_OF_LUCK);
}

/* A smaller cluster rolls other dice from its founding on: hence the many seeds, once its runs are short. */
void shrink_nodes(struct shrinking *s)
{
	if (s->best.nodes > 4 && s->best.count <= SHRINK_ENOUGH && !fold_onto(s, 2))
		fold_onto(s, 3);
	while (s->best.nodes > 1 && s->cpu < s->budget)
		if (!drop_node(s, s->best.count <= SHRINK_ENOUGH ? SHRINK_SEEDS_OF_LUCK : 1))
			return;
}

bool shrink_move_up(struct schedule *schedule)
{
	instant first = NEVER;
	for (uint32_t i = 0; i < schedule->count; i++)
		if (schedule->list[i].begin < first)
			first = schedule->list[i].begin;
	duration by = first - (instant)schedule->nodes * SECOND - 2 * SECOND; /* founding, settling */
	if (first == NEVER || by < SECOND)
		return false;
	for (uint32_t i = 0; i < schedule->count; i++) {
		schedule->list[i].begin -= by;
		schedule->list[i].end -= by;
	}
	return true;
}

void shrink_sooner(struct shrinking *s)
{
	struct schedule candidate;
	schedule_copy(&s->best, &candidate);
	if (shrink_move_up(&candidate))
		shrink_try_few(s, &candidate);
	else
		schedule_finish(&candidate);
}

void shrink_length(struct shrinking *s)
{
	struct schedule candidate;
	duration length = s->seen.at / SECOND * SECOND + SHRINK_HEALED;
	if (length >= s->best.length)
		return;
	schedule_copy(&s->best, &candidate);
	candidate.length = length;
	for (uint32_t i = 0; i < candidate.count; i++)
		if (candidate.list[i].end > length)
			candidate.list[i].end = length;
	shrink_try_few(s, &candidate);
}
