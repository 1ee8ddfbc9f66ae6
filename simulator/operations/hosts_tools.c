/*
 * hosts_tools.c: verbs of a few steps, and the tools that they run: each works, fails, hangs or
 * loses its answer, with or without having done what it is for.
 */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "simulator/operations/model.h"
#include "proto/text/text.h"
#include "actions/verbs.h"

#define TOOL_BEGINS (2 * MILLISECOND) /* until its effect */
#define TOOL_ENDS (2 * MILLISECOND)   /* from there to its result */
#define TOOL_TIMEOUT_MAX (30 * SECOND) /* those that may take hours are not waited for so long */

/* ---- verbs ---- */

static const struct verb *const list[] = {&verb_thing_make, &verb_thing_move, &verb_volume_create, &verb_volume_extend, &verb_volume_rename,
                                          &verb_volume_snapshot, &verb_volume_remove, &verb_vm_define, &verb_vm_undefine,
                                          &verb_vm_start, &verb_vm_shutdown, &verb_vm_stop, &verb_vm_pause, &verb_vm_resume, &verb_vm_reboot, &verb_vm_reset,
                                          &verb_vm_create, &verb_vm_adopt, &verb_vm_set, &verb_vm_keep, &verb_vm_rename, &verb_node_declare_dead, &verb_node_back, &verb_vm_may_start,
                                          &verb_node_evacuate, &verb_node_restore};
const struct verb_table hosts_verbs = {list, sizeof(list) / sizeof(list[0])};

uint32_t hosts_steps(const char *verb)
{
	return verb_find(&hosts_verbs, "thing", verb)->step_count;
}

/* ---- tools ---- */

/* Who asked for it: a request, or a run of the job. */
struct client *hosts_client(struct hosts *w, uint32_t number)
{
	if (number < THING_JOB)
		return &w->clients[number];
	assert(number - THING_JOB < JOB_RUNS_MAX);
	return &w->runs[number - THING_JOB];
}

struct client *hosts_client_of(struct hosts *w, const struct request_id *id)
{
	struct client *client =
	    hosts_client(w, (uint32_t)(id->origin ? id->sequence : THING_JOB + id->sequence));
	client->request.id = *id;
	return client;
}

static enum tool_behaviour behaviour_of(struct hosts *w)
{
	uint32_t number = w->commands++;
	w->result->commands = w->commands;
	for (uint32_t i = 0; i < w->plan->tool_fault_count; i++) {
		if (w->plan->tool_faults[i].command == number)
			return w->plan->tool_faults[i].behaviour;
	}
	if (hosts_chance(w, w->plan->tool_percent))
		return (enum tool_behaviour)prng_below(&w->dice, TOOL_BEHAVIOURS);
	return TOOL_WORKS;
}

static struct process *by_run(struct host *h, uint64_t run)
{
	for (uint32_t i = 0; i < PROCESSES_MAX; i++) {
		if (h->processes[i].used && h->processes[i].run == run)
			return &h->processes[i];
	}
	return NULL;
}

static struct event about(const struct host *h, enum event_kind kind, uint64_t run)
{
	return (struct event){.kind = kind, .node = h->index, .life = h->life, .number = run};
}

static struct command_line *copy_command(const struct command_line *command)
{
	struct command_line *copy = malloc(sizeof(*copy));
	*copy = *command;
	for (uint32_t i = 0; i < copy->word_count; i++) {
		if (command->words[i] >= command->text && command->words[i] < command->text + sizeof(command->text))
			copy->words[i] = copy->text + (command->words[i] - command->text);
	}
	return copy;
}

void host_tools_forget(struct host *h)
{
	for (uint32_t i = 0; i < PROCESSES_MAX; i++) {
		if (!h->processes[i].used)
			continue;
		free(h->processes[i].command);
		h->processes[i].used = false;
	}
}

void host_tool_run(struct host *h, const struct engine_effect *effect)
{
	struct hosts *w = h->world;
	const struct command_line *command = effect->run.command;
	struct process *p = h->processes;
	while (p->used)
		p++;
	assert(p < h->processes + PROCESSES_MAX);
	memset(p, 0, sizeof(*p));
	p->used = true;
	p->run = effect->run.run;
	if (w->plan->model) {
		p->modelled = true;
		p->command = copy_command(command);
	} else if (w->plan->volumes || w->plan->vms) {
		host_volume_tool(p, command);
		while (!w->clients[p->client].starts) /* who cancels may have asked first */
			p->client++;
	} else {
		p->what = command->words[0][0];
		p->client = (uint32_t)atoi(command->words[1]);
		p->step = (uint32_t)atoi(command->words[2]);
	}
	p->behaviour = behaviour_of(w);
	w->result->probes += p->what == 'p';
	hosts_check_act(h, p);
	duration ends = TOOL_BEGINS + TOOL_ENDS;
	p->end = tool_end(p->behaviour);
	if (p->end == COMMAND_TIMED_OUT)
		ends = command->timeout < TOOL_TIMEOUT_MAX ? command->timeout : TOOL_TIMEOUT_MAX;
	if (tool_has_effect(p->behaviour))
		hosts_schedule(w, TOOL_BEGINS, about(h, EVENT_EFFECT, p->run));
	hosts_schedule(w, ends, about(h, EVENT_RESULT, p->run));
}

void host_tool_kill(struct host *h, uint64_t run)
{
	struct process *p = by_run(h, run);
	if (!p || p->ended)
		return;
	p->end = COMMAND_KILLED;
	p->ended = true;
	hosts_schedule(h->world, LATENCY, about(h, EVENT_RESULT, run));
}

/* Is it the driver's word? A machine that is created has a disk, too. */
static bool is_virt(const struct hosts *w, const struct process *p)
{
	return w->plan->vms && !(w->plan->disks && host_volume_knows(p->words[0]));
}

void host_tool_effect(struct host *h, uint64_t run)
{
	struct process *p = by_run(h, run);
	if (!p || p->ended)
		return;
	struct client *client = hosts_client(h->world, p->client);
	p->done_effect = true;
	const struct hosts_model *model = h->world->plan->model;
	if (model) {
		model->perform(h, p);
		if (model->check)
			model->check(h->world);
		return;
	}
	if (p->modelled) {
		(is_virt(h->world, p) ? host_vm_effect : host_volume_effect)(h, p);
		return;
	}
	if (p->what == 'a') {
		client->present[p->step] = true;
		if (++client->times[p->step] > 1)
			hosts_wrong(h->world, "step %u of request %u was done %u times", p->step,
			            p->client, client->times[p->step]);
	} else if (p->what == 'u') {
		client->present[p->step] = false;
	}
}

void host_tool_result(struct host *h, uint64_t run)
{
	struct process *p = by_run(h, run);
	if (!p)
		return;
	struct process ended = *p;
	bool is_volume_tool = !p->command && !is_virt(h->world, p);
	free(p->command);
	p->used = false;
	bool there = hosts_client(h->world, ended.client)->present[ended.step];
	bool fails = tool_fails(ended.behaviour);
	struct command_result result = {.end = ended.end, .code = fails ? 5 : 0};
	result.out = ended.what == 'p' ? text_bytes(there ? "there" : "absent") : text_bytes("");
	if (ended.modelled && ended.behaviour == TOOL_WORKS && ended.end == COMMAND_EXITED && is_volume_tool)
		host_volume_ended(h, &ended);
	if (ended.modelled) { /* 1: of our helpers' codes the one that is certain of nothing */
		result.code = !fails ? ended.code : h->world->plan->files || !is_volume_tool ? 1 : 5;
		result.out = text_bytes(ended.end == COMMAND_EXITED && !fails ? ended.out : "");
	}
	result.err = text_bytes(result.code ? "no such luck\n" : "");
	struct engine_input input = {.kind = ENGINE_RESULT};
	input.result.run = run;
	input.result.result = &result;
	host_deliver(h, &input);
}
