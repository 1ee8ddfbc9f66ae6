/*
 * bad_sector.c: finds unreadable sectors on the last good copy, and keeps resyncs away from them.
 */
#include "node/hand/drbd/bad_sector.h"

#include <stdio.h>
#include <string.h>

#include "node/hand/drbd/fence.h"
#include "node/hand/drbd/metadata.h"

#define SCAN_CHUNK (4 << 20)
#define SCAN_TIME (10 * SECOND)

/* ---- finding them ---- */

static bool is_readable(const struct resource *resource, uint64_t offset)
{
	uint8_t block[BITMAP_BLOCK];
	return disk_read(resource->own->backing, offset, sizeof block, block);
}

static void probe(const struct resource *resource, uint64_t offset, struct bad_blocks *bad)
{
	size_t at = 0;
	while (at < bad->count && bad->offsets[at] < offset)
		at++;
	if (bad->count == BAD_BLOCKS_MAX || (at < bad->count && bad->offsets[at] == offset) ||
	    is_readable(resource, offset))
		return;
	memmove(bad->offsets + at + 1, bad->offsets + at, (bad->count++ - at) * sizeof offset);
	bad->offsets[at] = offset;
}

/* A full thin pool has none, because its blocks can be read. */
static struct bad_blocks find_bad_blocks(const struct resource *resource)
{
	struct io_errors errors = io_errors_read(resource);
	struct bad_blocks bad = {0};
	uint64_t size = backing_recorded_size(resource);
	for (const struct drbd_io_error *error = errors.latest;
	     error < errors.latest + IO_ERRORS_KEPT; error++) {
		for (uint64_t offset = error->offset / BITMAP_BLOCK * BITMAP_BLOCK;
		     offset < error->offset + error->size && offset < size; offset += BITMAP_BLOCK)
			probe(resource, offset, &bad);
	}
	/* The whole disk may have failed meanwhile. */
	backing_require_readable(resource);
	return bad;
}

/* ---- the interface ---- */

bool bad_sector_exists(const struct resource *resource)
{
	return find_bad_blocks(resource).count > 0;
}

void bad_sector_report(uint64_t offset)
{
	printf(DRBD_UNREADABLE_KEY "=%llu\n", (unsigned long long)offset / 512);
	fflush(stdout);
}

/* A copy with a bitmap generation has gone on alone, or is the source of an unfinished resync. */
static bool is_last_good_copy(const struct resource *resource, const struct drbd_local *local)
{
	return resource->row.kind == DRBD_PER_DISK && module_version() == 8 &&
	       resource->own->outdated == 0 && resource->peer->outdated != 0 &&
	       !local->peer_up_to_date && backing_ends_with_metadata(resource) &&
	       metadata_generation(resource).bitmap > 1;
}

/* The guest needs the connection, so only the resync stops. */
static void attach_for_peer(const struct resource *resource, const struct bad_blocks *bad,
                            const struct drbd_local *local)
{
	const char *name = resource->row.name;
	bool paused, reported = note_exists(name, NOTE_PAUSED);
	if (note_try_write(name, NOTE_PAUSED, bad->offsets[0]) && !reported)
		refuse("the other host must first learn of the bad sector");
	run_try(WORDS("drbdsetup", "pause-sync", resource->minor), &paused);
	hold_bad_read(resource, bad, local);
}

/* After both disks have failed under a guest, the first to return becomes the last good copy. */
static void pause_if_first_to_return(const struct resource *resource,
                                     const struct drbd_local *local)
{
	bool paused;
	if (resource->row.kind != DRBD_PER_DISK || module_version() != 8 ||
	    resource->own->outdated != 0 || !local->peer_diskless ||
	    !(local->primary || local->peer_primary))
		return;
	struct bad_blocks bad = find_bad_blocks(resource);
	if (bad.count == 0 || !note_try_write(resource->row.name, NOTE_PAUSED, bad.offsets[0]))
		return;
	bad_sector_report(bad.offsets[0]);
	run_try(WORDS("drbdsetup", "pause-sync", resource->minor), &paused);
}

bool bad_sector_attach(const struct resource *resource, struct drbd_local local, bool own_guest)
{
	const char *name = resource->row.name;
	if (!is_last_good_copy(resource, &local)) {
		pause_if_first_to_return(resource, &local);
		return false;
	}
	struct bad_blocks bad = find_bad_blocks(resource);
	if (bad.count == 0)
		return false;
	bad_sector_report(bad.offsets[0]);
	if (local.peer_primary && !(own_guest && local.primary)) {
		attach_for_peer(resource, &bad, &local);
		return true;
	}
	note_remove(name, NOTE_SCANNED);
	note_try_write(name, NOTE_UNREADABLE, bad.offsets[0]);
	if (local.connected && !local.peer_diskless) /* The other copy is known to be incomplete. */
		resource_forget_failure(resource);
	if (!local.standalone)
		run(WORDS("drbdadm", "disconnect", "--force", name));
	local = drbd_local_of(resource_report(name));
	if (!local.primary || !local.suspended) {
		resource_attach(resource, &local);
		return true;
	}
	resource_prepare_disk(resource, &local);
	record_outdated_peer(resource);
	fail_bad_requests(resource, &bad);
	return true;
}

static void require_readable(const struct resource *resource, enum note note, uint64_t offset)
{
	if (is_readable(resource, offset))
		return;
	note_try_write(resource->row.name, note, offset);
	bad_sector_report(offset);
	refuse(
	    "sector %llu of this copy cannot be read, so a resync would fail: essaim drbd show %s",
	    (unsigned long long)offset / 512, resource->row.name);
}

/* The resource is locked meanwhile, so a large volume takes several calls. */
static void scan(const struct resource *resource)
{
	static alignas(BITMAP_BLOCK) uint8_t chunk[SCAN_CHUNK];
	const char *name = resource->row.name;
	instant until = monotonic_now() + SCAN_TIME;
	uint64_t size = backing_recorded_size(resource);
	if (size == 0)
		refuse("cannot read DRBD's metadata on %s", resource->own->backing);
	for (uint64_t at = note_value(name, NOTE_SCANNED); at < size; at += sizeof chunk) {
		uint64_t length = size - at < sizeof chunk ? size - at : sizeof chunk;
		if (monotonic_now() > until) {
			note_write(name, NOTE_SCANNED, at);
			puts(DRBD_UNREADABLE_KEY "=none");
			refuse("searching for further bad sectors first, %u%% done",
			       (unsigned)(100 * at / size));
		}
		if (disk_read(resource->own->backing, at, length, chunk))
			continue;
		note_try_write(name, NOTE_SCANNED, at);
		for (uint64_t offset = at; offset < at + length; offset += BITMAP_BLOCK)
			require_readable(resource, NOTE_UNREADABLE, offset);
	}
}

static void end_pause(const struct resource *resource)
{
	bool was_paused;
	if (!note_exists(resource->row.name, NOTE_PAUSED))
		return;
	run_try(WORDS("drbdsetup", "resume-sync", resource->minor), &was_paused);
	note_remove(resource->row.name, NOTE_PAUSED);
}

void bad_sector_resume_resync(const struct resource *resource)
{
	const char *name = resource->row.name;
	if (note_exists(name, NOTE_PAUSED) && resource->own->outdated == 0)
		require_readable(resource, NOTE_PAUSED, note_value(name, NOTE_PAUSED));
	end_pause(resource);
}

void bad_sector_forget(const struct resource *resource)
{
	end_pause(resource);
	note_remove(resource->row.name, NOTE_UNREADABLE);
	note_remove(resource->row.name, NOTE_SCANNED);
}

/* The ledger's marks do not matter here, because DRBD chooses the source by generations. */
void bad_sector_refuse_resync(const struct resource *resource)
{
	if (!note_exists(resource->row.name, NOTE_UNREADABLE))
		return;
	require_readable(resource, NOTE_UNREADABLE,
	                 note_value(resource->row.name, NOTE_UNREADABLE));
	scan(resource);
	bad_sector_forget(resource);
}
