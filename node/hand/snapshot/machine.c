/*
 * machine.c: pauses a virtual machine through libvirt. QEMU then completes and flushes its writes.
 */
#include <libvirt/virterror.h>

#include "node/hand/backup/guest.h"
#include "node/hand/snapshot/snapshot.h"
#include "node/hand/virt/state/state.h"

static virConnectPtr libvirt;
static virDomainPtr domain;

/* Sets `domain`. Returns a virDomainState, or -1 if libvirt does not answer. */
static int look(const char *uuid, int *out_reason)
{
	int state = -1;
	if (libvirt == NULL)
		libvirt = guest_connect();
	if (domain != NULL)
		virDomainFree(domain);
	domain = libvirt != NULL ? virDomainLookupByUUIDString(libvirt, uuid) : NULL;
	if (domain == NULL)
		return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN ? VIR_DOMAIN_SHUTOFF : -1;
	return virDomainGetState(domain, &state, out_reason, 0) == 0 ? state : -1;
}

static enum vm_state state_of(const char *uuid)
{
	int state = look(uuid, NULL);
	if (state < 0)
		guest_fail("show the machine");
	if (state == VIR_DOMAIN_SHUTOFF)
		return VM_OFF;
	return state == VIR_DOMAIN_PAUSED || state == VIR_DOMAIN_PMSUSPENDED ||
	               state == VIR_DOMAIN_CRASHED
	           ? VM_PAUSED
	           : VM_RUNNING;
}

static enum consistency freeze(const char *uuid)
{
	return guest_freeze(domain);
}

static void pause_machine(const char *uuid)
{
	if (virDomainSuspend(domain) != 0)
		guest_fail("pause the machine");
}

/* A libvirtd that has restarted may not know the reason. Any other is not ours. */
static bool resume(const char *uuid)
{
	int reason = 0, state = look(uuid, &reason);
	if (state != VIR_DOMAIN_PAUSED ||
	    (reason != VIR_DOMAIN_PAUSED_USER && reason != VIR_DOMAIN_PAUSED_UNKNOWN))
		return state >= 0;
	return virDomainResume(domain) == 0;
}

static bool thaw(const char *uuid)
{
	int state = look(uuid, NULL);
	return state == VIR_DOMAIN_SHUTOFF || (state >= 0 && guest_thaw(domain));
}

const struct pause_driver machine_pause_driver = {
    .state = state_of, .freeze = freeze, .pause = pause_machine, .resume = resume, .thaw = thaw};

json_t *machine_read_firmware(const char *path)
{
	json_t *files = read_state(path);
	if (files == NULL)
		fail("cannot read the UEFI or TPM state in %s", path);
	return files;
}

void machine_write_firmware(const char *path, json_t *files)
{
	if (write_state(path, files) != VIRT_DONE)
		fail_errno("write", path);
}
