/*
 * incremental.h: backups of PIECES_FORMAT, which read only what QEMU's dirty bitmap names.
 *
 * FUSE shows restic each disk as files of PIECE_BYTES. restic takes a file from the parent snapshot
 * if its size and mtime are the same, and the mtime is the number of the run that last changed it.
 *
 * Invariants
 *   1. A bitmap has a random name, and exists only in one QEMU process. It records from before the
 *      instant of its backup until after the instant of the next one.
 *   2. The index names a bitmap only after that bitmap's backup is complete.
 *   3. Each checksum comes from the disk, and never from the repository.
 */
#ifndef ESSAIM_BACKUP_INCREMENTAL_H
#define ESSAIM_BACKUP_INCREMENTAL_H

#include "node/hand/backup/guest.h"

#define BITMAP_NAME_SIZE 48

struct piece {
	XXH128_hash_t hash;
	uint32_t used_bytes;
	uint8_t run;     /* that last changed it; a full read is run 1 */
	uint8_t present; /* 0: it is a hole, and has no file */
	uint8_t hashed;
};

static inline uint64_t pieces_in(uint64_t size_bytes)
{
	return (size_bytes + PIECE_BYTES - 1) / PIECE_BYTES;
}

static inline uint64_t piece_size(const struct source *source, uint64_t number)
{
	return smaller(PIECE_BYTES, source->image.size_bytes - number * PIECE_BYTES);
}

/* ---- incremental.c ---- */

/* For a running guest, before guest_begin. */
void incremental_track(const struct saver *s, virDomainPtr domain);
/* Instead of save_write. */
void incremental_write(struct saver *s);
/* After save_commit. */
void incremental_remember(const struct saver *s);

/* ---- bitmap.c ---- */

void bitmap_add(virDomainPtr domain, const struct source *source, const char *name);
/* Stops the bitmap, and sets `run` in the pieces that it names. False: changes may be missing. */
bool bitmap_read(virDomainPtr domain, const struct source *source, const char *name, uint8_t run);
void bitmap_remove_others(virDomainPtr domain, const struct source *source, const char *prefix,
                          const char *kept);

/* ---- piece_files.c ---- */

/* Serves the pieces and the tar until restic has ended, and hashes what it reads. Takes `fuse`. */
void piece_files_serve(struct saver *s, int fuse, uint8_t run);

#endif
