#include "node/cli/vm.h"
#include "node/cli/client.h"
#include "node/cli/terminal/human.h"
#include "node/cli/json.h"
#include "node/cli/operation.h"
#include "node/cli/prepare.h"
#include "node/cli/terminal/reasons.h"
#include "node/cli/request.h"
#include "node/cli/show/show.h"
#include "proto/text/shell.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DEFINITION_MAX (64 * 1024) /* the cluster takes less, and says how much */

/* ---- as libvirt has it ---- */

#define HEARS_MS 50 /* this node hears of a new machine within a moment */
#define HEARS_TRIES 40

/*
 * libvirt adds to a definition what was left to it: the addresses of network cards, the machine type. With that it is kept, or
 * the machine would get others where it is started next.
 */
static void keep_whole(const struct invocation *in, const char *name)
{
	json_t *args = json_pack("{s:s}", "name", name), *found = NULL;
	struct exchange x = {.verb = "vm definition", .args = args};
	struct failure none = {0};
	int code = CODE_FAILED;
	for (int i = 0; i < HEARS_TRIES && code != CODE_DONE; i++) {
		if (i > 0)
			poll(NULL, 0, HEARS_MS);
		json_decref(found);
		found = NULL;
		code = request_exchange(in, &x, &found, &none);
		if (json_member(found, "definition") == NULL) /* this node may still have the former placement */
			code = CODE_FAILED;
	}
	bool kept = code == CODE_DONE && operation_aside(in, "vm", "keep", json_pack("{s:s, s:O}", "name", name, "blob", json_object_get(found, "definition")));
	if (!kept && !in->globals->json) {
		fprintf(stderr, "what libvirt has added to its definition is not kept yet: essaim vm adopt ");
		human_print(stderr, SHELL_WORD(name));
		fputc('\n', stderr);
	}
	json_decref(found);
	json_decref(args);
}

int vm_keep_defined(const struct invocation *in, int code, const char *name)
{
	if (code == CODE_DONE && *name != '\0' && !json_truth(in->args, "detach") && !json_truth(in->args, "dry_run"))
		keep_whole(in, name);
	return code;
}

/* ---- define ---- */

/* What stands between the first <name> and its end; the daemon has read the rest. */
static void read_name(const char *xml, char *out, size_t size)
{
	const char *at = strstr(xml, "<name>"), *end = at == NULL ? NULL : strstr(at, "</name>");
	out[0] = '\0';
	if (end != NULL)
		snprintf(out, size, "%.*s", (int)(end - at - 6), at + 6);
}

static int fail(struct failure *f, const char *file, const char *why)
{
	char what[160];
	snprintf(what, sizeof what, "cannot read '%.100s'", file);
	failure_set(f, CODE_FAILED, what, why);
	return CODE_FAILED;
}

int vm_define_perform(struct invocation *in, struct failure *f)
{
	static char text[DEFINITION_MAX + 2];
	char name[128];
	const char *file = json_text(in->args, "file");
	FILE *from = strcmp(file, "-") == 0 ? stdin : fopen(file, "re");
	if (from == NULL)
		return fail(f, file, strerror(errno));
	size_t size = fread(text, 1, DEFINITION_MAX + 1, from);
	bool whole = !ferror(from) && size <= DEFINITION_MAX;
	if (from != stdin)
		fclose(from);
	if (!whole)
		return fail(f, file, size > DEFINITION_MAX ? "it is longer than 64 KiB: that is no definition" : "it cannot be read");
	json_t *blob = json_stringn(text, size);
	if (blob == NULL)
		return fail(f, file, "it is no text in UTF-8");
	json_object_set_new(in->args, "blob", blob);
	json_object_del(in->args, "file");
	text[size] = '\0';
	read_name(text, name, sizeof name);
	return vm_keep_defined(in, operation_perform(in, f), name);
}

void vm_take_answer(struct invocation *in, const json_t *answer, const char *const *keys)
{
	static const char *const stay[] = {"autostart", "detach", "dry_run"};
	json_t *args = json_object();
	for (size_t i = 0; i < sizeof stay / sizeof stay[0]; i++)
		json_object_set(args, stay[i], json_object_get(in->args, stay[i]));
	for (; *keys != NULL; keys++)
		json_object_set(args, *keys, json_object_get(answer, *keys));
	json_object_set(args, "blob", json_object_get(answer, "definition"));
	json_decref(in->args);
	in->args = args;
}

/* ---- set ---- */

/* Memory, processors and CDs stand in its definition, which is changed as its libvirt has it, and goes with the operation. */
int vm_set_perform(struct invocation *in, struct failure *f)
{
	json_t *resized = NULL;
	struct exchange x = {.verb = "vm resize", .args = in->args};
	if (json_member(in->args, "memory") == NULL && json_member(in->args, "cpus") == NULL && json_member(in->args, "iso") == NULL)
		return operation_perform(in, f);
	vm_make_paths_absolute(in->args);
	int code = request_exchange(in, &x, &resized, f);
	if (code == CODE_DONE) {
		json_object_set(in->args, "blob", json_member(resized, "definition"));
		code = operation_perform(in, f);
	}
	json_decref(resized);
	return code;
}

/* ---- could it be started? ---- */

static void add_reasons(json_t *to, json_t *more)
{
	json_array_extend(to, more);
	json_decref(more);
}

/* What the master said already, and of which node, need not be said twice. */
static void add_new_reasons(json_t *to, const json_t *more)
{
	size_t i, k, before = json_array_size(to);
	json_t *row;
	json_array_foreach(more, i, row)
	{
		const char *why = json_text(row, "why");
		for (k = 0; k < before && strncmp(json_text(json_array_get(to, k), "why"), why, strlen(why)) != 0; k++)
			;
		if (k == before)
			json_array_append(to, row);
	}
}

/* What a refusal says, as reasons. */
static json_t *reasons_of(const struct failure *f)
{
	if (reasons_listed(f->why))
		return reasons_json(f->why);
	return json_pack("[{s:s, s:s}]", "why", f->why, "command", f->hint);
}

/*
 * Both looks that come before a start: the master's, by what the nodes tell, and that of the node where it would run: its own,
 * or `on` (else NULL). Nothing is begun.
 * CODE_DONE: *out_reasons, perhaps none, and what would be done.
 */
static int look(const struct invocation *in, const char *name, const char *on, json_t **out_reasons, json_t **out_told,
		struct failure *f)
{
	json_t *plan = json_pack("{s:s, s:s, s:{s:s, s:s*, s:s*, s:s*}, s:b}", "noun", "vm", "verb", "start", "arguments", "name", name, "on", on,
				 "shutdown", json_truth(in->args, "shutdown") ? "yes" : NULL,
				 "without_state", json_truth(in->args, "without_state") ? "yes" : NULL, "dry_run", true);
	json_t *args = json_pack("{s:s, s:s*}", "name", name, "on", on), *checked = NULL;
	struct exchange x = {.verb = "op start", .args = plan}, y = {.verb = "vm check", .args = args};
	int code = request_exchange(in, &x, out_told, f);
	*out_reasons = json_array();
	if (code == CODE_FAILED && f->answered)
		add_reasons(*out_reasons, reasons_of(f));
	if (code == CODE_DONE || (code == CODE_FAILED && f->answered)) {
		code = request_exchange(in, &y, &checked, f);
		if (code == CODE_DONE)
			add_new_reasons(*out_reasons, json_member(checked, "reasons"));
		else if (json_array_size(*out_reasons) == 0)
			add_reasons(*out_reasons, reasons_of(f));
		code = CODE_DONE;
	}
	json_decref(checked);
	json_decref(args);
	json_decref(plan);
	return code;
}

static int only_look(struct invocation *in, struct failure *f)
{
	json_t *reasons = NULL, *told = NULL;
	size_t i, used = 0;
	json_t *row;
	int code = look(in, json_text(in->args, "name"), json_string_value(json_member(in->args, "on")), &reasons, &told, f);
	if (code == CODE_DONE && json_array_size(reasons) > 0) {
		code = failure_set(f, CODE_FAILED, "'vm start' would be refused", "");
		json_array_foreach(reasons, i, row)
		{
			bool command = *json_text(row, "command") != '\0';
			used += (size_t)snprintf(f->why + used, sizeof f->why - used, "\n%s%s%s", json_text(row, "why"), command ? "\t" : "",
			                         json_text(row, "command"));
			used = used < sizeof f->why ? used : sizeof f->why - 1;
		}
	} else if (code == CODE_DONE && in->globals->json) {
		json_print(told);
	} else if (code == CODE_DONE) {
		human_print(stdout, json_text(told, "text"));
		putchar('\n');
	}
	json_decref(reasons);
	json_decref(told);
	return code;
}

/* ---- start ---- */

static int let_type(struct invocation *in, struct failure *f)
{
	const char *name = json_text(in->args, "name");
	if (json_member(in->args, "confirm") != NULL)
		return CODE_DONE;
	if (!in->globals->json && isatty(STDIN_FILENO)) {
		fprintf(stderr, "Without a master nobody can say whether '");
		human_print(stderr, name);
		fprintf(stderr, "' runs on another node.\nTwo of it at once destroy what is on its disks.\n"
				"If it surely runs nowhere else, type its name to go on: ");
		fflush(stderr);
		if (prepare_typed(name)) {
			json_object_set_new(in->args, "confirm", json_string(name));
			return CODE_DONE;
		}
	}
	failure_set(f, CODE_FAILED, "'vm start --without-master' was not confirmed; nothing was started",
		    "its name has to be typed by somebody who knows that it runs nowhere else");
	failure_hint(f, "essaim vm start %s --without-master --confirm %s", SHELL_WORD(name), SHELL_WORD(name));
	return CODE_FAILED;
}

int vm_start_perform(struct invocation *in, struct failure *f)
{
	json_t *result = NULL;
	bool alone = json_truth(in->args, "without_master");
	json_object_del(in->args, "without_master");
	if (!alone) {
		json_object_del(in->args, "confirm");
		return json_truth(in->args, "dry_run") ? only_look(in, f) : operation_perform(in, f);
	}
	if (json_member(in->args, "on") != NULL)
		return failure_set(f, CODE_USAGE, "'vm start' was refused",
				   "without a master nobody can place it elsewhere: it is --on or --without-master");
	struct exchange x = {.verb = "vm start", .args = in->args, .writes = true};
	int code = let_type(in, f);
	if (code == CODE_DONE)
		code = request_exchange(in, &x, &result, f);
	if (code == CODE_DONE)
		request_show(in, result);
	json_decref(result);
	return code;
}

/* ---- stop ---- */

/* The operation that waits for its guest to shut down; 0: none does. */
static long long shutdown_of(const struct invocation *in)
{
	json_t *args = json_pack("{s:s}", "name", json_text(in->args, "name")), *result = NULL;
	struct exchange x = {.verb = "vm why", .args = args};
	struct failure none = {0};
	bool found = request_exchange(in, &x, &result, &none) == CODE_DONE;
	const json_t *locked = json_member(result, "locked");
	bool is_it = found && json_is_object(locked) && strcmp(json_text(locked, "noun"), "vm") == 0 &&
		     (strcmp(json_text(locked, "verb"), "shutdown") == 0 || strcmp(json_text(locked, "verb"), "start") == 0);
	long long number = is_it ? (long long)json_number(locked, "operation") : 0;
	json_decref(result);
	json_decref(args);
	return number;
}

int vm_stop_perform(struct invocation *in, struct failure *f)
{
	long long asked;
	int code = operation_perform(in, f);
	if (code != CODE_FAILED || !f->answered || json_truth(in->args, "dry_run") || (asked = shutdown_of(in)) == 0)
		return code;
	if (human_listens() && !in->globals->json)
		fprintf(stderr, "its guest was asked to shut down, and is not waited for any longer\n");
	*f = (struct failure){0};
	code = operation_end(in, asked, f);
	return code == CODE_DONE ? operation_perform(in, f) : code;
}

/* ---- why ---- */

static void show_last(const json_t *last)
{
	char *why = reasons_line(json_text(last, "text"));
	show_field("last", "%s %s by %s: %s%s%s", json_text(last, "noun"), json_text(last, "verb"), json_text(last, "who"),
		   json_text(last, "state"), *why != '\0' ? ", " : "", why);
	free(why);
}

static void show_why_of(const json_t *result)
{
	const json_t *vm = json_member(result, "vm"), *locked = json_member(result, "locked"), *last = json_member(result, "last");
	const json_t *reasons = json_member(result, "reasons");
	const char *placed = json_text(vm, "placed");
	bool old = json_number(vm, "age_ms") >= 10000; /* its node would have told of a change */
	show_field("vm", "%s", json_text(vm, "name"));
	show_field("state", "%s on %s%s%s%s%s", json_text(vm, "state"), json_text(vm, "node"), *placed != '\0' ? ", placed on " : ", and not ours",
		   placed, old ? "; nobody has seen it for " : "", old ? show_duration(vm, "age_ms") : "");
	if (strcmp(json_text(vm, "ha"), "restart") == 0)
		show_field("ha", "%s", json_member(vm, "protected") != NULL ? "restart" : "restart: if its host dies it is started elsewhere");
	else if (strcmp(json_text(vm, "ha"), "not armed") == 0)
		show_field("ha", "restart, but its host does not guard it%s", strcmp(json_text(last, "verb"), "arm") == 0 ? ": see below" : " yet");
	show_protection(vm);
	if (*json_text(vm, "ha_obstacles") != '\0') {
		json_t *obstacles = reasons_json(json_text(vm, "ha_obstacles"));
		reasons_print(stdout, obstacles);
		json_decref(obstacles);
	}
	if (json_truth(vm, "io_error"))
		show_field("paused", "by an I/O error: its storage is full or has failed");
	if (json_is_object(locked))
		show_field("locked", "by operation %lld, %s %s of %s, for %s: essaim op show %lld", (long long)json_number(locked, "operation"),
			   json_text(locked, "noun"), json_text(locked, "verb"), json_text(locked, "who"), show_duration(locked, "age_ms"),
			   (long long)json_number(locked, "operation"));
	else
		show_field("locked", "no");
	if (json_is_object(last))
		show_last(last);
	if (reasons == NULL)
		return;
	show_field("could start", "%s", json_array_size(reasons) == 0 ? "yes" : "no:");
	reasons_print(stdout, reasons);
}

int vm_why_perform(struct invocation *in, struct failure *f)
{
	json_t *result = NULL, *reasons = NULL, *told = NULL;
	struct exchange x = {.verb = "vm why", .args = in->args};
	int code = request_exchange(in, &x, &result, f);
	const json_t *vm = json_member(result, "vm");
	bool off = strcmp(json_text(vm, "state"), "off") == 0 || strcmp(json_text(vm, "state"), "missing") == 0 ||
		   strcmp(json_text(vm, "state"), "crashed") == 0;
	if (code == CODE_DONE && off && json_truth(vm, "managed")) {
		if (look(in, json_text(vm, "name"), NULL, &reasons, &told, f) != CODE_DONE) /* that there is no master is a reason, too */
			add_reasons(reasons, reasons_of(f));
		json_object_set_new(result, "reasons", reasons);
	}
	if (code == CODE_DONE && in->globals->json)
		json_print(result);
	else if (code == CODE_DONE)
		show_why_of(result);
	json_decref(told);
	json_decref(result);
	return code;
}
