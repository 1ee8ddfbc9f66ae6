/*
 * One word about one machine.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/devices/host_devices.h"
#include "node/hand/virt/edit/passthrough.h"
#include "node/hand/virt/ceph_disk.h"
#include "node/hand/virt/ceph_secrets.h"
#include "node/hand/virt/describe.h"
#include "node/hand/virt/edit/edit.h"
#include "node/hand/virt/inspect.h"
#include "node/hand/virt/presence.h"
#include "node/hand/virt/migration/migrate.h"
#include "node/hand/virt/power.h"
#include "node/hand/virt/qemu_process.h"
#include "node/hand/virt/setup.h"
#include "node/hand/virt/state/state.h"
#include "node/hand/virt/state/state_mirror.h"
#include "node/hand/virt/survey.h"
#include "node/hand/virt/volumes.h"
#include "node/hand/virt/words.h"
#include "proto/text/text.h"
#include "node/hand/network/vlan_build.h"
#include "actions/vm/definition/vm_definition.h"

/* ---- what takes more than one call ---- */

int virt_is_off(virDomainPtr domain)
{
	int active = virDomainIsActive(domain);
	if (active == 1)
		return virt_fail(CAUSE_EXIT(CAUSE_RUNNING), "'%s' is running", virDomainGetName(domain));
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

/*
 * libvirt has no dry run, and virt_would_start also refuses definitions that it would store. But it validates a definition
 * before it rejects a newline in the name, with VIR_ERR_XML_DETAIL. Any unclear answer is left to the real `define`.
 */
static int validate(virConnectPtr libvirt, const char *xml)
{
	char *trial;
	const char *end = strstr(xml, "</name>");
	if (end == NULL || asprintf(&trial, "%.*s&#10;trial%s", (int)(end - xml), xml, end) < 0)
		return VIRT_DONE;
	virDomainPtr domain = virDomainDefineXML(libvirt, trial);
	free(trial);
	if (domain != NULL) {
		int code = undefine(domain);
		virDomainFree(domain);
		return code;
	}
	int error = virGetLastErrorCode();
	return error == VIR_ERR_CONFIG_UNSUPPORTED || error == VIR_ERR_XML_ERROR || error == VIR_ERR_INVALID_ARG ||
	       error == VIR_ERR_SYSTEM_ERROR ? not_defined() : VIRT_DONE;
}

static int checked(int result)
{
	return result < 0 ? virt_failed() : VIRT_DONE;
}

/* A guest that was asked before may have gone off just now. */
static int ask_shutdown(virDomainPtr domain)
{
	char reason[512];
	int code = power_wake(domain);
	if (code != VIRT_DONE)
		return code;
	if (virDomainShutdown(domain) == 0)
		return VIRT_DONE;
	if (virGetLastErrorCode() != VIR_ERR_OPERATION_INVALID)
		return virt_failed();
	say(reason, sizeof reason, "%s", virGetLastErrorMessage());
	return virDomainIsActive(domain) == 0 ? VIRT_DONE : virt_fail(VIRT_REFUSED, "%s", reason);
}

static int interrupt(virDomainPtr domain)
{
	int code = passthrough_allows_restart(domain);
	return code == VIRT_DONE ? ask_shutdown(domain) : code;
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
	if (virDomainGetState(domain, &state, NULL, 0) == 0 && state == VIR_DOMAIN_PMSUSPENDED)
		return power_wake(domain);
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

int virt_describe(virConnectPtr libvirt, const struct vm_uuid *uuid)
{
	return tell(libvirt, uuid, describe_domain);
}

int virt_undefine(virConnectPtr libvirt, const struct vm_uuid *uuid)
{
	virDomainPtr domain = virDomainLookupByUUID(libvirt, uuid->bytes);
	if (domain == NULL)
		return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN ? virt_print(NULL) : virt_failed();
	int code = undefine(domain);
	virDomainFree(domain);
	return code == VIRT_DONE ? tell(libvirt, uuid, domain_see) : code;
}

static int release(virDomainPtr domain, const char *digest)
{
	uint64_t expected;
	if (!node_id_parse(digest, &expected))
		return virt_fail(VIRT_USAGE, "a digest has 16 hexadecimal digits");
	if (domain == NULL)
		return VIRT_DONE;
	char *xml = virt_whole_xml(domain);
	int code = xml == NULL ? virt_failed() : VIRT_DONE;
	if (xml != NULL)
		code = vm_digest(text_bytes(xml)) == expected ? undefine(domain) : virt_fail(VIRT_REFUSED, "it was edited just now: try again");
	free(xml);
	return code;
}

static int rename_to(virDomainPtr domain, const char *name)
{
	if (strcmp(virDomainGetName(domain), name) == 0)
		return VIRT_DONE;
	int code = virt_is_off(domain);
	if (code == VIRT_DONE)
		code = state_follow_rename(domain, name);
	return code == VIRT_DONE && virDomainRename(domain, name, 0) < 0 ? virt_failed() : code;
}

static int accepts(virConnectPtr libvirt, const struct vm_uuid *uuid, const char *xml)
{
	struct vm_definition resolved;
	return virt_accept(libvirt, uuid, xml, &resolved);
}

int virt_admit(virConnectPtr libvirt, const struct vm_uuid *uuid, const char *xml, const char *media)
{
	struct vm_definition resolved;
	int code = power_check_host();
	if (code == VIRT_DONE && media != NULL)
		code = virt_has_media(media, xml);
	if (code == VIRT_DONE)
		code = virt_accept(libvirt, uuid, xml, &resolved);
	if (code == VIRT_DONE)
		code = virt_can_replace(libvirt, &resolved.vm);
	return code == VIRT_DONE ? virt_print(&resolved.vm) : code;
}

static int define_with_media(virDomainPtr domain, const struct vm_uuid *uuid, const char *xml)
{
	int code = virt_change_media(domain, xml);
	return code == VIRT_DONE ? virt_define(virDomainGetConnect(domain), uuid, text_bytes(xml)) : code;
}

static int define_anew(virConnectPtr libvirt, const struct vm_uuid *uuid, virDomainPtr earlier, const char *xml)
{
	int code = earlier == NULL ? VIRT_DONE : undefine(earlier);
	if (code == VIRT_DONE)
		code = virt_define(libvirt, uuid, text_bytes(xml));
	if (code == VIRT_DONE)
		virt_describe(libvirt, uuid); /* It is defined, even if the description is missing. */
	return code;
}

static int departs(virDomainPtr domain, char **words)
{
	return domain == NULL ? virt_print(NULL) : virt_departs(domain, words);
}

static int unpark(virDomainPtr domain, const struct vm_uuid *uuid, char **words)
{
	char text[VM_UUID_TEXT];
	vm_uuid_text(uuid, text);
	if (strcmp(words[1], "drop") == 0)
		return snapshots_drop(text); /* The machine has left this host. */
	return domain == NULL ? virt_failed() : edit_unpark(domain, words);
}

/* ---- dispatch ---- */

unsigned virt_word_flags(const struct guest_word *word)
{
	switch (word->line) {
#define WORD(name, programs, count, virt, lxc) virt
#define VM(flags, call) case __LINE__: return flags;
#include "actions/guest_words.inc"
	}
	return 0;
}

static int dispatch(const struct guest_word *word, virConnectPtr libvirt, const struct vm_uuid *uuid, virDomainPtr domain,
                    const char *xml, char **words)
{
	switch (word->line) {
#define WORD(name, programs, count, virt, lxc) virt
#define VM(flags, call) case __LINE__: return call;
#define SETTLE(function) migrate_settle(function, libvirt, uuid, domain, words)
#include "actions/guest_words.inc"
	}
	return virt_fail(VIRT_USAGE, "'%s' is not a command of essaim-virt: see essaim-hand(8)", word->name);
}

int virt_perform(virConnectPtr libvirt, const struct guest_word *word, char **words)
{
	static char xml[VM_DEFINITION_MAX + 1];
	struct vm_uuid uuid = {0};
	virDomainPtr domain = NULL;
	size_t size;
	unsigned flags = virt_word_flags(word);
	if (flags & CEPH_TAGS)
		ceph_disk_take_tags(words + word->arguments);
	if (!(flags & MORE) && words[word->arguments] != NULL)
		return virt_fail(VIRT_USAGE, "'%s' has too many arguments", word->name);
	if ((flags & (BY_UUID | OPTIONAL | EXISTING)) && !vm_uuid_parse(*words++, &uuid))
		return virt_fail(VIRT_USAGE, "'%s' takes a UUID", word->name);
	if ((flags & READS_XML) && !virt_read_input(xml, sizeof xml, &size))
		return virt_fail(VIRT_USAGE, "the definition is longer than %d bytes", VM_DEFINITION_MAX);
	if (flags & (OPTIONAL | EXISTING)) {
		domain = virDomainLookupByUUID(libvirt, uuid.bytes);
		if (domain == NULL && ((flags & EXISTING) || virGetLastErrorCode() != VIR_ERR_NO_DOMAIN))
			return virt_failed();
	}
	if (flags & OBJECTIONS)
		dup2(STDOUT_FILENO, STDERR_FILENO);
	int code = dispatch(word, libvirt, &uuid, domain, xml, words);
	if (domain != NULL)
		virDomainFree(domain);
	if (flags & OBJECTIONS)
		return VIRT_DONE;
	return code == VIRT_DONE && (flags & SHOWN) ? tell(libvirt, &uuid, domain_see) : code;
}
