#include "node/cli/drbd_override.h"

#include "node/cli/operation.h"
#include "node/cli/request.h"
#include "node/cli/terminal/confirm.h"

int drbd_use_copy_perform(struct invocation *in, struct failure *f)
{
	int code =
	    confirm_by_name(in, "The writes that only the other copy has will be missing.", f);
	return code == CODE_DONE ? operation_perform(in, f) : code;
}

int drbd_resume_perform(struct invocation *in, struct failure *f)
{
	int code = confirm_by_name(
	    in, "If the other host uses its copy too, the result is a split brain.", f);
	return code == CODE_DONE ? request_run(in, f) : code;
}
