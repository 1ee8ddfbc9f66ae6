#include "node/net/tunnel_inside.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "actions/storage/drivers/driver.h"
#include "actions/storage/disk_steps.h"
#include "actions/vm/history/snapshot.h"
#include "node/body_clock.h"
#include "node/observe/usage_history.h"
#include "node/requests/ok_to_stop.h"
#include "node/requests/storages.h"
#include "node/runner/engine_body.h"
#include "node/runner/hand_client.h"
#include "node/runner/step_log.h"
#include "actions/programs.h"
#include "proto/records/vm.h"

#define FAR_MAX 32 /* helpers for others at once: the hand has other work */
#define CONSOLES_MAX 20 /* of those, so that queries are still answered */
#define LISTINGS_MAX 8 /* likewise: a helper can hang on a dead file server */
#define WORDS_MAX 48

/* The helper has ended, and all it said is on its way. */
void tunnel_settle(struct tunnel *t)
{
	bool all = t->near == NULL || evbuffer_get_length(bufferevent_get_input(t->near)) == 0;
	if (!t->line_ended || !t->job_ended || !all)
		return;
	tunnel_say_closed(t, t->why);
	tunnel_free(t);
}

static void on_helper_ended(void *context, const struct hand_result *r)
{
	struct tunnel *t = context;
	size_t size = r->error.size;
	t->job_ended = true;
	t->cause = cause_of_exit(r->code);
	while (size > 0 && r->error.data[size - 1] == '\n')
		size--;
	if (r->sentence != NULL && r->sentence[0] != '\0')
		snprintf(t->why, sizeof t->why, "%s", r->sentence);
	else if (size > 0 || r->outcome != HAND_EXITED || r->code != 0)
		snprintf(t->why, sizeof t->why, "%.*s", (int)size, size > 0 ? (const char *)r->error.data : "essaim-virt has failed");
	if (t->over)
		tunnel_free(t);
	else
		tunnel_settle(t);
}

static uint32_t far_count(const struct tunnels *ts)
{
	const struct tunnel *t;
	uint32_t count = 0;
	TAILQ_FOREACH(t, &ts->list, link)
		count += !t->opener;
	return count;
}

static const char *give_text(struct tunnel *t, struct bytes text)
{
	return bufferevent_write(t->near, text.data, text.size) == 0 && bufferevent_write(t->near, "", 1) == 0 ? NULL : "out of memory";
}

/* What `accepts` wants to read: as this node's own ledger has it, so that nobody need send it. NULL, or why not. */
static const char *give_definition(struct tunnel *t, const char *uuid)
{
	static _Alignas(16) uint8_t memory[VM_ROW_ARENA]; /* both large, and one thread */
	static struct vm_row row;
	struct vm_uuid wanted;
	struct kv_view view;
	bool legal = vm_uuid_parse(uuid, &wanted);
	for (uint32_t cursor = 0; legal && gossip_registry_of(t->all->body->gossip, REGISTRY_MACHINE, &cursor, &view);) {
		struct arena arena = {memory, sizeof memory, 0};
		if (!vm_row_decode(view.value, &arena, &row) ||
		    !vm_uuid_equal(&row.uuid, &wanted))
			continue;
		return give_text(t, row.definition);
	}
	return "its host does not know that machine yet: try again";
}

/* The same for `draft`, from the kept state with that tag. */
static const char *give_kept_definition(struct tunnel *t, const char *tag)
{
	static struct guest_state state; /* too large for the stack */
	struct now now;
	body_clock_read(&now);
	return state_decode(kept_state(engine_body_view(t->all->body->engine, &now), tag), &state)
	           ? give_text(t, state.guest.row.definition)
	           : "its host does not know that snapshot yet: try again";
}

/* The paths come from this node's ledger, so that no other file can be probed. NULL, or why not. */
static const char *give_snapshot_files(struct tunnel *t, const char *uuid)
{
	static struct disk_list record; /* too large for the stack */
	struct step_why why;
	char path[DISK_KEPT_PATH_SIZE];
	struct now now;
	body_clock_read(&now);
	const struct engine_view *view = engine_body_view(t->all->body->engine, &now);
	struct status_view status;
	gossip_status(t->all->body->gossip, &now, &status);
	const struct step_context here = {.view = view, .self = status.self};
	for (struct kept_order order = kept_of_guest(uuid); kept_next_in_order(view, &order, &record);) {
		if (record.source != here.self && record.peer != here.self)
			continue;
		bool ready = disks_folders_ready(&here, &record, is_snapshot(&record), &why) == STEP_OK;
		for (uint32_t cursor = 0; kept_next_file(view, &record, &cursor, path);) {
			char expected[KEPT_EXPECTATION_SIZE];
			kept_expectation(&record, cursor - 1, expected);
			evbuffer_add_printf(bufferevent_get_output(t->near), "%s %s%c", ready ? expected : "-1", path, '\0');
		}
	}
	return bufferevent_write(t->near, "", 1) == 0 ? NULL : "out of memory";
}

/* Of a serial console libvirt keeps others away, of a screen nobody does. NULL, or who has it. */
static const char *taken(struct tunnel *t, const char *word, const char *uuid, bool take_over)
{
	static char why[NAME_MAX_SIZE + 80];
	struct tunnel *other;
	uint32_t consoles = 0;
	if (strcmp(word, "serial") != 0 && strcmp(word, "vnc") != 0)
		return NULL;
	snprintf(t->console, sizeof t->console, "%s %s", word, uuid);
	TAILQ_FOREACH(other, &t->all->list, link) {
		consoles += other != t && !other->over && other->console[0] != '\0';
		if (other == t || other->opener || other->over || strcmp(other->console, t->console) != 0)
			continue;
		if (take_over) {
			tunnel_end(other, "another client has taken the console over");
			return NULL;
		}
		t->cause = CAUSE_CONSOLE_IN_USE;
		snprintf(why, sizeof why, "the console is in use from '%s', and allows only one client at a time",
		         gossip_name(t->all->body->gossip, other->peer));
		return why;
	}
	return consoles < CONSOLES_MAX ? NULL : "the node has too many open consoles: close one";
}

/* NULL: the question is for a helper. */
static json_t *own_answer(const struct body *body, const char *word, const char *argument)
{
	if (strcmp(word, "history") == 0)
		return usage_history_json(body->usage_history, argument);
	if (strcmp(word, "host-usage") == 0)
		return json_pack("{s:o}", "samples", usage_history_of_host(body->usage_history, strcmp(argument, "latest") == 0));
	if (strcmp(word, OK_TO_STOP_WORD) == 0)
		return ok_to_stop_answer(body, argument);
	if (strcmp(word, "steps") == 0)
		return step_log_json(body->gossip, strtoull(argument, NULL, 10));
	return NULL;
}

/* Takes one of those answers, which all fit the socket's buffer. */
static const char *give_answer(struct tunnel *t, int line, json_t *answer)
{
	char *text = json_dumps(answer, JSON_COMPACT | JSON_REAL_PRECISION(6));
	bool sent = text != NULL && send(line, text, strlen(text), MSG_DONTWAIT | MSG_NOSIGNAL) == (ssize_t)strlen(text);
	free(text);
	json_decref(answer);
	close(line);
	t->job_ended = true;
	return sent ? NULL : "out of memory";
}

/* Replaces the name of a storage by its folder, so that no other folder can be listed. NULL, or why not. */
static const char *begin_listing(struct tunnel *t, const char **name)
{
	static struct storage_row row;
	const struct tunnel *other;
	uint32_t listings = 0;
	TAILQ_FOREACH(other, &t->all->list, link)
		listings += other->lists_files;
	if (listings >= LISTINGS_MAX)
		return "it is busy with other lists of files";
	for (uint32_t cursor = 0; storages_next(t->all->body->gossip, &cursor, &row);) {
		if (strcmp(row.name, *name) != 0 || !storage_has(&row, CAPABILITY_FILES))
			continue;
		*name = row.path;
		t->lists_files = true;
		return NULL;
	}
	return "it does not know that storage yet";
}

/* Some helpers read from this node's ledger. NULL, or why not. */
static const char *give_input(struct tunnel *t, const char *const *words, uint32_t count)
{
	static const struct {
		const char *word;
		uint32_t argument;
		const char *(*give)(struct tunnel *t, const char *argument);
	} inputs[] = {
		{"accepts", 1, give_definition}, {"admits", 1, give_definition}, {"receives", 1, give_definition},
		{"draft", 3, give_kept_definition}, {SNAPSHOT_FILES_WORD, 1, give_snapshot_files},
	};
	for (size_t i = 0; i < sizeof inputs / sizeof inputs[0]; i++) {
		if (count > inputs[i].argument && strcmp(words[0], inputs[i].word) == 0)
			return inputs[i].give(t, words[inputs[i].argument]);
	}
	return NULL;
}

/* NULL, or why not. */
static const char *start_helper(struct tunnel *t, struct bytes words)
{
	const char *list[WORDS_MAX];
	struct hand_request request = {.program = PROGRAM_VIRT_LINE, .arguments = list};
	int pair[2];
	if (words.size == 0 || words.data[words.size - 1] != '\0')
		return "the request is malformed";
	for (size_t at = 0; at < words.size && request.count < WORDS_MAX; at += strlen((const char *)words.data + at) + 1)
		list[request.count++] = (const char *)words.data + at;
	bool take_over = request.count == 3 && strcmp(list[2], CONSOLE_TAKE_OVER) == 0 &&
	                 (strcmp(list[0], "serial") == 0 || strcmp(list[0], "vnc") == 0);
	request.count -= take_over;
	const char *why = request.count == 2 ? taken(t, list[0], list[1], take_over) : NULL;
	if (request.count == 2 && strcmp(list[0], "contents") == 0) {
		request.program = PROGRAM_FILE_LINE;
		why = begin_listing(t, &list[1]);
	}
	if (why != NULL)
		return why;
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
		return "too many open files";
	if (!tunnel_take_near(t, pair[0])) {
		close(pair[1]);
		return "out of memory";
	}
	if ((why = give_input(t, list, request.count)) != NULL) {
		close(pair[1]);
		return why;
	}
	json_t *answer = request.count == 2 ? own_answer(t->all->body, list[0], list[1]) : NULL;
	if (answer != NULL)
		return give_answer(t, pair[1], answer);
	if (request.count == 3 && strcmp(list[0], "attachment") == 0) {
		list[request.count++] = t->all->body->config.data;
		list[request.count++] = t->all->body->config.socket;
		list[request.count++] = t->all->body->config.hooks;
	}
	if (strcmp(list[0], "inspect") == 0)
		request.program = PROGRAM_DRBD_LINE;
	if (strcmp(list[0], "examine") == 0)
		request.program = PROGRAM_IMPORT_LINE;
	request.line = pair[1];
	t->job = hand_run(t->all->body->hand, &request, on_helper_ended, t);
	close(pair[1]);
	return t->job == 0 ? "out of memory" : NULL;
}

void tunnel_accept(struct tunnels *ts, node_id from, const struct tunnel_message *m)
{
	const char *why = "the node has too many open consoles and queries: close a console";
	struct tunnel *t = tunnel_create(ts, from, m->number, false);
	if (t == NULL)
		return;
	t->heard = m->order;
	if (far_count(ts) <= FAR_MAX)
		why = start_helper(t, m->bytes);
	if (why == NULL)
		return;
	tunnel_say_closed(t, why);
	tunnel_free(t);
}
