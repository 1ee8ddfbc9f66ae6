#include "simulator/play/stage.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "simulator/play/stage_steps.h"


/* ---- narration ---- */

void stage_say_line(struct stage *s, const char *line)
{
	if (s->said_count == s->said_capacity) {
		s->said_capacity = s->said_capacity ? s->said_capacity * 2 : 16;
		s->said = realloc(s->said, s->said_capacity * sizeof(*s->said));
		assert(s->said);
	}
	s->said[s->said_count] = strdup(line);
	assert(s->said[s->said_count]);
	s->said_count++;
}

void stage_say(struct stage *s, const struct machine *m, const char *format, ...)
{
	char text[256], line[NARRATION_MAX];
	va_list arguments;
	if (s->silent)
		return;
	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	narrate_text(s->world, m, 0, text, line);
	stage_say_line(s, line);
}

void stage_hush(struct stage *s)
{
	while (s->said_count)
		free(s->said[--s->said_count]);
}

static void on_trace(void *context, const struct world *w, const struct machine *m,
                     const struct trace *trace)
{
	struct stage *s = context;
	char line[NARRATION_MAX];
	s->seen[m->index][trace->rule] = true;
	if (!s->shown[trace->rule])
		return;
	narrate_trace(w, m, trace, 0, line);
	stage_say_line(s, line);
}

static void on_event(void *context, uint32_t node)
{
	struct stage *s = context;
	if (s->untimed)
		observe_disturbed(s->world);
	timeline_after_event(&s->timeline, s->world, node);
}

static bool on_answer(void *context, const struct machine *m, uint64_t client, const struct answer *answer)
{
	return outcome_answered(context, m, client, answer);
}

void stage_init(struct stage *s, const struct play_text *text, struct error *error)
{
	*s = (struct stage){.text = text, .error = error};
	s->settings = (struct world_settings){.seed = 1, .exact_clocks = true};
	for (int rule = 0; rule < RULE_COUNT; rule++)
		s->shown[rule] = rule_info((enum rule)rule)->event;
}

void stage_finish(struct stage *s)
{
	stage_hush(s);
	free(s->said);
	free(s->timeline.changes);
	schedule_finish(&s->seeded);
	if (s->world)
		world_destroy(s->world);
}

/* ---- what steps share ---- */

static int need_world(struct stage *s)
{
	if (s->world)
		return 0;
	if (!s->settings.nodes)
		return play_fail(s->text, s->line, s->error, "expected 'nodes N' first");
	if (s->settings.nodes + s->settings.foreigners > CAST_MAX)
		return play_fail(s->text, s->line, s->error, "expected at most %d nodes in all", CAST_MAX);
	s->settings.traced = on_trace;
	s->settings.context = s;
	s->settings.stepped = on_event;
	s->settings.answered = on_answer;
	s->world = world_create(&s->settings);
	s->world->operations.guests = s->guests;
	s->world->mirrors = s->mirrors;
	for (uint32_t i = 0; i < s->cast.count; i++) {
		memcpy(s->world->machines[i].name, s->cast.names[i], sizeof(s->cast.names[i]));
		memcpy(s->world->machines[i].called, s->cast.names[i], sizeof(s->cast.names[i]));
	}
	return 0;
}

int stage_node(struct stage *s, const char *name, uint32_t *out)
{
	int node = cast_node(&s->cast, name);
	*out = node < 0 ? 0 : (uint32_t)node;
	if (s->cast.count == 0)
		return play_fail(s->text, s->line, s->error, "expected 'nodes N' first");
	if (node < 0)
		return play_fail(s->text, s->line, s->error, "expected a node, %s to %s, not '%s'", s->cast.names[0],
		                 s->cast.names[s->cast.count - 1], name);
	return 0;
}

int stage_group(struct stage *s, const char *name, uint64_t *out)
{
	uint32_t foreigner = (uint32_t)(name[0] - 'A'), node;
	*out = cast_group(&s->cast, name);
	if (!*out && foreigner < s->settings.foreigners && !name[1])
		*out = cast_bit(foreign_machine(s->world, foreigner)->index);
	if (!*out && s->cast.room_count)
		return play_fail(s->text, s->line, s->error, "there is no node or room '%s'", name);
	return *out ? 0 : stage_node(s, name, &node);
}

int stage_machine(struct stage *s, uint32_t word, struct machine **out)
{
	uint32_t index;
	const char *name = play_word(s->line, word);
	if (name[0] >= 'A' && !name[1] && (uint32_t)(name[0] - 'A') < s->world->settings.foreigners) {
		*out = foreign_machine(s->world, (uint32_t)(name[0] - 'A'));
		return 0;
	}
	if (stage_node(s, name, &index))
		return -1;
	*out = &s->world->machines[index];
	return 0;
}

int stage_running(struct stage *s, uint32_t word, struct machine **out)
{
	if (stage_machine(s, word, out))
		return -1;
	if ((*out)->state != MACHINE_UP)
		return play_fail(s->text, s->line, s->error, "'%s' is not running",
		                 (*out)->name);
	return 0;
}

int stage_ask(struct stage *s, struct machine *m, const struct command *command,
               const char *what, const char *object)
{
	const struct asked *asked = world_ask(s->world, m, command, STAGE_PATIENCE);
	const struct answer *a = &asked->answer;
	if (!asked->answered)
		stage_say(s, m, "%s %s: no answer", what, object);
	else if (a->code != ANSWER_DONE)
		stage_say(s, m, "%s %s: code %d: %s", what, object, (int)a->code, asked->text);
	else if (command->kind == COMMAND_KV_GET)
		stage_say(s, m, "%s %s: %.*s, version %" PRIu64, what, object, (int)a->value.size,
		          (const char *)a->value.data, a->version);
	else if (command->kind == COMMAND_KV_PUT)
		stage_say(s, m, "%s %s: done, version %" PRIu64, what, object, a->version);
	else
		stage_say(s, m, "%s %s: done", what, object);
	return 0;
}

/* ---- the steps ---- */

enum step_time { STEP_BEFORE, STEP_ANY, STEP_WORLD, STEP_TIME };

static const struct {
	const char *word;
	uint32_t words_min, words_max;
	enum step_time time;
	int (*act)(struct stage *s);
} steps[] = {
#define STEP(word, least, most, when) {#word, least, most, STEP_##when, step_##word},
	STAGE_STEPS(STEP)
#undef STEP
};

static int prepare(struct stage *s, enum step_time time)
{
	if (time == STEP_BEFORE && s->world)
		return play_fail(s->text, s->line, s->error,
		                 "expected this before the first step that acts");
	if (time == STEP_TIME)
		memset(s->seen, 0, sizeof(s->seen));
	return time == STEP_BEFORE || time == STEP_ANY ? 0 : need_world(s);
}

static int check_sound(struct stage *s)
{
	if (!s->world || world_sound(s->world))
		return 0;
	const struct violation *v = &s->world->observe.violations.list[0];
	return play_fail(s->text, s->line, s->error, "violation: %s: %s", v->check, v->text);
}

/* Some steps have several forms. Returns how many words this form has, or 0 if the table decides. */
static uint32_t words_of_form(const struct play_line *line)
{
	static const struct {
		const char *step, *second, *third; /* NULL matches any word */
		uint32_t count;
	} forms[] = {
		{"expect", "master", NULL, 3}, {"expect", "no", "master", 3}, {"expect", "one", "master", 3},
		{"expect", "answer", NULL, 3}, {"expect", "no", "answer", 3}, {"expect", "standing", NULL, 4},
		{"expect", "guest", NULL, 3},  {"expect", "no", "guest", 4},  {"expect", "rule", NULL, 4},
		{"expect", "no", "value", 5},  {"token", "none", NULL, 2},    {"step", NULL, "back", 4},
		{"step", NULL, NULL, 3},       {"expect", "write", NULL, 3},  {"expect", "no", "write", 4},
		{"expect", "survival", NULL, 2}, {"expect", "split-brain", NULL, 2}, {"expect", "no", "split-brain", 3},
		{"expect", "no", "machine", 4},
	};
	for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
		if (!strcmp(forms[i].step, line->words[0]) &&
		    (!forms[i].second || !strcmp(forms[i].second, play_word(line, 1))) &&
		    (!forms[i].third || !strcmp(forms[i].third, play_word(line, 2))))
			return forms[i].count;
	}
	return !strcmp(line->words[0], "cut") && strchr(play_word(line, 1), '>') ? 2 : 0;
}

static int check_word_count(struct stage *s, uint32_t least, uint32_t most)
{
	const struct play_line *line = s->line;
	uint32_t exact = words_of_form(line);
	if (exact)
		least = most = exact;
	if (line->count > most)
		return play_fail(s->text, line, s->error, "unexpected word '%s' after '%s'", line->words[most],
		                 line->words[most - 1]);
	if (line->count < least)
		return play_fail(s->text, line, s->error, "expected %s%u word%s after '%s'",
		                 least < most ? "at least " : "", least - 1, least == 2 ? "" : "s", line->words[0]);
	return 0;
}

/* The position of s->line in `steps`, or -1. */
static int find_step(struct stage *s)
{
	const struct play_line *line = s->line;
	for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
		if (!strcmp(steps[i].word, line->words[0]))
			return check_word_count(s, steps[i].words_min, steps[i].words_max) ? -1 : (int)i;
	}
	play_fail(s->text, line, s->error, "expected a step such as run or cut, not '%s'", line->words[0]);
	return -1;
}

int stage_check(struct stage *s)
{
	return find_step(s) < 0 ? -1 : 0;
}

int stage_step(struct stage *s)
{
	int i = find_step(s);
	if (i < 0 || prepare(s, steps[i].time) || steps[i].act(s))
		return -1;
	if (steps[i].time == STEP_WORLD && steps[i].act != step_expect && steps[i].act != step_why)
		s->disturbed_at = s->world->now;
	if (s->world)
		timeline_sample(&s->timeline, s->world);
	return check_sound(s);
}
