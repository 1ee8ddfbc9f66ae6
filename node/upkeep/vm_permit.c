#include "node/upkeep/vm_permit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "proto/text/arguments.h"
#include "proto/codec/codec_registry.h"
#include "proto/text/shell.h"
#include "node/body_clock.h"
#include "node/control/control_client.h"
#include "node/control/control_request.h"
#include "node/control/control_verbs.h"
#include "node/runner/engine_runner.h"
#include "node/journal.h"
#include "actions/programs.h"
#include "actions/vm/migration/migration.h"
#include "actions/vm/vm_rows.h"
#include "proto/records/vm.h"
#include "node/upkeep/vm_guard.h"

#define ARRIVALS_MAX 8 /* as many as operations run on one node */
#define ARRIVAL_LASTS (30 * SECOND)

/* libvirt's hook hears of an incoming migration just before its start, which looks like any other. */
struct arrival {
	struct vm_uuid uuid;
	instant until;
};

struct vm_notes {
	struct arrival arrivals[ARRIVALS_MAX];
	uint32_t arrival_count;
	struct body *body;
	struct event *due;
	_Alignas(16) uint8_t memory[VM_ROW_ARENA];
};

static bool next_row(struct vm_notes *n, uint32_t *cursor, struct vm_row *out)
{
	struct arena arena = {n->memory, sizeof n->memory, 0};
	struct kv_view view;
	while (gossip_registry_of(n->body->gossip, REGISTRY_MACHINE, cursor, &view)) {
		if (vm_row_decode(view.value, &arena, out))
			return true;
	}
	return false;
}

/* ---- the notes ---- */

static bool write_notes(struct vm_notes *n, const char *path)
{
	struct vm_row row;
	char uuid[VM_UUID_TEXT];
	FILE *out = fopen(path, "we");
	if (out == NULL)
		return false;
	for (uint32_t cursor = 0; next_row(n, &cursor, &row);) {
		vm_uuid_text(&row.uuid, uuid);
		fprintf(out, "%s %s %s%s\n", uuid, row.name, gossip_name(n->body->gossip, row.node),
		        vm_fails_over(&row) ? VM_NOTE_ARMED : "");
	}
	bool good = !ferror(out);
	return fclose(out) == 0 && good;
}

/* Not waited for until it is on the disk: the loop has other work, and the next daemon writes it anew. */
static void on_due(evutil_socket_t none, short what, void *context)
{
	struct vm_notes *n = context;
	char path[CONFIG_PATH_SIZE + 16], fresh[CONFIG_PATH_SIZE + 24];
	snprintf(path, sizeof path, "%s/" VM_NOTES, n->body->config.data);
	snprintf(fresh, sizeof fresh, "%s.new", path);
	if (!write_notes(n, fresh) || rename(fresh, path) < 0)
		journal_say(LEVEL_warning, "'%s' cannot be written: while this daemon is down, libvirt's hook cannot recognize the cluster's machines", path);
}

void vm_notes_changed(struct vm_notes *n, const struct effect *effect)
{
	const struct timeval soon = {0, 100000}; /* many rows change at once at the start */
	bool machine = effect->kind == EFFECT_ROWS || (effect->row.key.size > 0 && effect->row.key.data[0] == REGISTRY_MACHINE);
	if (n != NULL && machine && !event_pending(n->due, EV_TIMEOUT, NULL))
		event_add(n->due, &soon);
}

struct vm_notes *vm_notes_create(struct body *body)
{
	struct vm_notes *n = calloc(1, sizeof *n);
	if (n == NULL)
		return NULL;
	n->body = body;
	n->due = event_new(body->base, -1, 0, on_due, n);
	if (n->due != NULL)
		return n;
	free(n);
	return NULL;
}

void vm_notes_destroy(struct vm_notes *n)
{
	if (n == NULL)
		return;
	event_free(n->due);
	free(n);
}

/* ---- the permit ---- */

static void refuse(struct client *c, const char *why)
{
	const char *name = json_string_value(c->kept);
	char hint[SHELL_WORD_SIZE + 48], what[VM_NAME_MAX + 48];
	snprintf(hint, sizeof hint, "essaim vm why %s", SHELL_WORD(name));
	snprintf(what, sizeof what, "'%s' cannot be started here", name);
	client_refuse(c, 1, hint, what, "%s", why);
}

static void refuse_alone(struct client *c)
{
	const char *name = json_string_value(c->kept);
	char hint[SHELL_WORD_SIZE + 48], what[VM_NAME_MAX + 48];
	snprintf(hint, sizeof hint, "essaim vm start %s --without-master", SHELL_WORD(name));
	snprintf(what, sizeof what, "'%s' cannot be started here", name);
	client_refuse(c, 1, hint, what, "no master is reachable, so it may be running elsewhere");
}

/* What the master says. NULL: it was refused. */
static json_t *judge_answer(struct client *c, const struct answer *answer)
{
	static uint8_t memory[ENGINE_ARENA_SIZE];
	static struct engine_told told; /* large, and one thread */
	struct arena arena = {memory, sizeof memory, 0};
	if (!engine_told_decode(answer->value, &arena, &told) || told.is_progress)
		refuse(c, "the master runs an incompatible version of essaim");
	else if (told.answer.result == ENGINE_DONE)
		return json_object();
	else if (told.answer.result == ENGINE_NOT_MASTER || told.answer.result == ENGINE_UNAVAILABLE)
		refuse_alone(c);
	else
		refuse(c, told.answer.text);
	return NULL;
}

static void ask_master(struct client *c, const struct vm_row *row)
{
	static struct engine_request request; /* both large, and one thread */
	static uint8_t bytes[ENGINE_BYTES_MAX];
	struct command command = {.kind = COMMAND_ENGINE, .if_version = NO_VERSION};
	request = (struct engine_request){.ask = ASK_START, .noun = "vm", .verb = "permit", .who = "libvirt"};
	request.dry_run = !row->restart || gossip_level(c->body->gossip) < VM_WANTED_LEVEL;
	arguments_add(&request.arguments, "name", row->name);
	command.value = (struct bytes){bytes, engine_request_encode(&request, bytes, sizeof bytes)};
	client_ask(c, &command, judge_answer);
}

static void refuse_elsewhere(struct client *c, const struct now *now, const struct vm_row *row)
{
	const struct gossip *g = c->body->gossip;
	struct member_view member;
	char text[VM_NAME_MAX + NAME_MAX_SIZE + 48], hint[SHELL_WORD_SIZE + NAME_MAX_SIZE + 48];
	if (gossip_member(g, now, gossip_known_as(g, row->node), &member) && member.state != GONE_LEFT && member.state != GONE_REMOVED) {
		snprintf(text, sizeof text, "the cluster has placed it on '%s'", member.name);
		refuse(c, text);
		return;
	}
	snprintf(hint, sizeof hint, "essaim vm adopt %s --node %s", SHELL_WORD(row->name), gossip_name(g, node_key_id(&c->body->keys.public_key)));
	snprintf(text, sizeof text, "'%s' cannot be started here", row->name);
	client_refuse(c, 1, hint, text, "the node that it was placed on has left the cluster");
}

static bool take_arrival(const struct body *b, const struct now *now, const struct vm_uuid *uuid)
{
	bool announced = false;
	for (struct arrival *a = b->vm_notes->arrivals; a < b->vm_notes->arrivals + ARRIVALS_MAX; a++) {
		if (vm_uuid_equal(&a->uuid, uuid)) {
			announced = announced || body_clock_monotonic() < a->until;
			a->until = 0;
		}
	}
	return announced && migration_is_expected(engine_body_view(b->engine, now), uuid, node_key_id(&b->keys.public_key));
}

static void judge(struct client *c, const struct vm_row *row, const char *uuid)
{
	const struct body *b = c->body;
	bool ordered = runner_is_at(PROGRAM_VIRT, "start", uuid) || (b->vm_alone != NULL && strcmp(b->vm_alone, row->name) == 0);
	const char *unguarded = "";
	char why[256];
	struct now now;
	body_clock_read(&now);
	c->kept = json_string(row->name);
	if (row->is_template) {
		say(why, sizeof why, VM_IS_TEMPLATE, SHELL_WORD(row->name));
		refuse(c, why);
		return;
	}
	const struct ha *ha = vm_guard_ha(b->vm_guard);
	switch (take_arrival(b, &now, &row->uuid) ? ha_judge_arrival(ha, &now, row, &unguarded) : ha_judge_start(ha, &now, row, ordered, &unguarded)) {
	case HA_START_ALLOWED:
		client_done(c, NULL);
		return;
	case HA_START_UNGUARDED:
		snprintf(why, sizeof why, "it is an HA machine, and %s", unguarded);
		refuse(c, why);
		return;
	case HA_START_PLACED_ELSEWHERE:
		refuse_elsewhere(c, &now, row);
		return;
	case HA_START_ASK_MASTER:
		ask_master(c, row);
		return;
	case HA_START_NO_MASTER:
		refuse_alone(c);
		return;
	}
}

void verb_vm_permit(struct client *c, const json_t *args)
{
	const char *text = json_string_value(json_object_get(args, "uuid"));
	char whole[VM_UUID_TEXT];
	struct vm_uuid uuid;
	struct vm_row row;
	if (text == NULL || !vm_uuid_parse(text, &uuid)) {
		client_refuse(c, 2, "essaim help", "the command is not understood", "'uuid' is missing or invalid");
		return;
	}
	if (json_is_true(json_object_get(args, "incoming"))) {
		struct vm_notes *n = c->body->vm_notes;
		n->arrivals[n->arrival_count++ % ARRIVALS_MAX] = (struct arrival){uuid, body_clock_monotonic() + ARRIVAL_LASTS};
		client_done(c, NULL);
		return;
	}
	for (uint32_t cursor = 0; next_row(c->body->vm_notes, &cursor, &row);) {
		if (vm_uuid_equal(&row.uuid, &uuid)) {
			vm_uuid_text(&uuid, whole);
			judge(c, &row, whole);
			return;
		}
	}
	client_done(c, NULL);
}
