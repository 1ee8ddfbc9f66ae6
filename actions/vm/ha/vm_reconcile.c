#include "actions/vm/ha/vm_reconcile.h"

static struct vm_decision wait_for(enum vm_status status)
{
	return (struct vm_decision){VM_STEP_NONE, status};
}

static bool should_run(const struct vm_situation *s)
{
	return s->ha &&
	       (s->wanted == VM_WANTED_UNKNOWN ? s->presumed : s->wanted == VM_WANTED_RUNNING);
}

static struct vm_decision start(const struct vm_situation *s, enum vm_step step)
{
	return (struct vm_decision){step,
	                            s->attempts > 1 ? VM_STATUS_START_FAILS : VM_STATUS_STARTING};
}

static struct vm_decision record(const struct vm_situation *s, enum vm_wanted state)
{
	bool running = state == VM_WANTED_RUNNING;
	struct vm_decision decision = wait_for(running ? VM_STATUS_UNKNOWN : VM_STATUS_STOPPED);
	if (s->ha && s->records && s->wanted != state && s->observed_is_current && !s->locked)
		decision.step = running ? VM_STEP_RECORD_RUNNING : VM_STEP_RECORD_OFF;
	return decision;
}

static struct vm_decision on_own_host(const struct vm_situation *s)
{
	if (s->observed == VM_OBSERVED_RUNNING)
		return record(s, VM_WANTED_RUNNING);
	bool due = s->due_at_boot || should_run(s);
	if (s->observed == VM_OBSERVED_NOTHING)
		return wait_for(due ? VM_STATUS_NO_LIBVIRT : VM_STATUS_STOPPED);
	if (!due || s->observed == VM_OBSERVED_POWERED_OFF)
		return record(s, VM_WANTED_OFF);
	if (s->cannot_write)
		return wait_for(VM_STATUS_CANNOT_WRITE);
	if (s->locked)
		return wait_for(VM_STATUS_LOCKED);
	if (s->host_stops)
		return wait_for(VM_STATUS_HOST_STOPS);
	if (s->copy_in_doubt)
		return wait_for(VM_STATUS_COPY_IN_DOUBT);
	if (!s->permitted)
		return wait_for(VM_STATUS_NO_PERMIT);
	if (!s->observed_is_current)
		return wait_for(VM_STATUS_STARTING);
	bool gives_up =
	    s->ha && !s->maintenance && s->attempts % (VM_LOCAL_ATTEMPTS + 1) == VM_LOCAL_ATTEMPTS;
	return start(s, gives_up ? VM_STEP_START_ELSEWHERE : VM_STEP_START);
}

static struct vm_decision on_master(const struct vm_situation *s)
{
	if (!should_run(s))
		return wait_for(VM_STATUS_STOPPED);
	if (s->maintenance)
		return wait_for(VM_STATUS_SUSPENDED);
	if (!s->armed && !leave_is_sure(s->proof))
		return wait_for(VM_STATUS_NEEDS_PROOF);
	if (s->proof == LEAVE_NOT && s->fast)
		return wait_for(VM_STATUS_HOST_SILENT);
	if (s->proof == LEAVE_NOT) {
		enum vm_step step = s->kernel_silent ? VM_STEP_FENCE : VM_STEP_KNOCK;
		return (struct vm_decision){s->may_fence ? step : VM_STEP_NONE,
		                            VM_STATUS_PERMIT_WAIT};
	}
	if (s->proof == LEAVE_WAITED && s->needs_fence)
		return (struct vm_decision){s->may_fence ? VM_STEP_FENCE : VM_STEP_NONE,
		                            VM_STATUS_NEEDS_PROOF};
	return s->locked ? wait_for(VM_STATUS_LOCKED) : start(s, VM_STEP_START_ELSEWHERE);
}

struct vm_decision vm_reconcile(const struct vm_situation *s)
{
	if (s->own)
		return on_own_host(s);
	return s->proof == LEAVE_ASKED ? wait_for(VM_STATUS_UNKNOWN) : on_master(s);
}
