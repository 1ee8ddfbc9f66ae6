/*
 * `essaim lock release`: with --force, shows the holder first and has the lock's name typed.
 */
#include <stdio.h>

#include "node/cli/client.h"
#include "node/cli/request.h"
#include "node/cli/scripting.h"
#include "node/cli/terminal/confirm.h"
#include "node/commands/json.h"

/* The holder that was shown is pinned by its fence, so a later one is never released instead. */
static int confirm_holder(struct invocation *in, struct failure *f)
{
	char warning[256];
	json_t *args = json_copy(in->args), *holder;
	json_object_set_new(args, "dry_run", json_true());
	int code = request_exchange(in, &(struct exchange){.verb = "lock release", .args = args},
	                            &holder, f);
	json_decref(args);
	if (code != CODE_DONE)
		return code;
	json_object_set(in->args, "fence", json_member(holder, "fence"));
	snprintf(warning, sizeof warning,
	         "The holder on %s may still be working. After a forced release, only the fencing "
	         "number protects against it.",
	         json_text(holder, "node"));
	json_decref(holder);
	return confirm_by_name(in, warning, f);
}

int lock_release_perform(struct invocation *in, struct failure *f)
{
	json_object_set_new(in->args, "keep", json_true()); /* It has no ticket. */
	int code = json_truth(in->args, "force") ? confirm_holder(in, f) : CODE_DONE;
	return code == CODE_DONE ? request_run(in, f) : code;
}
