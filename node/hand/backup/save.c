#include "node/hand/backup/save.h"

#include <archive.h>
#include <archive_entry.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "actions/storage/ceph.h"
#include "actions/vm/attachments/attachment.h"
#include "actions/vm/definition/vm_disks.h"
#include "node/hand/volume/pool.h"
#include "proto/text/base64.h"
#include "proto/text/text.h"

static uint8_t buffer[STREAM_BUFFER];

/* ---- the manifest ---- */

/* A restore attaches them unasked only on the same host. */
static void note_attachments(struct saver *s, const char *definition)
{
	char text[ATTACHMENT_VALUE_SIZE];
	struct attachments all;
	attachments_read(text_bytes(definition), &all);
	for (uint32_t i = 0; i < all.count; i++) {
		json_object_set(s->manifest, "host", json_object_get(s->request, "node"));
		say(text, sizeof text, "%s is left out, since it is a %s of the host",
		    all.list[i].source, all.list[i].kind == ATTACH_MOUNT ? "folder" : "device");
		save_remark(s, text);
	}
}

void save_begin(struct saver *s, const char *name, const char *definition)
{
	if (strlen(definition) > VM_DEFINITION_MAX - 64)
		fail("its definition is too long to be restored");
	s->ledger = ledger_fetch();
	s->disks = json_array();
	s->manifest = json_pack(
	    "{s:i, s:s, s:s, s:s, s:O?, s:s, s:o, s:[], s:[], s:{}}", "format", BACKUP_FORMAT,
	    "name", name, "uuid", backup_text(s->request, "uuid"), "label",
	    backup_text(s->request, "label"), "settings", json_object_get(s->request, "settings"),
	    "definition", definition, "disks", s->disks, "excluded", "omitted", "state");
	if (s->manifest == NULL)
		fail("its name or definition is not UTF-8");
	note_attachments(s, definition);
	json_object_set(s->manifest, "excluded_ids", json_object_get(s->request, "excluded_ids"));
	if (json_is_true(json_object_get(s->request, "doubtful")))
		json_object_set_new(s->manifest, "doubtful", json_true());
}

static const struct disk_copy *planned_disk(const struct saver *s, const char *path)
{
	for (uint32_t i = 0; i < s->list->count; i++) {
		if (disk_hash(s->list->disks[i].from.path, 0) == disk_hash(path, 0))
			return &s->list->disks[i];
	}
	return NULL;
}

struct source *save_add_disk(struct saver *s, const char *target, const char *path)
{
	if (s->count == VM_DISKS_MAX || strlen(target) > VM_TARGET_MAX)
		fail("a backup holds at most %d disks, with targets of at most %d characters",
		     VM_DISKS_MAX, VM_TARGET_MAX);
	struct source *source = &s->sources[s->count++];
	const struct disk_copy *planned = planned_disk(s, path);
	json_t *disk = json_pack("{s:s, s:s, s:I}", "target", target, "storage",
	                         planned != NULL ? planned->from.storage : "", "id",
	                         (json_int_t)(planned != NULL ? planned->id : disk_id_from(path)));
	json_array_append_new(s->disks, disk);
	say(source->path, sizeof source->path, "%s", path);
	source->target = backup_text(disk, "target");
	source->format = "raw";
	if (source_is_ceph(path))
		source->ceph_tag = planned != NULL ? planned->from.tag : "";
	return source;
}

void save_remark(struct saver *s, const char *text)
{
	say_more(s->remarks.text, sizeof s->remarks.text, text);
}

void save_open_idle(struct source *source)
{
	if (source->format == NULL)
		fail("%s is neither raw nor qcow2, so it can only be backed up while the "
		     "machine runs",
		     source->target);
	/* As at a start: another user of the pool may have taken the name. */
	if (source->ceph_tag != NULL && pool_require(source->path, source->ceph_tag).tag[0] == '\0')
		fail(POOL_NO_TAG, source->path);
	image_open_source(source->path, strcmp(source->format, "qcow2") == 0, &source->image);
	source->stamp = image_stamp(&source->image);
	source->idle = true;
	if (source->image.nbd == NULL)
		thin_find(source->path, &source->thin);
}

void save_note_time(struct saver *s, int64_t wall_ms)
{
	static const char *const names[] = {[DISKS_UNFROZEN] = "unfrozen",
	                                    [DISKS_FREEZE_FAILED] = "freeze_failed",
	                                    [DISKS_FROZEN] = "frozen",
	                                    [DISKS_STOPPED] = "stopped"};
	char text[32];
	struct tm date;
	time_t seconds = wall_ms / 1000;
	strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S UTC", gmtime_r(&seconds, &date));
	json_object_update_new(s->manifest, json_pack("{s:s, s:I, s:s}", "time", text, "time_ms",
	                                              (json_int_t)wall_ms, "consistency",
	                                              names[s->consistency]));
}

/* ---- the tar ---- */

static la_ssize_t pass_on(struct archive *tar, void *context, const void *data, size_t size)
{
	struct saver *s = context;
	snapshot_write(s->pipe, data, size);
	XXH3_128bits_update(s->checksum, data, size);
	s->given_bytes += size;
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
		save_remark(
		    s,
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

uint64_t save_used_bytes(const uint8_t *data, size_t size)
{
	uint64_t used = 0;
	for (size_t seen = 0, run; seen < size; seen += run) {
		bool zero;
		run = block_run((struct bytes){data + seen, size - seen}, &zero);
		used += zero ? 0 : run;
	}
	return used;
}

/* Returns the number of bytes in blocks that are not all zero. */
static uint64_t write_range(struct saver *s, const struct image *image, struct data_range range)
{
	uint64_t used = 0;
	for (uint64_t at = 0, size; at < range.size; at += size) {
		size = smaller(range.size - at, sizeof buffer);
		image_read(image, range.offset + at, size, buffer);
		write_data(s, buffer, size);
		used += save_used_bytes(buffer, size);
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
	say(name, sizeof name, "%s.raw", source->target);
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

static void write_tar(struct saver *s, size_t disks)
{
	const char *xml = backup_text(s->manifest, "definition");
	uint64_t used = 0;
	s->tar = archive_write_new();
	s->checksum = checksum_new();
	if (s->tar == NULL)
		fail("out of memory");
	check_tar(s, archive_write_set_format_pax(s->tar) == ARCHIVE_OK &&
	                 archive_write_set_bytes_per_block(s->tar, 0) == ARCHIVE_OK &&
	                 archive_write_open(s->tar, s, NULL, pass_on, NULL) == ARCHIVE_OK);
	begin_member(s, "definition.xml", strlen(xml), NULL);
	write_data(s, xml, strlen(xml));
	write_ledger(s);
	write_state_files(s, "nvram");
	write_state_files(s, "tpm");
	for (size_t i = 0; i < disks; i++)
		used += write_disk(s, i);
	check_tar(s, archive_write_close(s->tar) == ARCHIVE_OK);
	archive_write_free(s->tar);
	json_object_set_new(s->manifest, "size", json_integer((json_int_t)used));
}

/* ---- the whole ---- */

static void map_source(struct saver *s, struct source *source)
{
	char text[VM_TARGET_MAX + 300];
	struct allocation allocation = {0};
	if (source->image.size_bytes == 0)
		fail("%s has a size of 0: add --exclude %s", source->target, source->target);
	bool thin = source->thin.size_bytes == source->image.size_bytes;
	const char *unknown = thin ? thin_allocation(&source->thin, &allocation) : NULL;
	if (unknown != NULL) {
		say(text, sizeof text, "the thin volume of %s was read whole, since %s",
		    source->target, unknown);
		save_remark(s, text);
	}
	source->map = disk_map_of(&source->image, thin && unknown == NULL ? &allocation : NULL);
	s->total_bytes += source->map.data_bytes;
	free(allocation.bits);
}

void save_write(struct saver *s)
{
	s->pipe = snapshot_begin(DATA_FILE, backup_text(s->request, "uuid"),
	                         catalog_data_tags(s->request));
	for (size_t i = 0; i < s->count; i++)
		map_source(s, &s->sources[i]);
	write_tar(s, s->count);
	save_close(s);
}

void save_write_without_disks(struct saver *s)
{
	s->pipe = memory_file();
	for (size_t i = 0; i < s->count; i++)
		map_source(s, &s->sources[i]);
	write_tar(s, 0);
}

void save_close(struct saver *s)
{
	for (struct source *source = s->sources; source < s->sources + s->count; source++) {
		if (source->idle && image_stamp(&source->image) != source->stamp)
			fail("'%s' was written to during the backup", source->path);
		image_close(&source->image);
		free(source->map.ranges);
	}
}

void save_commit(struct saver *s)
{
	char *id = s->backup_id, checksum[CHECKSUM_SIZE], size[SIZE_SAID];
	snapshot_end(s->pipe, s->given_bytes, id);
	checksum_text(s->checksum, checksum);
	json_object_update_new(s->manifest,
	                       json_pack("{s:s, s:s}", "data", id, "xxh128", checksum));
	catalog_commit(s->request, s->manifest, id);
	size_say((uint64_t)json_integer_value(json_object_get(s->manifest, "size")), false, size);
	printf(BACKUP_SAVED "%s the backup %s is complete, with %s of data%s%s\n", id, id, size,
	       s->remarks.text[0] != '\0' ? "; " : "", s->remarks.text);
	print_json(json_pack("{s:s, s:b}", "consistency", backup_text(s->manifest, "consistency"),
	                     "omits",
	                     json_array_size(json_object_get(s->manifest, "omitted")) > 0));
}
