/*
 * One word about one machine.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/hand/virt/virt.h"
#include "actions/vm/vm_definition.h"

/* ---- what takes more than one call ---- */

static int is_off(virDomainPtr domain)
{
	int active = virDomainIsActive(domain);
	if (active == 1)
		return virt_fail(VIRT_REFUSED, "'%s' is running", virDomainGetName(domain));
	return active < 0 ? virt_failed() : VIRT_DONE;
}

/* Its firmware's variables stay, as its disks do. Not every driver knows of them. */
static int undefine(virDomainPtr domain)
{
	int code = is_off(domain);
	if (code != VIRT_DONE)
		return code;
	return virDomainUndefineFlags(domain, VIR_DOMAIN_UNDEFINE_KEEP_NVRAM) < 0 && virDomainUndefine(domain) < 0 ? virt_failed()
	                                                                                                          : VIRT_DONE;
}

static int start(virDomainPtr domain)
{
	struct vm_seen vm;
	if (!domain_see(domain, &vm))
		return virt_failed();
	if (vm.state == VM_RUNNING)
		return VIRT_DONE;
	if (vm_state_alive(vm.state))
		return virt_fail(VIRT_REFUSED, "it is %s\tessaim vm %s %s", vm_state_name(vm.state),
		                 vm.state == VM_STOPPING ? "show" : "resume", vm.name);
	int code = virt_ready(&vm);
	return code != VIRT_DONE ? code : virDomainCreate(domain) < 0 ? virt_failed() : VIRT_DONE;
}

/* It is defined whole or not at all: whatever libvirt itself answers, nothing has changed. */
static int not_defined(void)
{
	const virError *error = virGetLastError();
	bool answered = error != NULL && error->domain != VIR_FROM_RPC && error->domain != VIR_FROM_REMOTE;
	return answered ? virt_fail(VIRT_REFUSED, "%s", error->message) : virt_failed();
}

static int define(virConnectPtr libvirt, const struct vm_uuid *uuid, struct bytes xml)
{
	struct vm_definition read;
	char text[VM_DEFINITION_MAX + 1];
	if (xml.size == 0 || xml.size > VM_DEFINITION_MAX || memchr(xml.data, '\0', xml.size) != NULL)
		return virt_fail(VIRT_USAGE, "the definition is empty or longer than %d bytes", VM_DEFINITION_MAX);
	const char *wrong = vm_definition_read(xml, &read);
	if (wrong != NULL || !read.has_uuid || !vm_uuid_equal(&read.vm.uuid, uuid))
		return virt_fail(VIRT_USAGE, "the definition is not of that machine: %s", wrong != NULL ? wrong : "its uuid is another");
	memcpy(text, xml.data, xml.size);
	text[xml.size] = '\0';
	virDomainPtr domain = virDomainDefineXML(libvirt, text);
	if (domain == NULL)
		return not_defined();
	virDomainFree(domain);
	return VIRT_DONE;
}

/* ---- the words ---- */

#define ONE_CALL(name, call)                                     \
	static int name(virDomainPtr domain)                     \
	{                                                        \
		return (call) < 0 ? virt_failed() : VIRT_DONE;   \
	}
ONE_CALL(ask_shutdown, virDomainShutdown(domain))
ONE_CALL(stop, virDomainDestroy(domain))
ONE_CALL(ask_reboot, virDomainReboot(domain, 0))
ONE_CALL(reset, virDomainReset(domain, 0))
ONE_CALL(pause_it, virDomainSuspend(domain))
ONE_CALL(resume, virDomainResume(domain))
ONE_CALL(make_manual, virDomainSetAutostart(domain, 0))
ONE_CALL(make_automatic, virDomainSetAutostart(domain, 1))

static int show(virDomainPtr domain)
{
	return VIRT_DONE;
}

static const struct {
	const char *word;
	int (*perform)(virDomainPtr domain);
} words[] = {
	{"show", show},       {"undefine", undefine},     {"start", start}, {"shutdown", ask_shutdown}, {"stop", stop},
	{"reboot", ask_reboot}, {"reset", reset},         {"pause", pause_it}, {"resume", resume},      {"manual", make_manual},
	{"automatic", make_automatic},
};

/* The machine as it is now. */
static int tell(virConnectPtr libvirt, const struct vm_uuid *uuid)
{
	struct vm_seen vm;
	char line[DRIVER_LINE_MAX];
	virDomainPtr domain = virDomainLookupByUUID(libvirt, uuid->bytes);
	if (domain == NULL && virGetLastErrorCode() != VIR_ERR_NO_DOMAIN)
		return virt_failed();
	bool seen = domain != NULL && domain_see(domain, &vm);
	if (domain != NULL)
		virDomainFree(domain);
	if (domain != NULL && !seen)
		return virt_failed();
	if (seen && driver_write(&vm, line, sizeof line) == 0)
		return virt_fail(VIRT_FAILED, "what it is does not fit a line");
	puts(seen ? line : "{}");
	return VIRT_DONE;
}

static int change(virConnectPtr libvirt, const char *word, const struct vm_uuid *uuid)
{
	bool none_is_fine = strcmp(word, "show") == 0 || strcmp(word, "undefine") == 0;
	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
		if (strcmp(words[i].word, word) != 0)
			continue;
		virDomainPtr domain = virDomainLookupByUUID(libvirt, uuid->bytes);
		if (domain == NULL)
			return none_is_fine && virGetLastErrorCode() == VIR_ERR_NO_DOMAIN ? VIRT_DONE : virt_failed();
		int code = words[i].perform(domain);
		virDomainFree(domain);
		return code;
	}
	return virt_fail(VIRT_USAGE, "'%s' is no word of essaim-virt: see essaim-hand(8)", word);
}

int virt_rename(virConnectPtr libvirt, const struct vm_uuid *uuid, const char *name)
{
	virDomainPtr domain = virDomainLookupByUUID(libvirt, uuid->bytes);
	if (domain == NULL)
		return virt_failed();
	int code = strcmp(virDomainGetName(domain), name) == 0 ? VIRT_DONE : is_off(domain);
	if (code == VIRT_DONE && strcmp(virDomainGetName(domain), name) != 0 && virDomainRename(domain, name, 0) < 0)
		code = virt_failed();
	virDomainFree(domain);
	return code == VIRT_DONE ? tell(libvirt, uuid) : code;
}

int virt_perform(virConnectPtr libvirt, const char *word, const struct vm_uuid *uuid, struct bytes definition)
{
	int code = strcmp(word, "define") == 0   ? define(libvirt, uuid, definition)
	           : strcmp(word, "accept") == 0 ? virt_accept(libvirt, uuid, (const char *)definition.data)
	                                         : change(libvirt, word, uuid);
	return code == VIRT_DONE ? tell(libvirt, uuid) : code;
}
