/*
 * machine.c: the parts of a backup that are particular to a virtual machine.
 */
#include <libxml/parser.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/backup/guest.h"
#include "node/hand/backup/save.h"
#include "node/hand/virt/describe.h"
#include "node/hand/virt/edit/edit.h"
#include "node/hand/virt/edit/nodes.h"
#include "node/hand/virt/state/state.h"
#include "proto/text/text.h"

#define RELEASE_PATIENCE_MS 120000 /* A slow libvirt must not waste hours of reading. */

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
	else if (disk && !(need->flags & (NEED_BACKING | NEED_REMOVABLE)))
		leave_out(s, need->label, "read-only, shareable or part of the host");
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

static void describe_machine(struct saver *s, virDomainPtr domain)
{
	char *xml = virt_whole_xml(domain);
	if (xml == NULL)
		guest_fail("show the machine");
	describe_disks(s, virDomainGetConnect(domain), virDomainGetName(domain), xml);
	free(xml);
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

/* The backup has the definition for the next start, and QEMU serves the disks of this one. */
static void check_disks(const struct saver *s, virDomainPtr domain, bool running)
{
	xmlDocPtr live = definition_read(domain, running), next = definition_read(domain, false);
	if (live == NULL || next == NULL)
		guest_fail("show the machine");
	for (size_t i = 0; i < s->count; i++) {
		const char *target = s->sources[i].target;
		xmlNodePtr present = device_find(live, target), defined = device_find(next, target);
		require_plain(defined, target);
		if (present == NULL || strcmp(disk_source(present), disk_source(defined)) != 0)
			fail("the running guest does not have the disk %s of its definition: shut "
			     "it "
			     "down and start it, or add --exclude %s",
			     target, target);
	}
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
	if (s->count > 0 && !guest_begin(domain, s->disks))
		save_remark(
		    s,
		    "no guest agent froze its file systems, so the disks are as after a power cut");
	for (size_t i = 0; i < s->count; i++)
		guest_open_disk(s->sources[i].target, &s->sources[i].image);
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
		logical_activate(&s->list->disks[i].from, s->list->disks[i].from.shared);
	describe_machine(s, domain);
	check_disks(s, domain, running);
	if (running)
		open_running(s, domain);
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
	save_write(s);
	release(uuid, RELEASE_PATIENCE_MS);
	save_commit(s);
}
