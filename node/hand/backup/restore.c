/*
 * restore.c: reads a backup. The disks go through the verifier of essaim-copy, which reads them
 * back and clears old data from the holes of a block device.
 */
#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/backup/backup.h"
#include "node/hand/copy/verify.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

struct filler {
	const struct disk_list *list;
	struct archive *tar;
	int pipe;
	XXH3_state_t *checksum;
	struct space_guard guard;
	uint64_t done_bytes, total_bytes;
	struct image image;
	struct verifier verifier;
	uint64_t verified_bytes; /* of the image; the zeros behind them are not noted yet */
	/* A thin volume has no chunk beyond `mapped_bytes`, but those that we write to. */
	uint64_t mapped_bytes, chunk_bytes;
};

/* Fails at the end of the stream unless restic has succeeded. */
static la_ssize_t take(struct archive *tar, void *context, const void **out)
{
	static uint8_t buffer[STREAM_BUFFER];
	struct filler *f = context;
	size_t size = 0;
	progress(f->done_bytes, f->total_bytes);
	while (f->pipe >= 0 && size < sizeof buffer) {
		ssize_t got = read(f->pipe, buffer + size, sizeof buffer - size);
		if (got > 0) {
			size += (size_t)got;
			continue;
		}
		close(f->pipe);
		f->pipe = -1;
		if (!restic_wait())
			restic_fail("read the backup from");
	}
	XXH3_128bits_update(f->checksum, buffer, size);
	progress_pause(); /* Clearing the holes of a large device takes long. */
	*out = buffer;
	return (la_ssize_t)size;
}

static uint64_t whole_chunks(const struct filler *f, uint64_t bytes)
{
	return (bytes + f->chunk_bytes - 1) / f->chunk_bytes * f->chunk_bytes;
}

/* Only the chunks that a pool has allocated can show old data. */
static void note_zeros(struct filler *f, uint64_t end)
{
	uint64_t start = f->verified_bytes;
	if (end < start || end > f->image.size_bytes)
		fail(DAMAGED "the map of a disk is wrong");
	uint64_t head =
	    smaller(end, whole_chunks(f, start > f->mapped_bytes ? start : f->mapped_bytes));
	uint64_t tail = end - smaller(end - head, end % f->chunk_bytes);
	if (head > start)
		verify_zeros(&f->verifier, start, head - start);
	if (end > tail)
		verify_zeros(&f->verifier, tail, end - tail);
	f->verified_bytes = end;
}

static void find_chunks(struct filler *f, const char *path)
{
	struct thin_volume thin;
	image_stamp(&f->image); /* It flushes what an earlier attempt has left in the cache. */
	bool known = thin_find(path, &thin) && thin_extent(&thin, &f->mapped_bytes);
	f->chunk_bytes = known ? thin.chunk_bytes : 1;
	if (!known)
		f->mapped_bytes = f->image.size_bytes;
}

static void write_block(struct filler *f, uint64_t offset, struct bytes data)
{
	if (offset > f->image.size_bytes || data.size > f->image.size_bytes - offset)
		fail(DAMAGED "a disk is longer than it should be");
	for (size_t at = 0, run; at < data.size; at += run) {
		bool zero;
		size_t ragged = (offset + at) % IMAGE_BLOCK;
		size_t most = ragged != 0 ? IMAGE_BLOCK - ragged : EXTENT_DATA_MAX;
		run =
		    block_run((struct bytes){data.data + at, smaller(data.size - at, most)}, &zero);
		if (zero)
			continue;
		struct extent extent = {.number = run, .payload = {data.data + at, run}};
		note_zeros(f, offset + at);
		space_take(&f->guard, f->image.fd, run);
		image_write(&f->image, offset + at, extent.payload);
		hash_data(extent.payload, extent.hash);
		verify_data(&f->verifier, offset + at, &extent);
		f->verified_bytes += run;
		f->done_bytes += run;
	}
}

static void find_member(const struct filler *f, const char *target, uint64_t size_bytes)
{
	char name[VM_TARGET_MAX + 8];
	struct archive_entry *entry;
	say(name, sizeof name, "%s.raw", target);
	do {
		if (archive_read_next_header(f->tar, &entry) != ARCHIVE_OK ||
		    archive_entry_pathname(entry) == NULL)
			fail(DAMAGED "it lacks %s", name);
	} while (strcmp(archive_entry_pathname(entry), name) != 0);
	if ((uint64_t)archive_entry_size(entry) != size_bytes)
		fail(DAMAGED "%s has the wrong size", name);
}

static void open_disk(struct filler *f, uint32_t index)
{
	char path[DISK_KEPT_PATH_SIZE];
	const struct disk_copy *disk = &f->list->disks[index];
	target_find(f->list, index, path);
	image_open_target(path, disk->to.path, false, &f->image);
	if (f->image.size_bytes < disk->size_bytes)
		fail("'%s' is smaller than the disk in the backup", disk->to.path);
	memset(&f->verifier, 0, sizeof f->verifier);
	f->verifier.image = &f->image;
	f->verified_bytes = 0;
	find_chunks(f, path);
}

/* Writes the current member of the tar at `start`. `hash` may be NULL. */
static void write_member(struct filler *f, uint64_t start, XXH3_state_t *hash)
{
	const void *data;
	size_t size;
	la_int64_t offset;
	int status;
	while ((status = archive_read_data_block(f->tar, &data, &size, &offset)) == ARCHIVE_OK) {
		write_block(f, start + (uint64_t)offset, (struct bytes){data, size});
		if (hash != NULL)
			XXH3_128bits_update(hash, data, size);
	}
	if (status != ARCHIVE_EOF)
		fail(DAMAGED "%s", archive_error_string(f->tar));
}

static void close_disk(struct filler *f)
{
	note_zeros(f, f->image.size_bytes);
	verify_finish(&f->verifier);
	image_close(&f->image);
}

static void begin_reading(struct filler *f, const char *id, const char *path)
{
	int ends[2];
	f->tar = archive_read_new();
	if (f->tar == NULL || pipe2(ends, O_CLOEXEC) < 0)
		fail("out of memory or descriptors");
	fcntl(ends[0], F_SETPIPE_SZ, (int)STREAM_BUFFER);
	/* Without a lock, a repository that is read-only, full or being checked can still be read.
	 */
	restic_start(WORDS("--no-lock", "dump", id, path), -1, ends[1]);
	close(ends[1]);
	f->pipe = ends[0];
	if (archive_read_support_format_tar(f->tar) != ARCHIVE_OK ||
	    archive_read_open(f->tar, f, NULL, take, NULL) != ARCHIVE_OK)
		fail(DAMAGED "%s", archive_error_string(f->tar));
}

static void end_reading(struct filler *f, const XXH3_state_t *found, const json_t *record)
{
	char checksum[CHECKSUM_SIZE];
	const void *rest;
	while (f->pipe >= 0)
		take(f->tar, f, &rest);
	archive_read_free(f->tar);
	checksum_text(found, checksum);
	if (strcmp(checksum, backup_text(record, "xxh128")) != 0)
		fail(DAMAGED "its checksum is wrong");
}

static void fill_from_tar(struct filler *f, const json_t *manifest, const json_t *disks)
{
	begin_reading(f, backup_text(manifest, "data"), DATA_FILE);
	for (uint32_t i = 0; i < f->list->count; i++) {
		find_member(f, backup_text(json_array_get(disks, i), "target"),
		            f->list->disks[i].size_bytes);
		open_disk(f, i);
		write_member(f, 0, NULL);
		close_disk(f);
	}
	end_reading(f, f->checksum, manifest);
}

/* restic dumps a folder as a tar, in the order of the names. The checksum shows a missing piece. */
static void fill_from_pieces(struct filler *f, const char *id, const json_t *disk, uint32_t index)
{
	char folder[VM_TARGET_MAX + 2];
	struct archive_entry *entry;
	const char *target = backup_text(disk, "target");
	XXH3_state_t *list = checksum_new(), *piece = checksum_new();
	say(folder, sizeof folder, "/%s", target);
	begin_reading(f, id, folder);
	open_disk(f, index);
	while (archive_read_next_header(f->tar, &entry) == ARCHIVE_OK) {
		const char *path = archive_entry_pathname(entry);
		uint64_t number;
		if (archive_entry_filetype(entry) == AE_IFDIR)
			continue;
		if (path == NULL || !decimal_parse(basename(path), UINT32_MAX, &number))
			fail(DAMAGED "%s has a file that is not a piece of it", target);
		XXH3_128bits_reset(piece);
		write_member(f, number * PIECE_BYTES, piece);
		checksum_add_piece(list, target, number, XXH3_128bits_digest(piece));
	}
	end_reading(f, list, disk);
	close_disk(f);
	XXH3_freeState(piece);
	XXH3_freeState(list);
}

void restore_fill(const json_t *request, const struct disk_list *list)
{
	static struct filler f; /* too large for the stack */
	json_t *manifest = catalog_manifest(backup_text(request, "backup"));
	json_t *disks = json_object_get(manifest, "disks");
	const char *only = backup_text(request, "disk");
	for (size_t i = json_array_size(disks); only[0] != '\0' && i-- > 0;) {
		if (strcmp(backup_text(json_array_get(disks, i), "target"), only) != 0)
			json_array_remove(disks, i);
	}
	if (json_array_size(disks) != list->count)
		fail("the operation was planned for another backup");
	f.list = list;
	f.guard = (struct space_guard){.disks = list->disks, .count = list->count};
	f.total_bytes = (uint64_t)json_integer_value(json_object_get(manifest, "size"));
	json_object_set_new(manifest, "data",
	                    json_string(catalog_present_id(backup_text(manifest, "data"))));
	f.checksum = checksum_new();
	if (json_integer_value(json_object_get(manifest, "format")) == PIECES_FORMAT) {
		for (uint32_t i = 0; i < list->count; i++)
			fill_from_pieces(&f, backup_text(manifest, "data"),
			                 json_array_get(disks, i), i);
	} else {
		fill_from_tar(&f, manifest, disks);
	}
	targets_publish(list);
	json_decref(manifest);
}
