/*
 * One word about one machine.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/virt/describe.h"
#include "node/hand/virt/qemu_process.h"
#include "node/hand/virt/state/state.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"
#include "actions/vm/definition/vm_definition.h"

/* ---- what takes more than one call ---- */

int virt_is_off(virDomainPtr domain)
{
	int active = virDomainIsActive(domain);
	if (active == 1)
		return virt_fail(VIRT_REFUSED, "'%s' is running", virDomainGetName(domain));
	return active < 0 ? virt_failed() : VIRT_DONE;
}

static bool may_have_tpm(virDomainPtr domain)
{
	char *xml = virDomainGetXMLDesc(domain, 0);
	bool may = xml == NULL || strstr(xml, "<tpm") != NULL;
	free(xml);
	return may;
}

/*
 * Its UEFI variables and TPM state stay, as its disks do. Not every driver knows the flags. Without them libvirt refuses to
 * delete the variables, but it does delete the TPM state.
 */
static int undefine(virDomainPtr domain)
{
	int code = virt_is_off(domain);
	if (code == VIRT_DONE)
		code = refuse_history(domain);
	if (code != VIRT_DONE)
		return code;
	bool tpm = may_have_tpm(domain);
	if (virDomainUndefineFlags(domain, VIR_DOMAIN_UNDEFINE_KEEP_NVRAM | (tpm ? VIR_DOMAIN_UNDEFINE_KEEP_TPM : 0)) == 0)
		return VIRT_DONE;
	return !tpm && virGetLastErrorCode() == VIR_ERR_INVALID_ARG && virDomainUndefine(domain) == 0 ? VIRT_DONE : virt_failed();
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
		                 vm.state == VM_STOPPING ? "show" : "resume", SHELL_WORD(vm.name));
	struct vm_definition resolved;
	char *xml = virt_whole_xml(domain);
	int code = xml == NULL ? virt_failed() : virt_ready(virDomainGetConnect(domain), xml, true, &resolved);
	free(xml);
	return code != VIRT_DONE ? code : virDomainCreate(domain) < 0 ? virt_failed() : VIRT_DONE;
}

/* It is defined whole or not at all: whatever libvirt itself answers, nothing has changed. */
static int not_defined(void)
{
	const virError *error = virGetLastError();
	bool answered = error != NULL && error->domain != VIR_FROM_RPC && error->domain != VIR_FROM_REMOTE;
	return answered ? virt_fail(VIRT_REFUSED, "%s", error->message) : virt_failed();
}

int virt_define(virConnectPtr libvirt, const struct vm_uuid *uuid, struct bytes xml)
{
	struct vm_definition read;
	char text[VM_DEFINITION_MAX + 1];
	if (xml.size == 0 || xml.size > VM_DEFINITION_MAX || memchr(xml.data, '\0', xml.size) != NULL)
		return virt_fail(VIRT_USAGE, "the definition is empty or longer than %d bytes", VM_DEFINITION_MAX);
	const char *wrong = vm_definition_read(xml, &read);
	if (wrong != NULL || !read.has_uuid || !vm_uuid_equal(&read.vm.uuid, uuid))
		return virt_fail(VIRT_USAGE, "the definition does not match the machine: %s", wrong != NULL ? wrong : "its UUID differs");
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
ONE_CALL(stop, virDomainDestroy(domain))
ONE_CALL(ask_reboot, virDomainReboot(domain, 0))
ONE_CALL(reset, virDomainReset(domain, 0))
ONE_CALL(make_manual, virDomainSetAutostart(domain, 0))
ONE_CALL(make_automatic, virDomainSetAutostart(domain, 1))

/* A guest that was asked before may have gone off just now. */
static int ask_shutdown(virDomainPtr domain)
{
	char reason[512];
	if (virDomainShutdown(domain) == 0)
		return VIRT_DONE;
	if (virGetLastErrorCode() != VIR_ERR_OPERATION_INVALID)
		return virt_failed();
	say(reason, sizeof reason, "%s", virGetLastErrorMessage());
	return virDomainIsActive(domain) == 0 ? VIRT_DONE : virt_fail(VIRT_REFUSED, "%s", reason);
}

static int pause_it(virDomainPtr domain)
{
	int state;
	if (virDomainGetState(domain, &state, NULL, 0) == 0 && state == VIR_DOMAIN_RUNNING)
		qemu_note_running(domain);
	return virDomainSuspend(domain) < 0 ? virt_failed() : VIRT_DONE;
}

/* A slow start may have let it run by now. */
static int resume(virDomainPtr domain)
{
	int state;
	if (virDomainResume(domain) == 0)
		return VIRT_DONE;
	int code = virt_failed();
	return virDomainGetState(domain, &state, NULL, 0) == 0 && state == VIR_DOMAIN_RUNNING ? VIRT_DONE : code;
}

static bool is_starting(virDomainPtr domain)
{
	int state, reason;
	return virDomainGetState(domain, &state, &reason, 0) == 0 && state == VIR_DOMAIN_PAUSED && reason == VIR_DOMAIN_PAUSED_STARTING_UP;
}

/* Waits up to ten seconds for the result of a start. A restarted libvirtd lists a half-started guest, and then ends it. */
static int show(virDomainPtr domain)
{
	for (int polls = 0; polls < 200 && is_starting(domain); polls++)
		usleep(50000);
	return VIRT_DONE;
}

static int disks_are_present(virDomainPtr domain)
{
	char *xml = virt_whole_xml(domain);
	int code = xml == NULL ? virt_failed() : virt_has_disks(virDomainGetConnect(domain), xml);
	free(xml);
	return code;
}

static const struct {
	const char *word;
	int (*perform)(virDomainPtr domain);
} words[] = {
	{"show", show},       {"undefine", undefine},     {"start", start}, {"shutdown", ask_shutdown}, {"stop", stop},
	{"reboot", ask_reboot}, {"reset", reset},         {"pause", pause_it}, {"resume", resume},      {"manual", make_manual},
	{"automatic", make_automatic}, {"observe", disks_are_present},
};

/* The machine as it is now. */
static int tell(virConnectPtr libvirt, const struct vm_uuid *uuid, bool (*see)(virDomainPtr domain, struct vm_seen *out))
{
	struct vm_seen vm;
	virDomainPtr domain = virDomainLookupByUUID(libvirt, uuid->bytes);
	if (domain == NULL)
		return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN ? virt_print(NULL) : virt_failed();
	int code = see(domain, &vm) ? virt_print(&vm) : virt_failed();
	virDomainFree(domain);
	return code;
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
	return virt_fail(VIRT_USAGE, "'%s' is not a command of essaim-virt: see essaim-hand(8)", word);
}

int virt_release(virConnectPtr libvirt, const struct vm_uuid *uuid, const char *digest)
{
	uint64_t expected;
	if (!node_id_parse(digest, &expected))
		return virt_fail(VIRT_USAGE, "a digest has 16 hexadecimal digits");
	virDomainPtr domain = virDomainLookupByUUID(libvirt, uuid->bytes);
	if (domain == NULL)
		return tell(libvirt, uuid, domain_see);
	char *xml = virt_whole_xml(domain);
	int code = xml == NULL ? virt_failed() : VIRT_DONE;
	if (xml != NULL)
		code = vm_digest(text_bytes(xml)) == expected ? undefine(domain) : virt_fail(VIRT_REFUSED, "it was edited just now: try again");
	free(xml);
	virDomainFree(domain);
	return code == VIRT_DONE ? tell(libvirt, uuid, domain_see) : code;
}

static int rename_to(virDomainPtr domain, const char *name)
{
	int code = virt_is_off(domain);
	if (code == VIRT_DONE)
		code = state_follow_rename(domain, name);
	return code == VIRT_DONE && virDomainRename(domain, name, 0) < 0 ? virt_failed() : code;
}

int virt_rename(virConnectPtr libvirt, const struct vm_uuid *uuid, const char *name)
{
	virDomainPtr domain = virDomainLookupByUUID(libvirt, uuid->bytes);
	if (domain == NULL)
		return virt_failed();
	int code = strcmp(virDomainGetName(domain), name) == 0 ? VIRT_DONE : rename_to(domain, name);
	virDomainFree(domain);
	return code == VIRT_DONE ? tell(libvirt, uuid, domain_see) : code;
}

static int accept_definition(virConnectPtr libvirt, const struct vm_uuid *uuid, const char *xml)
{
	struct vm_definition resolved;
	int code = virt_accept(libvirt, uuid, xml, &resolved);
	if (code == VIRT_DONE)
		code = virt_can_replace(libvirt, &resolved.vm);
	return code == VIRT_DONE ? virt_print(&resolved.vm) : code;
}

int virt_perform(virConnectPtr libvirt, const char *word, const struct vm_uuid *uuid, struct bytes definition)
{
	if (strcmp(word, "describe") == 0)
		return tell(libvirt, uuid, describe_domain);
	if (strcmp(word, "accept") == 0)
		return accept_definition(libvirt, uuid, (const char *)definition.data);
	int code = strcmp(word, "define") == 0 ? virt_define(libvirt, uuid, definition) : change(libvirt, word, uuid);
	return code == VIRT_DONE ? tell(libvirt, uuid, domain_see) : code;
}
