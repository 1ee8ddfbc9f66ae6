/*
 * machine.c: the parts of a backup that are particular to a virtual machine.
 */
#include <libnbd.h>
#include <libxml/parser.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/backup/incremental.h"
#include "node/hand/backup/save.h"
#include "node/hand/virt/describe.h"
#include "node/hand/virt/edit/edit.h"
#include "node/hand/virt/edit/nodes.h"
#include "node/hand/virt/state/state.h"
#include "node/hand/volume/volume.h"
#include "proto/text/text.h"

#define RELEASE_PATIENCE_MS 120000 /* A slow libvirt must not waste hours of reading. */
#define NOT_RUNNING_WITH                                                                           \
	"the running guest does not have the disk %s of its definition: shut it down and start "   \
	"it, or add --exclude %s"

static struct vm_needs needs;

static xmlDocPtr parse(const char *xml)
{
	return xmlReadMemory(xml, (int)strlen(xml), NULL, NULL,
	                     XML_PARSE_NONET | XML_PARSE_NOBLANKS);
}

/* ---- what a backup holds ---- */

static const char *resolved_path(const char *label)
{
	struct vm_need need;
	for (uint32_t cursor = 0; vm_needs_next(&needs, &cursor, &need);) {
		if (need.kind == NEED_DISK && backup_takes_disk(&need) &&
		    strcmp(need.label, label) == 0)
			return need.source;
	}
	fail("%s is not a file or device of this host: add --exclude %s", label, label);
}

static void leave_out(struct saver *s, const char *label, const char *reason)
{
	char text[VM_NEED_TEXT_MAX + 64];
	say(text, sizeof text, "%s is left out, since it is %s", label, reason);
	save_remark(s, text);
}

static void note_omission(struct saver *s, const struct vm_need *need)
{
	bool disk = vm_need_is_disk(need) || need->kind == NEED_POOL_VOLUME ||
	            (need->kind == NEED_HOST_DEVICE && strcmp(need->source, "nvme") == 0);
	if (need->kind == NEED_UNKNOWN)
		save_remark(s, need->source);
	if (!disk || (need->flags & (NEED_BACKING | NEED_REMOVABLE)))
		return;
	leave_out(s, need->label, "read-only, shareable or part of the host");
	if (!backup_list_has("filesystem,memory", need->label) &&
	    !backup_list_has(backup_text(s->request, "exclude"), need->label))
		json_array_append_new(json_object_get(s->manifest, "omitted"),
		                      json_string(need->label));
}

static void consider(void *context, const struct written_need *written)
{
	struct saver *s = context;
	const struct vm_need *need = &written->need;
	if (!backup_takes_disk(need) && (need->kind != NEED_UNKNOWN || need->label[0] == '\0')) {
		note_omission(s, need);
		return;
	}
	if (backup_list_has(backup_text(s->request, "exclude"), need->label)) {
		json_array_append_new(json_object_get(s->manifest, "excluded"),
		                      json_string(need->label));
		leave_out(s, need->label, "excluded");
		return;
	}
	if (need->kind == NEED_UNKNOWN)
		fail("%s: add --exclude %s", need->source, need->label);
	struct source *source = save_add_disk(s, need->label, resolved_path(need->label));
	source->format = strcmp(written->format, "raw") == 0     ? "raw"
	                 : strcmp(written->format, "qcow2") == 0 ? "qcow2"
	                                                         : NULL;
}

static void describe_disks(struct saver *s, virConnectPtr libvirt, const char *name,
                           const char *xml)
{
	save_begin(s, name, xml);
	describe_definition(libvirt, xml, &needs);
	if (needs.state != NEEDS_RESOLVED)
		fail("its disks are not fully known: " VM_PARTIAL_REASON);
	vm_needs_walk(text_bytes(xml), consider, s);
}

/* A restore makes plain raw volumes, which such a definition would misread. */
static void require_plain(xmlNodePtr disk, const char *target)
{
	xmlNodePtr source = node_child(disk, "source");
	if (node_child(disk, "encryption") != NULL || node_child(source, "encryption") != NULL ||
	    node_child(source, "slices") != NULL)
		fail("QEMU encrypts or slices %s, so it cannot be backed up: add --exclude %s",
		     target, target);
}

/* The disk with the same source in another definition of the machine, or NULL. */
static xmlNodePtr same_disk(xmlDocPtr other, xmlNodePtr disk)
{
	xmlNodePtr found = device_find(other, device_name(disk));
	if (found == NULL || strcmp(disk_source(found), disk_source(disk)) != 0)
		found = device_find(other, disk_source(disk));
	return found != NULL && node_is(node_child(found, "source"), "pool",
	                                node_get(node_child(disk, "source"), "pool"))
	           ? found
	           : NULL;
}

/* Adds the disks that only the running guest has. Returns whether there are any. */
static bool add_plugged_disks(const struct saver *s, xmlDocPtr live, xmlDocPtr next)
{
	static const char *const transient[] = {"address", "alias", "backingStore", "boot"};
	bool added = false;
	for (xmlNodePtr disk = NULL; (disk = node_next(devices_of(live), "disk", disk)) != NULL;) {
		const char *target = device_name(disk);
		if (backup_list_has("cdrom,floppy", node_get(disk, "device")) ||
		    same_disk(next, disk) != NULL)
			continue;
		if (device_find(next, target) != NULL) {
			if (!backup_list_has(backup_text(s->request, "exclude"), target))
				fail(NOT_RUNNING_WITH, target, target);
			continue;
		}
		xmlNodePtr copy = xmlAddChild(devices_of(next), xmlDocCopyNode(disk, next, 1));
		if (copy == NULL)
			fail("out of memory");
		for (size_t i = 0; i < sizeof transient / sizeof transient[0]; i++)
			node_remove_children(copy, transient[i]);
		node_set(node_child(copy, "source"), "index", NULL);
		added = true;
	}
	return added;
}

/* The backup has the definition for the next start, and QEMU serves the disks of this one. */
static void describe_machine(struct saver *s, virDomainPtr domain, bool running)
{
	xmlDocPtr live = definition_read(domain, running), next = definition_read(domain, false);
	if (live == NULL || next == NULL)
		guest_fail("show the machine");
	char *xml = add_plugged_disks(s, live, next) ? node_text(xmlDocGetRootElement(next))
	                                             : virt_whole_xml(domain);
	if (xml == NULL)
		guest_fail("show the machine");
	describe_disks(s, virDomainGetConnect(domain), virDomainGetName(domain), xml);
	for (struct source *source = s->sources; source < s->sources + s->count; source++) {
		xmlNodePtr defined = device_find(next, source->target);
		xmlNodePtr present = defined != NULL ? same_disk(live, defined) : NULL;
		require_plain(defined, source->target);
		if (present == NULL)
			fail(NOT_RUNNING_WITH, source->target, source->target);
		say(source->live_target, sizeof source->live_target, "%s", device_name(present));
		say(source->live_index, sizeof source->live_index, "%s",
		    node_get(node_child(present, "source"), "index"));
	}
	free(xml);
	xmlFreeDoc(live);
	xmlFreeDoc(next);
}

/* ---- the instant ---- */

static void open_running(struct saver *s, virDomainPtr domain)
{
	for (struct source *source = s->sources; source < s->sources + s->count; source++) {
		if (source->format != NULL && strcmp(source->format, "raw") == 0 &&
		    thin_find(source->path, &source->thin))
			thin_expect_changes(&source->thin);
	}
	if (s->count == 0)
		return;
	if (s->incremental)
		incremental_track(s, domain);
	s->consistency = guest_begin(domain, s);
	if (s->consistency == DISKS_FREEZE_FAILED)
		save_remark(s, "its guest agent answered, but the freeze failed or was not in "
		               "time, so the disks are as after a power cut");
	if (s->consistency == DISKS_UNFROZEN)
		save_remark(
		    s,
		    "no guest agent froze its file systems, so the disks are as after a power cut");
	for (size_t i = 0; i < s->count; i++)
		guest_open_export(s->sources[i].live_target, LIBNBD_CONTEXT_BASE_ALLOCATION,
		                  &s->sources[i].image);
}

static void note_state(struct saver *s)
{
	struct vm_need need;
	for (uint32_t cursor = 0; vm_needs_next(&needs, &cursor, &need);) {
		if (vm_need_is_state(&need) &&
		    json_object_set_new(json_object_get(s->manifest, "state"),
		                        need.kind == NEED_TPM ? "tpm" : "nvram",
		                        read_state(need.source)) < 0)
			fail("cannot read the UEFI or TPM state in %s", need.source);
	}
}

static void release(const char *uuid, int64_t patience_ms)
{
	const char *left;
	for (int64_t until = clock_ms(CLOCK_MONOTONIC) + patience_ms;
	     (left = machine_release(uuid)) != NULL; sleep(1)) {
		if (clock_ms(CLOCK_MONOTONIC) >= until)
			fail("%s", left);
	}
}

/* The machine's host is dead, so the request has the ledger's definition. */
static void open_from_ledger(struct saver *s)
{
	const char *xml = backup_text(s->request, "definition");
	xmlDocPtr document = parse(xml);
	virConnectPtr libvirt = guest_connect();
	if (document == NULL || libvirt == NULL)
		guest_fail("describe the machine");
	describe_disks(s, libvirt, backup_text(s->request, "name"), xml);
	for (size_t i = 0; i < s->count; i++) {
		struct source *source = &s->sources[i];
		if (backup_text(json_array_get(s->disks, i), "storage")[0] == '\0')
			fail("only its dead host has %s: add --exclude %s", source->target,
			     source->target);
		require_plain(device_find(document, source->target), source->target);
		save_open_idle(source);
	}
	xmlFreeDoc(document);
	virConnectClose(libvirt);
}

static void open_defined(struct saver *s, const char *uuid)
{
	virDomainPtr domain = guest_find(uuid);
	bool running = virDomainGetID(domain) != UINT_MAX;
	for (uint32_t i = 0; !running && i < s->list->count; i++)
		disk_activate(&s->list->disks[i].from, s->list->disks[i].from.shared);
	describe_machine(s, domain, running);
	if (running)
		open_running(s, domain);
	else
		s->consistency = DISKS_STOPPED;
	for (size_t i = 0; !running && i < s->count; i++)
		save_open_idle(&s->sources[i]);
}

void machine_save(struct saver *s)
{
	const char *uuid = backup_text(s->request, "uuid");
	release(uuid, 0);
	/* This also proves that the repository is there, before the guest is disturbed. */
	catalog_reach(s->request);
	if (json_object_get(s->request, "definition") != NULL)
		open_from_ledger(s);
	else
		open_defined(s, uuid);
	save_note_time(s, clock_ms(CLOCK_REALTIME));
	note_state(s);
	if (s->incremental)
		incremental_write(s);
	else
		save_write(s);
	release(uuid, RELEASE_PATIENCE_MS);
	save_commit(s);
	incremental_remember(s);
}
