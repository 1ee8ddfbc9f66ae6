#include "simulator/workload/guests.h"

#include <string.h>
#include <sys/mman.h>

#include "proto/text/arguments.h"
#include "proto/codec/codec_registry.h"
#include "actions/vm/driver.h"
#include "actions/vm/migration/vm_portable.h"
#include "proto/records/facts.h"
#include "proto/text/text.h"
#include "simulator/checks/availability.h"
#include "simulator/world/memory.h"
#include "simulator/world/world.h"

#define LOOK_EVERY SECOND
#define ASK_AGAIN (5 * SECOND)
#define HOST_MEMORY_MIB 3 /* Each guest has one. */
#define SOON MILLISECOND
#define CLIENT (OPERATIONS_CLIENT + OPERATIONS_KEPT) /* nobody reads its answers */

static void schedule(struct world *w, struct machine *m, instant at)
{
	if (m->guest.due_at > w->now && m->guest.due_at <= at)
		return;
	struct event *event = queue_event(&w->queue, EVENT_GUARD, m->index, 0);
	event->number = (uint64_t)at;
	m->guest.due_at = at;
	queue_push(&w->queue, at, event);
}

void guest_look_soon(struct world *w, struct machine *m)
{
	schedule(w, m, w->now + SOON);
}

bool guest_row(const struct machine *m, uint32_t guest, struct vm_row *out)
{
	static _Alignas(16) uint8_t memory[VM_ROW_ARENA];
	struct arena arena = {memory, sizeof(memory), 0};
	uint8_t key[REGISTRY_NAME_MAX + 1];
	struct kv_view view;
	for (int renamed = 0; renamed < 2; renamed++) {
		if (gossip_registry(m->core, registry_row_key(REGISTRY_MACHINE, text_bytes(guest_name_as(guest, renamed)), key), &view))
			return vm_row_decode(view.value, &arena, out);
	}
	return false;
}

bool guest_is_renamed(const struct machine *m, uint32_t guest)
{
	struct vm_row row;
	return m->core != NULL && guest_row(m, guest, &row) && strcmp(row.name, guest_name(guest)) != 0;
}

/* ---- users ---- */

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
	input.request.client = CLIENT;
	input.request.command = &command;
	input.request.patience = ASK_AGAIN;
	machine_input(w, m, &input);
}

static void ask_start(struct world *w, struct machine *m, uint32_t guest, const char *on)
{
	r = (struct engine_request){0};
	arguments_add(&r.arguments, "name", guest_name_as(guest, guest_is_renamed(m, guest)));
	if (on)
		arguments_add(&r.arguments, "on", on);
	ask(w, m, "vm", "start");
}

void guest_start(struct world *w, struct machine *m, const struct machine *on)
{
	ask_start(w, m, 0, on->called);
}

void guest_order(struct world *w, struct machine *m, uint32_t guest, const struct guest_order *order)
{
	r = (struct engine_request){0};
	arguments_add(&r.arguments, "name", guest_name_as(guest, guest_is_renamed(m, guest)));
	if (order->option)
		arguments_add(&r.arguments, order->option, order->value);
	if (order->flag)
		arguments_add(&r.arguments, order->flag, "yes");
	ask(w, m, "vm", order->verb);
}

void guest_ask_drbd(struct world *w, struct machine *m, const char *verb, const char *resource, const char *mark)
{
	r = (struct engine_request){0};
	arguments_add(&r.arguments, "name", resource);
	if (mark)
		arguments_add(&r.arguments, "mark", mark);
	ask(w, m, "drbd", verb);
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

bool guest_add(struct world *w, uint32_t host)
{
	struct guests *all = &w->operations.guests;
	if (all->more + 1 == GUESTS_MAX)
		return false;
	all->first_host[++all->more] = host;
	return true;
}

/* False until all nodes of its rule have joined, and while `vm set` would refuse the settings. */
static bool find_placement(const struct world *w, const struct machine *m, uint32_t guest, struct vm_placement *out)
{
	const struct guests *all = &w->operations.guests;
	memcpy(out->apart, all->apart[guest], sizeof(out->apart));
	for (uint64_t left = all->allowed[guest]; left != 0; left &= left - 1) {
		node_id id = w->machines[__builtin_ctzll(left)].id;
		if (!gossip_key(m->core, id))
			return false;
		out->nodes[out->node_count++] = id;
	}
	return gossip_level(m->core) >= VM_PLACEMENT_LEVEL || (out->node_count == 0 && out->apart[0] == '\0');
}

/* On the master itself if its first host is no member, or a witness. */
static void place(struct world *w, struct machine *m, uint32_t guest, uint64_t epoch)
{
	static uint8_t value[VM_ROW_MAX];
	const struct machine *on = &w->machines[guest == 0 ? w->settings.guest - 1 : w->operations.guests.first_host[guest]];
	struct now now = machine_now(w, m);
	struct member_view host;
	char uuid[VM_UUID_TEXT], disk[240 * MIRROR_DISKS_MAX] = "", definition[160 + sizeof disk];
	uint8_t key[REGISTRY_NAME_MAX + 1];
	struct vm_row row = {.uuid = guest_uuid(guest), .restart = !(w->operations.guests.pinned >> guest & 1)};
	struct command command = {.kind = COMMAND_REGISTRY, .epoch = epoch, .change_count = 1};
	row.fast = w->mirrors.fast >> guest & 1;
	if (row.restart && view_level(coupling_view(m->engine.coupling, &now)) < (row.fast ? VM_FAST_LEVEL : VM_HA_LEVEL))
		return; /* `vm set` refuses it */
	if (w->operations.guests.named && !gossip_key(m->core, on->id))
		return; /* until its host has joined */
	if (!find_placement(w, m, guest, &row.placement) || !mirrors_add_disk(w, m, guest, &command, disk, sizeof(disk)))
		return;
	w->operations.guests.wanted &= ~(1U << guest); /* after `vm undefine` */
	vm_uuid_text(&row.uuid, uuid);
	say(row.name, sizeof(row.name), "%s", guest_name(guest));
	for (int renamed = 1; renamed >= 0; renamed--) {
		say(definition, sizeof(definition), "<domain><name>%s</name><uuid>%s</uuid><memory>1024</memory>%s</domain>",
		    guest_name_as(guest, renamed), uuid, disk);
		row.definition = text_bytes(definition);
		w->operations.guests.digests[guest][renamed] = vm_digest(row.definition);
	}
	row.node = gossip_key(m->core, on->id) && gossip_member(m->core, &now, on->id, &host) && host.role != ROLE_WITNESS ? on->id : m->id;
	command.changes[0].key = registry_row_key(REGISTRY_MACHINE, text_bytes(row.name), key);
	command.changes[0].value = (struct bytes){value, vm_row_encode(&row, value, sizeof(value))};
	machine_input(w, m, &(struct input){.kind = INPUT_PROPOSE, .propose = {.command = &command}});
}

/* On the host that an operation brings a machine to, only its own start passes libvirt's hook. The master refuses any other. */
static bool hook_asks_master(const struct machine *m, const struct now *now, const struct vm_row *row, uint32_t guest)
{
	const struct engine_view *view = coupling_view(m->engine.coupling, now);
	struct registry_row open;
	for (const struct running *command = m->engine.running; command < m->engine.running + RUNNING_MAX; command++) {
		if (command->run != 0 && command->guest == guest && strcmp(command->word, "start") == 0)
			return false;
	}
	for (uint32_t cursor = 0; view->next_row(view->context, REGISTRY_OPERATION, &cursor, &open);) {
		const char *name = arguments_get(&open.operation->arguments, "name");
		uint32_t count = open.operation->target_count;
		if (name != NULL && strcmp(name, row->name) == 0 && count > 0 && open.operation->targets[count - 1] == m->id)
			return true;
	}
	return false;
}

/*
 * A user starts each guest once. Unless the run is unattended, the user also keeps trying whenever it is off, and at the
 * worst moment: libvirt's hook takes the start for an operation's, and does not ask the master.
 */
static void act_as_user(struct world *w, struct machine *m, const struct now *now)
{
	const struct guests *all = &w->operations.guests;
	struct guest *g = &m->guest;
	uint32_t leave = g->runs | (all->unattended ? all->started : 0);
	struct vm_row row;
	const char *why;
	char out[DRIVER_LINE_MAX];
	for (uint32_t guest = 0; guest <= all->more && now->boot >= g->user_at; guest++) {
		if (leave >> guest & 1 || !guest_row(m, guest, &row) || row.node != m->id)
			continue;
		g->user_at = now->boot + ASK_AGAIN;
		if (!vm_armed(&row) || !(g->defined >> guest & 1))
			ask_start(w, m, guest, NULL);
		else if (ha_judge_start(g->ha, now, &row, !hook_asks_master(m, now, &row, guest), &why) == HA_START_ALLOWED)
			guest_command(w, m, "start", guest, out, sizeof(out));
		return;
	}
}

/* ---- the daemon ---- */

void guest_publish(struct world *w, struct machine *m, const char *name, const uint8_t *value, size_t size)
{
	struct input input = {.kind = INPUT_PUBLISH};
	input.publish.key = text_bytes(name);
	input.publish.value = (struct bytes){value, size};
	machine_input(w, m, &input);
}

static void tell_state(struct world *w, struct machine *m, const struct now *now)
{
	static _Alignas(16) uint8_t memory[INVENTORY_SCRATCH];
	static struct vm_page page;
	uint8_t value[512 * GUESTS_MAX];
	struct arena scratch = {memory, sizeof(memory), 0};
	const uint64_t state[4] = {m->guest.defined | (uint64_t)(m->guest.runs | m->guest.superseded) << GUESTS_MAX,
	                           m->guest.paused | (uint64_t)m->guest.failed << GUESTS_MAX,
	                           m->guest.renamed | (uint64_t)m->guest.received << GUESTS_MAX,
	                           w->operations.guests.describes}; /* It is set after the first reports. */
	if ((m->guest.has_told && memcmp(m->guest.told, state, sizeof(state)) == 0) || !gossip_key(m->core, m->id))
		return; /* who does not see yet that it is a member, as after a rekey, has no facts */
	const struct host_fact host = {.memory_mib = w->operations.guests.named ? GUESTS_MAX : HOST_MEMORY_MIB};
	if (!m->guest.has_told && w->operations.guests.describes)
		guest_publish(w, m, FACT_KEY_HOST, value, host_fact_encode(&host, value, sizeof(value)));
	if (m->state != MACHINE_UP)
		return;
	page.count = 0;
	for (uint32_t guest = 0; guest < GUESTS_MAX; guest++) {
		if (m->guest.defined >> guest & 1)
			guest_see(w, m, guest, &page.list[page.count++]);
	}
	struct vm_head head = {.state = INVENTORY_SEEN, .page_count = 1, .vm_count = page.count, .describes = w->operations.guests.describes};
	guest_publish(w, m, FACT_KEY_VM "/0", value, vm_page_encode(&page, &scratch, value, sizeof(value)));
	if (m->state != MACHINE_UP)
		return; /* A daemon that was paused here sends the whole report at its next look. */
	m->guest.has_told = true;
	memcpy(m->guest.told, state, sizeof(state));
	guest_publish(w, m, FACT_KEY_VM, value, vm_head_encode(&head, value, sizeof(value)));
}

/* Returns whether there were any. */
static bool carry_inputs(struct world *w, struct machine *m)
{
	struct input input;
	bool any = false;
	while (m->state == MACHINE_UP && ha_next_input(m->guest.ha, &input)) {
		if (input.kind == INPUT_REQUEST)
			input.request.client = CLIENT;
		machine_input(w, m, &input);
		any = true;
	}
	return any;
}

static void guard(struct world *w, struct machine *m, const struct now *now)
{
	struct guest *g = &m->guest;
	struct ha_guard_effects effects = ha_guard_step(g->ha, coupling_view(m->engine.coupling, now), now);
	if (effects.tell) {
		if (effects.until.boot > g->guard.until.boot)
			g->permitted_at = w->now;
		guest_guard(m, now, &effects);
		ha_guard_answered(g->ha, true, "");
		guest_look_soon(w, m);
	}
	if (effects.save)
		*g->ran = *ha_ran(g->ha);
	duration wait = ha_reconcile_step(g->ha, coupling_view(m->engine.coupling, now), now);
	if (wait < LOOK_EVERY)
		schedule(w, m, w->now + wait);
	for (const struct vm_answer *question; (question = ha_next_question(g->ha, now->boot)) != NULL;)
		ha_question_answered(g->ha, question, !g->broken, now->boot);
	if (effects.recheck)
		coupling_recheck(m->engine.coupling);
	carry_inputs(w, m);
	engine_turn(w, m);
}

/* In an attended run a host that was declared dead stays so: the harder case for "never twice". */
static void after_boot(struct world *w, struct machine *m, const struct now *now)
{
	struct guest *g = &m->guest;
	const struct engine_view *view = coupling_view(m->engine.coupling, now);
	if (g->booting && now->boot >= g->boot_at) {
		g->boot_at = now->boot + SECOND * 9 / 10; /* a slow clock must not skip every second look */
		g->booting = ha_boot_step(g->ha, view, now) == HA_BOOT_STARTING;
	}
	if (w->operations.guests.unattended && now->boot >= g->return_at) {
		g->return_at = now->boot + HA_RETURN_EVERY;
		ha_return_step(g->ha, view, now);
	}
	carry_inputs(w, m);
}

static void carry_rows(struct world *w, struct machine *m, const struct now *now)
{
	struct guest *g = &m->guest;
	if (now->boot < g->carry_at || !coupling_carries(m->engine.coupling, now, &g->carried))
		return;
	g->carry_at = now->boot + LOOK_EVERY;
	r = (struct engine_request){0};
	ask(w, m, "node", "carry");
}

static void act_as_master(struct world *w, struct machine *m, const struct now *now)
{
	struct vm_row row;
	uint64_t epoch;
	if (!gossip_acts(m->core, now, &epoch))
		return;
	if (!w->operations.guests.named)
		availability_check(w, m, epoch);
	for (uint32_t guest = 0; guest <= w->operations.guests.more; guest++) {
		if (!guest_row(m, guest, &row)) {
			place(w, m, guest, epoch);
			return;
		}
	}
}

bool guest_guarded(void *context, const uint8_t *uuid, struct step_why *why)
{
	const struct machine *m = context;
	const char *text = "";
	struct vm_uuid id;
	memcpy(id.bytes, uuid, sizeof(id.bytes));
	bool guarded = ha_guards(m->guest.ha, &m->engine.now, &id, &text);
	verdict_why(why, STEP_FAILED, "%s", text);
	return guarded;
}

/* Each may end its process. */
static void act(struct world *w, struct machine *m)
{
	static void (*const acts[])(struct world *w, struct machine *m, const struct now *now) = {
		tell_state, guard, after_boot, act_as_user, carry_rows, mirrors_upkeep, act_as_master};
	struct now now = machine_now(w, m);
	struct status_view status;
	uint32_t life = m->life;
	if (!operators_status(w, m, &status))
		return;
	for (size_t i = 0; i < sizeof(acts) / sizeof(acts[0]) && m->state == MACHINE_UP && m->life == life; i++)
		acts[i](w, m, &now);
}

/* ---- events ---- */

void guest_begin(struct world *w, struct machine *m)
{
	struct guest *g = &m->guest;
	char boot[16];
	if (!w->settings.guest)
		return;
	if (g->ha) {
		memory_clear(g->ha, ha_size());
	} else {
		g->ha = memory_reserve(ha_size());
		g->ran = memory_reserve(sizeof(*g->ran));
	}
	say(boot, sizeof(boot), "%u-%u", m->index, g->boots);
	ha_init(g->ha, &(struct ha_settings){.gossip = m->core, .self = m->id, .has_fence = w->operations.guests.fence,
	                                     .boot = g->booting ? boot : NULL, .ran = g->ran});
	g->user_at = g->boot_at = g->return_at = g->carry_at = 0;
	g->carried = 0;
	g->has_told = false;
	schedule(w, m, w->now + LOOK_EVERY);
}

void guest_finish(struct machine *m)
{
	if (!m->guest.ha)
		return;
	munmap(m->guest.ha, ha_size());
	munmap(m->guest.ran, sizeof(*m->guest.ran));
}

void guest_effect(struct world *w, struct machine *m, const struct effect *effect)
{
	if (w->settings.guest && ha_effect(m->guest.ha, effect))
		guest_look_soon(w, m);
}

void guest_due(struct world *w, struct machine *m, instant at)
{
	if (at != m->guest.due_at)
		return; /* an earlier one took its place */
	m->guest.due_at = 0;
	if (m->state == MACHINE_DOWN)
		return; /* guest_begin */
	if (!m->asleep)
		guest_host_step(w, m);
	if (faults_on(&w->faults, FAULT_HA)) {
		mirrors_step(w);
		availability_check_promises(w);
	}
	act(w, m);
	schedule(w, m, guest_host_due(w, m, w->now + LOOK_EVERY));
}
