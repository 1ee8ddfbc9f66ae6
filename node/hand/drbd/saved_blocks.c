/*
 * saved_blocks.c: each host's version of the blocks that differ, so that a repair can be undone.
 *
 * The folder DRBD_SAVED_FOLDER/RESOURCE-opCREATION has these files:
 *
 *     end               the end of the device as this release first found it (metadata.h)
 *     OPERATION.blocks  the blocks that this operation found marked, 4 KiB each
 *     OPERATION.offsets a line for each: its offset in bytes, after a '-' if a guest was writing it
 *
 * Invariants
 *   1. A file has its name only when it is complete, and the offsets come last.
 *   2. Only `drbd undo --discard` and the removal of the volume delete them.
 *   3. A block is written back only if it still has the other host's saved version.
 */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "node/hand/drbd/copies.h"
#include "node/hand/drbd/fence.h"
#include "node/hand/drbd/metadata.h"
#include "node/hand/drbd/recover.h"
#include "proto/text/value.h"

#define BLOCKS_MAX (DRBD_SAVED_MAX / BITMAP_BLOCK)
#define BITMAP_PATIENCE (15 * SECOND) /* DRBD writes its bitmap just after a verification. */
#define OFFSETS_SHOWN 3

/* One process handles one set. */
static struct {
	size_t count;
	uint64_t offsets[BLOCKS_MAX]; /* ascending */
	bool changed[BLOCKS_MAX];
} set;

static alignas(BITMAP_BLOCK) uint8_t buffer[BITMAP_END];

/* ---- the files ---- */

/* Valid until the next call. */
static const char *path_of(const struct resource *resource, const char *name, const char *suffix)
{
	static char path[PATH_MAX];
	say(path, sizeof path, DRBD_SAVED_FOLDER "/%s-op%llu/%s%s", resource->row.name,
	    (unsigned long long)resource->row.operation, name, suffix);
	return path;
}

static FILE *draft_begin(const struct resource *resource, const char *name)
{
	mkdir(DRBD_SAVED_FOLDER, 0700);
	mkdir(path_of(resource, "", ""), 0700);
	return fopen(path_of(resource, name, ".new"), "we");
}

static bool draft_finish(const struct resource *resource, FILE *out, const char *name,
                         const char *suffix)
{
	char draft[PATH_MAX];
	say(draft, sizeof draft, "%s", path_of(resource, name, ".new"));
	if (out == NULL)
		return false;
	bool written = fflush(out) == 0 && !ferror(out) && fsync(fileno(out)) == 0;
	if (fclose(out) == 0 && written && rename(draft, path_of(resource, name, suffix)) == 0)
		return folder_sync(path_of(resource, "", "")) && folder_sync(DRBD_SAVED_FOLDER) &&
		       folder_sync(STATE_FOLDER);
	unlink(draft);
	return false;
}

static void write_offsets(const struct resource *resource, const char *operation)
{
	FILE *out = draft_begin(resource, operation);
	for (size_t i = 0; out != NULL && i < set.count; i++)
		fprintf(out, "%s%llu\n", set.changed[i] ? "-" : "",
		        (unsigned long long)set.offsets[i]);
	if (!draft_finish(resource, out, operation, ".offsets"))
		fail("cannot write to " DRBD_SAVED_FOLDER ": %s", strerror(errno));
}

/* Fills `set`, and returns the file of blocks. */
static FILE *load(const struct resource *resource, const char *operation)
{
	char line[32];
	FILE *blocks = fopen(path_of(resource, operation, ".blocks"), "re");
	FILE *in = fopen(path_of(resource, operation, ".offsets"), "re");
	if (blocks == NULL || in == NULL)
		refuse("cannot read the saved blocks %s: %s", path_of(resource, operation, ".*"),
		       strerror(errno));
	for (set.count = 0; set.count < BLOCKS_MAX && fgets(line, sizeof line, in) != NULL;
	     set.count++) {
		line[strcspn(line, "\n")] = '\0';
		set.changed[set.count] = line[0] == '-';
		set.offsets[set.count] = number_argument(line + (line[0] == '-'));
	}
	fclose(in);
	return blocks;
}

static struct metadata require_metadata(const struct resource *resource)
{
	struct metadata metadata;
	if (!metadata_find(resource, &metadata))
		refuse("cannot read DRBD's metadata: essaim drbd show %s", resource->row.name);
	return metadata;
}

/* The last block can be shorter. */
static size_t length_at(const struct metadata *metadata, uint64_t offset)
{
	if (offset >= metadata->size)
		refuse("a saved block lies beyond the end of the volume");
	return metadata->size - offset < BITMAP_BLOCK ? metadata->size - offset : BITMAP_BLOCK;
}

static void read_block(const struct metadata *metadata, uint64_t offset, uint8_t *out)
{
	memset(out, 0, BITMAP_BLOCK);
	if (!disk_read(metadata->disk, offset, length_at(metadata, offset), out))
		refuse("cannot read sector %llu of %s: %s", (unsigned long long)offset / 512,
		       metadata->disk, strerror(errno));
}

/* Reads the next saved block into `buffer`, and tells whether the disk has the same. */
static bool next_is_present(FILE *blocks, const struct metadata *metadata, uint64_t offset)
{
	uint8_t present[BITMAP_BLOCK];
	if (fread(buffer, BITMAP_BLOCK, 1, blocks) != 1)
		fail("the saved blocks in " DRBD_SAVED_FOLDER " are incomplete");
	read_block(metadata, offset, present);
	return memcmp(buffer, present, BITMAP_BLOCK) == 0;
}

static void load_and_compare(const struct resource *resource, const char *operation)
{
	struct metadata metadata = require_metadata(resource);
	FILE *blocks = load(resource, operation);
	for (size_t i = 0; i < set.count; i++)
		set.changed[i] |= !next_is_present(blocks, &metadata, set.offsets[i]);
	fclose(blocks);
}

bool saved_keep_end(const struct resource *resource)
{
	struct metadata metadata;
	if (resource->row.ends_compared || access(path_of(resource, "end", ""), F_OK) == 0)
		return true;
	if (!metadata_find(resource, &metadata) || metadata.size == 0)
		return false;
	size_t size = metadata.size - end_offset(metadata.size);
	if (!disk_read(metadata.disk, end_offset(metadata.size), size, buffer))
		return false;
	FILE *out = draft_begin(resource, "end");
	if (out != NULL)
		fwrite(buffer, 1, size, out);
	return draft_finish(resource, out, "end", "");
}

void saved_remove(const struct resource *resource)
{
	glob_t files;
	if (glob(path_of(resource, "*", ""), GLOB_NOSORT, NULL, &files) == 0) {
		for (size_t i = 0; i < files.gl_pathc; i++)
			unlink(files.gl_pathv[i]);
		globfree(&files);
	}
	if (rmdir(path_of(resource, "", "")) != 0 && errno != ENOENT)
		fail("cannot remove %s: %s", path_of(resource, "", ""), strerror(errno));
}

/* ---- saving ---- */

/* Fills `set`, and returns the number of all marks. */
static uint64_t read_marks(const struct metadata *metadata)
{
	uint64_t bits = (metadata->size + BITMAP_BLOCK - 1) / BITMAP_BLOCK, marks = 0;
	set.count = 0;
	for (uint64_t first = 0; first < bits; first += 8 * sizeof buffer) {
		uint64_t count =
		    bits - first < 8 * sizeof buffer ? bits - first : 8 * sizeof buffer;
		if (!disk_read(metadata->path, metadata->bitmap + first / 8, (count + 7) / 8,
		               buffer))
			refuse("cannot read DRBD's bitmap on %s: %s", metadata->path,
			       strerror(errno));
		for (uint64_t bit = 0; bit < count; bit += buffer[bit / 8] == 0 ? 8 : 1) {
			if (buffer[bit / 8] >> bit % 8 & 1 && ++marks <= BLOCKS_MAX)
				set.offsets[set.count++] = (first + bit) * BITMAP_BLOCK;
		}
	}
	return marks;
}

/* The daemon's own store is usually on the same file system. */
static void require_room(uint64_t bytes)
{
	struct statvfs space;
	if (bytes > DRBD_SAVED_MAX)
		refuse("more than %u MiB differ", DRBD_SAVED_MAX >> 20);
	if (statvfs(STATE_FOLDER, &space) != 0 ||
	    space.f_bavail < bytes / space.f_frsize + space.f_blocks / 20)
		refuse("too little space is free in " STATE_FOLDER);
}

static void save_marked(const struct resource *resource, const char *operation)
{
	struct metadata metadata = require_metadata(resource);
	instant until = monotonic_now() + BITMAP_PATIENCE;
	uint64_t marked = require_current(resource).out_of_sync;
	require_room(marked);
	/* The disk can have further marks at the end, which an earlier release's attachment
	 * dropped. */
	while (read_marks(&metadata) * BITMAP_BLOCK < marked) {
		if (monotonic_now() > until)
			refuse("DRBD has not written its bitmap");
		sleep_ms(200);
	}
	FILE *out = draft_begin(resource, operation);
	for (size_t i = 0; out != NULL && i < set.count; i++) {
		read_block(&metadata, set.offsets[i], buffer);
		fwrite(buffer, BITMAP_BLOCK, 1, out);
	}
	if (!draft_finish(resource, out, operation, ".blocks"))
		fail("cannot write to " DRBD_SAVED_FOLDER ": %s", strerror(errno));
}

/* A second call, after the other host has saved its version, finds the blocks written meanwhile. */
static int save_blocks(const struct resource *resource, char **arguments)
{
	number_argument(arguments[0]);
	if (access(path_of(resource, arguments[0], ".offsets"), F_OK) == 0)
		load_and_compare(resource, arguments[0]);
	else
		save_marked(resource, arguments[0]);
	write_offsets(resource, arguments[0]);
	fputs("offsets=", stdout);
	for (size_t i = 0; i < set.count && i < OFFSETS_SHOWN; i++)
		printf("%s%llu", i == 0 ? "" : ", ", (unsigned long long)set.offsets[i]);
	puts(set.count > OFFSETS_SHOWN ? ", ..." : "");
	return DRBD_EXIT_DONE;
}

/* ---- undoing ---- */

static int list_unchanged(const struct resource *resource, char **arguments)
{
	size_t next = 0;
	number_argument(arguments[0]);
	require_current(resource);
	load_and_compare(resource, arguments[0]);
	fputs("ranges=", stdout);
	for (int length = 0; next < set.count && length < DRBD_RANGES_MAX - 48;) {
		size_t first = next++;
		if (set.changed[first])
			continue;
		while (next < set.count && !set.changed[next] &&
		       set.offsets[next] == set.offsets[next - 1] + BITMAP_BLOCK)
			next++;
		length +=
		    printf("%llu+%zu,", (unsigned long long)(set.offsets[first] / BITMAP_BLOCK),
		           next - first);
	}
	printf("\nmore=%s\n", next < set.count ? "yes" : "no");
	return DRBD_EXIT_DONE;
}

static bool is_listed(const char *ranges, uint64_t block)
{
	uint64_t first, count;
	while (decimal_scan(&ranges, &first) && *ranges++ == '+' && decimal_scan(&ranges, &count) &&
	       *ranges++ == ',') {
		if (block >= first && block - first < count)
			return true;
	}
	return false;
}

/* The lock keeps a machine from starting on this host, and the role keeps it from the other. */
static int restore_blocks(const struct resource *resource, char **arguments)
{
	uint64_t restored = 0, skipped = 0;
	number_argument(arguments[0]);
	resource_lock(resource);
	require_unused(resource);
	require_current(resource);
	struct metadata metadata = require_metadata(resource);
	FILE *blocks = load(resource, arguments[0]);
	run(WORDS("drbdadm", "primary", resource->row.name));
	struct block_device device = block_open(resource->device, true);
	for (size_t i = 0; i < set.count; i++) {
		uint64_t offset = set.offsets[i];
		size_t size = length_at(&metadata, offset);
		bool present = next_is_present(blocks, &metadata, offset);
		if (set.changed[i] || !is_listed(arguments[1], offset / BITMAP_BLOCK)) {
			skipped += present ? 0 : size;
			continue;
		}
		if (pwrite(device.fd, buffer, size, (off_t)offset) != (ssize_t)size)
			fail("cannot write %s: %s", resource->device, strerror(errno));
		restored += size;
	}
	block_close(&device);
	fclose(blocks);
	restore_role(resource, "Secondary");
	printf("restored=%llu\nskipped=%llu\n", (unsigned long long)restored,
	       (unsigned long long)skipped);
	return DRBD_EXIT_DONE;
}

/* The first argument is the number of the operation that saves or has saved the blocks. */
const struct helper_word saved_words[] = {
    {.name = "save-blocks", .run = save_blocks, .arguments_min = 1, .arguments_max = 1},
    /* Answers ranges=FIRST+COUNT,... in blocks, and more=yes if they did not all fit. */
    {.name = "list-unchanged", .run = list_unchanged, .arguments_min = 1, .arguments_max = 1},
    /* The second argument has those ranges, from the other host. */
    {.name = "restore-blocks", .run = restore_blocks, .arguments_min = 2, .arguments_max = 2},
    {0},
};
