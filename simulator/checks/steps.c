#include "simulator/checks/steps.h"

#include <assert.h>
#include <stdlib.h>

void steps_finish(struct steps *s)
{
	free(s->list);
	*s = (struct steps){0};
}

static const struct steps_of *find(const struct steps *s, uint64_t operation)
{
	for (uint32_t i = 0; i < s->count; i++)
		if (s->list[i].operation == operation)
			return &s->list[i];
	return NULL;
}

static struct steps_of *make(struct steps *s, uint64_t operation)
{
	const struct steps_of *known = find(s, operation);
	if (known)
		return &s->list[known - s->list];
	if (s->count % 16 == 0)
		s->list = realloc(s->list, (s->count + 16) * sizeof(*s->list));
	assert(s->list);
	s->list[s->count] = (struct steps_of){.operation = operation};
	return &s->list[s->count++];
}

void steps_done(struct steps *s, struct violations *v, instant at, uint32_t node,
                uint64_t operation, uint32_t step)
{
	struct steps_of *of = make(s, operation);
	assert(step < STEPS_KEPT);
	of->there[step] = true;
	of->by[step] = node;
	if (++of->times[step] > 1)
		violation_add(v, at, "steps", "node %u did step %u of operation %u for the %uth time", node,
		              step, (unsigned)(operation >> 32), of->times[step]);
}

void steps_undone(struct steps *s, uint64_t operation, uint32_t step)
{
	struct steps_of *of = make(s, operation);
	assert(step < STEPS_KEPT);
	of->there[step] = false;
}

void steps_forget(struct steps *s, uint32_t node)
{
	for (uint32_t i = 0; i < s->count; i++)
		for (uint32_t step = 0; step < STEPS_KEPT; step++)
			if (s->list[i].by[step] == node)
				s->list[i].times[step] = 0;
}

bool steps_there(const struct steps *s, uint64_t operation, uint32_t step)
{
	const struct steps_of *of = find(s, operation);
	return of && of->there[step];
}

uint32_t steps_count(const struct steps *s, uint64_t operation)
{
	const struct steps_of *of = find(s, operation);
	uint32_t count = 0;
	for (uint32_t i = 0; of && i < STEPS_KEPT; i++)
		count += of->there[i];
	return count;
}
