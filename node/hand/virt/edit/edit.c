#include "node/hand/virt/edit/edit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/ceph/client.h"
#include "node/hand/virt/state/state.h"
#include "proto/text/text.h"

xmlDocPtr definition_read(virDomainPtr domain, bool live)
{
	char *xml = live ? virDomainGetXMLDesc(domain, 0) : virt_whole_xml(domain);
	xmlDocPtr document = xpath_parse(xml);
	free(xml);
	return document;
}

int definition_print(xmlDocPtr document)
{
	char *xml = node_text(xmlDocGetRootElement(document));
	bool printed = xml != NULL && puts(xml) >= 0;
	free(xml);
	return printed ? VIRT_DONE : virt_fail(VIRT_FAILED, "the definition cannot be written");
}

int definition_save(virDomainPtr domain, xmlDocPtr document)
{
	struct vm_uuid uuid;
	if (virDomainGetUUID(domain, uuid.bytes) < 0)
		return virt_failed();
	pci_place_new(document);
	char *xml = node_text(xmlDocGetRootElement(document));
	int code = xml == NULL ? virt_fail(VIRT_REFUSED, "out of memory")
	                       : virt_define(virDomainGetConnect(domain), &uuid, text_bytes(xml));
	free(xml);
	return code;
}

int edit_read_disks(char **words, struct disk_changes *out)
{
	for (out->count = 0; words[0] != NULL; words += 4) {
		if (words[1] == NULL || words[2] == NULL || words[3] == NULL ||
		    out->count == VM_DISKS_MAX)
			return virt_fail(VIRT_USAGE, "the list of disks is malformed");
		out->list[out->count] = disk_change_read(words[0], words[1], words[2], words[3]);
		out->list[out->count++].ceph = ceph_await_access(words[3]);
	}
	return VIRT_DONE;
}

int edit_archive(virDomainPtr domain)
{
	char uuid[VM_UUID_TEXT], path[PATH_MAX];
	char *xml = virDomainGetUUIDString(domain, uuid) < 0 ? NULL : virt_whole_xml(domain);
	if (xml == NULL)
		return virt_failed();
	say(path, sizeof path, VM_ARCHIVE_PATH, uuid);
	int code = state_write_text(path, xml);
	free(xml);
	return code;
}
