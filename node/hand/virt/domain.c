/*
 * One machine, as libvirt says it is; and libvirt's errors.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/hand/virt/stop_cause.h"
#include "node/hand/virt/virt.h"
#include "actions/vm/definition/vm_definition.h"

int virt_failed(void)
{
	const virError *error = virGetLastError();
	if (error == NULL)
		return virt_fail(VIRT_FAILED, "libvirt failed without an error message");
	switch (error->code) { /* libvirt's own numbers, of which there are a hundred */
	case VIR_ERR_NO_DOMAIN:
		return virt_fail(VIRT_MISSING, "%s", error->message);
	case VIR_ERR_XML_ERROR:
	case VIR_ERR_XML_DETAIL:
	case VIR_ERR_XML_INVALID_SCHEMA:
	case VIR_ERR_CONFIG_UNSUPPORTED:
	case VIR_ERR_OPERATION_INVALID:
	case VIR_ERR_OPERATION_DENIED:
	case VIR_ERR_OPERATION_UNSUPPORTED:
	case VIR_ERR_ARGUMENT_UNSUPPORTED:
	case VIR_ERR_HOOK_SCRIPT_FAILED:
	case VIR_ERR_DOM_EXIST:
		return virt_fail(VIRT_REFUSED, "%s", error->message);
	default:
		return virt_fail(VIRT_FAILED, "%s%s", error->domain == VIR_FROM_RPC ? "libvirt does not answer any more: " : "", error->message);
	}
}

/*
 * Later versions of libvirt add default devices that Debian 12's does not know, such as the watchdog of a q35 machine. The
 * migratable form leaves them out. Debian 12's own form is understood everywhere, and is kept because recorded definitions are
 * compared with it.
 */
#define OLDEST_LIBVIRT 9000000

char *virt_whole_xml(virDomainPtr domain)
{
	static unsigned long version; /* a process has one connection */
	virConnectPtr libvirt = virDomainGetConnect(domain);
	if (version == 0) {
		const char *driver = virConnectGetType(libvirt);
		if (driver == NULL || virConnectGetLibVersion(libvirt, &version) < 0)
			return NULL;
		if (strcmp(driver, "QEMU") != 0) /* other drivers refuse the flag */
			version = OLDEST_LIBVIRT;
	}
	return virDomainGetXMLDesc(domain, VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_SECURE |
	                                       (version > OLDEST_LIBVIRT ? VIR_DOMAIN_XML_MIGRATABLE : 0));
}

static enum vm_state state_of(int state)
{
	switch (state) { /* libvirt's numbers */
	case VIR_DOMAIN_RUNNING:
	case VIR_DOMAIN_BLOCKED:
		return VM_RUNNING;
	case VIR_DOMAIN_PAUSED:
		return VM_PAUSED;
	case VIR_DOMAIN_SHUTDOWN:
		return VM_STOPPING;
	case VIR_DOMAIN_CRASHED:
		return VM_CRASHED;
	case VIR_DOMAIN_PMSUSPENDED:
		return VM_ASLEEP;
	default:
		return VM_OFF;
	}
}

bool domain_see(virDomainPtr domain, struct vm_seen *out)
{
	char *xml = virDomainGetXMLDesc(domain, 0);
	bool seen = xml != NULL && domain_see_xml(domain, xml, out);
	free(xml);
	out->saved = seen && out->state == VM_OFF && virDomainHasManagedSaveImage(domain, 0) == 1;
	return seen;
}

bool domain_see_xml(virDomainPtr domain, const char *xml, struct vm_seen *out)
{
	struct vm_definition definition;
	int state, reason, persistent = virDomainIsPersistent(domain), autostart = 0;
	const char *wrong = vm_definition_read((struct bytes){(const uint8_t *)xml, strlen(xml)}, &definition);
	/* one that is gone when it stops has no autostart to ask for */
	if (wrong != NULL || persistent < 0 || virDomainGetState(domain, &state, &reason, 0) < 0 ||
	    (persistent == 1 && virDomainGetAutostart(domain, &autostart) < 0))
		return false;
	*out = definition.vm;
	if (definition.current_cpus != 0)
		out->cpus = definition.current_cpus;
	out->state = state_of(state);
	out->io_error = state == VIR_DOMAIN_PAUSED && reason == VIR_DOMAIN_PAUSED_IOERROR;
	out->persistent = persistent == 1;
	out->autostart = autostart == 1;
	if (virDomainGetUUID(domain, out->uuid.bytes) < 0)
		return false;
	stop_cause_judge(state, reason, out);
	if (out->name[0] == '\0') /* longer than we keep */
		snprintf(out->name, sizeof out->name, "%s", virDomainGetName(domain));
	return true;
}
