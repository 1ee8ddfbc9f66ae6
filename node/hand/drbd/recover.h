/*
 * recover.h: the words of essaim-drbd that repair a split brain.
 * actions/vm/replicas/verb_drbd_recover.c puts them in order, and recover_words.c lists them.
 *
 * Invariants
 *   1. `recover-discard` compares every changed part with its undo copy immediately before it lets
 *      DRBD overwrite the disk, unless the user has declined the copy.
 *   2. A word that removes undo copies or reopens the device without its peer first proves that
 *      the disk still holds its own version.
 *   3. Backing disks are only read. A merge writes through the DRBD device.
 */
#ifndef ESSAIM_RECOVER_H
#define ESSAIM_RECOVER_H

#include <jansson.h>

#include "node/hand/drbd/disk_layout.h"
#include "node/hand/drbd/drbd_helper.h"

extern const struct helper_word recover_words[];

#define WORD(name) int name(const struct resource *resource, char **arguments)

/* ---- block_io.c: direct I/O, since the page cache of a backing disk misses DRBD's writes ---- */

struct block_device {
	int fd;
	const char *path;
	uint64_t size;
};

struct block_device block_open(const char *path, bool writable);
/* Flushes it first. */
void block_close(const struct block_device *device);
/* The `read` of a disk_source whose context is a block_device. */
bool block_read(void *device, uint64_t offset, size_t size, void *out);

enum transfer_mode { TRANSFER_SAVE, TRANSFER_COMPARE, TRANSFER_WRITE_BACK };

struct part_transfer {
	enum transfer_mode mode;
	struct block_device disk;
	uint64_t done, total; /* for progress */
};

/* Writes only the chunks that differ. Returns whether the part and its copy were equal before. */
bool transfer_part(struct part_transfer *transfer, const struct disk_layout *layout, uint32_t part,
                   const char *copy_path);

/* ---- recover_inspect.c ---- */

struct drbd_generation generation_now(const struct resource *resource);
/* From the configuration files: "" if it has no value, NULL if it is not set. */
const char *configured_net_option(const char *name, const char *option);
/* An estimate while the device is in use. Valid until the next scan. */
const struct disk_layout *scan_now(const struct resource *resource);
/* Of a disconnected Secondary: no part that it calls unchanged has changed. */
const struct disk_layout *scan_quiesced(const struct resource *resource, bool use_bitmap);
WORD(word_inspect);
WORD(word_inspect_quiesced);

/* ---- recover_record.c: what this host must remember until the recovery ends ---- */

/* The host may have been rebooted since the previous word. */
void ensure_up(const struct resource *resource);
/* Loads the record of the row's recovery, or begins it. */
json_t *record_begin(const struct resource *resource);
json_t *record_load(const struct resource *resource);
void record_save(const struct resource *resource, const json_t *record);
/* Whether the disk still holds the version that it had when the record was begun. */
bool holds_own_version(const struct resource *resource, const json_t *record);
/* Loads the record, and fails unless that is so and the resource is not connected. */
json_t *record_load_unharmed(const struct resource *resource);

/* ---- recover_link.c ---- */

/* Connects if need be, and reports progress. Fails after `patience` without a connection. */
struct resource_state wait_until_synchronized(const struct resource *resource, duration patience);
WORD(word_isolate);
WORD(word_offer);
WORD(word_discard);
WORD(word_disarm);
WORD(word_reconnect);
WORD(word_synchronize);
WORD(word_compare_replicas);

/* ---- recover_users.c ---- */

WORD(word_stop_machines);
WORD(word_start_machines);
WORD(word_release);
WORD(word_reopen);
WORD(word_restore);

/* ---- recover_copies.c ---- */

/* Fails unless every changed part is equal to its copy. */
void check_copies(const struct resource *resource, json_t *record);
WORD(word_check_room);
WORD(word_allocate);
WORD(word_save);
WORD(word_seal);
WORD(word_drop);
WORD(word_write_back);
WORD(word_publish_copies);
WORD(word_remove_copies);

#endif
