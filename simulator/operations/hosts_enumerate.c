/*
 * hosts_enumerate.c: every crash point, every behaviour of every command, every instant at which it
 * is cancelled or the master changes; and drawn ones of all kinds together.
 */
#include <string.h>

#include "simulator/operations/model.h"

static const char *const kinds[] = {"none", "crash", "transfer", "cancel", "abandon"};
static const char *const behaviours[] = {"works",       "fails", "fails after", "hangs",
                                         "hangs after", "loses", "loses after", "missing"};

static void tell(const struct hosts_plan *p, const struct hosts_result *r, struct hosts_tally *t)
{
	size_t size = sizeof(t->first);
	say(t->first, size, "%s: %s, %u operations, seed %llu", r->first, p->verb, p->operations,
	    (unsigned long long)p->seed);
	for (uint32_t i = 0; i < p->mishap_count; i++) {
		size_t used = strlen(t->first);
		say(t->first + used, size - used, "; %s of n%u at point %u for %lld ms",
		    kinds[p->mishaps[i].kind], p->mishaps[i].node, p->mishaps[i].point,
		    (long long)(p->mishaps[i].down / MILLISECOND));
	}
	for (uint32_t i = 0; i < p->tool_fault_count; i++) {
		size_t used = strlen(t->first);
		say(t->first + used, size - used, "; command %u %s", p->tool_faults[i].command,
		    behaviours[p->tool_faults[i].behaviour]);
	}
}

/* False: it found something, and that is enough. */
static bool run(const struct hosts_plan *plan, bool stop, struct hosts_tally *t,
                struct hosts_result *r)
{
	hosts_run(plan, r);
	t->runs++;
	t->crashes += r->crashes;
	t->adopted += r->adopted;
	t->probes += r->probes;
	t->resumed += r->resumed;
	t->job_runs += r->job_runs;
	t->found += r->found;
	t->permitted += r->permitted;
	t->freed += r->freed;
	for (uint32_t i = 0; i < 8; i++)
		t->ended[i] += r->ended[i];
	if (r->violations && !t->violations++)
		tell(plan, r, t);
	if (r->violations && plan->model && !plan->weakened) { /* once more, to show what happened */
		struct hosts_plan traced = *plan;
		traced.trace = stderr;
		hosts_run(&traced, r);
	}
	return !(r->violations && stop);
}

/* The same plan with one mishap more, at every point of every node. */
static bool at_every_point(const struct hosts_plan *plan, enum mishap_kind kind, duration down,
                           const uint32_t points[HOSTS_MAX], bool stop, struct hosts_tally *t)
{
	struct hosts_plan p = *plan;
	struct hosts_result r;
	p.mishap_count++;
	for (uint32_t node = 0; node < HOSTS_MAX; node++) {
		for (uint32_t point = 1; point <= points[node]; point++) {
			p.mishaps[p.mishap_count - 1] = (struct mishap){kind, node, point, down};
			if (!run(&p, stop, t, &r))
				return false;
		}
	}
	return true;
}

static bool mishaps(const struct hosts_plan *plan, bool all, bool stop, struct hosts_tally *t)
{
	struct hosts_result r;
	if (!run(plan, stop, t, &r))
		return false;
	uint32_t points[HOSTS_MAX];
	memcpy(points, r.points, sizeof(points));
	if (!at_every_point(plan, MISHAP_CRASH, 50 * MILLISECOND, points, stop, t))
		return false;
	if (!all)
		return true;
	return at_every_point(plan, MISHAP_CRASH, 3 * SECOND, points, stop, t) &&
	       at_every_point(plan, MISHAP_TRANSFER, 0, points, stop, t) &&
	       at_every_point(plan, MISHAP_CANCEL, 0, points, stop, t) &&
	       at_every_point(plan, MISHAP_ABANDON, 0, points, stop, t);
}

/* One misbehaving command, and, if `crashes`, with it a crash at every point. */
static bool tools(const struct hosts_plan *plan, bool crashes, bool stop, struct hosts_tally *t)
{
	struct hosts_result r;
	if (!run(plan, stop, t, &r))
		return false;
	uint32_t commands = r.commands;
	for (uint32_t command = 0; command < commands; command++) {
		for (int b = TOOL_WORKS + 1; b < TOOL_BEHAVIOURS; b++) {
			struct hosts_plan p = *plan;
			p.tool_fault_count = 1;
			p.tool_faults[0].command = command;
			p.tool_faults[0].behaviour = (enum tool_behaviour)b;
			if (!(crashes ? mishaps(&p, false, stop, t) : run(&p, stop, t, &r)))
				return false;
		}
	}
	return true;
}

bool hosts_try_once(const struct hosts_plan *plan, struct hosts_tally *tally)
{
	struct hosts_result r;
	return run(plan, true, tally, &r);
}

bool hosts_try_mishap(const struct hosts_plan *plan, enum mishap_kind kind, duration down, struct hosts_tally *tally)
{
	struct hosts_result r;
	return run(plan, true, tally, &r) && at_every_point(plan, kind, down, r.points, true, tally);
}

bool hosts_try_mishaps(const struct hosts_plan *plan, struct hosts_tally *tally)
{
	return mishaps(plan, true, true, tally);
}

bool hosts_try_tools(const struct hosts_plan *plan, bool crashes, struct hosts_tally *tally)
{
	return tools(plan, crashes, true, tally);
}

/* Cancelled at a drawn point, and then everything may crash too. */
static bool cancelled(const struct hosts_plan *plan, bool stop, struct hosts_tally *t)
{
	struct hosts_result r;
	if (!run(plan, stop, t, &r))
		return false;
	uint32_t points = r.points[0];
	for (uint32_t point = 1; point <= points; point += 3) {
		struct hosts_plan p = *plan;
		p.mishap_count = 1;
		p.mishaps[0] = (struct mishap){MISHAP_CANCEL, 0, point, 0};
		if (!mishaps(&p, false, stop, t))
			return false;
	}
	return true;
}

void hosts_enumerate(uint32_t weakened, bool stop, struct hosts_tally *out)
{
	struct hosts_plan make = {.verb = "make", .operations = 1, .seed = 1, .weakened = weakened};
	struct hosts_plan move = {.verb = "move", .operations = 1, .seed = 1, .weakened = weakened};
	struct hosts_plan pair = {
	    .verb = "make", .operations = 2, .seed = 1, .weakened = weakened, .one_vg = true};
	struct hosts_plan rivals = {
	    .verb = "make", .operations = 2, .seed = 1, .weakened = weakened, .same_lock = true};
	struct hosts_plan hasty = {.verb = "make",
	                           .operations = 1,
	                           .seed = 1,
	                           .weakened = weakened,
	                           .impatient = true,
	                           .tool_fault_count = 1,
	                           .tool_faults = {{1, TOOL_HANGS_AFTER}}};
	struct hosts_plan timed = {
	    .verb = "make", .seed = 1, .weakened = weakened, .job = true, .spread = 15 * SECOND};
	memset(out, 0, sizeof(*out));
	if (mishaps(&make, true, stop, out) && mishaps(&move, true, stop, out) &&
	    mishaps(&pair, false, stop, out) && mishaps(&rivals, false, stop, out) &&
	    mishaps(&hasty, false, stop, out) && mishaps(&timed, true, stop, out) &&
	    tools(&make, true, stop, out) && tools(&move, true, stop, out))
		cancelled(&move, stop, out);
}

void hosts_enumerate_volumes(bool stop, struct hosts_tally *out)
{
	static const char *const names[] = {"create", "extend", "rename", "snapshot", "remove"};
	memset(out, 0, sizeof(*out));
	for (size_t i = 0; i < 2 * sizeof(names) / sizeof(names[0]); i++) {
		struct hosts_plan plan = {.verb = names[i / 2], .volumes = true, .files = i % 2, .operations = 1, .seed = 1};
		bool both = i / 2 == 0 || i / 2 == 4; /* the first makes, the last destroys */
		if (!mishaps(&plan, true, stop, out) || !tools(&plan, both, stop, out))
			return;
	}
}

/* Several people at one machine, and everything fails. */
static bool contests(const char *verb, uint32_t weakened, bool stop, struct hosts_tally *t)
{
	struct hosts_result r;
	for (uint64_t seed = 1; seed <= 1500; seed++) {
		struct hosts_plan p = {.verb = verb, .vms = true, .weakened = weakened, .operations = 3 + (uint32_t)(seed % 6), .seed = seed,
		                       .tool_percent = (uint32_t)(seed % 4 * 8), .loss_percent = (uint32_t)(seed % 3 * 10),
		                       .late_percent = (uint32_t)(seed % 5 * 10), .crashes = (uint32_t)(seed % 3),
		                       .transfers = (uint32_t)(seed % 4), .spread = 2 * SECOND};
		if (seed % 2) { /* somebody gives the first one up, while its node may be at it */
			p.mishap_count = 1;
			p.mishaps[0] = (struct mishap){MISHAP_ABANDON, (uint32_t)(seed / 2 % HOSTS_MAX), 5 + (uint32_t)(seed % 90), 0};
		}
		if (!run(&p, stop, t, &r))
			return false;
	}
	return true;
}

/* A host that dies with its machine, and comes back while that is started elsewhere. */
static bool deaths(uint32_t weakened, bool stop, struct hosts_tally *t)
{
	struct hosts_result r;
	for (uint64_t seed = 1; seed <= 1500; seed++) {
		struct hosts_plan p = {.verb = "dead", .vms = true, .weakened = weakened, .operations = 6 + (uint32_t)(seed % 7), .seed = seed,
		                       .loss_percent = (uint32_t)(seed % 3 * 10), .late_percent = (uint32_t)(seed % 5 * 10),
		                       .crashes = (uint32_t)(seed % 3), .transfers = (uint32_t)(seed % 4), .spread = 8 * SECOND,
		                       .mishap_count = 1, .mishaps = {{MISHAP_CRASH, 1, 1, (duration)(seed % 50) * 100 * MILLISECOND}}};
		if (!run(&p, stop, t, &r))
			return false;
	}
	return true;
}

/* A silent host is fenced, and its machine started elsewhere: all that can befall either, at any point; and drawn ones. */
static bool fences(uint32_t weakened, bool stop, struct hosts_tally *t)
{
	struct hosts_result r;
	for (uint32_t i = 0; i < 2; i++) { /* it is soon heard again, or not for long */
		struct hosts_plan p = {.verb = "fence", .vms = true, .weakened = weakened, .operations = 4, .seed = 1, .mishap_count = 1,
		                       .mishaps = {{MISHAP_CRASH, 1, 1, i ? 40 * SECOND : SECOND}}};
		if (!mishaps(&p, true, stop, t) || !tools(&p, true, stop, t))
			return false;
	}
	for (uint64_t seed = 1; seed <= 1500; seed++) {
		struct hosts_plan p = {.verb = "fence", .vms = true, .weakened = weakened, .operations = 6 + (uint32_t)(seed % 7), .seed = seed,
		                       .tool_percent = (uint32_t)(seed % 4 * 8), .loss_percent = (uint32_t)(seed % 3 * 10),
		                       .late_percent = (uint32_t)(seed % 5 * 10), .crashes = (uint32_t)(seed % 3),
		                       .transfers = (uint32_t)(seed % 4), .spread = 8 * SECOND, .mishap_count = 1,
		                       .mishaps = {{MISHAP_CRASH, 1, 1, (duration)(seed % 50) * 100 * MILLISECOND}}};
		if (!run(&p, stop, t, &r))
			return false;
	}
	return true;
}

/* A host that asks again and again after its boot, and people who want the machine off. */
static bool boots(uint32_t weakened, bool stop, struct hosts_tally *t)
{
	struct hosts_result r;
	for (uint64_t seed = 1; seed <= 500; seed++) {
		struct hosts_plan p = {.verb = "boot", .vms = true, .weakened = weakened, .operations = 4 + (uint32_t)(seed % 5), .seed = seed,
		                       .loss_percent = (uint32_t)(seed % 3 * 10), .late_percent = (uint32_t)(seed % 5 * 10),
		                       .crashes = (uint32_t)(seed % 3), .transfers = (uint32_t)(seed % 4), .spread = 2 * SECOND};
		if (!run(&p, stop, t, &r))
			return false;
	}
	return true;
}

static bool wanted(const char *only, const char *verb)
{
	return !only || !strcmp(only, verb);
}

static bool creations(uint32_t weakened, bool stop, struct hosts_tally *t)
{
	for (int files = 0; files < 2; files++) {
		struct hosts_plan plan = {.verb = "create", .vms = true, .weakened = weakened, .disks = true, .files = files, .operations = 1, .seed = 1};
		if (!mishaps(&plan, true, stop, t) || !tools(&plan, files, stop, t))
			return false;
	}
	return true;
}

void hosts_enumerate_vms(const char *only, uint32_t weakened, bool stop, struct hosts_tally *out)
{
	static const struct {
		const char *verb;
		bool crashes, lost; /* a tool's fault and a crash; a second time, with an even seed (hosts_vms.c) */
	} list[] = {{"define", true, false}, {"undefine", true, false}, {"start", true, true}, {"on", true, true}, {"away", true, true},
	            {"shutdown", false, false},
	            {"stop", false, false}, {"pause", false, false}, {"resume", false, false}, {"reboot", false, false}, {"reset", false, false},
	            {"evacuate", false, false}, {"restore", false, false}, {"rename", true, false}, {"set", false, false}, {"keep", false, false},
	            {"resize", true, false}};
	memset(out, 0, sizeof(*out));
	if (wanted(only, "create") && !creations(weakened, stop, out))
		return;
	for (size_t i = 0; i < sizeof(list) / sizeof(list[0]); i++) {
		uint64_t done = out->ended[OPERATION_DONE];
		for (uint64_t seed = 1; wanted(only, list[i].verb) && seed <= 1u + list[i].lost; seed++) {
			struct hosts_plan plan = {.verb = list[i].verb, .vms = true, .weakened = weakened, .operations = 1, .seed = seed};
			/* For the many steps of a revised move that product takes minutes, so it is tried only with --verb. */
			bool crashes = list[i].crashes && (seed == 1 || only || !strcmp(list[i].verb, "start"));
			if (!mishaps(&plan, true, stop, out) || !tools(&plan, crashes, stop, out))
				return;
		}
		if (wanted(only, list[i].verb) && out->ended[OPERATION_DONE] == done && !out->violations++)
			say(out->first, sizeof(out->first), "'%s' was refused each time: nothing was tried", list[i].verb);
	}
	if ((!wanted(only, "contest") || contests("contest", weakened, stop, out)) && (!wanted(only, "moves") || contests("moves", weakened, stop, out)) &&
	    (!wanted(only, "dead") || deaths(weakened, stop, out)) && (!wanted(only, "fence") || fences(weakened, stop, out)) &&
	    wanted(only, "boot"))
		boots(weakened, stop, out);
}

void hosts_sweep(uint64_t first, uint64_t last, uint32_t weakened, bool stop,
                 struct hosts_tally *out)
{
	struct hosts_result r;
	memset(out, 0, sizeof(*out));
	for (uint64_t seed = first; seed <= last; seed++) {
		struct hosts_plan p = {
		    .verb = seed & 1 ? "make" : "move",
		    .operations = 1 + (uint32_t)(seed % 7),
		    .seed = seed,
		    .weakened = weakened,
		    .one_vg = seed % 3 == 0,
		    .same_lock = seed % 11 == 0,
		    .tool_percent = (uint32_t)(seed % 5 * 8),
		    .loss_percent = (uint32_t)(seed % 4 * 10),
		    .double_percent = (uint32_t)(seed % 3 * 15),
		    .late_percent = (uint32_t)(seed % 6 * 5),
		    .crashes = (uint32_t)(seed % 4),
		    .transfers = (uint32_t)(seed % 5),
		    .journal_fails_percent = seed % 8 ? 0 : 10,
		    .spread = 5 * SECOND,
		    .impatient = seed % 9 == 0,
		    .job = seed % 4 == 1,
		};
		if (seed % 10 == 0)
			p.mishaps[p.mishap_count++] =
			    (struct mishap){MISHAP_CANCEL, (uint32_t)(seed / 10 % 3), 20, 0};
		if (seed % 13 == 0)
			p.mishaps[p.mishap_count++] =
			    (struct mishap){MISHAP_ABANDON, (uint32_t)(seed / 13 % 3), 30, 0};
		if (p.job)
			p.spread = 45 * SECOND;
		if (!run(&p, stop, out, &r))
			return;
	}
}
