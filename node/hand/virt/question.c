/*
 * What is asked of a machine from afar, and is answered once.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/virt/virt.h"
#include "actions/vm/vm_definition.h"

#define WHOLE (VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_SECURE) /* without its passwords it would be another machine */

int virt_definition(virConnectPtr libvirt, virDomainPtr domain)
{
	char *xml = virDomainGetXMLDesc(domain, WHOLE);
	if (xml == NULL)
		return virt_failed();
	int code = fputs(xml, stdout) >= 0 ? VIRT_DONE : virt_fail(VIRT_FAILED, "nobody listens");
	free(xml);
	return code;
}

/* Would it take its processors, machine type and devices? It says so when it makes QEMU's command line. */
static int ask_libvirt(virConnectPtr libvirt, const char *xml)
{
	char *line = xml == NULL ? NULL : virConnectDomainXMLToNative(libvirt, "qemu-argv", xml, 0);
	bool fine = line != NULL || virGetLastErrorCode() == VIR_ERR_NO_SUPPORT;
	free(line);
	return fine ? VIRT_DONE : virt_fail(VIRT_REFUSED, "libvirt would not start it: %s\tvirsh domcapabilities", virGetLastErrorMessage());
}

int virt_accept(virConnectPtr libvirt, const struct vm_uuid *uuid, const char *xml)
{
	static struct vm_definition read;
	const char *wrong = vm_definition_read((struct bytes){(const uint8_t *)xml, strlen(xml)}, &read);
	if (wrong != NULL || !read.has_uuid || !vm_uuid_equal(&read.vm.uuid, uuid))
		return virt_fail(VIRT_USAGE, "the definition is not of that machine: %s", wrong != NULL ? wrong : "its uuid is another");
	int code = virt_ready(&read.vm), asked = ask_libvirt(libvirt, xml);
	return code != VIRT_DONE ? code : asked;
}

/* Reasons are said as when it is started, but here they are the answer. */
int virt_check(virConnectPtr libvirt, virDomainPtr domain)
{
	struct vm_seen vm;
	if (!domain_see(domain, &vm))
		return virt_failed();
	if (vm_state_alive(vm.state))
		return VIRT_DONE;
	dup2(STDOUT_FILENO, STDERR_FILENO);
	virt_ready(&vm);
	char *xml = virDomainGetXMLDesc(domain, WHOLE);
	ask_libvirt(libvirt, xml);
	free(xml);
	return VIRT_DONE;
}
