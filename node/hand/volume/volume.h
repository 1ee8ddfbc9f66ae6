/*
 * volume.h: the host's side of the storage drivers. Each enum disk_kind has one file in this
 * folder.
 *
 *     create --> find --> (the copy) --> publish --> release
 *        \------------ discard undoes these ---/
 *
 * Every function can be interrupted and repeated, and does not return on failure.
 */
#ifndef ESSAIM_HAND_VOLUME_H
#define ESSAIM_HAND_VOLUME_H

#include <sys/types.h>

#include "node/hand/copy/copy.h"

/* A new disk of an operation. Its tag proves whose it is. */
struct new_disk {
	const struct disk_list *list;
	const struct disk_copy *disk;
	const struct disk_end *end;
	char tag[VOLUME_TAG_MAX + 1];
	char folder[DISK_KEPT_PATH_SIZE];
};

/* What `prepare_sharing` has opened or started. */
struct sharing {
	int in, out;
	pid_t child;
};

struct volume_driver {
	void (*create)(const struct new_disk *target);
	/*
	 * These two replace `create` and the copy if the target shares its source's blocks. A guest
	 * may be paused during the second, so the first does all that can be done ahead.
	 */
	struct sharing (*prepare_sharing)(const struct new_disk *target);
	void (*share)(const struct new_disk *target, struct sharing prepared);
	/* Gives the path to write to. */
	void (*find)(const struct new_disk *target, char out[DISK_KEPT_PATH_SIZE]);
	/* Gives it its final name. */
	void (*publish)(const struct new_disk *target);
	bool (*is_published)(const struct new_disk *target);
	/* Drops what only `discard` needed. */
	void (*release)(const struct new_disk *target);
	/* Removes it only if it is this operation's. */
	void (*discard)(const struct new_disk *target);

	/* Of the folder or pool, if the disk takes space as it is written. */
	struct space (*space)(const struct disk_end *end);
	/* `anew`: even if it is active, since its mapping may be stale. */
	void (*activate)(const struct disk_end *end, bool anew);
	void (*deactivate)(const char *path);
	bool (*exists)(const char *path);
	/* Whether something without that tag has this path. NULL: the kind has no tags. */
	bool (*lacks_tag)(const char *path, const char *tag);
	/* It never replaces anything. */
	void (*rename)(const char *path, const char *new_path);
	/* Returns whether it exists. */
	bool (*require_deletable)(const char *path);
	void (*remove)(const char *path);
};

extern const struct volume_driver file_driver, logical_driver, device_driver, pooled_driver;

#define NOT_RECORDED "'%s' is not the recorded volume, since it lacks the tag %s"
#define UNLIMITED_SPACE ((struct space){UINT64_MAX, 0})

static inline const struct volume_driver *driver_of(const struct disk_end *end)
{
	static const struct volume_driver *const drivers[DISK_KINDS] = {
	    [DISK_FILE] = &file_driver,
	    [DISK_LVM] = &logical_driver,
	    [DISK_DEVICE] = &device_driver,
	    [DISK_POOLED] = &pooled_driver};
	return drivers[end->kind];
}

static inline void disk_activate(const struct disk_end *end, bool anew)
{
	driver_of(end)->activate(end, anew);
}

/* ---- node/hand/copy/targets.c, for `create` ---- */

[[noreturn]] void target_fail_taken(const struct new_disk *target);
void target_require_space(const struct new_disk *target);

/* ---- device.c, for drivers that have nothing to do ---- */

void skip_target(const struct new_disk *target);
void skip_activation(const struct disk_end *end, bool anew);
void skip_deactivation(const char *path);

/* ---- file.c ---- */

/* Only a TPM's state is a folder. */
bool is_state_folder(const char *path);
void file_rename(const char *path, const char *new_path);
/* Deletes a file or such a folder, if it exists. */
void file_delete(const char *path);
/* QEMU's mirror punches a hole wherever the source reads as zeros. */
void file_reserve_again(const struct new_disk *target);

/* ---- logical.c ---- */

struct logical_volume {
	bool exists, tagged, open;
	bool has_snapshots; /* classic ones, which are removed with it */
	bool zeroes;        /* a thin pool that fills new chunks with zeros */
	uint64_t size_bytes, data_bytes;
	double metadata_percent; /* of a thin pool */
};

struct logical_volume logical_look(const char *path, const char *tag);
struct logical_volume logical_pool(const struct disk_end *end);
/* Checks a source, and sets its sizes. */
void logical_inspect(const struct disk_list *list, struct disk_copy *disk);

#endif
