/*
 * cd_drives.c: inserts and ejects CDs, in a machine's definition and in its running guest.
 */
#include "node/hand/virt/setup.h"

#include <stdlib.h>
#include <string.h>

#include "node/hand/virt/edit/edit.h"
#include "node/hand/virt/xpath.h"

/* Walks the CD drives; start with NULL. */
static xmlNodePtr next_drive(xmlDocPtr document, xmlNodePtr node)
{
	do
		node = node_next(devices_of(document), "disk", node);
	while (node != NULL && !node_is(node, "device", "cdrom"));
	return node;
}

int cd_drives_load(xmlDocPtr document, const char *const *paths, bool running)
{
	xmlNodePtr drive = NULL;
	while ((drive = next_drive(document, drive)) != NULL || *paths != NULL) {
		char path[PATH_MAX] = "";
		const char *file = *paths == NULL ? "none" : *paths++;
		int code =
		    strcmp(file, "none") == 0 ? VIRT_DONE : virt_find_file(VIRT_CD, file, path);
		if (code != VIRT_DONE)
			return code;
		if (drive == NULL && running)
			return virt_fail(
			    VIRT_REFUSED,
			    "it has too few CD drives: shut it down, so that one can be added");
		drive = drive == NULL ? device_add_cd_drive(document, "sata") : drive;
		device_load_cd(drive, path);
	}
	return VIRT_DONE;
}

int virt_drives(virDomainPtr domain, char **paths)
{
	xmlDocPtr document = definition_read(domain, false);
	if (document == NULL)
		return virt_failed();
	int code =
	    cd_drives_load(document, (const char *const *)paths, virDomainIsActive(domain) != 0);
	if (code == VIRT_DONE)
		code = definition_print(document);
	xmlFreeDoc(document);
	return code;
}

static int change_live(virDomainPtr domain, xmlDocPtr live, xmlDocPtr wanted)
{
	for (xmlNodePtr drive = NULL; (drive = next_drive(wanted, drive)) != NULL;) {
		const char *target = device_name(drive);
		if (device_find(live, target) == NULL)
			continue; /* This drive exists from the next start on. */
		char *xml = node_text(drive);
		int status = virDomainUpdateDeviceFlags(
		    domain, xml, VIR_DOMAIN_DEVICE_MODIFY_LIVE | VIR_DOMAIN_DEVICE_MODIFY_FORCE);
		free(xml);
		if (status < 0)
			return virt_fail(VIRT_FAILED, "cannot change the CD in %s: %s", target,
			                 virGetLastErrorMessage());
	}
	return VIRT_DONE;
}

int virt_change_media(virDomainPtr domain, const char *xml)
{
	int active = virDomainIsActive(domain);
	if (active <= 0)
		return active == 0 ? VIRT_DONE : virt_failed();
	xmlDocPtr live = definition_read(domain, true);
	if (live == NULL)
		return virt_failed();
	xmlDocPtr wanted = xpath_parse(xml);
	int code = wanted != NULL ? change_live(domain, live, wanted)
	                          : virt_fail(VIRT_USAGE, "the definition is not XML");
	xmlFreeDoc(wanted);
	xmlFreeDoc(live);
	return code;
}
