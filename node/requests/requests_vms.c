/*
 * requests_vms.c: what only the libvirt of a machine's own node can answer: its definition, what speaks against its
 * start there, its console. Asked from any node, by a tunnel; nothing is changed by it.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/access/access.h"
#include "node/body_clock.h"
#include "node/commands/json.h"
#include "node/journal.h"
#include "node/observe/usage_history.h"
#include "node/requests/usage.h"
#include "node/control/control_client.h"
#include "node/control/control_verbs.h"
#include "node/runner/engine_body.h"
#include "node/requests/requests_vms.h"
#include "node/requests/storages.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"
#include "node/net/tunnel.h"
#include "actions/engine/verb.h"
#include "node/requests/views/views_engine.h"
#include "actions/vm/definition/vm_resize.h"
#include "actions/vm/definition/vm_options.h"
#include "actions/vm/vm_rows.h"

static const char *text_of(const json_t *args, const char *key)
{
	const char *text = json_string_value(json_object_get(args, key));
	return text == NULL ? "" : text;
}

/* ---- asking its node ---- */

/* What was typed, of which this question is only the first half. */
static const char *typed(const char *verb)
{
	static const char *const halves[][2] = {
		{"vm resize", "vm set"}, {"vm draft", "vm clone"}, {"vm compose", "vm create"}, {"ct compose", "ct create"},
		{"vm examine", "vm import"}, {"vm definition", "vm adopt"}, {"vm check", "vm start"}};
	for (size_t i = 0; i < sizeof halves / sizeof halves[0]; i++) {
		if (strcmp(halves[i][0], verb) == 0)
			return halves[i][1];
	}
	return verb;
}

static void refuse_told(struct client *c, const char *why)
{
	char what[80];
	size_t reason = strcspn(why, "\t");
	snprintf(what, sizeof what, "'%s' failed", typed(c->verb));
	if (c->cause == CAUSE_CONSOLE_IN_USE)
		client_refuse(c, ERROR_CONSOLE_IN_USE, "repeat the command with --take-over", what, "%s", why);
	else if (why[reason] == '\t' && strchr(why, '\n') == NULL) /* "REASON\tCOMMAND" */
		client_refuse(c, 1, why + reason + 1, what, "%.*s", (int)reason, why);
	else
		client_refuse(c, 1, strcmp(c->verb, "ct compose") == 0 ? "essaim help ct create" : "essaim vm list", what, "%s", why);
}

/* NULL: refused. */
static struct client *still_there(struct body *body, uint64_t client, const char *why)
{
	struct client *c = control_client(body->control, client);
	if (c != NULL && why[0] != '\0') {
		c->cause = member_cause(c, tunnels_told_cause(body->tunnels), text_bytes(why));
		refuse_told(c, why);
		return NULL;
	}
	return c;
}

/* Would that node's libvirt not answer, by its own word, which costs nobody a wait? Then why not. */
static bool is_silent(struct body *body, const struct member_view *node, bool container, char *why, size_t size)
{
	struct now now;
	body_clock_read(&now);
	enum inventory_state state = vm_driver_of(engine_body_view(body->engine, &now), node->id, container);
	vm_driver_explain(state, container, node->name, why, size);
	return state == INVENTORY_NONE || state == INVENTORY_UNKNOWN || state == INVENTORY_STUCK;
}

static void ask(struct client *c, const char *node, const char *const *words, uint32_t count, tunnel_told *told, bool goes_on)
{
	struct member_view member;
	char why[256];
	if (!client_find_member(c, node, &member))
		return;
	if (is_silent(c->body, &member, count > 1 && vm_names_container(words[1]), why, sizeof why)) {
		refuse_told(c, why);
		return;
	}
	(goes_on ? client_limit : client_limit_question)(c, c->patience + ANSWER_GRACE);
	bool asked = (goes_on ? tunnel_open : tunnel_ask)(c->body->tunnels, member.id, words, count, told, c->id);
	if (!asked)
		refuse_told(c, "out of memory, or the names are too long");
}

/* ---- which machine ---- */

/* The one place where that machine is: where it is ours, if it is in several. NULL: refused. */
json_t *vm_take_machine(struct client *c, const json_t *args)
{
	const char *name = text_of(args, "name"), *node = text_of(args, "node");
	json_t *rows = vms_called(c->body, node[0] == '\0' ? NULL : node, name), *row, *found = NULL;
	size_t i, count = json_array_size(rows);
	json_array_foreach(rows, i, row)
	{
		if (found == NULL || strcmp(text_of(row, "placed"), text_of(row, "node")) == 0)
			found = row;
	}
	if (found == NULL)
		vm_refuse_unknown(c, name);
	else if (count > 1 && strcmp(text_of(found, "placed"), text_of(found, "node")) != 0) {
		client_refuse(c, 1, "essaim vm list", "the name is ambiguous",
		              "%zu virtual machines are called '%.100s': choose one with --node NAME", count, name);
		found = NULL;
	}
	json_incref(found);
	json_decref(rows);
	return found;
}

/* Asks where it is; its row is kept for the answer. */
static void ask_about(struct client *c, const json_t *args, const char *word, tunnel_told *told, bool goes_on)
{
	json_t *row = vm_take_machine(c, args);
	if (row == NULL)
		return;
	const char *const words[] = {word, text_of(row, "uuid")};
	c->kept = row;
	ask(c, text_of(row, "node"), words, 2, told, goes_on);
}

/* ---- definitions ---- */

static void on_definition(struct body *body, uint64_t client, struct tunnel *none, struct bytes said, const char *why)
{
	struct client *c = still_there(body, client, why);
	json_t *xml = c == NULL ? NULL : json_stringn((const char *)said.data, said.size);
	if (c == NULL)
		return;
	if (xml == NULL) {
		refuse_told(c, "its definition is not valid UTF-8");
		return;
	}
	json_t *result = json_copy(c->kept);
	json_object_set_new(result, "definition", xml);
	client_done(c, result);
}

void vm_ask_definition(struct client *c, const char *node, const char *const *words, uint32_t count)
{
	ask(c, node, words, count, on_definition, false);
}

void verb_vm_definition(struct client *c, const json_t *args)
{
	if (!vm_answer_orphans(c, args))
		ask_about(c, args, "definition", on_definition, false);
}

bool vm_take_sizes(struct client *c, const json_t *args, const char *help, uint64_t *out_memory, uint32_t *out_cpus)
{
	const char *memory = json_string_value(json_object_get(args, "memory"));
	const json_t *given = json_object_get(args, "cpus");
	json_int_t cpus = json_integer_value(given);
	const char *wrong = NULL;
	*out_memory = 0;
	*out_cpus = cpus > UINT32_MAX ? UINT32_MAX : (uint32_t)cpus;
	if (memory != NULL && (!verb_size(memory, out_memory) || *out_memory < 1u << 20))
		wrong = "--memory must be a size, such as 2G or 512M";
	else if (given != NULL && cpus < 1)
		wrong = "--cpus must be 1 or more";
	if (wrong != NULL)
		client_refuse(c, 2, help, "the command is not understood", "%s", wrong);
	return wrong == NULL;
}

static void on_resized(struct body *body, uint64_t client, struct tunnel *none, struct bytes said, const char *why)
{
	static char changed[VM_DEFINITION_MAX];
	struct client *c = still_there(body, client, why);
	size_t size = 0;
	if (c == NULL)
		return;
	const char *wrong = vm_resize(said, (uint64_t)json_integer_value(json_object_get(c->kept, "new_memory")),
	                              (uint32_t)json_integer_value(json_object_get(c->kept, "new_cpus")), changed, sizeof changed, &size);
	if (wrong == NULL) {
		client_done(c, json_pack("{s:s%, s:O*}", "definition", changed, size, "recorded", json_object_get(c->kept, "recorded")));
		return;
	}
	const char *name = text_of(c->kept, "name"), *node = text_of(c->kept, "node");
	char command[NAME_MAX_SIZE + 2 * SHELL_WORD_SIZE + 64];
	snprintf(command, sizeof command, "on %s: virsh edit %s; and then: essaim vm adopt %s", node, SHELL_WORD(name), SHELL_WORD(name));
	client_refuse(c, 1, command, "'vm set' was refused", "%s: edit its XML instead", wrong);
}

/* The master refuses the new definition if the recorded one has changed since. */
static void note_recorded(struct client *c, json_t *row)
{
	static struct vm_kept kept; /* too large for the stack */
	char digest[17];
	struct now now;
	body_clock_read(&now);
	const struct engine_view *view = engine_body_view(c->body->engine, &now);
	if (view_level(view) < VM_EDIT_LEVEL || !vm_find(view, text_of(row, "name"), &kept, NULL))
		return;
	node_id_format(vm_digest(kept.row.definition), digest);
	json_object_set_new(row, "recorded", json_string(digest));
}

/* `settings` are those of essaim-virt's word `edit`. `isos` may be NULL. */
static void ask_edited(struct client *c, const json_t *row, json_t *settings, json_t *isos)
{
	json_object_set(settings, "isos", isos);
	char *word = json_dumps(settings, JSON_COMPACT);
	ask(c, text_of(row, "node"), (const char *const[]){"edit", text_of(row, "uuid"), word != NULL ? word : ""}, 3, on_resized, false);
	free(word);
}

/* Its definition, as its libvirt has it, with other memory, processors or CDs: for `vm set`. */
void verb_vm_resize(struct client *c, const json_t *args)
{
	uint64_t memory;
	uint32_t cpus;
	json_t *row = vm_take_sizes(c, args, "essaim help vm set", &memory, &cpus) ? vm_take_machine(c, args) : NULL;
	if (row == NULL)
		return;
	json_object_set_new(row, "new_memory", json_integer((json_int_t)memory));
	json_object_set_new(row, "new_cpus", json_integer(cpus));
	bool cds = json_object_get(args, "iso") != NULL;
	const char *words[2 + VM_CDS_MAX] = {cds ? "drives" : "definition", text_of(row, "uuid")};
	json_t *paths = json_array();
	json_t *settings = json_copy(json_object_get(args, "settings"));
	if (cpus > 0 && gossip_level(c->body->gossip) >= VM_CREATE_OPTIONS_LEVEL) { /* The host checks that number. */
		settings = settings != NULL ? settings : json_object();
		json_object_set_new(settings, "cpus", json_integer(cpus));
	}
	c->kept = row;
	note_recorded(c, row);
	if (cds && gossip_level(c->body->gossip) < 5) {
		refuse_told(c, "--iso needs every member to run this version of essaim");
	} else if (settings != NULL && gossip_level(c->body->gossip) < VM_EDIT_LEVEL) {
		refuse_told(c, "these settings need every member to run this version of essaim");
	} else if (settings != NULL) {
		if (vm_take_isos(c, args, true, paths))
			ask_edited(c, row, settings, cds ? paths : NULL);
	} else if (vm_take_isos(c, args, true, paths)) {
		for (size_t i = 0; i < json_array_size(paths); i++)
			words[2 + i] = json_string_value(json_array_get(paths, i));
		ask(c, text_of(row, "node"), words, 2 + (uint32_t)json_array_size(paths), on_resized, false);
	}
	json_decref(settings);
	json_decref(paths);
}

/* ---- could it be started there? ---- */

/* "REASON\tCOMMAND\n…" */
static json_t *reasons_of(struct bytes said)
{
	json_t *list = json_array();
	const char *at = (const char *)said.data, *end = at + said.size;
	for (; at < end;) {
		const char *line_end = memchr(at, '\n', (size_t)(end - at)), *stop = line_end == NULL ? end : line_end;
		const char *tab = memchr(at, '\t', (size_t)(stop - at)), *why_end = tab == NULL ? stop : tab;
		json_array_append_new(list, json_pack("{s:s%, s:s%}", "why", at, (size_t)(why_end - at), "command",
		                                      tab == NULL ? "" : tab + 1, tab == NULL ? (size_t)0 : (size_t)(stop - tab - 1)));
		at = stop + 1;
	}
	return list;
}

static void on_checked(struct body *body, uint64_t client, struct tunnel *none, struct bytes said, const char *why)
{
	struct client *c = still_there(body, client, why);
	if (c != NULL)
		client_done(c, json_pack("{s:O, s:o}", "vm", c->kept, "reasons", reasons_of(said)));
}

/* "on": another node than its own, whose libvirt does not have it. */
void verb_vm_check(struct client *c, const json_t *args)
{
	const char *on = text_of(args, "on");
	json_t *row = on[0] == '\0' ? NULL : vm_take_machine(c, args);
	if (on[0] == '\0')
		ask_about(c, args, "check", on_checked, false);
	if (row == NULL)
		return;
	const char *const words[] = {"accepts", text_of(row, "uuid")};
	c->kept = row;
	ask(c, on, words, 2, on_checked, false);
}

/* ---- why is it as it is? ---- */

void verb_vm_why(struct client *c, const json_t *args)
{
	char lock[VM_NAME_MAX + 4];
	json_t *row = vm_take_machine(c, args), *holder, *last;
	if (row == NULL)
		return;
	snprintf(lock, sizeof lock, "vm %s", text_of(row, "name"));
	holder = views_holder(c->body->gossip, lock);
	last = views_last(c->body->gossip, "vm", text_of(row, "name"));
	client_done(c, json_pack("{s:o, s:o?, s:o?}", "vm", row, "locked", holder, "last", last));
}

/* ---- usage history ---- */

static void on_history(struct body *body, uint64_t client, struct tunnel *none, struct bytes said, const char *why)
{
	struct client *c = still_there(body, client, why);
	json_t *samples = c == NULL ? NULL : json_loadb((const char *)said.data, said.size, 0, NULL);
	if (json_is_array(samples))
		client_done(c, json_pack("{s:s, s:s, s:i, s:O}", "name", text_of(c->kept, "name"), "node", text_of(c->kept, "node"),
		                         "period_ms", USAGE_PERIOD_MS, "samples", samples));
	else if (c != NULL)
		refuse_told(c, "its host's answer is not understood");
	json_decref(samples);
}

static bool has_level(struct client *c, uint32_t level)
{
	if (gossip_level(c->body->gossip) < level)
		client_refuse(c, ERROR_UPGRADE_REQUIRED, "essaim node list --wide", "the request was refused",
		              "it needs every member to run this version of essaim");
	return gossip_level(c->body->gossip) >= level;
}

/* Otherwise the client would wait for its whole timeout. */
static bool host_answers(struct client *c)
{
	struct member_view host;
	if (!client_find_member(c, text_of(c->kept, "node"), &host))
		return false;
	if (host.state == UNREACHABLE)
		client_refuse(c, ERROR_NODE_UNREACHABLE, "essaim node list", "the machine cannot be reached",
		              "its host '%s' does not answer", host.name);
	return host.state != UNREACHABLE;
}

void verb_vm_samples(struct client *c, const json_t *args)
{
	c->kept = has_level(c, USAGE_LEVEL) ? vm_take_machine(c, args) : NULL;
	if (c->kept == NULL)
		return;
	json_object_set(c->kept, "node", json_member(args, "host"));
	if (host_answers(c))
		ask(c, text_of(c->kept, "node"), (const char *const[]){"history", text_of(c->kept, "uuid")}, 2, on_history, false);
}

/* ---- consoles ---- */

#define TAKE_OVER_LEVEL 6
/* libvirt refuses a serial console until the helper of its former client has ended. */
#define TAKE_OVER_TRIES 10
#define TAKE_OVER_PAUSE (200 * MILLISECOND)

static void open_console(struct client *c);

static void on_open(struct body *body, uint64_t client, struct tunnel *tunnel, struct bytes said, const char *why)
{
	struct client *c = control_client(body->control, client);
	json_int_t tries = c == NULL ? 0 : json_number(c->args, "tries");
	if (tunnel == NULL && tries > 1) {
		json_object_set_new(c->args, "tries", json_integer(tries - 1));
		client_later(c, TAKE_OVER_PAUSE, open_console);
		return;
	}
	c = still_there(body, client, why);
	if (c != NULL && tunnel != NULL && !access_hold_console(c, tunnel, text_of(c->kept, "uuid"))) {
		refuse_told(c, "out of memory");
		c = NULL;
	}
	if (c == NULL && tunnel != NULL)
		tunnel_drop(tunnel);
	if (c == NULL || tunnel == NULL)
		return;
	char who[WHO_MAX_SIZE + 1];
	client_who(c, who);
	journal_say(LEVEL_info, "%s %s '%s'", who, strcmp(c->verb, "ct exec") == 0 ? "ran a command in" : "opened a console of", text_of(c->kept, "name"));
	c->tunnel = tunnel;
	client_done(c, json_incref(c->kept));
}

static void open_console(struct client *c)
{
	const char *const words[] = {c->tunnel_text ? "serial" : "vnc", text_of(c->kept, "uuid"), CONSOLE_TAKE_OVER};
	ask(c, text_of(c->kept, "node"), words, c->args != NULL ? 3 : 2, on_open, true);
}

/* The answer is followed by the console itself, on the same connection. */
void verb_vm_console(struct client *c, const json_t *args)
{
	c->tunnel_text = strcmp(text_of(args, "kind"), "vnc") != 0;
	if (json_truth(args, "take_over")) {
		if (!has_level(c, TAKE_OVER_LEVEL))
			return;
		c->args = json_pack("{s:i}", "tries", TAKE_OVER_TRIES);
	}
	c->kept = vm_take_machine(c, args);
	if (c->kept != NULL && host_answers(c))
		open_console(c);
}

#define EXEC_REQUEST_MAX 15000 /* It must fit the first message of a tunnel. */

/* The answer is followed by the frames of node/net/exec_stream.h, on the same connection. */
void verb_ct_exec(struct client *c, const json_t *args)
{
	json_t *row = vm_take_machine(c, args);
	if (row == NULL)
		return;
	c->kept = row;
	json_t *request = json_pack("{s:O*, s:O*}", "command", json_object_get(args, "command"), "terminal", json_object_get(args, "terminal"));
	char *word = json_dumps(request, JSON_COMPACT), hint[SHELL_WORD_SIZE + 32];
	snprintf(hint, sizeof hint, "essaim vm console %s", SHELL_WORD(text_of(row, "name")));
	if (!vm_names_container(text_of(row, "uuid")))
		client_refuse(c, 1, hint, "'ct exec' was refused", "'%s' is a virtual machine, not a container", text_of(row, "name"));
	else if (word == NULL || strlen(word) > EXEC_REQUEST_MAX)
		client_refuse(c, ERROR_TOO_LARGE, "essaim help ct exec", "'ct exec' was refused",
		              "the command is longer than %d bytes: pass a script on standard input", EXEC_REQUEST_MAX);
	else
		ask(c, text_of(row, "node"), (const char *const[]){"exec", text_of(row, "uuid"), word}, 3, on_open, true);
	free(word);
	json_decref(request);
}
