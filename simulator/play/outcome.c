#include "simulator/play/outcome.h"

#include "proto/text/text.h"
#include "simulator/play/stage_steps.h"

#define PROBE_CLIENT (UINT64_C(1) << 63) /* plus the round */
#define PROBE_PATIENCE (5 * SECOND)
#define TICK (100 * MILLISECOND)
#define CALM_WHEN_WELL (15 * SECOND) /* covers failure detection and the search for relays */
#define CALM_WHEN_HURT (30 * SECOND) /* on top of the master's wait for a permit to expire */
#define SETTLE_MAX (240 * SECOND)    /* likewise */

/* ---- writes ---- */

bool outcome_answered(struct stage *s, const struct machine *m, uint64_t client,
                      const struct answer *answer)
{
	struct write_probe *probe = &s->probe;
	if (client != PROBE_CLIENT + probe->round)
		return false;
	probe->waiting &= ~cast_bit(m->index);
	if (answer->code != ANSWER_DONE)
		return true;
	probe->done |= cast_bit(m->index);
	if (probe->first_at[m->index] == NEVER)
		probe->first_at[m->index] = s->world->now;
	return true;
}

static void begin_round(struct write_probe *probe)
{
	probe->round++;
	probe->waiting = probe->done = 0;
}

static void send_writes(struct stage *s)
{
	struct command put = {.kind = COMMAND_KV_PUT,
	                      .if_version = NO_VERSION,
	                      .key = text_bytes("essaim-sim/probe"),
	                      .value = text_bytes("1")};
	struct input input = {.kind = INPUT_REQUEST,
	                      .request = {.client = PROBE_CLIENT + s->probe.round,
	                                  .command = &put,
	                                  .patience = PROBE_PATIENCE}};
	for (uint32_t i = 0; i < s->world->count; i++) {
		struct machine *m = &s->world->machines[i];
		if (m->state != MACHINE_UP || (s->probe.waiting | s->probe.done) & cast_bit(i))
			continue;
		s->probe.waiting |= cast_bit(i);
		machine_input(s->world, m, &input);
	}
}

uint64_t outcome_writers(struct stage *s)
{
	struct world *w = s->world;
	instant until = w->now + PROBE_PATIENCE;
	if (s->probe.ended_at == w->now && s->disturbed_at < w->now)
		return s->probe.done;
	begin_round(&s->probe);
	send_writes(s);
	while (s->probe.waiting != 0 && w->now < until && world_sound(w))
		world_run(w, w->now + TICK);
	s->probe.ended_at = w->now;
	return s->probe.done;
}

/* ---- the state ---- */

struct machine *outcome_master(const struct stage *s)
{
	for (uint32_t i = 0; i < s->world->count; i++) {
		if (s->timeline.now[i].activity == ACTIVITY_MASTER)
			return &s->world->machines[i];
	}
	return NULL;
}

const struct machine *outcome_host(const struct stage *s, uint32_t guest)
{
	for (uint32_t i = 0; i < s->world->count; i++) {
		if (s->world->machines[i].guest.runs >> guest & 1)
			return &s->world->machines[i];
	}
	return NULL;
}

static bool is_ha(const struct stage *s, uint32_t guest)
{
	return !(s->world->operations.guests.pinned >> guest & 1);
}

static bool is_frozen(const struct stage *s, uint32_t guest)
{
	const struct machine *host = outcome_host(s, guest);
	return host != NULL && mirrors_frozen(s->world, host) >> guest & 1;
}

/* ---- settling ---- */

/* A guest whose permit is not being renewed still runs, but not for long. */
static bool is_secure(const struct stage *s, uint32_t guest)
{
	const struct machine *host = outcome_host(s, guest);
	if (is_frozen(s, guest) || !is_ha(s, guest))
		return !is_frozen(s, guest);
	if (host != NULL && (s->world->mirrors.fast & ~host->guest.listed) >> guest & 1)
		return true;
	return host != NULL && host->guest.guard.armed &&
	       host->guest.permitted_at > s->world->now - CALM_WHEN_WELL / 2;
}

static duration permit_wait(const struct stage *s)
{
	return guest_count(s->world) > 0 ? PERMIT_LASTS + PERMIT_WATCHDOG : 0;
}

static duration calm_needed(const struct stage *s)
{
	bool well = outcome_master(s) != NULL;
	for (uint32_t guest = 0; guest < guest_count(s->world); guest++)
		well = well && is_secure(s, guest);
	return well ? CALM_WHEN_WELL : CALM_WHEN_HURT + permit_wait(s);
}

int step_settle(struct stage *s)
{
	struct world *w = s->world;
	instant until = w->now + SETTLE_MAX + permit_wait(s);
	s->timeline.changed_at = w->now;
	begin_round(&s->probe);
	for (uint32_t i = 0; i < w->count; i++)
		s->probe.first_at[i] = NEVER;
	while (w->now - s->timeline.changed_at < calm_needed(s) && w->now < until &&
	       world_sound(w)) {
		send_writes(s);
		world_run(w, w->now + TICK);
	}
	s->unsettled = w->now >= until;
	return 0;
}

/* ---- the verdict ---- */

const char *outcome_failure(struct stage *s, struct error *why)
{
	const struct world *w = s->world;
	uint64_t writers = outcome_writers(s);
	if (!world_sound(w)) {
		error_set(why, 0, "violation: %s", w->observe.violations.list[0].text);
		return "violation";
	}
	for (uint32_t i = 0; i < w->mirrors.count; i++) {
		error_set(why, 0, "split brain of %s", w->mirrors.list[i].name);
		if (mirror_is_split(&w->mirrors.list[i]))
			return "split-brain";
	}
	if (s->unsettled) {
		error_set(why, 0, "the master or a machine keeps changing");
		return "unstable";
	}
	if (writers == 0 || outcome_master(s) == NULL) {
		error_set(why, 0, outcome_master(s) == NULL ? "no master" : "no node can write");
		return "no-master";
	}
	for (uint32_t guest = 0; guest < guest_count(w); guest++) {
		error_set(why, 0, "%s is %s", guest_label(w, guest),
		          is_frozen(s, guest) ? "frozen" : "off");
		if (is_ha(s, guest) && (outcome_host(s, guest) == NULL || is_frozen(s, guest)))
			return "machine-down";
	}
	return NULL;
}

/* 0 means that nothing has changed since the disturbance. */
static json_int_t ms_after(const struct stage *s, instant at)
{
	return at <= s->disturbed_at ? 0 : (at - s->disturbed_at + MILLISECOND - 1) / MILLISECOND;
}

static json_t *writers_json(struct stage *s)
{
	json_t *list = json_array();
	for (uint32_t i = 0; i < s->world->count; i++) {
		instant at = s->probe.first_at[i];
		bool timed = at != NEVER && at > s->disturbed_at;
		if (s->probe.done & cast_bit(i))
			json_array_append_new(
			    list, json_pack("{s:s, s:o?}", "name", s->cast.names[i], "after_ms",
			                    timed ? json_integer(ms_after(s, at)) : NULL));
	}
	return list;
}

static json_t *machines_json(const struct stage *s)
{
	json_t *list = json_array();
	for (uint32_t guest = 0; guest < guest_count(s->world); guest++) {
		const struct machine *host = outcome_host(s, guest);
		const char *state = is_frozen(s, guest) ? "frozen" : "running";
		json_array_append_new(list,
		                      json_pack("{s:s, s:b, s:s, s:s?, s:I}", "name",
		                                guest_label(s->world, guest), "ha", is_ha(s, guest),
		                                "state", host != NULL ? state : "off", "host",
		                                host != NULL ? host->name : NULL, "after_ms",
		                                ms_after(s, s->timeline.guest_since[guest])));
	}
	return list;
}

json_t *outcome_json(struct stage *s)
{
	struct error why;
	const char *cause = outcome_failure(s, &why);
	const struct machine *master = outcome_master(s);
	const struct mirrors *pairs = &s->world->mirrors;
	json_t *split = json_array();
	json_t *unable = json_array();
	for (uint32_t i = 0; i < s->cast.count; i++) {
		if (!(s->probe.done & cast_bit(i)))
			json_array_append_new(unable, json_string(s->cast.names[i]));
	}
	for (uint32_t i = 0; i < pairs->count; i++) {
		if (mirror_is_split(&pairs->list[i]))
			json_array_append_new(split, json_string(pairs->list[i].name));
	}
	return json_pack("{s:b, s:s?, s:s?, s:o?, s:o, s:o, s:o, s:o}", "survives", cause == NULL,
	                 "cause", cause, "reason", cause != NULL ? why.text : NULL, "master",
	                 master == NULL ? NULL
	                                : json_pack("{s:s, s:I}", "name", master->name, "after_ms",
	                                            ms_after(s, s->timeline.master_since)),
	                 "writers", writers_json(s), "cannot_write", unable, "machines",
	                 machines_json(s), "split_brain", split);
}
