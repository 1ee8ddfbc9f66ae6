#include "actions/vm/vm_still_runs.h"

#include <errno.h>

#include "actions/vm/driver.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "actions/vm/vm_preflight.h"

bool vm_still_runs(const struct plan_context *context, const struct engine_member *host,
                   const struct vm_uuid *guest)
{
	static struct vm_seen present; /* too large for the stack */
	char uuid[VM_UUID_TEXT];
	const char *const words[] = {"describe", uuid};
	struct bytes answer;
	struct step_why ignored;
	if (context->preflight == NULL || !vm_host_can_be_asked(context->view, host))
		return true;
	vm_uuid_text(guest, uuid);
	int status = preflight_ask_briefly(context, (struct host_question){host->id, words, 2},
	                                   &answer, &ignored);
	if (status != 0)
		return status != -EINPROGRESS;
	enum driver_answer found = driver_read(answer, &present);
	return found == DRIVER_VM ? vm_state_alive(present.state) : found != DRIVER_NONE;
}

enum vm_state vm_state_checked(const struct plan_context *context, const struct engine_member *host,
                               const struct vm_seen *reported)
{
	enum vm_state state =
	    vm_state_lately(context->view, reported, host->name, context->now_wall);
	bool assumed = vm_state_alive(state) && !vm_state_alive(reported->state);
	return assumed && !vm_still_runs(context, host, &reported->uuid) ? reported->state : state;
}
