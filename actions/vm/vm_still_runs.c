#include "actions/vm/vm_still_runs.h"

#include <errno.h>
#include <string.h>

#include "actions/vm/driver.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "actions/vm/vm_preflight.h"
#include "actions/vm/vm_rows.h"
#include "proto/text/text.h"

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

/* One question covers all guests of a host, such as the many clones of one base. */
static int ask_for_running(const struct plan_context *context, const struct engine_member *host,
                           struct bytes *uuids)
{
	static const char *const words[] = {"running", "all"};
	struct step_why ignored;
	if (context->preflight == NULL || !vm_host_can_be_asked(context->view, host))
		return -EIO;
	return preflight_ask_briefly(context, (struct host_question){host->id, words, 2}, uuids,
	                             &ignored);
}

/* When the newest page of the host's report arrived. Without a report, when the host fell silent.
 */
static instant time_of_report(const struct plan_context *context, const struct engine_member *host)
{
	const struct engine_view *view = context->view;
	char key[FACT_KEY_MAX + 1];
	struct fact_view page;
	struct vm_head head;
	instant latest = 0;
	if (!vm_head_of(view, host->id, &head))
		return context->now_wall - host->since;
	for (uint32_t i = 0; i < head.page_count; i++) {
		page_key(FACT_KEY_VM, i, key);
		if (view->fact(view->context, host->id, text_bytes(key), &page) && !page.pending &&
		    context->now_wall - page.age > latest)
			latest = context->now_wall - page.age;
	}
	return latest;
}

bool vm_may_hold_disks(const struct plan_context *context, const struct engine_member *host,
                       const struct vm_seen *reported)
{
	char uuid[VM_UUID_TEXT];
	struct bytes running;
	vm_uuid_text(&reported->uuid, uuid);
	int status = ask_for_running(context, host, &running);
	if (status == -EINPROGRESS)
		return false;
	if (status == 0)
		return memmem(running.data, running.size, uuid, strlen(uuid)) != NULL;
	return vm_state_alive(reported->state) ||
	       vm_state_alive(vm_state_lately(context->view, reported, host->name,
	                                      time_of_report(context, host)));
}
