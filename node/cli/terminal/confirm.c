#include "node/cli/terminal/confirm.h"

#include <stdio.h>
#include <unistd.h>

#include "node/cli/operation.h"
#include "node/cli/prepare.h"
#include "node/cli/terminal/human.h"
#include "node/commands/json.h"
#include "proto/text/shell.h"

static bool typed(const struct invocation *in, const char *warning, const char *name)
{
	if (in->globals->json || !isatty(STDIN_FILENO))
		return false;
	human_wrap(stderr, warning, 0, human_width());
	fputs("Type '", stderr);
	human_print(stderr, name);
	fputs("' to go on: ", stderr);
	fflush(stderr);
	return prepare_typed(name);
}

int confirm_by_name(struct invocation *in, const char *warning, struct failure *f)
{
	const char *name = json_text(in->args, in->command->arguments[0].key);
	char verb[64], what[128];
	if (json_member(in->args, "confirm") != NULL)
		return CODE_DONE;
	if (json_truth(in->args, "dry_run") || typed(in, warning, name)) {
		json_object_set_new(in->args, "confirm", json_string(name));
		return CODE_DONE;
	}
	command_name(in->command, verb, sizeof verb);
	snprintf(what, sizeof what, "'%s' was not confirmed; nothing was changed", verb);
	failure_set(f, CODE_FAILED, what, warning);
	f->cause = CAUSE_NOT_CONFIRMED;
	failure_hint(f, "repeat the command with --confirm %s", SHELL_WORD(name));
	return CODE_FAILED;
}

int shrink_perform(struct invocation *in, struct failure *f)
{
	int code = confirm_by_name(
	    in, "A power cut while a file system shrinks can damage it. Make a backup first.", f);
	return code == CODE_DONE ? operation_perform(in, f) : code;
}

int confirm_planned(struct invocation *in, const json_t *plan, struct failure *f)
{
	char warning[sizeof f->why];
	snprintf(warning, sizeof warning, "This will %s.", json_text(plan, "text"));
	int code = confirm_by_name(in, warning, f);
	if (code == CODE_DONE)
		json_object_set(in->args, "confirm", json_member(plan, "confirm"));
	return code;
}

/* The plan states the age of the disks, so it is the warning. */
int revert_perform(struct invocation *in, struct failure *f)
{
	json_t *plan = NULL;
	int code = CODE_DONE;
	if (json_member(in->args, "confirm") == NULL && !json_truth(in->args, "dry_run"))
		code = operation_plan(in, &plan, f);
	if (code == CODE_DONE)
		code = confirm_planned(in, plan, f);
	json_decref(plan);
	return code == CODE_DONE ? operation_perform(in, f) : code;
}
