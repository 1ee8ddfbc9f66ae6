/*
 * vm_alone.c: `vm start NAME --without-master`: a person takes the place of the majority, and says so by typing the
 * machine's name.
 *
 *     placed here, no master heard, seen alive nowhere else --start--> done
 *                                                           \--libvirt has none--> define, by the ledger --start--> done
 *
 * It is no operation: those need a master. It stands in this node's log.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/text/shell.h"
#include "node/control/control_client.h"
#include "node/control/control_verbs.h"
#include "node/runner/hand_client.h"
#include "node/journal.h"
#include "actions/programs.h"
#include "proto/records/vm.h"
#include "actions/vm/ceph_volumes.h"
#include "actions/vm/history/interruption.h"
#include "actions/vm/replicas/vm_replica_steps.h"
#include "node/body_clock.h"
#include "node/runner/engine_body.h"
#include "node/upkeep/drbd_upkeep.h"

struct alone {
	struct body *body;
	uint64_t client;
	enum { STARTS, DEFINES, STARTS_AGAIN, PROMOTES, LOADS_STATE } step;
	char name[VM_NAME_MAX + 1], uuid[VM_UUID_TEXT];
	_Alignas(16) uint8_t memory[VM_ROW_ARENA];
	struct vm_row row;
};

static bool find(struct alone *a, const char *name)
{
	struct arena arena = {a->memory, sizeof a->memory, 0};
	uint8_t key[VM_NAME_MAX + 2] = {REGISTRY_MACHINE};
	struct kv_view view;
	size_t size = strnlen(name, VM_NAME_MAX);
	memcpy(key + 1, name, size);
	return gossip_registry(a->body->gossip, (struct bytes){key, size + 1}, &view) && vm_row_decode(view.value, &arena, &a->row);
}

/* ---- the hand ---- */

static void on_ended(void *context, const struct hand_result *r);

static const struct engine_view *view_of(const struct alone *a)
{
	struct now now;
	body_clock_read(&now);
	return engine_body_view(a->body->engine, &now);
}

static bool run(struct alone *a, const char *word, struct bytes input)
{
	struct command_line command = {0};
	command_word(&command, "%s", word);
	command_word(&command, "%s", a->uuid);
	if (strcmp(word, "start") == 0)
		ceph_volumes_give_tags(view_of(a), a->row.node, &a->row, &command);
	const struct hand_request request = {.program = PROGRAM_VIRT, .count = command.word_count, .arguments = command.words, .input = input};
	a->body->vm_alone = a->name;
	return !command.overflow && hand_run(a->body->hand, &request, on_ended, a) != 0;
}

/* Its DRBD resources come first. Without a master they are promoted only while their peer is connected. */
static bool begin(struct alone *a)
{
	struct command_line command = {.program = PROGRAM_DRBD};
	const struct engine_view *view = view_of(a);
	command_word(&command, "promote");
	vm_replicas_add(view, vm_replicas_of(view, &a->row), a->row.node, true, &command);
	a->step = command.input_size > 0 ? PROMOTES : STARTS;
	a->body->vm_alone = a->name;
	return a->step == STARTS ? run(a, "start", (struct bytes){NULL, 0}) : drbd_upkeep_run(a->body, &command, on_ended, a);
}

static bool load_state_or_start(struct alone *a)
{
	struct command_line command = {0};
	const struct vm_replicas *replicas = vm_replicas_of(view_of(a), &a->row);
	a->step = a->step == PROMOTES && replicas->has_state ? LOADS_STATE : STARTS;
	if (a->step == STARTS)
		return run(a, "start", (struct bytes){NULL, 0});
	vm_call_attach_state(&a->row, &replicas->state, "start", &command);
	return drbd_upkeep_run(a->body, &command, on_ended, a);
}

static void finish(struct alone *a, const struct hand_result *r)
{
	struct client *c = control_client(a->body->control, a->client);
	bool good = r->outcome == HAND_EXITED && r->code == VIRT_DONE, refused = r->sentence != NULL && r->sentence[0] != '\0';
	journal_say(LEVEL_warning, "virtual machine '%s' was %s without a master, at an administrator's request", a->name,
	            good ? "started" : "not started");
	if (c != NULL && good)
		client_done(c, NULL);
	else if (c != NULL)
		client_refuse(c, 1, "essaim vm show NAME", "'vm start' failed", "%s%s", refused ? "" : "\n",
		              refused ? r->sentence : (const char *)r->error.data);
	a->body->vm_alone = NULL;
	free(a);
}

static void on_ended(void *context, const struct hand_result *r)
{
	struct alone *a = context;
	bool goes_on = false;
	if (r->outcome == HAND_EXITED && r->code == VIRT_MISSING && a->step == STARTS) {
		a->step = DEFINES;
		goes_on = run(a, "define", a->row.definition);
	} else if (r->outcome == HAND_EXITED && r->code == VIRT_DONE && a->step == DEFINES) {
		a->step = STARTS_AGAIN;
		goes_on = run(a, "start", (struct bytes){NULL, 0});
	} else if (r->outcome == HAND_EXITED && r->code == 0 && (a->step == PROMOTES || a->step == LOADS_STATE)) {
		goes_on = load_state_or_start(a);
	}
	if (!goes_on)
		finish(a, r);
}

/* ---- may it? ---- */

/* By the last word of the others. */
static const char *alive_elsewhere(const struct alone *a, json_t *rows)
{
	const char *self = gossip_name(a->body->gossip, node_key_id(&a->body->keys.public_key));
	size_t i;
	json_t *row;
	json_array_foreach(rows, i, row)
	{
		const char *state = json_string_value(json_object_get(row, "state")), *node = json_string_value(json_object_get(row, "node"));
		if (strcmp(node, self) != 0 && strcmp(state, "off") != 0 && strcmp(state, "missing") != 0 && strcmp(state, "crashed") != 0)
			return node;
	}
	return NULL;
}

/* False: refused. */
static bool may_start(struct client *c, struct alone *a, const char *name, const char *confirm)
{
	static const char what[] = "'vm start --without-master' was refused";
	struct status_view status;
	char hint[2 * SHELL_WORD_SIZE + 64];
	client_status(c, &status);
	snprintf(hint, sizeof hint, "essaim vm start %s", SHELL_WORD(name));
	if (!find(a, name)) {
		client_refuse(c, 1, "essaim vm list", what, "the cluster manages no virtual machine called '%.100s'", name);
	} else if (gossip_known_as(a->body->gossip, a->row.node) != node_key_id(&a->body->keys.public_key)) {
		client_refuse(c, 1, "essaim vm show NAME", what, "it is placed on '%s': run the command on that node",
		              gossip_name(a->body->gossip, a->row.node));
	} else if (vm_fails_over(&a->row)) {
		client_refuse(c, 1, "essaim master show", what, "it is an HA machine and cannot %s without the master's permit",
		              a->row.fast_armed ? "start" : "run");
	} else if (revert_interrupted_on_host(view_of(a), &a->row) != 0) {
		client_refuse(c, 1, "essaim master show", what, "a revert or restore was interrupted, and undoing it needs a master");
	} else if (status.master_known) {
		client_refuse(c, 1, hint, what, "the cluster has a master");
	} else if (a->body->vm_alone != NULL) {
		client_refuse(c, 1, "essaim vm list", what, "'%s' is being started without a master: wait until that has finished", a->body->vm_alone);
	} else if (strcmp(confirm, name) != 0) {
		snprintf(hint, sizeof hint, "essaim vm start %s --without-master --confirm %s", SHELL_WORD(name), SHELL_WORD(name));
		client_refuse(c, 1, hint, what, "make sure that it is not running on another host, then confirm its name");
	} else {
		return true;
	}
	return false;
}

void verb_vm_start_alone(struct client *c, const json_t *args)
{
	const char *name = json_string_value(json_object_get(args, "name")), *confirm = json_string_value(json_object_get(args, "confirm"));
	struct alone *a = calloc(1, sizeof *a);
	if (a == NULL) {
		client_refuse(c, 1, "essaim status", "'vm start' failed", "out of memory");
		return;
	}
	a->body = c->body;
	a->client = c->id;
	if (!may_start(c, a, name == NULL ? "" : name, confirm == NULL ? "" : confirm)) {
		free(a);
		return;
	}
	memcpy(a->name, a->row.name, sizeof a->name);
	vm_uuid_text(&a->row.uuid, a->uuid);
	json_t *rows = vms_called(a->body, NULL, a->uuid);
	const char *node = alive_elsewhere(a, rows);
	client_limit(c, c->patience + ANSWER_GRACE);
	if (node != NULL)
		client_refuse(c, 1, "essaim vm show NAME", "'vm start --without-master' was refused", "it was running on '%s' when that node last reported", node);
	else if (begin(a))
		a = NULL;
	else
		client_refuse(c, 1, "essaim status", "'vm start' failed", "out of memory");
	json_decref(rows);
	if (a != NULL)
		a->body->vm_alone = NULL;
	free(a);
}
