#include "node/cli/recover.h"

#include <string.h>

#include "node/cli/client.h"
#include "node/cli/operation.h"
#include "node/cli/request.h"
#include "node/cli/show/show.h"
#include "node/cli/terminal/confirm.h"
#include "node/commands/json.h"
#include "proto/text/shell.h"

static bool given(const struct invocation *in, const char *key)
{
	const json_t *value = json_member(in->args, key);
	return value != NULL && !json_is_false(value);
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

/* The preview's generations go along, so that no other split brain than the confirmed one is
 * repaired. */
static int confirm_repair(struct invocation *in, struct failure *f)
{
	json_t *preview = NULL;
	struct exchange x = {.verb = "drbd recover", .args = in->args};
	int code = request_exchange(in, &x, &preview, f);
	if (code == CODE_DONE && json_truth(preview, "managed") &&
	    (!given(in, "merge") || json_member(preview, "unfinished") != NULL ||
	     json_truth(json_member(preview, "merge"), "possible")))
		code = confirm(in, preview, f);
	if (!given(in, "generations") && json_member(preview, "unfinished") == NULL)
		json_object_set(in->args, "generations", json_member(preview, "generations"));
	json_decref(preview);
	return code;
}

int recover_perform(struct invocation *in, struct failure *f)
{
	bool decided = given(in, "keep") || given(in, "merge");
	int code = CODE_DONE;
	if (!decided && !given(in, "abandon") && !given(in, "pick") && !given(in, "without_undo") &&
	    !given(in, "undo_on") && !given(in, "generations"))
		return request_run(in, f);
	if (given(in, "abandon") && !decided)
		code = confirm_by_name(
		    in, "Machines can then start on volumes that a merge has not written back.", f);
	else if (decided && !given(in, "abandon") && !given(in, "confirm"))
		code = confirm_repair(in, f);
	return code == CODE_DONE ? operation_perform(in, f) : code;
}

int undo_perform(struct invocation *in, struct failure *f)
{
	int code =
	    given(in, "discard")
		? confirm_by_name(in, "The discarded changes cannot be brought back afterwards.", f)
		: CODE_DONE;
	return code == CODE_DONE ? operation_perform(in, f) : code;
}
