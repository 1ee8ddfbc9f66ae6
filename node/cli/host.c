#include "node/cli/host.h"
#include "node/cli/terminal/reasons.h"
#include "node/cli/terminal/human.h"
#include "node/commands/json.h"
#include "node/cli/operation.h"
#include "node/cli/prepare.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* ---- declare-dead ---- */

/* Unless it was given, or a fence is to prove it. */
static int let_type(struct invocation *in, struct failure *f)
{
	const char *name = json_text(in->args, "name");
	if (json_truth(in->args, "dry_run")) /* that promises nothing */
		json_object_set_new(in->args, "confirm", json_string(name));
	if (json_truth(in->args, "fence") || json_member(in->args, "confirm") != NULL)
		return 0;
	if (!in->globals->json && isatty(STDIN_FILENO)) {
		fprintf(stderr, "If '");
		human_print(stderr, name);
		fprintf(stderr, "' is still running, so are its virtual machines.\n"
				"Starting a second instance of a machine destroys the data on its disks.\n"
				"If you are sure that the host is off, type its name to go on: ");
		fflush(stderr);
		if (prepare_typed(name)) {
			json_object_set_new(in->args, "confirm", json_string(name));
			return 0;
		}
	}
	failure_set(f, CODE_FAILED, "'node declare-dead' was not confirmed; nothing was changed",
		    "make sure that the host is off, then confirm with its name");
	f->cause = CAUSE_NOT_CONFIRMED;
	failure_hint(f, "essaim node declare-dead %s --confirm %s", name, name);
	return CODE_FAILED;
}

int host_dead_perform(struct invocation *in, struct failure *f)
{
	int code = let_type(in, f);
	return code == CODE_DONE ? operation_perform(in, f) : code;
}
