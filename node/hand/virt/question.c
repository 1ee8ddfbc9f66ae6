/*
 * What is asked of a machine from afar, and is answered once.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/virt/describe.h"
#include "node/hand/virt/power.h"
#include "node/hand/virt/qemu_files.h"
#include "node/hand/virt/screens.h"
#include "node/hand/virt/state/state.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"
#include "actions/vm/attachments/attachment.h"
#include "actions/vm/definition/vm_definition.h"

int virt_definition(virConnectPtr libvirt, virDomainPtr domain)
{
	char *xml = virt_whole_xml(domain);
	if (xml == NULL)
		return virt_failed();
	int code = fputs(xml, stdout) >= 0 ? VIRT_DONE : virt_fail(VIRT_FAILED, "cannot write to standard output");
	free(xml);
	return code;
}

/* Would it take its processors, machine type and devices? It says so when it makes QEMU's command line. */
bool virt_would_start(virConnectPtr libvirt, const char *xml)
{
	static char bare[VM_DEFINITION_MAX]; /* libvirt locates the host's devices only at a start. */
	if (xml != NULL && attachments_replace(text_bytes(xml), &(struct attachments){0}, bare, sizeof bare) > 0)
		xml = bare;
	char *line = xml == NULL ? NULL : virConnectDomainXMLToNative(libvirt, "qemu-argv", xml, 0);
	bool fine = line != NULL || virGetLastErrorCode() == VIR_ERR_NO_SUPPORT;
	free(line);
	return fine;
}

static int ask_libvirt(virConnectPtr libvirt, const char *xml)
{
	return virt_would_start(libvirt, xml) ? VIRT_DONE : virt_fail(VIRT_REFUSED, "libvirt would not start it: %s\tvirsh domcapabilities", virGetLastErrorMessage());
}

struct variables_search {
	const struct vm_seen *arriving;
	struct vm_need variables;
	int code;
};

static void compare_variables(void *context, const char *name, const struct vm_seen *other)
{
	struct variables_search *s = context;
	struct vm_need theirs;
	if (other == NULL)
		s->code = virt_fail(VIRT_REFUSED, "cannot locate the UEFI variables of '%s' on the new host", name);
	else if (!vm_uuid_equal(&other->uuid, &s->arriving->uuid) && vm_needs_find(&other->needs, NEED_NVRAM, &theirs) &&
	         strcmp(theirs.source, s->variables.source) == 0)
		s->code = virt_fail(VIRT_REFUSED, "'%s' on the new host has its UEFI variables in %s too\trename that file, then: virsh edit %s",
		                    name, theirs.source, SHELL_WORD(name));
}

/* A renamed machine keeps its file, so two machines can have the same path on different hosts. */
static int variables_are_free(virConnectPtr libvirt, const struct vm_seen *vm)
{
	struct variables_search search = {.arriving = vm, .code = VIRT_DONE};
	if (!vm_needs_find(&vm->needs, NEED_NVRAM, &search.variables))
		return VIRT_DONE;
	int code = describe_all(libvirt, compare_variables, &search);
	return code != VIRT_DONE ? code : search.code;
}

int virt_can_replace(virConnectPtr libvirt, const struct vm_seen *vm)
{
	struct vm_uuid uuid;
	int code = variables_are_free(libvirt, vm);
	virDomainPtr domain = virDomainLookupByName(libvirt, vm->name);
	if (domain != NULL) {
		if (virDomainGetUUID(domain, uuid.bytes) == 0 && !vm_uuid_equal(&uuid, &vm->uuid))
			code = virt_fail(VIRT_REFUSED, "the new host has another machine of that name\ton the new host: virsh domrename %s NEW", SHELL_WORD(vm->name));
		virDomainFree(domain);
	}
	domain = virDomainLookupByUUID(libvirt, vm->uuid.bytes);
	if (domain != NULL) {
		if (virt_is_off(domain) != VIRT_DONE || refuse_history(domain) != VIRT_DONE)
			code = virt_fail(VIRT_REFUSED, "this concerns an earlier copy of the machine on the new host");
		virDomainFree(domain);
	}
	return code == VIRT_DONE ? state_place_is_free(libvirt, vm) : code;
}

int virt_accept(virConnectPtr libvirt, const struct vm_uuid *uuid, const char *xml, struct vm_definition *out)
{
	const char *wrong = vm_definition_read(text_bytes(xml), out);
	if (wrong != NULL || !out->has_uuid || !vm_uuid_equal(&out->vm.uuid, uuid))
		return virt_fail(VIRT_USAGE, "the definition does not match the machine: %s", wrong != NULL ? wrong : "its UUID differs");
	int code = virt_ready(libvirt, xml, false, out);
	if (screens_check_definition(xml, out->vm.name, false) != VIRT_DONE)
		code = VIRT_REFUSED;
	return code != VIRT_DONE ? code : ask_libvirt(libvirt, xml);
}

/* Reasons are said as when it is started, but here they are the answer. */
int virt_check(virConnectPtr libvirt, virDomainPtr domain)
{
	struct vm_seen vm;
	if (!domain_see(domain, &vm))
		return virt_failed();
	dup2(STDOUT_FILENO, STDERR_FILENO);
	if (vm_state_alive(vm.state)) {
		power_may_start(&vm);
		return VIRT_DONE;
	}
	struct vm_definition resolved;
	char *xml = virt_whole_xml(domain);
	if (xml == NULL)
		return virt_failed();
	if (virt_accept(libvirt, &vm.uuid, xml, &resolved) == VIRT_DONE)
		qemu_files_report_closed(libvirt, xml, &resolved.vm.needs);
	free(xml);
	return VIRT_DONE;
}
