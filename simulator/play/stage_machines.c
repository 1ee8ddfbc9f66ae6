/*
 * stage_machines.c: a play's steps about machines: processes, clocks, disks, and time itself.
 */
#include <string.h>

#include "simulator/checks/availability.h"
#include "simulator/play/stage_steps.h"

#include "proto/text/value.h"

/* Acts on a node, or on every node of a room. */
static int with_machine(struct stage *s, void (*act)(struct world *, struct machine *))
{
	uint64_t nodes;
	if (stage_group(s, play_word(s->line, 1), &nodes))
		return -1;
	for (; nodes; nodes &= nodes - 1)
		act(s->world, &s->world->machines[__builtin_ctzll(nodes)]);
	return 0;
}

int step_crash(struct stage *s)
{
	return with_machine(s, machine_crash);
}

int step_kill(struct stage *s)
{
	return with_machine(s, machine_kill);
}

int step_forge(struct stage *s)
{
	struct machine *m;
	if (stage_machine(s, 1, &m))
		return -1;
	insiders_forge(s->world, m);
	return 0;
}

/* A daemon is told its address when it starts. */
int step_swap(struct stage *s)
{
	struct machine *a, *b;
	if (stage_machine(s, 1, &a) || stage_machine(s, 2, &b))
		return -1;
	if (a == b || machine_runs(a) || machine_runs(b))
		return play_fail(s->text, s->line, s->error,
		                 "expected two machines whose processes do not run");
	network_swap(&s->world->network, a, b);
	return 0;
}

int step_start(struct stage *s)
{
	return with_machine(s, machine_start);
}

/* The wire version in word 2, or `standard`. */
static int wire_version(struct stage *s, uint32_t standard, uint32_t *out)
{
	uint64_t version = standard;
	if (s->line->count > 2 && play_number(s->text, s->line, 2, &version, s->error))
		return -1;
	if (version < WIRE_VERSION_MIN || version > WIRE_VERSION_MAX)
		return play_fail(s->text, s->line, s->error, "expected a wire version from %d to %d",
		                 WIRE_VERSION_MIN, WIRE_VERSION_MAX);
	*out = (uint32_t)version;
	return 0;
}

int step_old(struct stage *s)
{
	struct machine *m;
	uint32_t version = 0;
	if (stage_machine(s, 1, &m) || wire_version(s, WIRE_VERSION_MIN, &version))
		return -1;
	m->wire_max = version;
	return 0;
}

int step_upgrade(struct stage *s)
{
	struct machine *m;
	uint32_t version = 0;
	if (stage_machine(s, 1, &m) || wire_version(s, WIRE_VERSION_MAX, &version))
		return -1;
	machine_kill(s->world, m);
	m->wire_max = version;
	machine_start(s->world, m);
	return 0;
}

/* A copy of its disk, as a backup of the host takes it. */
int step_copy(struct stage *s)
{
	struct machine *m;
	if (stage_machine(s, 1, &m))
		return -1;
	disk_finish(&m->copy);
	disk_copy(&m->disk, &m->copy);
	return 0;
}

/* Its host crashes and comes back with the copy as its disk. */
int step_rollback(struct stage *s)
{
	struct machine *m;
	if (stage_machine(s, 1, &m))
		return -1;
	if (!m->copy.durable)
		return play_fail(s->text, s->line, s->error, "there is no copy of '%s'", m->name);
	restores_roll_back(s->world, m);
	return 0;
}

int step_pause(struct stage *s)
{
	return with_machine(s, machine_pause);
}

int step_resume(struct stage *s)
{
	return with_machine(s, machine_resume);
}

int step_drift(struct stage *s)
{
	static const char *const names[CLOCK_NAMES] = {"boot", "raw", "wall"};
	struct machine *m;
	int64_t ppm;
	if (stage_machine(s, 1, &m) || play_ppm(s->text, s->line, 3, &ppm, s->error))
		return -1;
	for (int i = 0; i < CLOCK_NAMES; i++) {
		if (strcmp(names[i], play_word(s->line, 2)) != 0)
			continue;
		clock_set_rate(&m->clocks[i], s->world->now, ppm);
		m->timer_at = NEVER;
		if (m->state == MACHINE_UP)
			machine_input(s->world, m, &(struct input){.kind = INPUT_TICK});
		return 0;
	}
	return play_fail(s->text, s->line, s->error, "expected boot, raw or wall, not '%s'",
	                 play_word(s->line, 2));
}

int step_step(struct stage *s)
{
	struct machine *m;
	duration by;
	bool back = !strcmp(play_word(s->line, 2), "back");
	if (stage_machine(s, 1, &m) ||
	    play_duration(s->text, s->line, back ? 3 : 2, &by, s->error))
		return -1;
	m->clocks[CLOCK_OF_WALL].local += back ? -by : by;
	return 0;
}

int step_disk(struct stage *s)
{
	static const char *const names[] = {"well", "stall", "fail"};
	struct machine *m;
	if (stage_machine(s, 1, &m))
		return -1;
	for (int mood = DISK_WELL; mood <= DISK_FAILING; mood++) {
		if (strcmp(names[mood], play_word(s->line, 2)) != 0)
			continue;
		machine_disk(s->world, m, (enum disk_mood)mood);
		return 0;
	}
	return play_fail(s->text, s->line, s->error, "expected stall, fail or well, not '%s'",
	                 play_word(s->line, 2));
}

int step_tear(struct stage *s)
{
	struct machine *m;
	if (stage_machine(s, 1, &m))
		return -1;
	m->tears = true;
	return 0;
}

#define RUN_LONGEST_DAYS 30 /* beyond the end of time nothing would run, and every play pass */

int step_run(struct stage *s)
{
	duration d;
	if (play_duration(s->text, s->line, 1, &d, s->error))
		return -1;
	if (d > RUN_LONGEST_DAYS * 24 * 3600 * SECOND)
		return play_fail(s->text, s->line, s->error, "expected at most %dd at a time", RUN_LONGEST_DAYS);
	world_run(s->world, s->world->now + d);
	return 0;
}

int step_another(struct stage *s)
{
	struct machine *m;
	if (stage_machine(s, 1, &m))
		return -1;
	if (!s->settings.guest || !guest_add(s->world, m->index))
		return play_fail(s->text, s->line, s->error, "expected 'guest' first, and at most %d guests", GUESTS_MAX);
	return 0;
}

int step_unattended(struct stage *s)
{
	s->world->operations.guests.unattended = true;
	return 0;
}

int step_fence(struct stage *s)
{
	struct world *w = s->world;
	w->operations.guests.fence = true;
	for (uint32_t i = 0; i < w->count; i++) {
		if (machine_runs(&w->machines[i]))
			guest_begin(w, &w->machines[i]);
	}
	return 0;
}

int step_shutdown(struct stage *s)
{
	struct machine *m;
	if (stage_running(s, 1, &m))
		return -1;
	if (m->guest.ha)
		ha_host_shuts_down(m->guest.ha);
	m->guest.shuts_down = true;
	m->guest.runs = 0;
	return 0;
}

int step_broken(struct stage *s)
{
	struct machine *m;
	if (stage_machine(s, 1, &m))
		return -1;
	m->guest.broken = true;
	return 0;
}

int step_hang(struct stage *s)
{
	struct machine *m;
	if (stage_machine(s, 1, &m))
		return -1;
	m->guest.hangs = true;
	return 0;
}

static int asked_at(struct stage *s, void (*ask)(struct world *, struct machine *, const struct machine *))
{
	struct machine *m, *other;
	if (stage_running(s, 1, &m) || stage_machine(s, 2, &other))
		return -1;
	ask(s->world, m, other);
	return 0;
}

int step_place(struct stage *s)
{
	return asked_at(s, guest_start);
}

int step_off(struct stage *s)
{
	struct machine *m;
	if (stage_machine(s, 1, &m))
		return -1;
	bool killed = s->line->count > 2;
	if (killed && strcmp(play_word(s->line, 2), "killed") != 0)
		return play_fail(s->text, s->line, s->error, "expected 'killed' or nothing");
	m->guest.failed |= killed ? m->guest.runs : 0;
	for (uint32_t guest = 0; !killed && guest < GUESTS_MAX; guest++) {
		if (m->guest.runs >> guest & 1)
			availability_stop_given(s->world, guest);
	}
	m->guest.runs = 0;
	return 0;
}

int step_ha(struct stage *s)
{
	struct machine *m;
	if (stage_running(s, 1, &m))
		return -1;
	uint32_t position;
	if (choice_parse("restart|no|fast|normal", play_word(s->line, 2), &position, NULL) != 0)
		return play_fail(s->text, s->line, s->error, "expected restart, no, fast or normal");
	static const char *const values[] = {"restart", "no", "fast", "normal"};
	guest_order(s->world, m, 0, &(struct guest_order){"set", position < 2 ? "ha" : "failover", values[position], NULL});
	return 0;
}

int step_dead(struct stage *s)
{
	return asked_at(s, guest_declare_dead);
}

int step_scrap(struct stage *s)
{
	struct machine *m;
	if (stage_machine(s, 1, &m))
		return -1;
	machine_crash(s->world, m);
	m->scrapped = true;
	return 0;
}
