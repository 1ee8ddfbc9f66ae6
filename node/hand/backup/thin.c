#include "node/hand/backup/thin.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "node/hand/backup/backup.h"
#include "proto/text/value.h"

#define MARK "metadata"
#define SECTOR_BYTES 512
#define SECTORS_MAX ((uint64_t)1 << 52)
#define FIELDS_MAX 24
#define QUIET_PATIENCE_MS 2000
#define TURN_PATIENCE_MS 300000
#define POLL_US 200

/* Positions in a line of dmsetup, and in the files `stat` and `inflight` of a block device. */
enum { LINE_SECTORS = 1, LINE_TARGET = 2 };
enum { THIN_POOL = 3, THIN_ID = 4, THIN_FIELDS = 5, THIN_HIGHEST = 4 };
enum { POOL_METADATA = 3, POOL_CHUNK = 5, POOL_DATA_USE = 5, POOL_HELD_ROOT = 6 };
enum { STAT_READS = 0, STAT_DISCARDS = 11, INFLIGHT_WRITES = 1 };

struct fields {
	char text[1024];
	const char *at[FIELDS_MAX];
	size_t count;
};

static atomic_int own_mark = -1;

/* ---- the kernel's reports ---- */

static void split(struct fields *f)
{
	char *rest = NULL;
	f->count = 0;
	for (char *word = strtok_r(f->text, " \n", &rest); word != NULL && f->count < FIELDS_MAX;
	     word = strtok_r(NULL, " \n", &rest))
		f->at[f->count++] = word;
}

static bool number_at(const struct fields *f, size_t index, uint64_t *out)
{
	return index < f->count && decimal_parse(f->at[index], SECTORS_MAX, out);
}

/* Such as 253:4 or 10/200. */
static bool pair_at(const struct fields *f, size_t index, uint64_t out[2])
{
	const char *text = index < f->count ? f->at[index] : "";
	return decimal_scan(&text, &out[0]) && *text != '\0' &&
	       decimal_parse(text + 1, SECTORS_MAX, &out[1]);
}

static bool device_at(const struct fields *f, size_t index, dev_t *out)
{
	uint64_t numbers[2] = {0};
	bool good = pair_at(f, index, numbers);
	*out = makedev((unsigned)numbers[0], (unsigned)numbers[1]);
	return good;
}

static bool read_attribute(dev_t device, const char *name, struct fields *out)
{
	char path[96];
	say(path, sizeof path, "/sys/dev/block/%u:%u/%s", major(device), minor(device), name);
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	out->text[0] = '\0';
	if (fd >= 0)
		child_output(fd, out->text, sizeof out->text);
	split(out);
	return out->count > 0;
}

static bool read_counter(dev_t device, const char *name, size_t index, uint64_t *out)
{
	struct fields f;
	return read_attribute(device, name, &f) && number_at(&f, index, out);
}

static bool read_name(dev_t device, char out[DEVICE_NAME_SIZE])
{
	struct fields f;
	bool good = read_attribute(device, "dm/name", &f) && f.count == 1;
	say(out, DEVICE_NAME_SIZE, "%s", good ? f.at[0] : "");
	return good;
}

/* `word` is "table" or "status". False unless the device begins with that kind of target. */
static bool ask(const char *word, const char *name, const char *target, struct fields *out)
{
	bool good =
	    child_run(WORDS("dmsetup", word, "--noflush", name), out->text, sizeof out->text);
	split(out);
	return good && out->count > LINE_TARGET && strcmp(out->at[LINE_TARGET], target) == 0;
}

/* A further field would name an external origin, which supplies the unallocated parts. */
bool thin_find(const char *path, struct thin_volume *out)
{
	struct thin_volume v = {.path = path};
	struct fields table;
	struct stat file;
	dev_t pool;
	*out = (struct thin_volume){0};
	if (stat(path, &file) < 0 || !S_ISBLK(file.st_mode) || !read_name(file.st_rdev, v.name) ||
	    !ask("table", v.name, "thin", &table) || table.count != THIN_FIELDS ||
	    !number_at(&table, LINE_SECTORS, &v.size_bytes) || !number_at(&table, THIN_ID, &v.id) ||
	    !device_at(&table, THIN_POOL, &pool) || !read_name(pool, v.pool) ||
	    !ask("table", v.pool, "thin-pool", &table) ||
	    !device_at(&table, POOL_METADATA, &v.metadata) ||
	    !number_at(&table, POOL_CHUNK, &v.chunk_bytes) || v.size_bytes == 0 ||
	    v.chunk_bytes == 0)
		return false;
	v.device = file.st_rdev;
	v.size_bytes *= SECTOR_BYTES;
	v.chunk_bytes *= SECTOR_BYTES;
	*out = v;
	return true;
}

bool thin_extent(const struct thin_volume *volume, uint64_t *out_bytes)
{
	struct fields status;
	uint64_t highest = 0;
	if (!ask("status", volume->name, "thin", &status) || status.count != THIN_FIELDS)
		return false;
	bool empty = strcmp(status.at[THIN_HIGHEST], "-") == 0;
	if (!empty && !number_at(&status, THIN_HIGHEST, &highest))
		return false;
	*out_bytes = empty ? 0 : (highest + 1) * SECTOR_BYTES;
	return true;
}

bool thin_pool_is_short(const struct thin_volume *volume)
{
	struct fields status;
	uint64_t use[2];
	return ask("status", volume->pool, "thin-pool", &status) &&
	       pair_at(&status, POOL_DATA_USE, use) &&
	       (use[1] - use[0]) * volume->chunk_bytes <
	           disks_headroom(use[1] * volume->chunk_bytes);
}

/* ---- a volume in use ---- */

/* An administrator can switch the counters off, so a read must show that they work. */
void thin_expect_changes(struct thin_volume *volume)
{
	static alignas(IMAGE_BLOCK) uint8_t block[IMAGE_BLOCK];
	uint64_t before = 0, after = 0;
	int fd = open(volume->path, O_RDONLY | O_DIRECT | O_CLOEXEC);
	volume->changes = true;
	volume->counts_discards =
	    fd >= 0 && read_counter(volume->device, "stat", STAT_READS, &before) &&
	    pread(fd, block, sizeof block, 0) == sizeof block &&
	    read_counter(volume->device, "stat", STAT_READS, &after) && after > before &&
	    read_counter(volume->device, "stat", STAT_DISCARDS, &volume->discards);
	if (fd >= 0)
		close(fd);
}

/* A write in the host's cache has no chunk yet. */
static bool flush(const struct thin_volume *volume)
{
	int fd = open(volume->path, O_RDONLY | O_CLOEXEC);
	bool flushed = fd >= 0 && fsync(fd) == 0;
	if (fd >= 0)
		close(fd);
	return flushed;
}

/*
 * A chunk that was discarded after the instant is missing from the map, though QEMU still serves
 * its data. A discard is counted when it ends, and is among the writes in flight until then.
 */
static const char *check_discards(const struct thin_volume *volume)
{
	uint64_t count = 0;
	int64_t until = clock_ms(CLOCK_MONOTONIC) + QUIET_PATIENCE_MS;
	if (!volume->counts_discards)
		return "the kernel keeps no statistics of it";
	for (int quiet = 0; quiet < 2; usleep(POLL_US)) { /* One reading is not atomic. */
		if (!read_counter(volume->device, "inflight", INFLIGHT_WRITES, &count) ||
		    clock_ms(CLOCK_MONOTONIC) > until)
			return "the guest wrote to it without a pause";
		quiet = count == 0 ? quiet + 1 : 0;
	}
	return read_counter(volume->device, "stat", STAT_DISCARDS, &count) &&
	               count == volume->discards
	           ? NULL
	           : "the guest discarded blocks just then";
}

/* ---- the metadata snapshot ---- */

/* 1: the pool has one. 0: it has none. -1: the pool is inactive or has failed. */
static int has_snapshot(const char *pool)
{
	struct fields status;
	if (!ask("status", pool, "thin-pool", &status) || status.count <= POOL_HELD_ROOT)
		return -1;
	return strcmp(status.at[POOL_HELD_ROOT], "-") != 0;
}

static bool send_message(const char *pool, const char *message)
{
	char ignored[1];
	return child_run(WORDS("dmsetup", "message", pool, "0", message), ignored, sizeof ignored);
}

static const char *release(const char *pool, const char *text)
{
	static char left[2 * DEVICE_NAME_SIZE];
	int held = has_snapshot(pool);
	if (held == 0 || (held == 1 && send_message(pool, "release_metadata_snap")))
		return NULL;
	say(left, sizeof left, "the metadata snapshot of the thin pool %s is not released yet",
	    pool);
	return left;
}

const char *thin_release(void)
{
	int fd = atomic_exchange(&own_mark, -1);
	if (fd >= 0) {
		flock(fd, LOCK_UN); /* A child that is being started still has the descriptor. */
		close(fd);
	}
	return marks_undo("*", MARK, release);
}

/* A backup to another repository may be reading the same pool. */
static bool take_turn(const char *pool)
{
	for (int64_t until = clock_ms(CLOCK_MONOTONIC) + TURN_PATIENCE_MS;; sleep(1)) {
		thin_release();
		int mark = mark_create(pool, MARK);
		if (mark >= 0 || errno != EEXIST || clock_ms(CLOCK_MONOTONIC) > until) {
			own_mark = mark;
			return mark >= 0;
		}
	}
}

static const char *reserve(const char *pool)
{
	static const char taken[] = "another program has its pool's metadata snapshot";
	if (!take_turn(pool))
		return "its pool's file in " BACKUP_MARKS " cannot be created";
	if (has_snapshot(pool) != 0)
		return taken;
	if (!mark_arm(own_mark, "reserved"))
		return BACKUP_MARKS " cannot be written";
	if (send_message(pool, "reserve_metadata_snap"))
		return NULL;
	mark_remove(pool, MARK);
	return taken;
}

static const char *read_dump(const struct thin_volume *volume, struct allocation *out)
{
	static char reason[200];
	static uint8_t piece[65536];
	char id[24], metadata[32], said[160];
	struct thin_dump dump;
	int ends[2];
	if (pipe2(ends, O_CLOEXEC) < 0)
		return "no descriptor was left";
	int errors = memory_file();
	say(id, sizeof id, "%llu", (unsigned long long)volume->id);
	say(metadata, sizeof metadata, "/dev/dm-%u", minor(volume->metadata));
	pid_t tool = child_start(WORDS("thin_dump", "--metadata-snap", "--dev-id", id, metadata),
	                         CHILD_FILES(-1, ends[1], errors));
	close(ends[1]);
	thin_dump_begin(&dump, volume->id, volume->size_bytes, volume->chunk_bytes);
	for (ssize_t size; (size = read(ends[0], piece, sizeof piece)) > 0; progress(0, 0))
		thin_dump_feed(&dump, (struct bytes){piece, (size_t)size});
	close(ends[0]);
	bool whole = thin_dump_end(&dump, out), succeeded = child_wait(tool) == 0;
	child_output(errors, said, sizeof said);
	say(reason, sizeof reason, "thin_dump gave no complete map%s%s",
	    said[0] != '\0' ? ": " : "", said);
	return whole && succeeded ? NULL : reason;
}

const char *thin_allocation(const struct thin_volume *volume, struct allocation *out)
{
	if (major(volume->metadata) != major(volume->device))
		return "its pool's metadata is not a logical volume";
	const char *unknown = flush(volume) ? reserve(volume->pool) : "it cannot be flushed";
	if (unknown == NULL && volume->changes)
		unknown = check_discards(volume);
	if (unknown == NULL)
		unknown = read_dump(volume, out);
	thin_release();
	return unknown;
}
