#include "node/cli/backup_restore.h"

#include "node/cli/client.h"
#include "node/cli/operation.h"
#include "node/cli/request.h"
#include "node/cli/terminal/confirm.h"
#include "node/commands/json.h"

/* The backup that the plan names is the one that is restored, even if a newer one appears. */
static int confirm_plan(struct invocation *in, struct failure *f)
{
	json_t *args = json_copy(in->args), *plan = NULL;
	json_object_set_new(args, "dry_run", json_true());
	json_object_set(args, "confirm", json_member(args, "name"));
	struct exchange x = {.verb = "backup restore", .args = args, .procedure = true};
	int code = request_exchange(in, &x, &plan, f);
	json_object_set(in->args, "id", json_member(plan, "backup"));
	if (code == CODE_DONE && (json_member(plan, "confirm") != NULL ||
	                          old_plan_replaces_guest(json_text(plan, "text"))))
		code = confirm_planned(in, plan, f);
	json_decref(plan);
	json_decref(args);
	return code;
}

int backup_restore_perform(struct invocation *in, struct failure *f)
{
	int code = CODE_DONE;
	/* A daemon of 0.2.0 ignores --disk, and must not replace the guest instead. */
	if (json_member(in->args, "disk") != NULL)
		json_object_del(in->args, "confirm");
	if (json_member(in->args, "as") == NULL && json_member(in->args, "disk") == NULL &&
	    json_member(in->args, "confirm") == NULL)
		code = json_truth(in->args, "dry_run") ? confirm_by_name(in, "", f)
		                                       : confirm_plan(in, f);
	return code == CODE_DONE ? operation_perform(in, f) : code;
}
