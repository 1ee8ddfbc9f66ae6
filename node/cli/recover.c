#include "node/cli/recover.h"

#include <string.h>

#include "node/cli/client.h"
#include "node/cli/json.h"
#include "node/cli/operation.h"
#include "node/cli/request.h"
#include "node/cli/show/show.h"
#include "node/cli/terminal/confirm.h"
#include "proto/text/shell.h"

static bool given(const struct invocation *in, const char *key)
{
	const json_t *value = json_member(in->args, key);
	return value != NULL && !json_is_false(value);
}

static int misused(struct failure *f, const char *why)
{
	failure_set(f, CODE_USAGE, "the options of 'drbd recover' do not fit together", why);
	failure_hint(f, "essaim help drbd recover");
	return CODE_USAGE;
}

static int refused(const struct invocation *in, struct failure *f, const char *why,
                   const char *verb)
{
	failure_set(f, CODE_FAILED, "'drbd recover' was refused; nothing was changed", why);
	failure_hint(f, "essaim drbd %s %s", verb, SHELL_WORD(json_text(in->args, "name")));
	return CODE_FAILED;
}

static int abandon(struct invocation *in, struct failure *f)
{
	struct command verb = *in->command;
	int code = confirm_by_name(
	    in, "Machines can then start on volumes that a merge has not written back.", f);
	json_object_del(in->args, "abandon");
	verb.verb = "abandon";
	struct invocation as_operation = *in;
	as_operation.command = &verb;
	return code == CODE_DONE ? operation_perform(&as_operation, f) : code;
}

/* Asks only if machines must stop or data would be gone for good. */
static int confirm(struct invocation *in, const json_t *preview, struct failure *f)
{
	char warning[1024] = "", names[300];
	for (size_t i = 0; i < 2; i++) {
		const json_t *side = json_array_get(json_member(preview, "sides"), i);
		bool stops = given(in, "merge") ||
		             strcmp(json_text(side, "node"), json_text(in->args, "keep")) != 0;
		size_t used = strlen(warning);
		show_names(json_member(side, "running"), "", names, sizeof names);
		if (stops && names[0] != '\0')
			snprintf(warning + used, sizeof warning - used,
			         "This shuts down %s on %.63s. ", names, json_text(side, "node"));
	}
	size_t used = strlen(warning);
	if (given(in, "without_undo"))
		snprintf(warning + used, sizeof warning - used,
		         "The discarded changes cannot be brought back.");
	else if (used > 0)
		warning[used - 1] = '\0';
	return warning[0] == '\0' ? CODE_DONE : confirm_by_name(in, warning, f);
}

static int repair(struct invocation *in, const json_t *preview, struct failure *f)
{
	const json_t *merge = json_member(preview, "merge"),
		     *unfinished = json_member(preview, "unfinished");
	if (!json_truth(preview, "managed"))
		return refused(
		    in, f, "essaim changes only resources that it has created or adopted", "adopt");
	if (given(in, "merge") && unfinished == NULL && !json_truth(merge, "possible"))
		return refused(in, f, json_text(merge, "why"), "recover");
	if (!given(in, "keep"))
		json_object_set(in->args, "keep",
		                unfinished != NULL ? json_member(unfinished, "keep")
		                                   : json_member(merge, "base"));
	if (!given(in, "generations") && unfinished == NULL)
		json_object_set(in->args, "generations", json_member(preview, "generations"));
	int code = confirm(in, preview, f);
	return code == CODE_DONE ? operation_perform(in, f) : code;
}

int recover_perform(struct invocation *in, struct failure *f)
{
	bool decided = given(in, "keep") || given(in, "merge");
	json_t *preview = NULL;
	if (given(in, "abandon") && decided)
		return misused(f, "--abandon goes with neither --keep nor --merge");
	if (given(in, "pick") && !given(in, "merge"))
		return misused(f, "--pick needs --merge");
	if (!decided &&
	    (given(in, "without_undo") || given(in, "undo_on") || given(in, "generations")))
		return misused(f, "say which data stays, with --keep NODE or --merge");
	if (given(in, "abandon"))
		return abandon(in, f);
	struct exchange x = {.verb = "drbd recover", .args = in->args};
	int code = request_exchange(in, &x, &preview, f);
	if (code == CODE_DONE && decided)
		code = repair(in, preview, f);
	else if (code == CODE_DONE)
		request_show(in, preview);
	json_decref(preview);
	return code;
}

int undo_perform(struct invocation *in, struct failure *f)
{
	int code =
	    given(in, "discard")
		? confirm_by_name(in, "The discarded changes cannot be brought back afterwards.", f)
		: CODE_DONE;
	return code == CODE_DONE ? operation_perform(in, f) : code;
}
