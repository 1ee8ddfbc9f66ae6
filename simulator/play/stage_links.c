/*
 * stage_links.c: a play's steps about links: cuts, and tapes of packets.
 */
#include <string.h>

#include "simulator/play/stage_steps.h"
#include "simulator/play/tape.h"

/* The links from one set of nodes to another. */
struct links {
	uint64_t from, to;
	bool both_ways;
};

/* Reads "a>b" or "a b" from the `count` words after the step. Each end is a node or a room. */
static int read_links(struct stage *s, uint32_t count, struct links *out)
{
	char from[2 * NAME_MAX_SIZE];
	const char *first = play_word(s->line, 1), *arrow = strchr(first, '>');
	*out = (struct links){.both_ways = !arrow};
	if (count != (arrow ? 1 : 2))
		return play_fail(s->text, s->line, s->error, "expected two nodes or rooms, or a direction such as a>b");
	say(from, sizeof(from), "%.*s", (int)strcspn(first, ">"), first);
	if (stage_group(s, from, &out->from))
		return -1;
	return stage_group(s, arrow ? arrow + 1 : play_word(s->line, 2), &out->to);
}

enum link_property { LINK_CUT, LINK_DELAY, LINK_LOSS };

static void set_links(struct stage *s, const struct links *links, enum link_property property, int64_t value)
{
	struct network *n = &s->world->network;
	for (uint32_t i = 0; i < n->count * n->count; i++) {
		uint32_t a = i / n->count, b = i % n->count;
		bool forward = links->from >> a & links->to >> b & 1, back = links->from >> b & links->to >> a & 1;
		if (a == b || !(forward || (back && links->both_ways)))
			continue;
		if (property == LINK_CUT)
			network_cut(n, a, b, value);
		else if (property == LINK_DELAY)
			network_link(n, a, b)->delay = value;
		else
			network_link(n, a, b)->loss_ppm = (uint32_t)value;
	}
}

static int change_links(struct stage *s, uint32_t words, enum link_property property, int64_t value)
{
	struct links links;
	if (read_links(s, words, &links))
		return -1;
	set_links(s, &links, property, value);
	return 0;
}

/* "a>b" */
static int direction(struct stage *s, uint32_t word, uint32_t *from, uint32_t *to)
{
	const char *text = play_word(s->line, word);
	struct links links;
	*from = *to = 0;
	if (!read_links(s, 1, &links) && !(links.from & links.to) && __builtin_popcountll(links.from | links.to) == 2) {
		*from = (uint32_t)__builtin_ctzll(links.from);
		*to = (uint32_t)__builtin_ctzll(links.to);
		return 0;
	}
	return play_fail(s->text, s->line, s->error, "expected a direction such as a>b, not '%s'",
	                 text);
}

static int kind_word(struct stage *s, enum message_kind *out)
{
	if (tape_kind(play_word(s->line, 2), out))
		return 0;
	return play_fail(s->text, s->line, s->error,
	                 "expected a message such as release, not '%s'",
	                 play_word(s->line, 2));
}

static int begin_tape(struct stage *s, bool holds)
{
	struct tape tape = {.holds = holds};
	if (direction(s, 1, &tape.from, &tape.to) || kind_word(s, &tape.kind) ||
	    (s->line->count > 3 && play_number(s->text, s->line, 3, &tape.first, s->error)))
		return -1;
	if (!tape_begin(&s->world->network.tapes, &tape))
		return play_fail(s->text, s->line, s->error, "expected at most %d tapes", TAPES_MAX);
	return 0;
}

int step_tape(struct stage *s)
{
	return begin_tape(s, false);
}

int step_hold(struct stage *s)
{
	return begin_tape(s, true);
}

int step_pass(struct stage *s)
{
	uint32_t from, to;
	enum message_kind kind;
	if (direction(s, 1, &from, &to) || kind_word(s, &kind))
		return -1;
	tape_pass(&s->world->network.tapes, from, to, kind);
	return 0;
}

int step_replay(struct stage *s)
{
	uint32_t from, to;
	if (direction(s, 1, &from, &to))
		return -1;
	if (tape_replay(s->world, from, to) > 0)
		return 0;
	return play_fail(s->text, s->line, s->error, "no message was recorded for '%s'",
	                 play_word(s->line, 1));
}

int step_cut(struct stage *s)
{
	return change_links(s, s->line->count - 1, LINK_CUT, true);
}

int step_isolate(struct stage *s)
{
	uint64_t nodes;
	if (stage_group(s, play_word(s->line, 1), &nodes))
		return -1;
	set_links(s, &(struct links){nodes, cast_all(&s->cast) & ~nodes, true}, LINK_CUT, true);
	return 0;
}

int step_delay(struct stage *s)
{
	struct error why;
	duration delay;
	if (s->line->count == 2)
		return play_duration(s->text, s->line, 1, &s->world->network.weather.delay, s->error);
	if (delay_parse(play_word(s->line, s->line->count - 1), &delay, &why))
		return play_fail(s->text, s->line, s->error, "%s", why.text);
	s->untimed = true;
	return change_links(s, s->line->count - 2, LINK_DELAY, delay);
}

int step_loss(struct stage *s)
{
	struct error why;
	uint32_t ppm;
	if (loss_parse(play_word(s->line, s->line->count - 1), &ppm, &why))
		return play_fail(s->text, s->line, s->error, "%s", why.text);
	s->untimed = true;
	if (s->line->count > 2)
		return change_links(s, s->line->count - 2, LINK_LOSS, ppm);
	s->world->network.weather.loss_ppm = ppm;
	return 0;
}

int step_heal(struct stage *s)
{
	if (s->line->count > 1)
		return change_links(s, s->line->count - 1, LINK_CUT, false);
	network_heal(&s->world->network);
	for (uint32_t i = 0; i < s->world->mirrors.count; i++)
		s->world->mirrors.list[i].link_cut = false;
	return 0;
}

/* "unplug a 1", "unplug all 1": networks are counted from 1 in plays. */
static int plug(struct stage *s, bool unplugged)
{
	uint64_t net;
	struct machine *m = NULL;
	bool all = !strcmp(play_word(s->line, 1), "all");
	uint32_t count = s->world->settings.networks;
	if ((!all && stage_machine(s, 1, &m)) || play_number(s->text, s->line, 2, &net, s->error))
		return -1;
	if (net < 1 || net > count)
		return play_fail(s->text, s->line, s->error, "expected network 1 to %u", count);
	for (uint32_t i = 0; i < s->world->count; i++) {
		if (all || i == m->index)
			network_unplug(&s->world->network, i, (uint32_t)net - 1, unplugged);
	}
	return 0;
}

int step_unplug(struct stage *s)
{
	return plug(s, true);
}

int step_plug(struct stage *s)
{
	return plug(s, false);
}
