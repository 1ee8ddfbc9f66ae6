/*
 * incremental.c: decides which pieces a run reads.
 *
 * A series is the backups of one set of disks into one repository. Its index has the checksum of
 * each piece. It lies in libvirt's folder of the guest, and so lasts as long as the bitmaps.
 */
#include "node/hand/backup/incremental.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/random_bytes.h"

#define RUNS_MAX 30 /* QEMU does not see what other programs write to a disk. */
#define INDEX_VERSION 1

struct index {
	uint64_t checksum; /* of the rest, and of the sizes of the disks */
	unsigned long long bitmap;
	char backup_id[BACKUP_ID_SIZE], data_id[BACKUP_ID_SIZE];
	uint8_t run;
	struct piece pieces[];
};

static virDomainPtr guest; /* NULL: it does not run */
static char series[24];
static unsigned long long new_bitmap;
static struct index *known;
static size_t index_bytes;

static const char *bitmap_name(unsigned long long number, char out[BITMAP_NAME_SIZE])
{
	say(out, BITMAP_NAME_SIZE, "%s.%016llx", series, number);
	return out;
}

static uint64_t mix(uint64_t hash, const char *text)
{
	return XXH3_64bits_withSeed(text, strlen(text), hash);
}

void incremental_track(const struct saver *s, virDomainPtr domain)
{
	char name[BITMAP_NAME_SIZE];
	uint64_t hash = mix(0, backup_text(json_object_get(s->request, "repository"), "location"));
	for (size_t i = 0; i < s->count; i++)
		hash = mix(mix(hash, s->sources[i].target), s->sources[i].path);
	say(series, sizeof series, "essaim.%016llx", (unsigned long long)hash);
	guest = domain;
	random_bytes(&new_bitmap, sizeof new_bitmap);
	for (size_t i = 0; i < s->count; i++)
		bitmap_add(guest, &s->sources[i], bitmap_name(new_bitmap, name));
}

/* ---- the index ---- */

static void index_allocate(struct saver *s)
{
	index_bytes = sizeof *known;
	for (size_t i = 0; i < s->count; i++)
		index_bytes += pieces_in(s->sources[i].image.size_bytes) * sizeof(struct piece);
	known = calloc(1, index_bytes);
	if (known == NULL)
		fail("out of memory");
	for (size_t i = 0, first = 0; i < s->count; i++) {
		s->sources[i].pieces = known->pieces + first;
		first += pieces_in(s->sources[i].image.size_bytes);
	}
}

static uint64_t index_checksum(const struct saver *s)
{
	const size_t skipped = sizeof known->checksum;
	uint64_t hash = XXH3_64bits_withSeed((const char *)known + skipped, index_bytes - skipped,
	                                     INDEX_VERSION);
	for (size_t i = 0; i < s->count; i++)
		hash =
		    XXH3_64bits_withSeed(&s->sources[i].image.size_bytes, sizeof(uint64_t), hash);
	return hash;
}

/* QEMU may write to the folder, so no length or offset comes from this file. */
static const char *index_load(const struct saver *s)
{
	char path[PATH_MAX];
	int fd = open(guest_file(series, path), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return "this is the first such backup after its start, migration or change of "
		       "disks";
	bool whole = read(fd, known, index_bytes) == (ssize_t)index_bytes;
	close(fd);
	known->backup_id[BACKUP_ID_SIZE - 1] = known->data_id[BACKUP_ID_SIZE - 1] = '\0';
	return whole && known->checksum == index_checksum(s) && backup_is_id(known->backup_id) &&
	               backup_is_id(known->data_id)
	           ? NULL
	           : "a disk was resized, or the index of the last backup is damaged";
}

/* After a failure here, the next run reads everything. */
void incremental_remember(const struct saver *s)
{
	char path[PATH_MAX];
	if (guest == NULL)
		return;
	known->bitmap = new_bitmap;
	say(known->backup_id, BACKUP_ID_SIZE, "%s", s->backup_id);
	say(known->data_id, BACKUP_ID_SIZE, "%s", backup_text(s->manifest, "data"));
	known->checksum = index_checksum(s);
	unlink(guest_file(series, path));
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return;
	if (write(fd, known, index_bytes) != (ssize_t)index_bytes)
		unlink(path);
	close(fd);
}

/* ---- a run ---- */

static bool parent_exists(void)
{
	json_t *found = restic_json(
	    WORDS("--no-lock", "snapshots", "--json", known->backup_id, known->data_id));
	bool both = json_array_size(found) == 2;
	json_decref(found);
	return both;
}

/*
 * A bitmap does not name what was cut off a disk that has its old size again. If any unchanged
 * piece has lost data that way, so has the last one with data.
 */
static bool end_is_unchanged(struct saver *s, const struct source *source)
{
	static uint8_t data[PIECE_BYTES];
	for (uint64_t n = pieces_in(source->image.size_bytes); n-- > 0;) {
		const struct piece *piece = &source->pieces[n];
		if (piece->run == known->run || piece->used_bytes == 0)
			continue;
		image_read(&source->image, n * PIECE_BYTES, piece_size(source, n), data);
		s->done_bytes += piece_size(source, n);
		return XXH128_isEqual(XXH3_128bits(data, piece_size(source, n)), piece->hash);
	}
	return true;
}

/* Returns NULL, or why everything must be read. */
static const char *find_changes(struct saver *s)
{
	char name[BITMAP_NAME_SIZE];
	const char *unusable = guest == NULL ? "no running QEMU has its disks" : index_load(s);
	if (unusable != NULL)
		return unusable;
	if (known->run++ >= RUNS_MAX)
		return "every 30th backup does that";
	for (size_t i = 0; i < s->count; i++) {
		if (!bitmap_read(guest, &s->sources[i], bitmap_name(known->bitmap, name),
		                 known->run))
			return "QEMU's record of the changes has a gap, as after a failed backup";
		if (!end_is_unchanged(s, &s->sources[i]))
			return "a disk was shrunk, or changed by another program";
	}
	return parent_exists() ? NULL : "the last backup was not found in the repository";
}

static void add_range(struct saver *s, const struct source *source, struct data_range range)
{
	for (uint64_t n = range.offset / PIECE_BYTES; n < pieces_in(range.offset + range.size);
	     n++) {
		struct piece *piece = &source->pieces[n];
		if (piece->run == known->run && !piece->present) {
			piece->present = true;
			s->total_bytes += piece_size(source, n);
		}
	}
}

/* The last piece is always present, so that the files alone give the size of the disk. */
static void renew_changed(struct saver *s, const struct source *source, bool all)
{
	for (uint64_t n = 0; n < pieces_in(source->image.size_bytes); n++) {
		if (all || source->pieces[n].run == known->run)
			source->pieces[n] = (struct piece){.run = known->run};
	}
	for (size_t i = 0; i < source->map.count; i++)
		add_range(s, source, source->map.ranges[i]);
	add_range(s, source, (struct data_range){source->image.size_bytes - 1, 1});
}

/* Returns the number of bytes in blocks that are not all zero. */
static uint64_t describe_disk(struct saver *s, size_t index)
{
	char checksum[CHECKSUM_SIZE];
	const struct source *source = &s->sources[index];
	XXH3_state_t *list = checksum_new();
	uint64_t used = 0;
	for (uint64_t n = 0; n < pieces_in(source->image.size_bytes); n++) {
		const struct piece *piece = &source->pieces[n];
		if (!piece->present)
			continue;
		if (!piece->hashed)
			fail("restic has not read a changed part of %s", source->target);
		checksum_add_piece(list, source->target, n, piece->hash);
		used += piece->used_bytes;
		s->given_bytes += piece_size(source, n);
	}
	checksum_text(list, checksum);
	XXH3_freeState(list);
	json_object_update_new(json_array_get(s->disks, index),
	                       json_pack("{s:I, s:I, s:s}", "size",
	                                 (json_int_t)source->image.size_bytes, "data",
	                                 (json_int_t)used, "xxh128", checksum));
	return used;
}

static void describe_run(struct saver *s, const char *why_all)
{
	char text[128], size[SIZE_SAID];
	uint64_t used = 0;
	for (size_t i = 0; i < s->count; i++)
		used += describe_disk(s, i);
	json_object_update_new(s->manifest,
	                       json_pack("{s:i, s:I, s:I}", "format", PIECES_FORMAT, "size",
	                                 (json_int_t)used, "read", (json_int_t)s->done_bytes));
	if (why_all != NULL)
		say(text, sizeof text, "everything was read, since %s", why_all);
	else
		say(text, sizeof text, "only the changes were read (%s)",
		    size_say(s->done_bytes, false, size));
	save_remark(s, text);
}

/* restic reads an unchanged piece only if its data is missing. Version 0.14 gives no reason. */
static void explain_failure(const struct saver *s)
{
	if (s->done_bytes > s->total_bytes && strstr(restic_errors(), "Fatal: ") == NULL)
		fail("'%s' lacks data of the previous backup, so the next run reads everything. "
		     "To check the repository: essaim backup check %s",
		     restic_repository(), restic_repository());
	restic_fail("write to");
}

void incremental_write(struct saver *s)
{
	char name[BITMAP_NAME_SIZE];
	index_allocate(s);
	const char *why_all = find_changes(s);
	if (why_all != NULL)
		known->run = 1;
	for (size_t i = 0; guest != NULL && i < s->count; i++)
		bitmap_remove_others(guest, &s->sources[i], series, bitmap_name(new_bitmap, name));
	save_write_without_disks(s);
	s->total_bytes = s->done_bytes;
	for (size_t i = 0; i < s->count; i++)
		renew_changed(s, &s->sources[i], why_all != NULL);
	int fuse =
	    snapshot_begin_mounted(why_all == NULL ? known->data_id : NULL,
	                           backup_text(s->request, "uuid"), catalog_data_tags(s->request));
	piece_files_serve(s, fuse, known->run);
	if (!restic_wait())
		explain_failure(s);
	describe_run(s, why_all);
	save_close(s);
}
