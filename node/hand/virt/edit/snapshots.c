/*
 * snapshots.c: carries libvirt's records of a machine's snapshots through an offline migration.
 *
 * They are parked in a file, which travels with the machine's state (state.h):
 * {"tag": TAG, "snapshots": [{"old": XML, "new": XML, "current": BOOLEAN}, ...]}, parents first.
 * The tag is the operation's, so a file that an earlier one has left is ignored.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/virt/edit/edit.h"
#include "node/hand/virt/state/state.h"
#include "node/hand/virt/xpath.h"
#include "proto/text/shell.h"

typedef int snapshot_visit(virDomainSnapshotPtr snapshot, xmlDocPtr document, void *context);

static int for_each_snapshot(virDomainPtr domain, snapshot_visit *visit, void *context)
{
	virDomainSnapshotPtr *list = NULL;
	int count = virDomainListAllSnapshots(domain, &list, VIR_DOMAIN_SNAPSHOT_LIST_TOPOLOGICAL);
	int code = count < 0 ? virt_failed() : VIRT_DONE;
	for (int i = 0; i < count; i++) {
		char *xml = virDomainSnapshotGetXMLDesc(list[i], VIR_DOMAIN_SNAPSHOT_XML_SECURE);
		xmlDocPtr document = xpath_parse(xml);
		if (code == VIRT_DONE)
			code = document == NULL ? virt_failed() : visit(list[i], document, context);
		xmlFreeDoc(document);
		free(xml);
		virDomainSnapshotFree(list[i]);
	}
	free(list);
	return code;
}

static int refuse_external(virDomainSnapshotPtr snapshot, xmlDocPtr document, void *context)
{
	const char *labels = context, *name = virDomainSnapshotGetName(snapshot);
	if (!xpath(document,
	           "/*/memory[@snapshot='external'] | /*/disks/disk[@snapshot='external']"
	           "[contains('%s', concat(',', @name, ','))]",
	           labels)
	         .found)
		return VIRT_DONE;
	return virt_fail(VIRT_REFUSED,
	                 "its snapshot '%s' has files of its own, which the copy would merge or "
	                 "leave behind\ton its host: virsh snapshot-delete %s %s --metadata",
	                 name, SHELL_WORD(virDomainGetName(virDomainSnapshotGetDomain(snapshot))),
	                 SHELL_WORD(name));
}

int snapshots_check(virDomainPtr domain, const char *labels)
{
	return for_each_snapshot(domain, refuse_external, (void *)labels);
}

static void parked_path(virDomainPtr domain, char out[PATH_MAX])
{
	char uuid[VM_UUID_TEXT] = "";
	virDomainGetUUIDString(domain, uuid);
	say(out, PATH_MAX, VM_PARKED_PATH, uuid);
}

/* A new reference, or NULL if this operation has parked nothing here. */
static json_t *read_parked(const char *path, const char *tag)
{
	json_t *parked = json_load_file(path, 0, NULL);
	if (strcmp(edit_text(parked, "tag"), tag) == 0)
		return parked;
	json_decref(parked);
	return NULL;
}

/* ---- park ---- */

struct parking {
	xmlDocPtr definition;
	struct disk_changes disks;
	json_t *snapshots;
};

/* A snapshot has the definitions of its time, in which a disk may have had another target. */
static void point_at_new_disks(const struct parking *p, xmlNodePtr domain)
{
	xmlNodePtr devices = node_child(domain, "devices");
	for (xmlNodePtr node = NULL; (node = node_next(devices, "disk", node)) != NULL;) {
		const char *label = device_name(device_find(p->definition, disk_source(node)));
		for (uint32_t i = 0; i < p->disks.count; i++) {
			const struct disk_change *disk = &p->disks.list[i];
			if (strcmp(disk->label, label) != 0)
				continue;
			disk_set_source(node, disk->path, disk->block);
		}
	}
}

static int collect(virDomainSnapshotPtr snapshot, xmlDocPtr document, void *context)
{
	const struct parking *p = context;
	xmlNodePtr root = xmlDocGetRootElement(document);
	char *old = node_text(root);
	point_at_new_disks(p, node_child(root, "domain"));
	point_at_new_disks(p, node_child(root, "inactiveDomain"));
	char *changed = node_text(root);
	int status = json_array_append_new(
	    p->snapshots, json_pack("{s:s, s:s, s:b}", "old", old, "new", changed, "current",
	                            virDomainSnapshotIsCurrent(snapshot, 0) == 1));
	free(old);
	free(changed);
	return status == 0 ? VIRT_DONE : virt_fail(VIRT_FAILED, "a snapshot cannot be read");
}

static int write_parked(virDomainPtr domain, char **words, const char *path)
{
	struct parking p = {.definition = definition_read(domain, false),
	                    .snapshots = json_array()};
	json_t *all = json_pack("{s:s, s:o}", "tag", words[0], "snapshots", p.snapshots);
	int code = p.definition == NULL ? virt_failed() : edit_read_disks(words + 1, &p.disks);
	if (code == VIRT_DONE)
		code = for_each_snapshot(domain, collect, &p);
	char *text = code == VIRT_DONE ? json_dumps(all, JSON_COMPACT) : NULL;
	if (code == VIRT_DONE)
		code = text != NULL ? state_write_text(path, text)
		                    : virt_fail(VIRT_FAILED, "out of memory");
	free(text);
	json_decref(all);
	xmlFreeDoc(p.definition);
	return code;
}

static int forget(virDomainSnapshotPtr snapshot, xmlDocPtr document, void *context)
{
	return virDomainSnapshotDelete(snapshot, VIR_DOMAIN_SNAPSHOT_DELETE_METADATA_ONLY) < 0
	           ? virt_failed()
	           : VIRT_DONE;
}

int edit_park(virDomainPtr domain, char **words)
{
	char path[PATH_MAX];
	parked_path(domain, path);
	json_t *parked = read_parked(path, words[0]);
	int code = parked != NULL ? VIRT_DONE : write_parked(domain, words, path);
	json_decref(parked);
	return code == VIRT_DONE ? for_each_snapshot(domain, forget, NULL) : code;
}

/* ---- unpark ---- */

static int remove_parked(const char *path)
{
	return unlink(path) == 0 || errno == ENOENT
	           ? VIRT_DONE
	           : virt_fail(VIRT_REFUSED, "cannot remove %s: %s", path, strerror(errno));
}

int edit_unpark(virDomainPtr domain, char **words)
{
	char path[PATH_MAX];
	int code = VIRT_DONE;
	parked_path(domain, path);
	json_t *parked = read_parked(path, words[0]);
	const json_t *list = json_object_get(parked, "snapshots");
	for (size_t i = 0; code == VIRT_DONE && i < json_array_size(list); i++) {
		const json_t *record = json_array_get(list, i);
		bool current = json_is_true(json_object_get(record, "current"));
		virDomainSnapshotPtr snapshot = virDomainSnapshotCreateXML(
		    domain, edit_text(record, words[1]),
		    VIR_DOMAIN_SNAPSHOT_CREATE_REDEFINE |
			(current ? VIR_DOMAIN_SNAPSHOT_CREATE_CURRENT : 0));
		if (snapshot == NULL)
			code = virt_fail(VIRT_FAILED, "%s; the records of its snapshots are in %s",
			                 virGetLastErrorMessage(), path);
		else
			virDomainSnapshotFree(snapshot);
	}
	bool restored = code == VIRT_DONE && parked != NULL;
	json_decref(parked);
	return restored ? remove_parked(path) : code;
}

int snapshots_drop(const char *uuid)
{
	char path[PATH_MAX];
	struct vm_uuid parsed;
	if (!vm_uuid_parse(uuid, &parsed))
		return virt_fail(VIRT_USAGE, "'%s' is not a UUID", uuid);
	say(path, sizeof path, VM_PARKED_PATH, uuid);
	return remove_parked(path);
}
