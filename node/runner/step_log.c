#include "node/runner/step_log.h"

#include <string.h>

#include "actions/engine/engine.h"
#include "gossip/gossip.h"
#include "node/body_clock.h"

#define LINES 2048
#define SHOWN_MAX 128 /* of one operation, so that the answer fits a socket's buffer */
#define TEXT_SIZE 200 /* The audit log has the whole reason of a failure. */

struct line {
	uint64_t operation;
	int64_t step, time_ms;
	enum engine_rule rule;
	char text[TEXT_SIZE];
};

static const char *const events[ENGINE_RULE_COUNT] = {
    [ENGINE_RULE_STEP] = "started",    [ENGINE_RULE_STEP_DONE] = "done",
    [ENGINE_RULE_FOUND_DONE] = "done", [ENGINE_RULE_STEP_FAILED] = "failed",
    [ENGINE_RULE_UNDOES] = "undoing",
};

/* One daemon, one thread. */
static struct line lines[LINES];
static size_t written;

/* Another cluster, or a restored one, uses the numbers of operations again. */
static void forget_other_generation(const struct gossip *gossip)
{
	static struct status_view known;
	struct status_view status;
	struct now now;
	body_clock_read(&now);
	gossip_status(gossip, &now, &status);
	if (memcmp(&known.cluster, &status.cluster, sizeof known.cluster) != 0 ||
	    memcmp(&known.generation, &status.generation, sizeof known.generation) != 0)
		written = 0;
	known = status;
}

/* Walks an operation's lines from the newest; start with *cursor = 0. */
static const struct line *previous(uint64_t operation, size_t *cursor)
{
	while (*cursor < written && *cursor < LINES) {
		const struct line *line = &lines[(written - ++*cursor) % LINES];
		if (line->operation == operation)
			return line;
	}
	return NULL;
}

static const char *text_of(const struct engine_trace *trace)
{
	const struct line *line;
	if (trace->text[0] != '\0')
		return trace->text;
	for (size_t cursor = 0; (line = previous(trace->number, &cursor)) != NULL;) {
		if (line->step == trace->value && line->rule == ENGINE_RULE_STEP)
			return line->text;
	}
	return "an earlier step";
}

void step_log_record(const struct gossip *gossip, const struct engine_trace *trace)
{
	if (events[trace->rule] == NULL)
		return;
	forget_other_generation(gossip);
	const struct line *last = previous(trace->number, &(size_t){0});
	struct line line = {trace->number, trace->value, body_clock_wall() / MILLISECOND,
	                    trace->rule, ""};
	if (last != NULL && last->rule == line.rule && last->step == line.step)
		return; /* A step can be tried again every second for hours. */
	if (last != NULL && line.time_ms <= last->time_ms)
		line.time_ms = last->time_ms + 1; /* The reader sorts by time. */
	const char *text = text_of(trace);
	text += strspn(text, "\n");
	/* A command follows a tab, and half of one must not be shown. */
	say(line.text, sizeof line.text, "%.*s", (int)strcspn(text, "\t\n"), text);
	lines[written++ % LINES] = line;
}

/* The longest beginning that is UTF-8: a text can be cut inside a character. */
static json_t *text_json(const char *text)
{
	json_t *out = json_string(text);
	for (size_t size = strlen(text); out == NULL && size > 0; size--)
		out = json_stringn(text, size - 1);
	return out;
}

json_t *step_log_json(const struct gossip *gossip, uint64_t operation)
{
	json_t *steps = json_array();
	const struct line *line;
	size_t cursor = 0;
	forget_other_generation(gossip);
	while (json_array_size(steps) < SHOWN_MAX && (line = previous(operation, &cursor)) != NULL)
		json_array_insert_new(steps, 0,
		                      json_pack("{s:I, s:s, s:o}", "time_ms",
		                                (json_int_t)line->time_ms, "event",
		                                events[line->rule], "text", text_json(line->text)));
	return json_pack("{s:o}", "steps", steps);
}
