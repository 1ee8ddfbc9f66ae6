#include "node/cli/vm.h"
#include "node/cli/arguments.h"
#include "node/cli/terminal/human.h"
#include "node/commands/json.h"
#include "node/cli/prepare.h"
#include "node/cli/terminal/reasons.h"
#include "node/cli/show/show.h"
#include "proto/text/shell.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DEFINITION_MAX (64 * 1024) /* the cluster takes less, and says how much */

/* ---- define ---- */

/* "-" is standard input. NULL: *f says why. */
static json_t *read_text_file(const char *file, struct failure *f)
{
	static char text[DEFINITION_MAX + 2];
	char what[160];
	FILE *from = strcmp(file, "-") == 0 ? stdin : fopen(file, "re");
	size_t size = from == NULL ? 0 : fread(text, 1, DEFINITION_MAX + 1, from);
	const char *why = from == NULL ? strerror(errno) : ferror(from) ? "it cannot be read" : size > DEFINITION_MAX ? "it is larger than 64 KiB, which is too large" : NULL;
	if (from != NULL && from != stdin)
		fclose(from);
	json_t *read = why == NULL ? json_stringn(text, size) : NULL;
	snprintf(what, sizeof what, "cannot read '%.100s'", file);
	if (read == NULL)
		failure_set(f, CODE_FAILED, what, why != NULL ? why : "it is not valid UTF-8");
	return read;
}

int prepare_vm_define(struct invocation *in, struct failure *f)
{
	if (json_object_set_new(in->args, "definition", read_text_file(json_text(in->args, "file"), f)) < 0)
		return CODE_FAILED;
	json_object_del(in->args, "file");
	return CODE_DONE;
}

/* ---- create, clone, set ---- */

/* Replaces the option that names one file or several by their text. */
static bool read_files(json_t *args, const char *option, const char *key, struct failure *f)
{
	const json_t *given = json_member(args, option);
	for (size_t i = 0; given != NULL && i < (json_is_array(given) ? json_array_size(given) : 1); i++) {
		json_t *text = read_text_file(json_string_value(json_is_array(given) ? json_array_get(given, i) : given), f);
		if (text == NULL)
			return false;
		json_object_set_new(args, key, json_pack("s++", json_text(args, key), i > 0 ? "\n" : "", json_string_value(text)));
		json_decref(text);
	}
	json_object_del(args, option);
	return true;
}

/* "a/b" means STORAGE/FILE, so only "b" and "./a/b" are relative to the working directory. */
static void make_absolute(json_t *value)
{
	const char *name = json_string_value(value);
	char path[PATH_MAX];
	if (name != NULL && strcmp(name, "none") != 0 &&
	    (name[0] == '.' || strchr(name, '/') == NULL) && realpath(name, path) != NULL)
		json_string_set(value, path);
}

int prepare_vm_files(struct invocation *in, struct failure *f)
{
	json_t *args = in->args;
	json_t *isos = json_object_get(args, "iso");
	make_absolute(json_object_get(args, "image"));
	make_absolute(json_object_get(args, "template"));
	make_absolute(isos);
	for (size_t i = 0; i < json_array_size(isos); i++)
		make_absolute(json_array_get(isos, i));
	if (strcmp(in->command->verb, "create") == 0 && json_member(args, "disk") == NULL && json_member(args, "volume") == NULL)
		return arguments_missing(f, in->command, "--", "disk");
	return read_files(args, "cloud_init", "user_data", f) && read_files(args, "ssh_key", "ssh_keys", f) ? CODE_DONE : CODE_FAILED;
}

/* ---- start ---- */

static int let_type(struct invocation *in, struct failure *f)
{
	const char *name = json_text(in->args, "name");
	if (json_member(in->args, "confirm") != NULL)
		return CODE_DONE;
	if (!in->globals->json && isatty(STDIN_FILENO)) {
		fprintf(stderr, "Without a master, essaim cannot tell whether '");
		human_print(stderr, name);
		fprintf(stderr, "' runs on another node.\nStarting a second instance destroys the data on its disks.\n"
				"If you are sure that it runs nowhere else, type its name to go on: ");
		fflush(stderr);
		if (prepare_typed(name)) {
			json_object_set_new(in->args, "confirm", json_string(name));
			return CODE_DONE;
		}
	}
	failure_set(f, CODE_FAILED, "'vm start --without-master' was not confirmed; nothing was started",
		    "make sure that the machine runs nowhere else, then confirm with its name");
	f->cause = CAUSE_NOT_CONFIRMED;
	failure_hint(f, "essaim vm start %s --without-master --confirm %s", SHELL_WORD(name), SHELL_WORD(name));
	return CODE_FAILED;
}

int prepare_vm_names(struct invocation *in, struct failure *f)
{
	if (json_member(in->args, "name") == NULL && json_member(in->args, "tag") == NULL)
		return arguments_missing(f, in->command, "", "NAME");
	if (strcmp(in->command->verb, "migrate") == 0 && json_member(in->args, "to") == NULL && json_member(in->args, "storage") == NULL)
		return arguments_missing(f, in->command, "--", "to or --storage");
	return CODE_DONE;
}

int prepare_vm_start(struct invocation *in, struct failure *f)
{
	bool alone = json_truth(in->args, "without_master") && json_member(in->args, "on") == NULL &&
	             json_member(in->args, "more") == NULL && json_member(in->args, "tag") == NULL;
	int code = prepare_vm_names(in, f);
	return code == CODE_DONE && alone ? let_type(in, f) : code;
}

/* ---- why ---- */

static void show_last(const json_t *last)
{
	char *why = reasons_line(json_text(last, "text"));
	show_field("last", "%s %s by %s: %s%s%s", json_text(last, "noun"), json_text(last, "verb"), json_text(last, "who"),
		   json_text(last, "state"), *why != '\0' ? ", " : "", why);
	free(why);
}

void show_vm_why(const struct invocation *in, const json_t *result)
{
	const json_t *vm = json_member(result, "vm"), *locked = json_member(result, "locked"), *last = json_member(result, "last");
	const json_t *reasons = json_member(result, "reasons");
	const char *placed = json_text(vm, "placed");
	bool old = json_number(vm, "age_ms") >= 10000; /* its node would have told of a change */
	show_field("vm", "%s", json_text(vm, "name"));
	show_field("state", "%s on %s%s%s%s%s", json_text(vm, "state"), json_text(vm, "node"), *placed != '\0' ? ", placed on " : ", not managed by essaim",
		   placed, old ? "; not reported for " : "", old ? show_duration(vm, "age_ms") : "");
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
	if (json_truth(vm, "io_error") && strcmp(json_text(vm, "kind"), "container") == 0)
		show_field("root", "read-only after an error: essaim doctor explain CT_READ_ONLY");
	else if (json_truth(vm, "io_error"))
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
