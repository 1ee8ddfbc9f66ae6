/*
 * pool.h: volumes of ZFS and Ceph. pool.c has the rules for both, and zvol.c and rbd.c run their
 * programs. No function returns on failure.
 *
 * Invariants
 *   1. A new volume is named after its operation's tag until it is complete, and carries that tag.
 *      A volume without the recorded tag is never changed.
 *   2. A snapshot is a volume of its own: a clone of a snapshot of the storage, which is destroyed
 *      with its last clone. So every volume can be deleted at any time, and nothing is rolled back.
 *   3. A volume is absent only if its pool answers and does not have it.
 *
 * `essaim-copy pool WORD PLACE ...` has the words probe, state, create, copy, place, withdraw,
 * drop, extend and rename of essaim-files (actions/programs.h). PLACE is "rbd:POOL" or
 * /dev/zvol/DATASET, and stdin has {"own": TAG, "recorded": TAG}. `probe` adds the line "health
 * WORD". Further words:
 *
 *     verify PLACE    tries the access on stdin (actions/storage/ceph.h), and checks its rights
 *     configure       stores {POOL: ACCESS, ...} from stdin, and defines libvirt's secrets.
 *                     It prints the UUIDs whose state this host has copied into a pool.
 *     backing ...     see zvol_backing.c
 */
#ifndef ESSAIM_HAND_POOL_H
#define ESSAIM_HAND_POOL_H

#include "node/hand/volume/volume.h"

#define POOL_NO_TAG "'%s' lacks essaim's tag, so it may belong to another user of the pool"
#define OTHER_SNAPSHOTS "'%s' has snapshots that essaim did not take: remove them first (%s)"

struct pool_volume {
	bool exists;
	uint64_t size_bytes;
	uint64_t id; /* It survives a rename. */
	char tag[VOLUME_TAG_MAX + 1];
};

struct pool_kind {
	/* Prints the lines of `probe`, and returns an enum file_exit. */
	int (*probe)(const char *place);
	struct space (*space)(const char *place);

	struct pool_volume (*look)(const char *source);
	/* NULL, or whether `remove` must be repeated although `look` finds nothing. */
	bool (*is_half_removed)(const char *source);
	uint64_t (*data_bytes)(const char *source);
	void (*require_unused)(const char *source);
	/* These two may be NULL. The second returns the bytes that the snapshot takes at once.
	 * `earlier` is what the operation's other snapshots in that pool will take. */
	void (*require_adoptable)(const char *source);
	uint64_t (*require_snapshot_space)(const char *source, uint64_t earlier);
	/* Fails if somebody else has taken a snapshot of it, or depends on one. */
	void (*require_own_snapshots)(const char *source);
	/* Returns once it can be opened. */
	void (*await)(const char *source);

	/* These two may round the size up. */
	void (*create)(const char *source, uint64_t size_bytes, const char *tag);
	void (*extend)(const char *source, uint64_t size_bytes);
	/* NULL removes the tag. */
	void (*set_tag)(const char *source, const char *tag);
	/* NULL, or it keeps the host from reading an adopted volume. This is not undone. */
	void (*hide_contents)(const char *source);
	void (*rename)(const char *source, const char *new_source);
	void (*remove)(const char *source);

	/* The snapshot is named after the tag. */
	void (*take_snapshot)(const char *source, const char *tag);
	void (*clone)(const char *source, const char *tag, const char *new_source);
	/* Its clones keep their data. It need not exist. */
	void (*drop_snapshot)(const char *source, const char *tag);
	/* NULL, or it copies the data of a clone that has too many ancestors. */
	void (*limit_depth)(const char *source);
};

extern const struct pool_kind zvol_kind, rbd_kind;

static inline const struct pool_kind *pool_kind_of(const char *source)
{
	return source_is_ceph(source) ? &rbd_kind : &zvol_kind;
}

/* ---- pool.c ---- */

/* Whether it has the form of an operation's tag, as the snapshots that essaim takes have. */
bool pool_is_tag(const char *name);
/* What precedes "/NAME". */
void pool_place_of(const char *source, char out[DISK_KEPT_PATH_SIZE]);
/* Fails unless it exists, and has that tag if `tag` is not empty. */
struct pool_volume pool_require(const char *source, const char *tag);
void pool_require_deletable(const char *source);
/* Such a volume has no tag any more, so ask only for a name that contains one. */
bool pool_is_half_removed(const char *source);
/* Checks a source, and sets its sizes. */
void pool_inspect(const struct disk_list *list, struct disk_copy *disk);

/* ---- pool_words.c, zvol_backing.c ---- */

int pool_main(char **words);
int zvol_backing_main(char **words);

/* ---- rbd.c, zfs_pool.c, zvol.c ---- */

/* Fails with the client's reason unless `error` is 0. */
void rbd_check(int error);
void rbd_verify(const char *place);
void zvol_require_working_pool(const char *place);
/* In the dataset of `source`. A zvol that was received under another name is somebody's copy. */
void zvol_print_tagged(const char *source, const char *tag);
void zvol_set_read_only(const char *source, bool read_only);
/* Overrides sync=disabled, with which a power cut makes DRBD forget which blocks differ. */
void zvol_honor_flushes(const char *source);
/* As `drop_snapshot`, for whichever zvol has it. */
void zvol_drop_snapshots(const char *place, const char *tag);

#endif
