#include "node/hand/virt/power.h"

#include <libxml/parser.h>
#include <stdlib.h>
#include <unistd.h>

#include "actions/vm/definition/vm_definition.h"
#include "node/hand/virt/edit/nodes.h"
#include "node/hand/virt/qemu_files.h"
#include "node/hand/virt/state/state.h"
#include "node/runner/shutdown.h"
#include "proto/text/shell.h"

#define POLL_US 20000
#define WAKE_POLLS 1000

static bool has_state(virDomainPtr domain, int wanted)
{
	int state = VIR_DOMAIN_NOSTATE;
	return virDomainGetState(domain, &state, NULL, 0) == 0 && state == wanted;
}

int power_wake(virDomainPtr domain)
{
	if (!has_state(domain, VIR_DOMAIN_PMSUSPENDED))
		return VIRT_DONE;
	if (virDomainPMWakeup(domain, 0) < 0)
		return virt_failed();
	/* libvirt changes the state only when QEMU's event arrives. */
	for (int i = 0; i < WAKE_POLLS; i++, usleep(POLL_US)) {
		if (!has_state(domain, VIR_DOMAIN_PMSUSPENDED))
			return VIRT_DONE;
	}
	return virt_fail(VIRT_REFUSED, "the guest does not stay awake\tessaim vm stop %s",
	                 SHELL_WORD(virDomainGetName(domain)));
}

int power_may_start(const struct vm_seen *vm)
{
	if (vm->state != VM_PAUSED && vm->state != VM_STOPPING)
		return VIRT_DONE;
	return virt_fail(VIRT_REFUSED, "it is %s\tessaim vm %s %s", vm_state_name(vm->state),
	                 vm->state == VM_STOPPING ? "show" : "resume", SHELL_WORD(vm->name));
}

/* With <on_crash>preserve</on_crash>, QEMU outlives a guest's panic and keeps its disks. */
static int end_crashed(virDomainPtr domain)
{
	virDomainJobInfo job;
	if (virDomainGetJobInfo(domain, &job) == 0 && job.type != VIR_DOMAIN_JOB_NONE)
		return virt_fail(VIRT_REFUSED,
		                 "it has crashed, and libvirt is running a job for it, such as a "
		                 "dump\ton its host: virsh domjobinfo %s",
		                 SHELL_WORD(virDomainGetName(domain)));
	return virDomainDestroy(domain) < 0 ? virt_failed() : VIRT_DONE;
}

/* What disks on Ceph need applies only to this start. The definition stays as it is. */
static int create(virDomainPtr domain, const char *xml, bool saved)
{
	xmlDocPtr document = xmlReadDoc((const xmlChar *)xml, NULL, NULL, XML_PARSE_NONET);
	char *updated = !saved && document != NULL && disks_prepare_ceph(document)
	                    ? node_text(xmlDocGetRootElement(document))
	                    : NULL;
	xmlFreeDoc(document);
	/*
	 * If a temporary definition fails validation, libvirt ignores all later edits until it is
	 * restarted. A plain start reports the same error without that effect.
	 */
	virConnectPtr libvirt = virDomainGetConnect(domain);
	if (updated == NULL || !virt_would_start(libvirt, updated)) {
		free(updated);
		return virDomainCreate(domain);
	}
	virDomainPtr started = virDomainCreateXML(libvirt, updated, 0);
	free(updated);
	return started != NULL ? virDomainFree(started) : -1;
}

static int boot(virDomainPtr domain, const char *xml)
{
	struct vm_definition resolved;
	int code = virt_ready(virDomainGetConnect(domain), xml, true, &resolved);
	if (code != VIRT_DONE)
		return code;
	qemu_files_pad(xml, &resolved.vm.needs);
	bool saved = virDomainHasManagedSaveImage(domain, 0) == 1;
	if (create(domain, xml, saved) < 0) {
		code = virt_failed();
		qemu_files_report_closed(virDomainGetConnect(domain), xml, &resolved.vm.needs);
		return code;
	}
	state_forget_resets(&resolved.vm.needs);
	/* Memory that was saved during a pause is restored paused. */
	return saved && has_state(domain, VIR_DOMAIN_PAUSED) && virDomainResume(domain) < 0
	           ? virt_failed()
	           : VIRT_DONE;
}

int power_check_host(void)
{
	return access(SHUTDOWN_FILE, F_OK) == 0
	           ? virt_fail(VIRT_REFUSED, "the host is shutting down\tessaim node list")
	           : VIRT_DONE;
}

int power_start(virDomainPtr domain)
{
	struct vm_seen vm;
	if (!domain_see(domain, &vm))
		return virt_failed();
	if (vm.state == VM_ASLEEP)
		return power_wake(domain);
	if (vm_state_alive(vm.state))
		return power_may_start(&vm);
	int code = power_check_host();
	if (code == VIRT_DONE && vm.state == VM_CRASHED)
		code = end_crashed(domain);
	if (code != VIRT_DONE)
		return code;
	char *xml = virt_whole_xml(domain);
	code = xml == NULL ? virt_failed() : boot(domain, xml);
	free(xml);
	return code;
}
