#include "simulator/workload/guests.h"

#include <assert.h>
#include <string.h>

#include "actions/programs.h"
#include "actions/vm/driver.h"
#include "proto/text/value.h"
#include "simulator/checks/availability.h"
#include "simulator/checks/harm.h"
#include "simulator/world/world.h"

#define HANGS_PPM 250000 /* libvirts that do not switch a machine off */

const char *guest_name(uint32_t guest)
{
	static char names[GUESTS_MAX][8] = {"web", "db", "mail", "dns"};
	if (names[guest][0] == '\0')
		say(names[guest], sizeof names[0], "vm%u", guest);
	return names[guest];
}

const char *guest_name_as(uint32_t guest, bool renamed)
{
	static char names[GUESTS_MAX][8 + sizeof GUEST_RENAMED];
	if (renamed && names[guest][0] == '\0')
		say(names[guest], sizeof names[0], "%s" GUEST_RENAMED, guest_name(guest));
	return renamed ? names[guest] : guest_name(guest);
}

const char *guest_label(const struct world *w, uint32_t guest)
{
	const char *label = w->operations.guests.labels[guest];
	return label[0] != '\0' ? label : guest_name(guest);
}

uint32_t guest_count(const struct world *w)
{
	return w->settings.guest != 0 ? w->operations.guests.more + 1 : 0;
}

struct vm_uuid guest_uuid(uint32_t guest)
{
	struct vm_uuid uuid;
	vm_uuid_parse("11111111-1111-4111-8111-111111111111", &uuid);
	uuid.bytes[0] = (uint8_t)guest;
	return uuid;
}

uint32_t guest_of(const struct vm_uuid *uuid)
{
	return uuid->bytes[0];
}

/* ---- power ---- */

void guest_crashed(struct machine *m)
{
	struct guest *g = &m->guest;
	g->runs = g->listed = g->paused = g->failed = g->sent = g->received = g->superseded = 0;
	g->shuts_down = false;
	g->guard = (struct guard){0};
	g->boots++;
	g->booting = true;
	if (g->ran != NULL)
		*g->ran = (struct vm_ran){0};
}

void guest_fence(struct world *w, const char *host)
{
	for (uint32_t i = 0; i < w->count; i++) {
		if (strcmp(w->machines[i].called, host) != 0)
			continue;
		machine_crash(w, &w->machines[i]);
		guest_crashed(&w->machines[i]); /* its guests run even if its daemon does not */
	}
}

/* The protocol core keeps running: the checks of the lease expect only the crashes that the run has
 * drawn. */
static void reset_by_watchdog(struct world *w, struct machine *m)
{
	sometimes_met(&w->observe.sometimes, SOMETIMES_GUEST_RESET);
	guest_crashed(m);
	if (machine_runs(m))
		guest_begin(w, m);
}

/* ---- the root process ---- */

static void pet(struct guest *g, const struct now *now)
{
	g->petted_raw = now->raw;
	g->device_open = guard_keeps_open(&g->guard, now);
}

void guest_guard(struct machine *m, const struct now *now, const struct ha_guard_effects *order)
{
	struct guest *g = &m->guest;
	g->listed = 0;
	for (uint32_t i = 0; i < order->count; i++)
		g->listed |= 1U << guest_of(&order->machines[i]);
	if (order->count == 0) {
		guard_release(&g->guard);
		return;
	}
	guard_permit(&g->guard, now, &order->until);
	guard_watchdog(&g->guard, order->watchdog, order->watchdog);
	pet(g, now);
}

void guest_host_step(struct world *w, struct machine *m)
{
	struct guest *g = &m->guest;
	struct now now = machine_now(w, m);
	g->guard.weakened = engine_weakenings(w);
	for (enum guard_act act; (act = guard_next(&g->guard, &now)) != GUARD_REST;) {
		if (act == GUARD_PET)
			pet(g, &now);
		if (act != GUARD_HALT)
			continue;
		harm_guard_halts(w, m);
		g->petted_raw = now.raw; /* the last time may have been just before */
		if (g->hangs || (w->settings.faults && dice_chance(&m->dice, HANGS_PPM)))
			break;
		g->runs &= ~g->listed;
		g->received &= ~g->listed;
		guard_halted(&g->guard, &now, true);
	}
	if (!g->guard.armed || now.raw - g->petted_raw < g->guard.timeout)
		return;
	if (g->hangs && g->device_open) { /* the root process dies at the last moment, and closing
		                             the device pets it */
		g->petted_raw = now.raw;
		g->device_open = false;
	} else {
		reset_by_watchdog(w, m);
	}
}

instant guest_host_due(const struct world *w, const struct machine *m, instant latest)
{
	const struct guest *g = &m->guest;
	if (!g->guard.armed || m->asleep)
		return latest;
	const instant ends[] = {
	    clock_when(&m->clocks[CLOCK_OF_BOOT], g->guard.until.boot),
	    clock_when(&m->clocks[CLOCK_OF_RAW], g->guard.until.raw),
	    clock_when(&m->clocks[CLOCK_OF_RAW], g->petted_raw + g->guard.timeout),
	};
	for (size_t i = 0; i < sizeof ends / sizeof ends[0]; i++)
		latest = ends[i] > w->now && ends[i] < latest ? ends[i] : latest;
	return latest;
}

/* ---- libvirt ---- */

void guest_see(const struct world *w, const struct machine *m, uint32_t guest, struct vm_seen *out)
{
	const struct guest *g = &m->guest;
	*out = (struct vm_seen){.uuid = guest_uuid(guest), .persistent = true};
	out->state = (g->runs | g->superseded) >> guest & 1 ? VM_RUNNING : VM_OFF;
	if ((g->received | (g->runs & g->paused)) >> guest & 1)
		out->state = VM_PAUSED;
	out->failed = out->state == VM_OFF && g->failed >> guest & 1;
	say(out->name, sizeof out->name, "%s", guest_name_as(guest, g->renamed >> guest & 1));
	if (!w->operations.guests.describes)
		return;
	out->memory = 1 << 20;
	out->digest = w->operations.guests.digests[guest][g->renamed >> guest & 1];
	out->needs.state = NEEDS_RESOLVED;
}

static int start(struct world *w, struct machine *m, uint32_t guest)
{
	struct guest *g = &m->guest;
	struct now now = machine_now(w, m);
	uint32_t bit = 1U << guest;
	if (!(g->defined & bit))
		return VIRT_MISSING;
	if (g->broken || g->superseded & bit || !mirrors_promote(w, m, guest))
		return VIRT_REFUSED;
	if (g->listed & bit && (!g->guard.armed || deadline_due(&g->guard.until, &now)))
		return VIRT_REFUSED;
	if (!(g->runs & bit))
		availability_started(w, m, guest);
	g->runs |= bit;
	g->paused &= ~bit;
	g->failed &= ~bit;
	g->sent &= ~bit;
	g->received &= ~bit;
	return VIRT_DONE;
}

/* It arrives paused, and counts as running once the target has resumed it. */
int guest_transfer(struct world *w, struct machine *m, uint32_t guest, node_id target)
{
	struct machine *to = world_find(w, target);
	uint32_t bit = 1U << guest;
	const char *why = NULL;
	struct vm_row row;
	if (to == NULL || to->state != MACHINE_UP || !(m->guest.runs & bit) ||
	    !(to->guest.defined & bit) || network_link(&w->network, m->index, to->index)->cut ||
	    network_link(&w->network, to->index, m->index)->cut)
		return VIRT_FAILED;
	struct now now = machine_now(w, to);
	if (!guest_row(to, guest, &row) ||
	    ha_judge_arrival(to->guest.ha, &now, &row, &why) != HA_START_ALLOWED)
		return VIRT_FAILED;
	m->guest.runs &= ~bit;
	m->guest.sent |= bit;
	to->guest.received |= bit;
	to->guest.paused = (to->guest.paused & ~bit) | (m->guest.paused & bit);
	availability_excuse(w, guest);
	guest_look_soon(w, m);
	guest_look_soon(w, to);
	return VIRT_DONE;
}

/* The answer to a question about a live migration; NULL: the word is none. */
static const char *migration_state(const struct guest *g, const char *word, uint32_t bit)
{
	if (strcmp(word, "sent") == 0)
		return g->sent & bit ? "migrated" : g->runs & bit ? "running" : "absent";
	if (strcmp(word, "received") == 0 || strcmp(word, "proceed") == 0)
		return g->received & bit ? "complete" : g->runs & bit ? "running" : "absent";
	return NULL;
}

static bool is_among(const char *word, const char *choices)
{
	uint32_t position = 0;
	return choice_parse(choices, word, &position, NULL) == 0;
}

static int perform(struct world *w, struct machine *m, const char *word, uint32_t guest)
{
	struct guest *g = &m->guest;
	uint32_t bit = 1U << guest;
	bool undefines = is_among(word, "undefine|release|vacate|discard");
	if (strcmp(word, "start") == 0 || (is_among(word, "proceed|resume") && g->received & bit))
		return start(w, m, guest);
	bool renames = is_among(word, "rename|rename" GUEST_RENAMED);
	if (((undefines || renames) && (g->runs | g->superseded) & bit) ||
	    (is_among(word, "reboot|reset|pause|resume") && !(g->runs & bit)))
		return VIRT_REFUSED;
	if (is_among(word, "stop|shutdown|yield|discard")) {
		g->runs &= ~bit;
		g->received &= ~bit;
	}
	if (is_among(word, "pause|resume"))
		g->paused = strcmp(word, "pause") == 0 ? g->paused | bit : g->paused & ~bit;
	if (undefines)
		g->defined &= ~bit;
	if (strcmp(word, "define") == 0)
		g->defined |= bit;
	if (renames || is_among(word, "define|accept")) {
		bool renamed = renames ? strcmp(word, "rename") != 0 : guest_is_renamed(m, guest);
		g->renamed = renamed ? g->renamed | bit : g->renamed & ~bit;
	}
	return VIRT_DONE;
}

int guest_command(struct world *w, struct machine *m, const char *word, uint32_t guest, char *out,
                  size_t size)
{
	struct vm_seen vm;
	int code = perform(w, m, word, guest);
	const char *state = migration_state(&m->guest, word, 1U << guest);
	bool describes = m->guest.defined >> guest & 1 || is_among(word, "accept|receives");
	guest_see(w, m, guest, &vm);
	say(out, size, "%s", state != NULL ? state : "{}");
	if (state == NULL && describes && !driver_write(&vm, out, size))
		assert(!"what libvirt says of it fits");
	guest_look_soon(w, m);
	return code;
}
