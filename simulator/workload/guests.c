#include "simulator/workload/guests.h"

#include <assert.h>
#include <string.h>

#include "proto/arguments.h"
#include "proto/codec_registry.h"
#include "actions/vm/driver.h"
#include "simulator/workload/operations.h"
#include "actions/programs.h"
#include "proto/text.h"
#include "actions/vm/vm_elsewhere.h"
#include "simulator/world/world.h"

#define UUID "11111111-1111-4111-8111-111111111111"
#define NAME "web"
#define LOOK_EVERY SECOND
#define ASK_AGAIN (5 * SECOND)
#define SOON MILLISECOND
#define HANGS_PPM 250000 /* libvirts that do not switch a machine off */

static const char definition[] = "<domain><name>" NAME "</name><uuid>" UUID "</uuid><memory>1024</memory></domain>";
static const uint8_t key[] = {REGISTRY_MACHINE, 'w', 'e', 'b'};

/* ---- the host ---- */

static void schedule(struct world *w, struct machine *m, instant at)
{
	if (m->guest.due_at > w->now && m->guest.due_at <= at)
		return;
	struct event *event = queue_event(&w->queue, EVENT_GUARD, m->index, 0);
	event->number = (uint64_t)at;
	m->guest.due_at = at;
	queue_push(&w->queue, at, event);
}

static bool running(const struct machine *m)
{
	return m->guest.runs && !m->asleep;
}

static void begin_to_run(struct world *w, struct machine *m)
{
	m->guest.runs = true;
	for (uint32_t i = 0; i < w->count; i++) {
		if (i != m->index && running(&w->machines[i]) && !w->settings.beyond)
			world_violation(w, "guests", "'" NAME "' is started on '%s', and runs on '%s'", m->name, w->machines[i].name);
	}
	sometimes_met(&w->observe.sometimes, SOMETIMES_GUEST_STARTED);
}

void guest_crashed(struct machine *m)
{
	m->guest.runs = m->guest.listed = false;
	m->guest.guard = (struct guard){0};
}

static void reset_by_watchdog(struct world *w, struct machine *m)
{
	sometimes_met(&w->observe.sometimes, SOMETIMES_GUEST_RESET);
	guest_crashed(m);
}

/* The root process. */
static void guard(struct world *w, struct machine *m, const struct now *now)
{
	struct guest *g = &m->guest;
	g->guard.weakened = engine_weakenings(w);
	for (enum guard_act act; (act = guard_next(&g->guard, now)) != GUARD_REST;) {
		if (act == GUARD_PET)
			g->petted_raw = now->raw;
		if (act != GUARD_HALT)
			continue;
		g->petted_raw = now->raw; /* the last time may have been just before */
		if (g->hangs || (w->settings.faults && dice_chance(&m->dice, HANGS_PPM)))
			break;
		g->runs = false;
		guard_halted(&g->guard, now, true);
	}
	if (g->guard.armed && now->raw - g->petted_raw >= PERMIT_WATCHDOG)
		reset_by_watchdog(w, m);
}

static instant next_look(const struct world *w, const struct machine *m)
{
	const struct guest *g = &m->guest;
	instant at = w->now + LOOK_EVERY, ends[3];
	if (!g->guard.armed || m->asleep)
		return at;
	ends[0] = clock_when(&m->clocks[CLOCK_OF_BOOT], g->guard.until.boot);
	ends[1] = clock_when(&m->clocks[CLOCK_OF_RAW], g->guard.until.raw);
	ends[2] = clock_when(&m->clocks[CLOCK_OF_RAW], g->petted_raw + PERMIT_WATCHDOG);
	for (int i = 0; i < 3; i++)
		at = ends[i] > w->now && ends[i] < at ? ends[i] : at;
	return at;
}

/* ---- libvirt ---- */

static void see(const struct guest *g, struct vm_seen *out)
{
	*out = (struct vm_seen){.name = NAME, .state = g->runs ? VM_RUNNING : VM_OFF, .persistent = true};
	vm_uuid_parse(UUID, &out->uuid);
}

static bool permitted(const struct guest *g, const struct now *now)
{
	return !g->listed || (g->guard.armed && !deadline_due(&g->guard.until, now));
}

static int perform(struct world *w, struct machine *m, const char *word)
{
	struct guest *g = &m->guest;
	struct now now = machine_now(w, m);
	if (!strcmp(word, "define"))
		g->defined = true;
	else if (!strcmp(word, "undefine") && g->runs)
		return VIRT_REFUSED;
	else if (!strcmp(word, "undefine"))
		g->defined = false;
	else if (!strcmp(word, "start") && !g->defined)
		return VIRT_MISSING;
	else if (!strcmp(word, "start") && !permitted(g, &now))
		return VIRT_REFUSED;
	else if (!strcmp(word, "start") && !g->runs)
		begin_to_run(w, m);
	return VIRT_DONE;
}

int guest_command(struct world *w, struct machine *m, const char *word, char *out, size_t size)
{
	struct vm_seen vm;
	int code = perform(w, m, word);
	see(&m->guest, &vm);
	say(out, size, "%s", "{}");
	if (m->guest.defined && !driver_write(&vm, out, size))
		assert(!"what libvirt says of it fits");
	m->guest.news = true;
	schedule(w, m, w->now + SOON);
	return code;
}

/* ---- its daemon ---- */

static bool read_row(const struct machine *m, struct vm_row *out)
{
	static _Alignas(16) uint8_t memory[VM_ROW_ARENA];
	struct arena arena = {memory, sizeof(memory), 0};
	struct kv_view view;
	return gossip_registry(m->core, (struct bytes){key, sizeof(key)}, &view) && vm_row_decode(view.value, &arena, out);
}

static struct engine_request r; /* large, and one thread */

static void ask(struct world *w, struct machine *m, const char *noun, const char *verb)
{
	static uint8_t bytes[ENGINE_BYTES_MAX];
	struct command command = {.kind = COMMAND_ENGINE, .if_version = NO_VERSION};
	struct input input = {.kind = INPUT_REQUEST};
	r.ask = ASK_START;
	r.detach = true;
	say(r.who, sizeof(r.who), "a daemon");
	say(r.noun, sizeof(r.noun), "%s", noun);
	say(r.verb, sizeof(r.verb), "%s", verb);
	command.value = (struct bytes){bytes, engine_request_encode(&r, bytes, sizeof(bytes))};
	input.request.client = OPERATIONS_CLIENT + OPERATIONS_KEPT;
	input.request.command = &command;
	input.request.patience = ASK_AGAIN;
	machine_input(w, m, &input);
}

static void ask_vm(struct world *w, struct machine *m, const char *verb, const char *on)
{
	r = (struct engine_request){0};
	arguments_add(&r.arguments, "name", NAME);
	if (on)
		arguments_add(&r.arguments, "on", on);
	ask(w, m, "vm", verb);
}

void guest_start(struct world *w, struct machine *m, const struct machine *on)
{
	ask_vm(w, m, "start", on->called);
}

void guest_set_ha(struct world *w, struct machine *m, const char *ha)
{
	r = (struct engine_request){0};
	arguments_add(&r.arguments, "name", NAME);
	arguments_add(&r.arguments, "ha", ha);
	ask(w, m, "vm", "set");
}

/* Who is no member any more is named by its id. */
void guest_declare_dead(struct world *w, struct machine *m, const struct machine *host)
{
	struct now now = machine_now(w, m);
	struct member_view member;
	char id[17];
	node_id_format(host->id, id);
	bool there = gossip_member(m->core, &now, host->id, &member) && member.state != GONE_LEFT && member.state != GONE_REMOVED;
	const char *name = there ? host->called : id;
	r = (struct engine_request){0};
	arguments_add(&r.arguments, "name", name);
	arguments_add(&r.arguments, "confirm", name);
	ask(w, m, "node", "declare-dead");
}

static void publish(struct world *w, struct machine *m, const char *name, const uint8_t *value, size_t size)
{
	struct input input = {.kind = INPUT_PUBLISH};
	input.publish.key = text_bytes(name);
	input.publish.value = (struct bytes){value, size};
	machine_input(w, m, &input);
}

static void tell_state(struct world *w, struct machine *m)
{
	static _Alignas(16) uint8_t memory[INVENTORY_SCRATCH];
	static struct vm_page page;
	uint8_t value[2048];
	struct arena scratch = {memory, sizeof(memory), 0};
	struct vm_head head = {.state = INVENTORY_SEEN, .page_count = 1, .vm_count = m->guest.defined};
	uint32_t state = 1 + m->guest.defined + 2u * m->guest.runs;
	if (m->guest.told == state || !gossip_key(m->core, m->id))
		return; /* who does not see yet that it is a member, as after a rekey, has no facts */
	m->guest.told = state;
	page.count = m->guest.defined;
	see(&m->guest, &page.list[0]);
	publish(w, m, FACT_KEY_VM "/0", value, vm_page_encode(&page, &scratch, value, sizeof(value)));
	if (m->state == MACHINE_UP)
		publish(w, m, FACT_KEY_VM, value, vm_head_encode(&head, value, sizeof(value)));
}

/* The cluster has one such machine, once there is somebody to place it. */
static void place(struct world *w, struct machine *m, uint64_t epoch)
{
	static uint8_t value[VM_ROW_MAX];
	const struct machine *on = &w->machines[w->settings.guest - 1];
	struct vm_row row = {.name = NAME, .restart = true, .definition = text_bytes(definition)};
	struct command command = {.kind = COMMAND_REGISTRY, .epoch = epoch, .change_count = 1};
	struct input input = {.kind = INPUT_PROPOSE, .propose = {.command = &command}};
	vm_uuid_parse(UUID, &row.uuid);
	row.node = gossip_key(m->core, on->id) ? on->id : m->id;
	command.changes[0].key = (struct bytes){key, sizeof(key)};
	command.changes[0].value = (struct bytes){value, vm_row_encode(&row, value, sizeof(value))};
	machine_input(w, m, &input);
}

static void start_elsewhere(struct world *w, struct machine *m, const struct now *now)
{
	struct guest *g = &m->guest;
	struct vm_elsewhere due;
	char host[NAME_MAX_SIZE + 1];
	uint32_t cursor = 0;
	const struct engine_view *view = coupling_view(m->engine.coupling, now);
	if (now->boot < g->ask_at || !vm_elsewhere_next(view, &cursor, &due) || !due.free ||
	    !vm_elsewhere_host(view, due.from, g->tried++, host))
		return;
	g->ask_at = now->boot + ASK_AGAIN;
	sometimes_met(&w->observe.sometimes, SOMETIMES_GUEST_MOVED);
	ask_vm(w, m, "start", host);
}

static void carry_rows(struct world *w, struct machine *m)
{
	struct guest *g = &m->guest;
	struct now now = machine_now(w, m);
	if (now.boot < g->carry_at || !coupling_carries(m->engine.coupling, &now, &g->carried))
		return;
	g->carry_at = now.boot + LOOK_EVERY;
	r = (struct engine_request){0};
	ask(w, m, "node", "carry");
}

static void act_as_master(struct world *w, struct machine *m)
{
	struct now now = machine_now(w, m);
	struct status_view status;
	struct vm_row row;
	uint64_t epoch;
	if (!gossip_acts(m->core, &now, &epoch))
		return;
	gossip_status(m->core, &now, &status);
	if (!read_row(m, &row))
		place(w, m, epoch);
	else if (status.members_reachable < status.members_total)
		start_elsewhere(w, m, &now);
}

static void tell_root_process(struct world *w, struct machine *m, const struct now *now)
{
	struct guest *g = &m->guest;
	struct permit_view permit;
	gossip_permit(m->core, now, &permit);
	g->guarded = g->guarded && permit.live;
	g->sure = g->sure || (permit.live && permit.known);
	if (!g->sure)
		return;
	if (!g->wanted && g->listed) {
		guard_release(&g->guard);
		g->listed = false;
	} else if (g->wanted && permit.live && g->until != permit.until.boot) {
		guard_permit(&g->guard, now, &permit.until);
		g->until = permit.until.boot;
		g->petted_raw = now->raw;
		g->listed = g->guarded = true;
	}
}

bool guest_guarded(void *context, const uint8_t *uuid, struct step_why *why)
{
	const struct machine *m = context;
	verdict_why(why, STEP_FAILED, "its host does not guard it yet");
	return m->guest.guarded;
}

/* Somebody at the host: as libvirt's hook would judge it (node/upkeep/vm_permit.c). */
static void start_by_hand(struct world *w, struct machine *m, const struct now *now)
{
	struct guest *g = &m->guest;
	struct permit_view permit;
	char out[DRIVER_LINE_MAX];
	gossip_permit(m->core, now, &permit);
	if (g->armed && g->guarded && permit.known && g->defined)
		guest_command(w, m, "start", out, sizeof(out));
}

static void look_at_row(struct world *w, struct machine *m)
{
	struct guest *g = &m->guest;
	struct vm_row row;
	g->news = false;
	g->here = read_row(m, &row) && row.node == m->id;
	g->armed = g->here && vm_armed(&row);
	if (g->wanted == ((g->here && row.restart) || (g->listed && !g->sure)))
		return;
	g->wanted = !g->wanted;
	machine_input(w, m, &(struct input){.kind = INPUT_PERMITS, .permits = {g->wanted}});
}

static void act_as_host(struct world *w, struct machine *m)
{
	struct guest *g = &m->guest;
	struct now now = machine_now(w, m);
	tell_root_process(w, m, &now);
	if (!g->here || now.boot < g->ask_at)
		return;
	if (g->guarded && !g->armed)
		ask_vm(w, m, "arm", NULL);
	else if (!g->runs && (!g->armed || !g->defined))
		ask_vm(w, m, "start", NULL);
	else if (!g->runs)
		start_by_hand(w, m, &now);
	else
		return;
	g->ask_at = now.boot + ASK_AGAIN;
}

/* Each may end its process. */
static void act(struct world *w, struct machine *m)
{
	static void (*const acts[])(struct world *w, struct machine *m) = {look_at_row, tell_state, act_as_host, carry_rows, act_as_master};
	struct status_view status;
	for (size_t i = 0; i < sizeof(acts) / sizeof(acts[0]); i++) {
		if (operators_status(w, m, &status))
			acts[i](w, m);
	}
}

/* ---- events ---- */

void guest_begin(struct world *w, struct machine *m)
{
	struct guest *g = &m->guest;
	if (!w->settings.guest)
		return;
	g->news = true;
	g->wanted = g->here = g->armed = g->guarded = g->sure = false;
	g->until = g->ask_at = g->carry_at = 0;
	g->carried = 0;
	g->told = g->tried = 0;
	schedule(w, m, w->now + LOOK_EVERY);
}

void guest_effect(struct world *w, struct machine *m, const struct effect *effect)
{
	bool row = effect->kind == EFFECT_ROW && effect->row.key.data[0] == REGISTRY_MACHINE;
	if (w->settings.guest && (row || effect->kind == EFFECT_ROWS || effect->kind == EFFECT_PERMIT))
		schedule(w, m, w->now + SOON);
}

void guest_due(struct world *w, struct machine *m, instant at)
{
	if (at != m->guest.due_at)
		return; /* an earlier one took its place */
	m->guest.due_at = 0;
	if (m->state == MACHINE_DOWN)
		return; /* guest_begin */
	struct now now = machine_now(w, m);
	if (!m->asleep)
		guard(w, m, &now);
	act(w, m);
	schedule(w, m, next_look(w, m));
}
