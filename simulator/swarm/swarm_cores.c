#include "simulator/swarm/swarm_cores.h"

#include "simulator/swarm/swarm_world.h"

#define SOCKET_PACKETS 200 /* what Linux's standard 208 KB hold of small ones */
#define TURN (3 * MILLISECOND) /* Linux lets a process run for that long while others want its processor */

static bool wants_to_run(const struct swarm_core *core)
{
	return core->runs != NULL && core->runs->first != NULL;
}

/* The processor that goes on first, of those that have something to do; NULL: none has. */
static struct swarm_core *next_core(struct swarm_cores *c)
{
	struct swarm_core *best = NULL;
	for (uint32_t i = 0; i < c->count; i++) {
		struct swarm_core *core = &c->cores[i];
		if ((c->first != NULL || wants_to_run(core)) && (best == NULL || core->free_at < best->free_at))
			best = core;
	}
	return best;
}

instant swarm_cores_next_at(struct swarm_cores *c)
{
	const struct swarm_core *core = next_core(c);
	return core == NULL ? NEVER : core->free_at;
}

duration swarm_cores_behind(const struct swarm_cores *c, instant now)
{
	return c->first == NULL ? 0 : now - c->first->first->due;
}

static void line_up(struct swarm_cores *c, struct swarm_machine *m)
{
	m->next = NULL;
	if (c->last != NULL)
		c->last->next = m;
	else
		c->first = m;
	c->last = m;
}

bool swarm_cores_wait(struct swarm_cores *c, struct swarm_machine *m, struct event *event, instant now)
{
	if (event->kind == EVENT_PACKET && m->waiting == SOCKET_PACKETS) {
		c->lost++;
		return false;
	}
	m->waiting += event->kind == EVENT_PACKET;
	event->next = NULL;
	event->due = now;
	if (m->first != NULL)
		m->last->next = event;
	else
		m->first = event;
	m->last = event;
	if (!m->has_core && m->first == event)
		line_up(c, m);
	return true;
}

/* Whose turn is over goes to the end of the line; the first of it is next. */
static void change(struct swarm_cores *c, struct swarm_core *core)
{
	struct swarm_machine *before = core->runs;
	if (before != NULL) {
		before->has_core = false;
		if (before->first != NULL)
			line_up(c, before);
	}
	core->runs = c->first;
	core->runs->has_core = true;
	core->turn = 0;
	c->first = c->first->next;
	if (c->first == NULL)
		c->last = NULL;
}

void swarm_cores_leave(struct swarm_cores *c, uint32_t left)
{
	while (c->count > left) {
		struct swarm_machine *m = c->cores[--c->count].runs;
		if (m == NULL)
			continue;
		m->has_core = false;
		if (m->first != NULL)
			line_up(c, m);
	}
}

void swarm_cores_stand_still(struct swarm_cores *c, instant until)
{
	for (uint32_t i = 0; i < c->count; i++)
		c->cores[i].free_at = until;
}

struct event *swarm_cores_next(struct swarm_cores *c)
{
	struct swarm_core *core = next_core(c);
	if (!wants_to_run(core) || (core->turn >= TURN && c->first != NULL))
		change(c, core);
	struct swarm_machine *m = core->runs;
	struct event *event = m->first;
	m->first = event->next;
	m->waiting -= event->kind == EVENT_PACKET;
	c->running = core;
	return event;
}

void swarm_cores_used(struct swarm_cores *c, instant at, duration cost)
{
	struct swarm_core *core = c->running == NULL ? &c->cores[0] : c->running;
	core->free_at = (core->free_at > at ? core->free_at : at) + cost * c->slower;
	core->turn += cost * c->slower;
	c->busy += cost;
}
