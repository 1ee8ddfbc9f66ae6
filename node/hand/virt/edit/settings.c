/*
 * settings.c: applies options to a definition, and asks libvirt whether this host can run the
 * result.
 */
#include <stdlib.h>
#include <string.h>

#include "actions/vm/definition/vm_resize.h"
#include "node/hand/virt/edit/edit.h"
#include "node/hand/virt/setup.h"
#include "proto/text/text.h"

#define REFUSE(...) virt_fail(VIRT_REFUSED, __VA_ARGS__)

/* libvirt would define a machine with any name, and fail when it starts. */
static int check_cpu_model(virConnectPtr libvirt, xmlDocPtr document)
{
	char **names = NULL;
	bool known = false;
	struct xpath_value model = xpath(document, "/domain/cpu/model");
	struct xpath_value arch = xpath(document, "/domain/os/type/@arch");
	int count = model.found ? virConnectGetCPUModelNames(libvirt, arch.text, &names, 0) : 0;
	for (int i = 0; i < count; i++) {
		known |= strcmp(names[i], model.text) == 0;
		free(names[i]);
	}
	free(names);
	return known || count <= 0
	           ? VIRT_DONE
	           : REFUSE("its host knows no CPU model '%s': use host-model, host-passthrough, "
	                    "x86-64-v2, x86-64-v2-AES, x86-64-v3, x86-64-v4 or one of virsh "
	                    "cpu-models %s",
	                    model.text, arch.text);
}

static int check_kvm(virConnectPtr libvirt, xmlDocPtr document)
{
	struct xpath_value arch = xpath(document, "/domain/os/type/@arch");
	char *text = virConnectGetDomainCapabilities(libvirt, NULL, arch.text, NULL, "kvm", 0);
	bool offered = text != NULL;
	free(text);
	return offered ? VIRT_DONE
	               : REFUSE("its host has no KVM: turn on virtualization (VT-x or AMD-V) in "
	                        "the host's firmware, and check with virt-host-validate qemu");
}

int settings_apply(virConnectPtr libvirt, xmlDocPtr document, const json_t *values)
{
	const char *refusal = options_write(document, values);
	int code = refusal == NULL ? VIRT_DONE : REFUSE("%s", refusal);
	if (code == VIRT_DONE && strcmp(edit_text(values, "kvm"), "yes") == 0)
		code = check_kvm(libvirt, document);
	if (code == VIRT_DONE && json_object_get(values, "cpu_model") != NULL)
		code = check_cpu_model(libvirt, document);
	return code;
}

static int apply(virDomainPtr domain, xmlDocPtr document, const json_t *changes)
{
	const char *paths[VM_DISKS_MAX + 1] = {NULL};
	const json_t *isos = json_object_get(changes, "isos");
	for (size_t i = 0; i < json_array_size(isos) && i < VM_DISKS_MAX; i++)
		paths[i] = json_string_value(json_array_get(isos, i));
	int code = isos == NULL ? VIRT_DONE
	                        : cd_drives_load(document, paths, virDomainIsActive(domain) != 0);
	if (code == VIRT_DONE)
		code = settings_apply(virDomainGetConnect(domain), document, changes);
	if (json_object_get(changes, "clone") != NULL)
		edit_identity(document, edit_text(changes, "clone"), false);
	device_add_all(document, json_object_get(changes, "add"));
	pci_place_new(document);
	return code;
}

int settings_check_start(virConnectPtr libvirt, const char *before, xmlDocPtr document)
{
	char reason[512];
	char *after = node_text(xmlDocGetRootElement(document));
	bool starts = virt_would_start(libvirt, after);
	say(reason, sizeof reason, "%s", virGetLastErrorMessage());
	bool breaks = !starts && virt_would_start(libvirt, before);
	free(after);
	return breaks ? REFUSE("libvirt would not start it with these settings: %s", reason)
	              : VIRT_DONE;
}

static bool fails_with_cpus(virConnectPtr libvirt, const char *xml, uint32_t count)
{
	static char resized[VM_DEFINITION_MAX + 1];
	size_t size = 0;
	if (vm_resize(text_bytes(xml), 0, count, resized, VM_DEFINITION_MAX, &size) != NULL)
		return false; /* The daemon refuses that. */
	resized[size] = '\0';
	return !virt_would_start(libvirt, resized);
}

int settings_check_cpus(virConnectPtr libvirt, xmlDocPtr document, uint32_t count)
{
	char reason[512];
	char *xml = node_text(xmlDocGetRootElement(document));
	bool fails = count > 1 && xml != NULL && fails_with_cpus(libvirt, xml, count);
	say(reason, sizeof reason, "%s", virGetLastErrorMessage());
	fails = fails && !fails_with_cpus(libvirt, xml, 1);
	free(xml);
	return fails ? REFUSE("libvirt would not start it with %u CPUs: %s", count, reason)
	             : VIRT_DONE;
}

int edit_settings(virDomainPtr domain, char **words)
{
	xmlDocPtr document = definition_read(domain, false);
	if (document == NULL)
		return virt_failed();
	char *before = node_text(xmlDocGetRootElement(document));
	json_t *changes = json_loads(words[0], 0, NULL);
	int code = changes != NULL ? apply(domain, document, changes)
	                           : virt_fail(VIRT_USAGE, "the changes are not JSON");
	if (code == VIRT_DONE && json_object_get(changes, "clone") == NULL)
		code = settings_check_start(virDomainGetConnect(domain), before, document);
	if (code == VIRT_DONE)
		code = settings_check_cpus(
		    virDomainGetConnect(domain), document,
		    (uint32_t)json_integer_value(json_object_get(changes, "cpus")));
	if (code == VIRT_DONE)
		code = definition_print(document);
	free(before);
	json_decref(changes);
	xmlFreeDoc(document);
	return code;
}

int edit_draft(const char *xml, const char *json)
{
	xmlDocPtr document = xpath_parse(xml);
	if (document == NULL)
		return virt_fail(VIRT_USAGE, "the definition is not XML");
	json_t *changes = json_loads(json, 0, NULL);
	edit_identity(document, edit_text(changes, "clone"), false);
	device_add_all(document, json_object_get(changes, "add"));
	pci_place_new(document);
	int code = definition_print(document);
	json_decref(changes);
	xmlFreeDoc(document);
	return code;
}
