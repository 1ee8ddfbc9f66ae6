/*
 * bitmap_end.c: keeps the marks that the kernel would drop from the last word of the bitmap.
 *
 * A resource that is down is attached one block shorter, so that the kernel keeps 63 of those
 * marks. It then grows back, which marks the last block. No data is read or written. The size of a
 * resource that is up must not change, so its disk gets a full resync instead.
 */
#include "actions/drbd/drbd_fence.h"
#include "node/hand/drbd/copies.h"
#include "node/hand/drbd/metadata.h"

static uint64_t without_last_block(uint64_t size)
{
	return (size - 1) / BITMAP_BLOCK * BITMAP_BLOCK;
}

uint64_t end_offset(uint64_t size)
{
	return size == 0 ? 0 : (size - 1) / BITMAP_END * BITMAP_END;
}

/* An earlier attachment may have been interrupted. */
static bool restore_recorded_size(const struct resource *resource, struct metadata *metadata)
{
	uint64_t size = note_value(resource->row.name, NOTE_SIZE);
	if (size != 0 && metadata->size == without_last_block(size) &&
	    !metadata_set_size(metadata, size))
		return false;
	note_remove(resource->row.name, NOTE_SIZE);
	return true;
}

enum end_state end_protect(const struct resource *resource, bool unused)
{
	const char *name = resource->row.name;
	struct metadata metadata;
	uint64_t last_word;
	bool applied;
	if (module_version() != 8)
		return END_SAFE;
	/* After a crash, this marks the extents that were in use. */
	run_try(WORDS("drbdadm", "apply-al", name), &applied);
	if (!applied || !metadata_find(resource, &metadata) ||
	    !restore_recorded_size(resource, &metadata))
		return END_UNKNOWN;
	uint64_t bits = (metadata.size + BITMAP_BLOCK - 1) / BITMAP_BLOCK;
	if (bits == 0 || bits % 64 != 0)
		return END_SAFE;
	if (!disk_read(metadata.path, metadata.bitmap + bits / 8 - sizeof last_word,
	               sizeof last_word, &last_word))
		return END_UNKNOWN;
	if (last_word == 0)
		return END_SAFE;
	if (!unused || !note_try_write(name, NOTE_SIZE, metadata.size))
		return metadata_request_full_resync(&metadata) ? END_SAFE : END_UNKNOWN;
	return metadata_set_size(&metadata, without_last_block(metadata.size)) ? END_SHORTENED
	                                                                       : END_UNKNOWN;
}

void end_restore_size(const struct resource *resource)
{
	const char *name = resource->row.name;
	uint64_t size = note_value(name, NOTE_SIZE);
	if (size == 0)
		return;
	struct drbd_local local = drbd_local_of(resource_report(name));
	if (!local.up || local.diskless)
		return;
	if (device_bytes(resource->row.minor) == without_last_block(size))
		resize_alone(resource, size);
	/* If the disk has just failed, the kernel has the new size and the metadata does not. */
	struct metadata metadata;
	if (metadata_find(resource, &metadata) && metadata.size != without_last_block(size))
		note_remove(name, NOTE_SIZE);
}
