/*
 * guest_files.h: essaim-guest-files reads files from the disks of a backup.
 *
 *     essaim-guest-files list|describe|extract PATH DISK...
 *
 * Each DISK is a raw image in the working directory, and DISK@OFFSET+SIZE is a part of it.
 * `extract` writes a file, or a folder as a tar, to stdout. Every command writes one JSON object to
 * stderr: the result, or "error" with "missing" or the "disk" to restore instead. An empty PATH
 * lists the file systems.
 *
 * Invariants
 *   1. The disks are hostile input. essaim-restic runs this program without privileges, network or
 *      secrets (node/hand/restic/launcher.h), and the host's kernel parses none of it.
 *   2. A file whose true contents cannot be had is refused or reported, and never written as zeros.
 *   3. A name in a tar is one component of a path, so it cannot lead out of the folder.
 *
 * A function that returns a string returns NULL, or the reason for its failure.
 */
#ifndef ESSAIM_GUEST_FILES_H
#define ESSAIM_GUEST_FILES_H

#include <archive_entry.h>
#include <jansson.h>
#include <limits.h>
#include <stdint.h>
#include <sys/stat.h>

#define FILE_SYSTEMS_MAX 256
#define DEPTH_MAX 256 /* folders within each other */

struct file_info {
	uint64_t id;
	struct stat status;
	char target[PATH_MAX];  /* of a symbolic link */
	const char *unreadable; /* why its contents cannot be had, or NULL */
};

struct folder_entry {
	char *name;
	uint64_t id;
};

struct folder {
	struct folder_entry *entries;
	size_t count, room;
};

struct file_system {
	char name[48], type[32], label[128];
	const char *disk;
	char image[96]; /* the file that has just this file system */
	uint64_t size_bytes;
	const struct driver *driver; /* NULL: its type is not supported */
	void *handle;                /* NULL until it is open */
	const char *problem;         /* why it cannot be read, or NULL */
};

struct driver {
	uint64_t root;
	bool ignores_case;
	const char *(*open)(struct file_system *fs);
	const char *(*list)(const struct file_system *fs, uint64_t id, struct folder *out);
	const char *(*examine)(const struct file_system *fs, uint64_t id, struct file_info *out);
	const char *(*read)(const struct file_system *fs, uint64_t id, uint64_t offset, size_t size,
	                    void *out);
	/*
	 * Adds the ranges of a sparse file that hold data. It finds a damaged map of blocks in
	 * advance, because a file cannot be skipped once a tar has its header.
	 */
	const char *(*map)(const struct file_system *fs, uint64_t id, struct archive_entry *entry);
	/* Adds its extended attributes. May be NULL. */
	const char *(*annotate)(const struct file_system *fs, uint64_t id,
	                        struct archive_entry *entry);
};

extern const struct driver ext4_driver, ntfs_driver;

/* ---- main.c ---- */

/* Ends the program with that error. `disk` may be NULL. */
[[noreturn]] void give_up(const char *disk, bool missing, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* ---- layout.c ---- */

/* Appends the partitions of the disk, or the disk itself. Returns the new count. */
size_t layout_add_disk(const char *disk, struct file_system all[FILE_SYSTEMS_MAX], size_t count);
/* False: see its `problem`. */
bool file_system_open(struct file_system *fs);

/* ---- paths.c ---- */

/* Leaves out "." and "..". */
void folder_add(struct folder *folder, const char *name, size_t size, uint64_t id);
/* The entries, sorted by name. Call folder_free in either case. */
const char *folder_read(const struct file_system *fs, uint64_t id, struct folder *out);
void folder_free(struct folder *folder);
/* Bytes that are not printable UTF-8 become %XX. A path may name a file in that spelling. */
json_t *name_text(const char *name);

struct place {
	struct file_system *fs;
	struct file_info file;
	char path[PATH_MAX]; /* with the file system's name, and without links */
};

extern const char path_missing[]; /* the reason if there is no such file */

/* Follows symbolic links within the file system. */
const char *path_resolve(struct file_system *fs, const char *path, struct place *out);

/* ---- extract.c ---- */

/* Writes to stdout, and adds "size", "skipped" and "skipped_count" to the result. */
void extract(const struct place *place, json_t *result);

#endif
