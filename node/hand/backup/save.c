/*
 * save.c: writes a machine as one sparse tar into restic.
 *
 *     definition.xml, ledger.jsonl, nvram, tpm/..., vda.raw, vdb.raw, ...
 *
 * The manifest repeats the definition and the state, so a restore takes only the disks from the
 * tar.
 */
#include <archive.h>
#include <archive_entry.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/backup/backup.h"
#include "node/hand/virt/describe.h"
#include "node/hand/virt/edit/nodes.h"
#include "node/hand/virt/state.h"
#include "proto/text/base64.h"
#include "proto/text/text.h"

struct source {
	char path[VM_NEED_TEXT_MAX + 1];
	const char *format;
	struct image image;
	struct disk_map map;
	uint64_t stamp;
};

struct saver {
	const json_t *request;
	const struct disk_list *list;
	virDomainPtr domain;
	bool running;
	json_t *manifest, *disks; /* `disks` is part of the manifest, and parallel to `sources` */
	struct vm_needs needs;
	struct source sources[VM_DISKS_MAX];
	struct step_why remarks;
	struct archive *tar;
	int pipe, ledger;
	XXH3_state_t *checksum;
	uint64_t tar_bytes, done_bytes, total_bytes;
};

static uint8_t buffer[STREAM_BUFFER];

/* ---- what it holds ---- */

static const char *resolved_path(const struct saver *s, const char *label)
{
	struct vm_need need;
	for (uint32_t cursor = 0; vm_needs_next(&s->needs, &cursor, &need);) {
		if (need.kind == NEED_DISK && backup_takes_disk(&need) &&
		    strcmp(need.label, label) == 0)
			return need.source;
	}
	fail("%s is not a file or device of this host: add --exclude %s", label, label);
}

static const char *storage_of(const struct saver *s, const char *path)
{
	for (uint32_t i = 0; i < s->list->count; i++) {
		if (disk_hash(s->list->disks[i].from.path, 0) == disk_hash(path, 0))
			return s->list->disks[i].from.storage;
	}
	return "";
}

static void leave_out(struct saver *s, const char *label, const char *reason)
{
	char text[VM_NEED_TEXT_MAX + 64];
	say(text, sizeof text, "%s is left out, since it is %s", label, reason);
	say_more(s->remarks.text, sizeof s->remarks.text, text);
}

static void note_omission(struct saver *s, const struct vm_need *need)
{
	bool disk = vm_need_is_disk(need) || need->kind == NEED_POOL_VOLUME ||
	            (need->kind == NEED_HOST_DEVICE && strcmp(need->source, "nvme") == 0);
	if (need->kind == NEED_UNKNOWN)
		say_more(s->remarks.text, sizeof s->remarks.text, need->source);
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
	if (json_array_size(s->disks) == VM_DISKS_MAX || strlen(need->label) > VM_TARGET_MAX)
		fail("a backup holds at most %d disks, with targets of at most %d characters",
		     VM_DISKS_MAX, VM_TARGET_MAX);
	struct source *source = &s->sources[json_array_size(s->disks)];
	say(source->path, sizeof source->path, "%s", resolved_path(s, need->label));
	source->format = strcmp(written->format, "raw") == 0     ? "raw"
	                 : strcmp(written->format, "qcow2") == 0 ? "qcow2"
	                                                         : NULL;
	json_array_append_new(s->disks, json_pack("{s:s, s:s}", "target", need->label, "storage",
	                                          storage_of(s, source->path)));
}

static void describe_machine(struct saver *s)
{
	char *xml = virt_whole_xml(s->domain);
	if (xml == NULL)
		guest_fail("show the machine");
	if (strlen(xml) > VM_DEFINITION_MAX - 64)
		fail("its definition is too long to be restored");
	s->disks = json_array();
	s->manifest = json_pack(
	    "{s:i, s:s, s:s, s:s, s:O?, s:s, s:o, s:[], s:{}}", "format", BACKUP_FORMAT, "name",
	    virDomainGetName(s->domain), "uuid", backup_text(s->request, "uuid"), "label",
	    backup_text(s->request, "label"), "settings", json_object_get(s->request, "settings"),
	    "definition", xml, "disks", s->disks, "excluded", "state");
	describe_definition(virDomainGetConnect(s->domain), xml, &s->needs);
	if (s->manifest == NULL || s->needs.state != NEEDS_RESOLVED)
		fail("its disks are not fully known: " VM_PARTIAL_REASON);
	vm_needs_walk(text_bytes(xml), consider, s);
	free(xml);
}

static const char *target_of(const struct saver *s, size_t index)
{
	return backup_text(json_array_get(s->disks, index), "target");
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
static void check_disks(const struct saver *s)
{
	xmlDocPtr live = definition_read(s->domain, s->running),
		  next = definition_read(s->domain, false);
	if (live == NULL || next == NULL)
		guest_fail("show the machine");
	for (size_t i = 0; i < json_array_size(s->disks); i++) {
		const char *target = target_of(s, i);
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

static void open_running(struct saver *s)
{
	if (json_array_size(s->disks) > 0 && !guest_begin(s->domain, s->disks))
		say_more(
		    s->remarks.text, sizeof s->remarks.text,
		    "no guest agent froze its file systems, so the disks are as after a power cut");
	for (size_t i = 0; i < json_array_size(s->disks); i++)
		guest_open_disk(target_of(s, i), &s->sources[i].image);
}

static void open_stopped(struct saver *s)
{
	for (size_t i = 0; i < json_array_size(s->disks); i++) {
		struct source *source = &s->sources[i];
		if (source->format == NULL)
			fail("%s is neither raw nor qcow2, so it can only be backed up while the "
			     "machine runs",
			     target_of(s, i));
		image_open_source(source->path, strcmp(source->format, "qcow2") == 0,
		                  &source->image);
		source->stamp = write_stamp(source->image.fd);
	}
}

static void note_instant(struct saver *s)
{
	char text[32];
	struct timespec now;
	struct vm_need need;
	struct tm date;
	clock_gettime(CLOCK_REALTIME, &now);
	strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S UTC", gmtime_r(&now.tv_sec, &date));
	json_object_update_new(s->manifest,
	                       json_pack("{s:s, s:I}", "time", text, "time_ms",
	                                 (json_int_t)now.tv_sec * 1000 + now.tv_nsec / 1000000));
	for (uint32_t cursor = 0; vm_needs_next(&s->needs, &cursor, &need);) {
		if (vm_need_is_state(&need) &&
		    json_object_set_new(json_object_get(s->manifest, "state"),
		                        need.kind == NEED_TPM ? "tpm" : "nvram",
		                        read_state(need.source)) < 0)
			fail("cannot read the UEFI or TPM state in %s", need.source);
	}
}

/* ---- the tar ---- */

static la_ssize_t pass_on(struct archive *tar, void *context, const void *data, size_t size)
{
	struct saver *s = context;
	snapshot_write(s->pipe, data, size);
	XXH3_128bits_update(s->checksum, data, size);
	s->tar_bytes += size;
	return (la_ssize_t)size;
}

static void check_tar(const struct saver *s, bool good)
{
	if (!good)
		fail("cannot write the archive: %s", archive_error_string(s->tar));
}

static void begin_member(const struct saver *s, const char *name, uint64_t size,
                         const struct disk_map *map)
{
	struct archive_entry *entry = archive_entry_new();
	archive_entry_set_pathname(entry, name);
	archive_entry_set_mode(entry, AE_IFREG | 0600);
	archive_entry_set_size(entry, (la_int64_t)size);
	archive_entry_set_mtime(
	    entry, json_integer_value(json_object_get(s->manifest, "time_ms")) / 1000, 0);
	for (size_t i = 0; map != NULL && i < map->count; i++)
		archive_entry_sparse_add_entry(entry, (la_int64_t)map->ranges[i].offset,
		                               (la_int64_t)map->ranges[i].size);
	check_tar(s, archive_write_header(s->tar, entry) == ARCHIVE_OK);
	archive_entry_free(entry);
}

static void write_data(const struct saver *s, const void *data, size_t size)
{
	check_tar(s, size == 0 || archive_write_data(s->tar, data, size) == (la_ssize_t)size);
}

static void write_state_files(const struct saver *s, const char *kind)
{
	char name[PATH_MAX];
	const char *file;
	json_t *contents;
	json_object_foreach(json_object_get(json_object_get(s->manifest, "state"), kind), file,
	                    contents)
	{
		size_t size = json_string_length(contents);
		uint8_t *bytes = malloc(size + 1);
		if (bytes == NULL ||
		    !base64_decode(json_string_value(contents), size, bytes, size, &size))
			fail("out of memory");
		say(name, sizeof name, "%s%s", kind, file);
		begin_member(s, name, size, NULL);
		write_data(s, bytes, size);
		free(bytes);
	}
}

static void write_ledger(struct saver *s)
{
	struct image file = {.title = "the ledger", .fd = s->ledger};
	if (file.fd < 0) {
		say_more(
		    s->remarks.text, sizeof s->remarks.text,
		    "the cluster's ledger could not be saved with it: essaim help cluster backup");
		return;
	}
	uint64_t size = (uint64_t)lseek(file.fd, 0, SEEK_END);
	begin_member(s, "ledger.jsonl", size, NULL);
	for (uint64_t at = 0; at < size; at += sizeof buffer) {
		image_read(&file, at, smaller(size - at, sizeof buffer), buffer);
		write_data(s, buffer, smaller(size - at, sizeof buffer));
	}
	close(file.fd);
}

/* libarchive wants to be given the holes too, but does not look at them. */
static void skip_hole(const struct saver *s, uint64_t size)
{
	for (; size > 0; size -= smaller(size, sizeof buffer))
		write_data(s, buffer, smaller(size, sizeof buffer));
}

/* Returns the number of bytes in blocks that are not all zero. */
static uint64_t write_range(struct saver *s, const struct image *image, struct data_range range)
{
	uint64_t used = 0;
	for (uint64_t at = 0, size; at < range.size; at += size) {
		bool zero;
		size = smaller(range.size - at, sizeof buffer);
		image_read(image, range.offset + at, size, buffer);
		write_data(s, buffer, size);
		for (size_t seen = 0, run; seen < size; seen += run) {
			run = block_run((struct bytes){buffer + seen, size - seen}, &zero);
			used += zero ? 0 : run;
		}
		s->done_bytes += size;
		progress(s->done_bytes, s->total_bytes);
	}
	return used;
}

static uint64_t write_disk(struct saver *s, size_t index)
{
	char name[VM_TARGET_MAX + 8];
	const struct source *source = &s->sources[index];
	uint64_t position = 0, used = 0;
	say(name, sizeof name, "%s.raw", target_of(s, index));
	begin_member(s, name, source->image.size_bytes, &source->map);
	for (size_t i = 0; i < source->map.count; i++) {
		struct data_range range = source->map.ranges[i];
		skip_hole(s, range.offset - position);
		used += write_range(s, &source->image, range);
		position = range.offset + range.size;
	}
	skip_hole(s, source->image.size_bytes - position);
	json_object_update_new(json_array_get(s->disks, index),
	                       json_pack("{s:I, s:I}", "size", (json_int_t)source->image.size_bytes,
	                                 "data", (json_int_t)used));
	return used;
}

static void write_tar(struct saver *s)
{
	const char *xml = backup_text(s->manifest, "definition");
	uint64_t used = 0;
	s->tar = archive_write_new();
	s->checksum = XXH3_createState();
	if (s->tar == NULL || XXH3_128bits_reset(s->checksum) != XXH_OK)
		fail("out of memory");
	check_tar(s, archive_write_set_format_pax(s->tar) == ARCHIVE_OK &&
	                 archive_write_set_bytes_per_block(s->tar, 0) == ARCHIVE_OK &&
	                 archive_write_open(s->tar, s, NULL, pass_on, NULL) == ARCHIVE_OK);
	begin_member(s, "definition.xml", strlen(xml), NULL);
	write_data(s, xml, strlen(xml));
	write_ledger(s);
	write_state_files(s, "nvram");
	write_state_files(s, "tpm");
	for (size_t i = 0; i < json_array_size(s->disks); i++)
		used += write_disk(s, i);
	check_tar(s, archive_write_close(s->tar) == ARCHIVE_OK);
	archive_write_free(s->tar);
	json_object_set_new(s->manifest, "size", json_integer((json_int_t)used));
}

/* ---- the whole ---- */

static void map_sources(struct saver *s)
{
	for (size_t i = 0; i < json_array_size(s->disks); i++) {
		if (s->sources[i].image.size_bytes == 0)
			fail("%s has a size of 0: add --exclude %s", target_of(s, i),
			     target_of(s, i));
		s->sources[i].map = disk_map_of(&s->sources[i].image);
		s->total_bytes += s->sources[i].map.data_bytes;
	}
}

static void close_sources(struct saver *s)
{
	for (size_t i = 0; i < json_array_size(s->disks); i++) {
		struct source *source = &s->sources[i];
		if (!s->running && write_stamp(source->image.fd) != source->stamp)
			fail("'%s' was written to during the backup", source->path);
		image_close(&source->image);
		free(source->map.ranges);
	}
}

static void release(const json_t *request)
{
	const char *left = guest_release(backup_text(request, "uuid"));
	if (left != NULL)
		fail("%s", left);
}

static void commit(struct saver *s)
{
	char id[BACKUP_ID_SIZE], checksum[CHECKSUM_SIZE], size[SIZE_SAID];
	snapshot_end(s->pipe, s->tar_bytes, id);
	checksum_text(s->checksum, checksum);
	json_object_update_new(s->manifest,
	                       json_pack("{s:s, s:s}", "data", id, "xxh128", checksum));
	catalog_commit(s->manifest, id);
	size_say((uint64_t)json_integer_value(json_object_get(s->manifest, "size")), true, size);
	printf(BACKUP_SAVED "%s the backup %s is complete, with %s of data%s%s\n", id, id, size,
	       s->remarks.text[0] != '\0' ? "; " : "", s->remarks.text);
}

void backup_save(const json_t *request, const struct disk_list *list)
{
	static struct saver s; /* too large for the stack */
	s = (struct saver){.request = request, .list = list};
	progress(0, 0);
	release(request);
	/* This also proves that the repository is there, before the guest is disturbed. */
	restic_run(WORDS("unlock"), "open");
	s.ledger = ledger_fetch();
	s.domain = guest_find(backup_text(request, "uuid"));
	s.running = virDomainGetID(s.domain) != UINT_MAX;
	for (uint32_t i = 0; !s.running && i < list->count; i++)
		logical_activate(&list->disks[i].from, list->disks[i].from.shared);
	describe_machine(&s);
	check_disks(&s);
	if (s.running)
		open_running(&s);
	else
		open_stopped(&s);
	note_instant(&s);
	s.pipe = snapshot_begin(DATA_FILE, backup_text(request, "uuid"), DATA_TAG);
	map_sources(&s);
	write_tar(&s);
	close_sources(&s);
	release(request);
	commit(&s);
}
