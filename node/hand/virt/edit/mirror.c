/*
 * mirror.c: moves the disks of a running guest within its host, with libvirt's block copy.
 *
 * Invariants
 *   1. The guest is paused from before the first disk is switched until the definition names all
 *      the new disks. After a crash of the host, the disks in the definition have every write.
 *   2. The copies are not stopped once the guest uses one of them.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/storage/disk_list.h"
#include "node/hand/virt/edit/edit.h"
#include "node/hand/virt/edit/space_watch.h"
#include "node/hand/virt/power.h"
#include "node/hand/virt/qemu_process.h"
#include "proto/text/text.h"

#define POLL_MICROSECONDS 250000
#define BUFFER_MAX ((uint64_t)16 << 20) /* QEMU's default */
#define COPY_FLAGS (VIR_DOMAIN_BLOCK_COPY_REUSE_EXT | VIR_DOMAIN_BLOCK_COPY_TRANSIENT_JOB)

struct counts {
	uint32_t switched, copying, ready; /* the ready ones are among those that are copying */
};

static bool is_switched(xmlDocPtr document, const struct disk_change *disk)
{
	return strcmp(disk_source(device_find(document, disk->label)), disk->path) == 0;
}

/* The <mirror> of our copy, or NULL. */
static xmlNodePtr copy_of(xmlDocPtr live, const struct disk_change *disk)
{
	xmlNodePtr mirror = node_child(device_find(live, disk->label), "mirror");
	return strcmp(disk_source(mirror), disk->path) == 0 ? mirror : NULL;
}

/* If the guest is off, libvirt gives its definition, which has no copies. */
static bool count(virDomainPtr domain, const struct disk_changes *disks, struct counts *out)
{
	xmlDocPtr live = definition_read(domain, true);
	*out = (struct counts){0};
	for (const struct disk_change *disk = disks->list; disk < disks->list + disks->count;
	     disk++) {
		out->switched += is_switched(live, disk);
		out->copying += copy_of(live, disk) != NULL;
		out->ready += node_is(copy_of(live, disk), "ready", "yes") ||
		              node_is(copy_of(live, disk), "ready", "pivot");
	}
	bool read = live != NULL;
	xmlFreeDoc(live);
	return read;
}

static int refuse_ended(void)
{
	return virt_fail(VIRT_REFUSED, "QEMU has stopped the copy: the guest was shut down, or a "
	                               "storage is full or has failed\tessaim storage list");
}

/* ---- mirror ---- */

/*
 * QEMU obeys a rate by sleeping after each buffer, and notices no error meanwhile. So the buffer
 * holds at most a second's data.
 */
static bool start_copy(virDomainPtr domain, const struct disk_change *disk, uint64_t rate_bytes)
{
	virTypedParameter limits[] = {
	    {VIR_DOMAIN_BLOCK_COPY_BANDWIDTH, VIR_TYPED_PARAM_ULLONG, {.ul = rate_bytes}},
	    {VIR_DOMAIN_BLOCK_COPY_BUF_SIZE,
	     VIR_TYPED_PARAM_ULLONG,
	     {.ul = rate_bytes < BUFFER_MAX ? rate_bytes : BUFFER_MAX}}};
	xmlNodePtr target = xmlNewNode(NULL, (const xmlChar *)"disk");
	node_set(node_add(target, "driver", NULL), "type", disk->qcow2 ? "qcow2" : "raw");
	disk_set_source(target, disk->path, disk->block);
	char *xml = node_text(target);
	bool started = virDomainBlockCopy(domain, disk->label, xml, limits, rate_bytes != 0 ? 2 : 0,
	                                  COPY_FLAGS) == 0;
	free(xml);
	xmlFreeNode(target);
	return started;
}

static void print_progress(virDomainPtr domain, const struct disk_changes *disks)
{
	unsigned long long done = 0, total = 0;
	for (uint32_t i = 0; i < disks->count; i++) {
		virDomainBlockJobInfo job = {0};
		virDomainGetBlockJobInfo(domain, disks->list[i].label, &job, 0);
		done += job.cur;
		total += job.end;
	}
	printf("progress %llu %llu\n", done, total);
	fflush(stdout);
}

static int await_copies(virDomainPtr domain, const struct disk_changes *disks,
                        struct space_watch *space)
{
	struct counts counts;
	int code = VIRT_DONE;
	int64_t ready_ms = INT64_MAX;
	for (; code == VIRT_DONE; usleep(POLL_MICROSECONDS)) {
		if (!count(domain, disks, &counts))
			return virt_failed();
		if (counts.copying < disks->count)
			return refuse_ended();
		if (counts.ready == disks->count && ready_ms == INT64_MAX)
			ready_ms = monotonic_ms();
		if (space->covered_ms >= ready_ms) /* The last data may have been in the cache. */
			break;
		print_progress(domain, disks);
		code = space_watch_poll(space);
	}
	return code;
}

int edit_mirror(virDomainPtr domain, char **words)
{
	struct disk_changes disks;
	int code = edit_read_disks(words + 1, &disks);
	xmlDocPtr live = code == VIRT_DONE ? definition_read(domain, true) : NULL;
	for (uint32_t i = 0; code == VIRT_DONE && i < disks.count; i++) {
		if (live == NULL || (copy_of(live, &disks.list[i]) == NULL &&
		                     !start_copy(domain, &disks.list[i],
		                                 strtoull(words[0], NULL, 10) / disks.count)))
			code = virt_failed();
	}
	xmlFreeDoc(live);
	if (code != VIRT_DONE)
		return code;
	struct space_watch space;
	code = space_watch_begin(&space);
	if (code == VIRT_DONE)
		code = await_copies(domain, &disks, &space);
	space_watch_end(&space);
	return code;
}

/* ---- switch ---- */

static int repoint(virDomainPtr domain, const struct disk_changes *disks)
{
	static char changed[VM_DEFINITION_MAX + 1];
	struct vm_uuid uuid;
	char *xml = virDomainGetUUID(domain, uuid.bytes) < 0 ? NULL : virt_whole_xml(domain);
	if (xml == NULL)
		return virt_failed();
	size_t size = disk_rewrite(text_bytes(xml), disks, changed, sizeof changed);
	free(xml);
	if (size == 0)
		return virt_fail(VIRT_REFUSED, "a disk was removed from its definition meanwhile");
	return virt_define(virDomainGetConnect(domain), &uuid,
	                   (struct bytes){(const uint8_t *)changed, size});
}

int edit_repoint(virDomainPtr domain, char **words)
{
	struct disk_changes disks;
	int code = edit_read_disks(words, &disks);
	if (code == VIRT_DONE)
		code = virt_is_off(domain);
	return code == VIRT_DONE ? repoint(domain, &disks) : code;
}

static int resume_unless_held(virDomainPtr domain, const char *wish)
{
	int state = VIR_DOMAIN_NOSTATE, reason = 0;
	if (virDomainGetState(domain, &state, &reason, 0) < 0)
		return virt_failed();
	bool waits = state == VIR_DOMAIN_PAUSED && reason != VIR_DOMAIN_PAUSED_IOERROR;
	return waits && strcmp(wish, "resume") == 0 && virDomainResume(domain) < 0 ? virt_failed()
	                                                                           : VIRT_DONE;
}

/* Without a limit on the rate, the last writes are copied at once. */
static void end_copies(virDomainPtr domain, const struct disk_changes *disks, unsigned flags)
{
	xmlDocPtr live = definition_read(domain, true);
	for (const struct disk_change *disk = disks->list; disk < disks->list + disks->count;
	     disk++) {
		if (copy_of(live, disk) == NULL)
			continue;
		virDomainBlockJobSetSpeed(domain, disk->label, 0, 0);
		if (virDomainBlockJobAbort(domain, disk->label, flags) < 0 && flags != 0)
			break;
	}
	xmlFreeDoc(live);
}

static int pause_guest(virDomainPtr domain)
{
	int state = VIR_DOMAIN_NOSTATE, code = power_wake(domain);
	if (code != VIRT_DONE)
		return code;
	if (virDomainGetState(domain, &state, NULL, 0) == 0 && state == VIR_DOMAIN_RUNNING)
		qemu_note_running(domain);
	return state == VIR_DOMAIN_PAUSED || virDomainSuspend(domain) == 0 ? VIRT_DONE
	                                                                   : virt_failed();
}

int edit_switch(virDomainPtr domain, char **words)
{
	struct disk_changes disks;
	struct counts counts;
	int code = edit_read_disks(words + 1, &disks);
	if (code != VIRT_DONE || !count(domain, &disks, &counts))
		return code != VIRT_DONE ? code : virt_failed();
	if (counts.ready > 0 && counts.switched + counts.ready == disks.count) {
		code = pause_guest(domain);
		if (code == VIRT_DONE)
			end_copies(domain, &disks, VIR_DOMAIN_BLOCK_JOB_ABORT_PIVOT);
		if (code != VIRT_DONE || !count(domain, &disks, &counts))
			return code != VIRT_DONE ? code : virt_failed();
	}
	if (counts.switched == 0)
		return refuse_ended();
	if (counts.switched < disks.count) {
		end_copies(domain, &disks, 0);
		puts("partial");
	} else if (repoint(domain, &disks) != VIRT_DONE) {
		return VIRT_FAILED; /* There is no way back, so it must be tried again. */
	}
	return resume_unless_held(domain, words[0]) == VIRT_DONE ? VIRT_DONE : VIRT_FAILED;
}

int edit_unmirror(virDomainPtr domain, char **words)
{
	struct disk_changes disks;
	struct counts counts;
	int code = edit_read_disks(words + 1, &disks);
	if (code != VIRT_DONE)
		return code;
	end_copies(domain, &disks, 0);
	if (!count(domain, &disks, &counts))
		return virt_failed();
	if (counts.switched > 0)
		return virt_fail(VIRT_REFUSED, "the guest already uses a new disk");
	if (counts.copying > 0)
		return virt_fail(VIRT_FAILED, "QEMU has not stopped the copy yet");
	return resume_unless_held(domain, words[0]);
}
