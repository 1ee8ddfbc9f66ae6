#include "node/hand/virt/stop_cause.h"

#include <stdlib.h>
#include <string.h>

/* A run of a machine that has not ended yet, or that its guest has ended. */
struct run {
	struct run *next;
	struct vm_uuid uuid;
	bool ended_by_guest;
};

static struct run *runs;
static bool has_events; /* Only the QEMU driver sends shutdown events. */

static struct run **link_to(const struct vm_uuid *uuid)
{
	struct run **link = &runs;
	while (*link != NULL && !vm_uuid_equal(&(*link)->uuid, uuid))
		link = &(*link)->next;
	return link;
}

static void remember(const struct vm_uuid *uuid, bool ended_by_guest)
{
	struct run **link = link_to(uuid);
	if (*link == NULL)
		*link = calloc(1, sizeof **link);
	if (*link == NULL)
		return; /* Without evidence, the machine is restarted. */
	(*link)->uuid = *uuid;
	(*link)->ended_by_guest = ended_by_guest;
}

void stop_cause_watch(virConnectPtr libvirt)
{
	const char *driver = virConnectGetType(libvirt);
	has_events = driver == NULL || strcmp(driver, "QEMU") == 0;
}

void stop_cause_event(virDomainPtr domain, int event, int detail)
{
	struct vm_uuid uuid;
	if (!has_events || virDomainGetUUID(domain, uuid.bytes) < 0)
		return;
	struct run **link = link_to(&uuid);
	struct run *run = *link;
	if (event == VIR_DOMAIN_EVENT_STARTED || event == VIR_DOMAIN_EVENT_RESUMED) {
		remember(&uuid, false);
	} else if (event == VIR_DOMAIN_EVENT_SHUTDOWN &&
	           detail == VIR_DOMAIN_EVENT_SHUTDOWN_GUEST) {
		remember(&uuid, true);
	} else if (run != NULL && event == (run->ended_by_guest ? VIR_DOMAIN_EVENT_UNDEFINED
	                                                        : VIR_DOMAIN_EVENT_STOPPED)) {
		*link = run->next;
		free(run);
	}
}

static bool was_requested(int reason)
{
	return reason == VIR_DOMAIN_SHUTOFF_DESTROYED || reason == VIR_DOMAIN_SHUTOFF_SAVED ||
	       reason == VIR_DOMAIN_SHUTOFF_MIGRATED || reason == VIR_DOMAIN_SHUTOFF_FROM_SNAPSHOT;
}

void stop_cause_judge(int state, int reason, struct vm_seen *vm)
{
	const struct run *run = *link_to(&vm->uuid);
	vm->failed = state == VIR_DOMAIN_CRASHED;
	if (state != VIR_DOMAIN_SHUTOFF) {
		if (has_events && run == NULL)
			remember(&vm->uuid, false);
	} else if (reason != VIR_DOMAIN_SHUTOFF_SHUTDOWN) {
		vm->failed = !was_requested(reason);
	} else if (run == NULL) {
		vm->failed = has_events;
	} else if (!run->ended_by_guest) {
		vm->state = VM_STOPPING;
	}
}
