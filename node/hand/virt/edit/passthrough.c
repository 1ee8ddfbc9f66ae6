#include "node/hand/virt/edit/passthrough.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/hand/devices/host_devices.h"
#include "node/hand/virt/edit/edit.h"
#include "proto/text/text.h"

static bool read_attachments(virDomainPtr domain, unsigned flags, struct attachments *out)
{
	char *xml = virDomainGetXMLDesc(domain, flags);
	bool known = xml != NULL && attachments_read(text_bytes(xml), out);
	free(xml);
	return known;
}

static int change_definition(virDomainPtr domain, const struct attachment *a, bool wanted)
{
	static char changed[VM_DEFINITION_MAX];
	struct attachments all;
	struct vm_uuid uuid;
	char *xml = virDomainGetUUID(domain, uuid.bytes) == 0 ? virt_whole_xml(domain) : NULL;
	if (xml == NULL)
		return virt_failed();
	attachments_read(text_bytes(xml), &all);
	attachments_remove(&all, attachment_id(a));
	bool fits = (!wanted || attachments_put(&all, a)) &&
	            attachments_replace(text_bytes(xml), &all, changed, sizeof changed) > 0;
	free(xml);
	if (!fits)
		return virt_fail(
		    VIRT_REFUSED,
		    "its definition is too long, or has a malformed device of the host");
	xmlDocPtr document = xpath_parse(changed);
	usb_place_new(document);
	int code = definition_save(domain, document);
	xmlFreeDoc(document);
	return code == VIRT_DONE ? virt_describe(virDomainGetConnect(domain), &uuid) : code;
}

static bool guest_agrees(virDomainPtr domain, const struct attachment *a, bool wanted)
{
	struct attachments running;
	return virDomainIsActive(domain) == 0 ||
	       (read_attachments(domain, 0, &running) && attachments_have(&running, a) == wanted);
}

/* A running guest cannot get a controller, so the device may have to wait for the next start. */
static int plug_usb(virDomainPtr domain, const char *xml)
{
	xmlDocPtr live = definition_read(domain, true);
	if (live == NULL)
		return virt_failed();
	struct xpath_value bus = usb_fast_bus(live);
	xmlFreeDoc(live);
	if (!bus.found)
		return VIRT_DONE;
	xmlDocPtr device = xpath_parse(xml);
	NODE(xmlDocGetRootElement(device), "address", "type", "usb", "bus", bus.text);
	char *placed = node_text(xmlDocGetRootElement(device));
	int result = virDomainAttachDeviceFlags(domain, placed, VIR_DOMAIN_AFFECT_LIVE);
	free(placed);
	xmlFreeDoc(device);
	return result == 0 ? VIRT_DONE : virt_fail(VIRT_REFUSED, "%s", virGetLastErrorMessage());
}

static int change_guest(virDomainPtr domain, const struct attachment *a, bool wanted)
{
	char xml[ATTACHMENT_XML_SIZE];
	int code = VIRT_DONE;
	attachment_xml(a, xml);
	if (a->kind == ATTACH_USB && !guest_agrees(domain, a, wanted)) {
		if (wanted)
			code = plug_usb(domain, xml);
		else
			virDomainDetachDeviceFlags(domain, xml, VIR_DOMAIN_AFFECT_LIVE);
	}
	if (code == VIRT_DONE &&
	    (!guest_agrees(domain, a, wanted) || virDomainHasManagedSaveImage(domain, 0) == 1))
		fputs(UNTIL_NEXT_START, stdout);
	return code;
}

int passthrough_change(virDomainPtr domain, char **words)
{
	struct attachment a;
	if (!attachment_decode(words[1], &a) || attachment_is_for_container(&a))
		return virt_fail(VIRT_USAGE, "the device is malformed");
	if (strcmp(words[0], "attach") == 0 || strcmp(words[0], "detach") == 0)
		return change_definition(domain, &a, strcmp(words[0], "attach") == 0);
	return change_guest(domain, &a, strcmp(words[0], "plug") == 0);
}

int passthrough_allows_restart(virDomainPtr domain)
{
	char *xml = virDomainGetXMLDesc(domain, VIR_DOMAIN_XML_INACTIVE);
	int code =
	    xml != NULL ? host_has_attachments(xml, virDomainGetName(domain)) : virt_failed();
	free(xml);
	return code;
}

json_t *passthrough_describe(virDomainPtr domain, json_t *hardware)
{
	struct attachments next, running;
	if (read_attachments(domain, VIR_DOMAIN_XML_INACTIVE, &next) &&
	    read_attachments(domain, 0, &running))
		attachments_describe(&next, &running, hardware);
	return hardware;
}
