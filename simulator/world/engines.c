#include "simulator/world/engines.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "actions/drbd/drbd_call.h"
#include "proto/codec/codec_registry.h"
#include "simulator/checks/availability.h"
#include "simulator/world/memory.h"
#include "actions/programs.h"
#include "proto/text/text.h"
#include "simulator/workload/thing.h"
#include "actions/verbs.h"
#include "actions/vm/replicas/verb_drbd_fence.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/ha/maintenance.h"
#include "simulator/world/world.h"

#define WORK_MIN (2 * MILLISECOND)
#define WORK_MAX (1900 * MILLISECOND) /* less than a command may take */
#define SCRIPTED_WORK (25 * MILLISECOND) /* of libvirt, in plays that time a user against an operation */
#define ODD_TOOLS_PPM 100000 /* that do not simply work */
#define ODD_LIBVIRT_PPM 200000 /* of those, where fail-overs are to be timed: a start is five commands */
#define CLAIM_TAKES (500 * MILLISECOND)
#define KILL_TAKES MILLISECOND
#define SOON MILLISECOND /* as in the daemon */

/* ---- life ---- */

static const struct verb *const list[] = {&verb_thing_make, &verb_thing_move, &verb_vm_start, &verb_vm_arm, &verb_vm_disarm, &verb_vm_set, &verb_vm_record,
                                          &verb_vm_stop, &verb_vm_shutdown, &verb_vm_reboot, &verb_vm_reset, &verb_vm_pause, &verb_vm_resume,
                                          &verb_vm_rename, &verb_vm_undefine, &verb_vm_confirm,
                                          &verb_vm_migrate, &verb_vm_migrate_live, &verb_node_declare_dead,
                                          &verb_node_carry, &verb_node_back, &verb_drbd_outdate, &verb_drbd_resynced};
static const struct verb_table things = {list, sizeof(list) / sizeof(list[0])};

uint32_t engine_weakenings(const struct world *w)
{
	uint32_t bits = 0;
	for (unsigned bit = 0; bit < ENGINE_WEAK_COUNT; bit++)
		bits |= (uint32_t)weakened_has(&w->settings.weakened, WEAK_COUNT + bit) << bit;
	return bits;
}

/* As small as a run needs it: memory that is touched is paid for at every start. */
static struct coupling_settings settings_of(const struct world *w, const struct machine *m)
{
	uint32_t operations = w->settings.operations;
	struct coupling_settings settings = {.gossip = m->core, .guarded = guest_guarded, .context = (void *)m, .fence = "off"};
	settings.engine = (struct engine_settings){
		.self = m->id,
		.verbs = &things,
		.operations_max = operations,
		.executing_max = operations < 100 ? 4 : RUNNING_MAX,
		.watchers_max = operations,
		.audit_max = 2 * operations,
		.jobs_max = 4,
	};
	settings.engine.weakened = engine_weakenings(w);
	return settings;
}

static void load_journal(struct world *w, struct machine *m)
{
	for (const struct disk_row *row = m->disk.journal; row; row = row->next)
		if (!coupling_load(m->engine.coupling, (struct bytes){row->value, row->value_size}))
			world_violation(w, "store", "'%s' cannot read its own journal", m->name);
}

void engine_begin(struct world *w, struct machine *m)
{
	struct machine_engine *e = &m->engine;
	struct coupling_settings settings = settings_of(w, m);
	if (!w->settings.operations || m->foreign)
		return;
	if (!e->memory) {
		e->memory_size = coupling_size(&settings);
		e->memory = memory_reserve(e->memory_size);
	} else {
		memory_clear(e->memory, e->memory_size);
	}
	e->coupling = coupling_init(e->memory, &settings);
	e->timer_at = NEVER;
	load_journal(w, m);
	guest_begin(w, m);
}

void engine_end(struct machine *m)
{
	struct machine_engine *e = &m->engine;
	if (!e->coupling)
		return;
	coupling_finish(e->coupling);
	e->coupling = NULL;
	e->turning = false;
	memset(e->running, 0, sizeof(e->running));
}

void engine_finish(struct machine *m)
{
	engine_end(m);
	guest_finish(m);
	if (m->engine.memory)
		munmap(m->engine.memory, m->engine.memory_size);
}

/* ---- commands ---- */

static struct running *running_of(struct machine *m, uint64_t run)
{
	for (uint32_t i = 0; i < RUNNING_MAX; i++)
		if (m->engine.running[i].run == run)
			return &m->engine.running[i];
	return NULL;
}

static void schedule(struct world *w, struct machine *m, enum event_kind kind, uint64_t run, duration in)
{
	struct event *event = queue_event(&w->queue, kind, m->index, 0);
	event->life = m->life;
	event->number = run;
	queue_push(&w->queue, w->now + in, event);
}

/* Like every other fault, failures of tools end when the cluster is healed. */
static enum tool_behaviour behaviour_of(const struct world *w, struct machine *m)
{
	return w->settings.faults && dice_chance(&m->dice, ODD_TOOLS_PPM) && !observe_is_healed(w) ?
	               (enum tool_behaviour)prng_below(&m->dice, TOOL_BEHAVIOURS) : TOOL_WORKS;
}

static void begin_thing(struct world *w, struct machine *m, struct running *r, const struct engine_effect *effect)
{
	const struct command_line *command = effect->run.command;
	assert(command->word_count == 3);
	*r = (struct running){.run = effect->run.run,
	                      .operation = operation_key(effect->run.operation, strtoull(command->words[1], NULL, 10)),
	                      .what = command->words[0][0], .step = (uint32_t)atoi(command->words[2])};
	if (r->what != 'p')
		observe_acts(w, m, r->operation);
}

static void begin_virt(struct running *r, const struct engine_effect *effect)
{
	*r = (struct running){.run = effect->run.run, .code = VIRT_AWAY};
	say(r->word, sizeof(r->word), "%s", effect->run.command->words[0]);
	struct vm_uuid uuid;
	if (vm_uuid_parse(effect->run.command->words[1], &uuid))
		r->guest = guest_of(&uuid);
	if (strcmp(r->word, "rename") == 0 && strstr(effect->run.command->words[2], GUEST_RENAMED) != NULL)
		say(r->word, sizeof(r->word), "rename" GUEST_RENAMED);
	if (effect->run.command->program == PROGRAM_VIRT_MIGRATE)
		node_id_parse(effect->run.command->words[3], &r->target);
}

/* Its words: "run", the fence, the host. */
static void begin_fence(struct running *r, const struct engine_effect *effect)
{
	*r = (struct running){.run = effect->run.run};
	say(r->fenced, sizeof(r->fenced), "%s", effect->run.command->words[2]);
}

static void run_command(struct world *w, struct machine *m, const struct engine_effect *effect)
{
	const struct command_line *command = effect->run.command;
	struct running *r = running_of(m, 0);
	duration works = dice_magnitude(&m->dice, WORK_MIN, WORK_MAX);
	assert(r);
	if (command->program == PROGRAM_VIRT && !w->settings.faults && !w->operations.guests.unattended)
		works = SCRIPTED_WORK;
	if (w->operations.guests.named)
		works = SCRIPTED_WORK; /* Reports give essaim's own time, not a guess at that of the tools. */
	if (command->program == PROGRAM_VIRT || command->program == PROGRAM_VIRT_MIGRATE)
		begin_virt(r, effect);
	else if (command->program == PROGRAM_HOOK)
		begin_fence(r, effect);
	else if (command->program == PROGRAM_DISKS) /* Guests have no local disks, but an undo after a lost journal cleans up. */
		*r = (struct running){.run = effect->run.run};
	else if (command->program == PROGRAM_DRBD && strcmp(command->words[0], "supersede") == 0)
		*r = (struct running){.run = effect->run.run, .supersedes = true, .guest = mirrors_guest_of(command)};
	else if (command->program == PROGRAM_DRBD || command->program == PROGRAM_COPY)
		*r = (struct running){.run = effect->run.run}; /* mirrors.h promotes a disk with the start itself */
	else
		begin_thing(w, m, r, effect);
	r->behaviour = r->what || r->word[0] || r->fenced[0] ? behaviour_of(w, m) : TOOL_WORKS;
	if (r->word[0] && faults_on(&w->faults, FAULT_HA) && !dice_chance(&m->dice, ODD_LIBVIRT_PPM))
		r->behaviour = TOOL_WORKS;
	if (r->word[0] && r->behaviour != TOOL_WORKS)
		availability_excuse(w, r->guest);
	r->end = tool_end(r->behaviour);
	if (tool_has_effect(r->behaviour))
		schedule(w, m, EVENT_WORKED, r->run, works);
	works += r->supersedes ? CLAIM_TAKES : 0;
	schedule(w, m, EVENT_ENDED, r->run,
	         r->end == COMMAND_TIMED_OUT ? command->timeout : works + dice_between(&m->dice, 0, WORK_MIN));
}

static void kill_command(struct world *w, struct machine *m, uint64_t run)
{
	struct running *r = running_of(m, run);
	if (!r || r->over)
		return;
	r->over = true;
	r->end = COMMAND_KILLED;
	schedule(w, m, EVENT_ENDED, run, KILL_TAKES);
}

static void worked(struct world *w, struct machine *m, uint64_t run)
{
	struct running *r = running_of(m, run);
	if (!r || r->over)
		return;
	if (r->supersedes)
		r->code = mirrors_isolate(w, m, r->guest) ? DRBD_EXIT_DONE : DRBD_EXIT_REFUSED;
	else if (r->target)
		r->code = guest_transfer(w, m, r->guest, r->target);
	else if (r->word[0])
		r->code = guest_command(w, m, r->word, r->guest, r->out, sizeof(r->out));
	else if (r->fenced[0])
		guest_fence(w, r->fenced);
	else if (r->what == 'a')
		observe_effect(w, m, r->operation, r->step);
	else if (r->what == 'u')
		steps_undone(&w->observe.steps, r->operation, r->step);
}

static void ended(struct world *w, struct machine *m, uint64_t run)
{
	struct running *r = running_of(m, run);
	if (!r)
		return; /* its end was told: it was killed */
	bool there = r->what == 'p' && steps_there(&w->observe.steps, r->operation, r->step);
	struct command_result result = {.end = r->end, .code = tool_fails(r->behaviour) ? 5 : 0};
	result.out = text_bytes(r->what != 'p' ? "" : there ? "there" : "absent");
	if (r->word[0]) {
		result.code = result.code && r->code == VIRT_DONE ? VIRT_FAILED : r->code;
		result.out = text_bytes(result.code == VIRT_DONE ? r->out : "");
	}
	if (r->supersedes && (r->over || r->code != DRBD_EXIT_DONE || !mirrors_supersede(w, m, r->guest)))
		result.code = DRBD_EXIT_REFUSED;
	result.err = text_bytes(result.code ? "no such luck\n" : "");
	r->run = 0;
	coupling_ended(m->engine.coupling, run, &result);
}

/* ---- what it wants ---- */

/* Only what it does itself is told: the core tells the rest. */
static void see_journal(struct world *w, struct machine *m, const struct input *input)
{
	static uint8_t memory[ENGINE_ARENA_SIZE];
	static struct journal_record record; /* large, and one thread */
	struct arena arena = {memory, sizeof(memory), 0};
	if (input->kind == INPUT_JOURNAL && input->journal.value.size &&
	    journal_record_decode(input->journal.value, &arena, &record))
		observe_order(w, m, operation_key(record.number, record.id.sequence), record.epoch);
}

/* Only `vm migrate` asks here. Lost and late answers are the subject of simulator/operations/. */
static void ask_host(struct world *w, struct machine *m, const struct engine_effect *effect)
{
	const struct host_question *question = &effect->ask.question;
	char answer[sizeof m->engine.running[0].out];
	struct vm_uuid uuid;
	struct machine *host = world_find(w, question->node);
	if (host == NULL || host->state != MACHINE_UP || !vm_uuid_parse(question->words[1], &uuid))
		return;
	int code = guest_command(w, host, question->words[0], guest_of(&uuid), answer, sizeof answer);
	coupling_answered(m->engine.coupling, effect->ask.number, text_bytes(answer), code == VIRT_DONE ? "" : "libvirt does not answer");
}

static void carry(struct world *w, struct machine *m, const struct wish *wish)
{
	if (wish->input) {
		see_journal(w, m, wish->input);
		machine_input(w, m, wish->input);
	} else if (wish->effect->kind == DO_RUN) {
		run_command(w, m, wish->effect);
	} else if (wish->effect->kind == DO_KILL) {
		kill_command(w, m, wish->effect->kill.run);
	} else if (wish->effect->kind == DO_ASK) {
		ask_host(w, m, wish->effect);
	} else {
		world_engine_traced(w, m, &wish->effect->trace);
	}
}

/* Only an earlier deadline needs a new event, as with the core's (machine.c). */
static void arm(struct world *w, struct machine *m, const struct now *now)
{
	struct machine_engine *e = &m->engine;
	instant deadline = coupling_deadline(e->coupling, now);
	if (deadline == NEVER)
		return;
	instant at = clock_when(&m->clocks[CLOCK_OF_BOOT], deadline);
	if (at < w->now + SOON)
		at = w->now + SOON;
	if (e->timer_at <= at)
		return;
	e->timer_at = at;
	schedule(w, m, EVENT_ENGINE, (uint64_t)at, at - w->now);
}

void engine_turn(struct world *w, struct machine *m)
{
	struct machine_engine *e = &m->engine;
	uint32_t life = m->life;
	struct wish wish;
	if (!e->coupling || e->turning || m->state != MACHINE_UP)
		return;
	e->turning = true;
	struct now now = machine_now(w, m);
	e->now = now;
	while (coupling_next(e->coupling, &now, &wish)) {
		carry(w, m, &wish);
		if (m->life != life || !e->coupling)
			return; /* the process that wanted it is gone */
		if (m->state != MACHINE_UP)
			break;
	}
	e->turning = false;
	if (m->state == MACHINE_UP)
		observe_engine_turned(w, m);
	arm(w, m, &now);
}

void engine_effect(struct world *w, struct machine *m, const struct effect *effect)
{
	if (!m->engine.coupling || effect->kind == EFFECT_PACKET)
		return;
	guest_effect(w, m, effect);
	struct now now = machine_now(w, m);
	if (effect->kind == EFFECT_ENGINE_MESSAGE)
		observe_engine_hears(w, m, effect->engine_message.bytes);
	coupling_effect(m->engine.coupling, &now, effect);
}

void engine_resumed(struct world *w, struct machine *m)
{
	if (!m->engine.coupling)
		return;
	m->engine.timer_at = NEVER;
	coupling_tick(m->engine.coupling);
	engine_turn(w, m);
}

/* ---- events ---- */

/* One that a newer one overtook, or that came before its time, does not bother it. */
static void timer_fires(struct world *w, struct machine *m, const struct event *event)
{
	struct now now = machine_now(w, m);
	if ((instant)event->number != m->engine.timer_at)
		return;
	m->engine.timer_at = NEVER;
	if (coupling_deadline(m->engine.coupling, &now) <= now.boot)
		coupling_tick(m->engine.coupling);
	engine_turn(w, m);
}

void engine_due(struct world *w, struct machine *m, const struct event *event)
{
	if (event->life != m->life || !m->engine.coupling)
		return;
	if (event->kind == EVENT_ENGINE) {
		timer_fires(w, m, event);
	} else if (event->kind == EVENT_WORKED) {
		worked(w, m, event->number);
	} else {
		ended(w, m, event->number);
		engine_turn(w, m);
	}
}
