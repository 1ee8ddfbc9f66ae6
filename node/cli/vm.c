#include "node/cli/vm.h"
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

static int fail(struct failure *f, const char *file, const char *why)
{
	char what[160];
	snprintf(what, sizeof what, "cannot read '%.100s'", file);
	failure_set(f, CODE_FAILED, what, why);
	return CODE_FAILED;
}

int prepare_vm_define(struct invocation *in, struct failure *f)
{
	static char text[DEFINITION_MAX + 2];
	const char *file = json_text(in->args, "file");
	FILE *from = strcmp(file, "-") == 0 ? stdin : fopen(file, "re");
	if (from == NULL)
		return fail(f, file, strerror(errno));
	size_t size = fread(text, 1, DEFINITION_MAX + 1, from);
	bool whole = !ferror(from) && size <= DEFINITION_MAX;
	if (from != stdin)
		fclose(from);
	if (!whole)
		return fail(f, file, size > DEFINITION_MAX ? "it is larger than 64 KiB, which is too large for a definition" : "it cannot be read");
	json_t *blob = json_stringn(text, size);
	if (blob == NULL)
		return fail(f, file, "it is not valid UTF-8");
	json_object_set_new(in->args, "definition", blob);
	json_object_del(in->args, "file");
	return CODE_DONE;
}

/* ---- create, set ---- */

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
	make_absolute(isos);
	for (size_t i = 0; i < json_array_size(isos); i++)
		make_absolute(json_array_get(isos, i));
	return CODE_DONE;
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
	failure_hint(f, "essaim vm start %s --without-master --confirm %s", SHELL_WORD(name), SHELL_WORD(name));
	return CODE_FAILED;
}

int prepare_vm_start(struct invocation *in, struct failure *f)
{
	bool alone = json_truth(in->args, "without_master") && json_member(in->args, "on") == NULL;
	return alone ? let_type(in, f) : CODE_DONE;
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
