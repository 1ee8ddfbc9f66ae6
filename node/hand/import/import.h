/*
 * import.h: the words of essaim-copy that import a guest. REQUEST is a JSON object with the options
 * of `vm import`.
 *
 *     describe REQUEST   prints the guest (guest.h); it opens no disk, and needs no privileges
 *     examine REQUEST    also finds the disks and checks this host, and adds the definition
 *     unpack REQUEST DIGEST VARIABLES UUID
 *                        fills the targets on stdin (disk_list.h), and stages the firmware's state
 *     install VARIABLES UUID    gives the disks and that state their names
 *     unstage VARIABLES UUID    removes the staged state
 *
 * With "piped", "file" has the first bytes of a stream, and the FIFO "FILE.rest" has the others.
 *
 * Invariants
 *   1. Sources are only opened for reading.
 *   2. A name in an archive is never used as a path.
 *   3. A configuration reaches only regular files in its own folder, volumes of the storages in
 *      storage.cfg, and paths that the request names. Links to files are not followed.
 *   4. qemu-img is told each format, and never gets an image that names another file.
 *
 * Functions here do not return on failure.
 */
#ifndef ESSAIM_IMPORT_H
#define ESSAIM_IMPORT_H

#include <archive.h>
#include <limits.h>

#include "node/hand/copy/copy.h"
#include "node/hand/import/binary_formats.h"
#include "node/hand/import/guest.h"
#include "proto/records/vm.h"

/* Runs the word in argv[1]. False: it is not one of these. `read_list` reads stdin. */
bool import_main(int argc, char **argv, bool (*read_list)(struct disk_list *out));

/* ---- stream.c: the bytes of a file or a pipe, decompressed ---- */

struct stream {
	int fd, errors;
	pid_t feeder, decompressor; /* 0: there is none */
	const char *program;
	bool seekable, partial; /* partial: only the first bytes of a pipe are read */
	uint64_t offset;
	struct archive *tar;
};

/* A descriptor of a regular file or a block device. */
int open_source(const char *path, uint64_t *out_size);
/* The caller frees it. It has a NUL at its end, and is cut after `limit` bytes. */
char *read_start(int fd, uint64_t offset, size_t limit, size_t *out_size);
void stream_open(const json_t *request, bool whole, struct stream *out);
/* Fewer bytes only at the end. */
size_t stream_read(struct stream *s, void *out, size_t size);
void stream_require(struct stream *s, void *out, size_t size);
/* Names the decompressor's complaint instead, if it has one. */
[[noreturn]] void stream_fail(struct stream *s, const char *reason);
/* With `verify` it reads the rest, so that the decompressor compares its checksum. */
void stream_close(struct stream *s, bool verify);
/* Returns the header's bytes, which the caller frees. */
uint8_t *stream_vma_header(struct stream *s, struct vma_header *out);
/*
 * The name of the next member of a tar archive: "" unless it is a regular file, and NULL at the
 * end. s->offset is then where its data lies, or 0 if it is sparse.
 */
const char *stream_next_member(struct stream *s, uint64_t *out_size);
/* The start of that member. The caller frees it. */
char *stream_member_start(struct stream *s, size_t limit, size_t *out_size);
[[noreturn]] void stream_fail_tar(struct stream *s);

/* ---- source.c ---- */

enum source_kind { SOURCE_CONFIGURATION, SOURCE_IMAGE, SOURCE_VMA, SOURCE_TAR };

struct source {
	const json_t *request;
	enum source_kind kind;
	json_t *guest;
	json_t *members; /* of an archive: {"size_bytes", and in a plain tar file "offset"} */
};

void source_read(const json_t *request, struct source *out);
/* The start of a member of a tar archive. The caller frees it. */
char *source_member_start(const struct source *source, const char *member, size_t *out_size);

/* ---- options.c ---- */

/* The TO of the option FROM=TO, or NULL. With `from` NULL, the value without a FROM. */
const char *mapped(const json_t *option, const char *from);
/* With "several" in the request, an option may be meant for another guest. */
void check_options(const json_t *guest, const json_t *request);

/* ---- plan.c ---- */

bool has_storages(const json_t *guest);
/* Gives each disk its "storage" and "to", "path_allowed" if the request names its source, and
 * "left_out" if it is. */
void plan_disks(const struct source *source);
/* Is there a file with contents at that path, relative to the folder of the source? */
bool lies_beside(const struct source *source, const char *path);

/* ---- locate.c ---- */

struct locator {
	const struct source *source;
	json_t *guest, *storages;
	const char *file;
	char folder[PATH_MAX]; /* of the file */
};

bool is_plain_name(const char *name);
/* Of a volume in a storage of Proxmox. False: that storage is not known, or has no paths. */
bool path_of_volume(const struct locator *l, json_t *drive, const char *volume, bool cd,
                    char out[PATH_MAX]);
/* Gives each disk and state a "path" or a "member", its "format" and its "size_bytes". */
void locate_disks(struct source *source);
/* Fails while another process writes to that disk, or with `readers` has it open. */
void require_idle(const json_t *disk, bool readers);

/* ---- container_source.c, container_target.c: all file systems go into one root volume ---- */

/* Gives it a "path", unless it is in the archive or left out. */
void container_locate(const struct locator *l, json_t *disk);
/* Fills in what a container needs and the configuration lacks. */
void container_complete(json_t *guest, const json_t *request);
/* The caller frees it. */
char *container_definition(json_t *guest);
/* Has essaim-lxc fill the only disk of the list. */
void container_unpack(const struct source *source, const struct disk_list *list, const char *uuid);

/* ---- manifest.c: the checksums of an OVF package ---- */

/* Fails if a file that has a path differs from the manifest beside it, or in its archive. */
void manifest_check_files(const struct source *source);
/* For a stream: each member is hashed or read while it passes, and all are compared at the end. */
bool is_manifest(const char *name);
void manifest_read(struct bytes text);
void manifest_hash_begin(const char *member);
void manifest_hash(const void *data, size_t size, uint64_t offset);
void manifest_hash_end(uint64_t size_bytes);
void manifest_compare(void);

/* ---- images.c ---- */

struct target {
	const json_t *disk; /* in the guest */
	int fd;
	char on_ceph[DISK_KEPT_PATH_SIZE]; /* or empty; `fd` is -1 then */
	struct image *image;               /* that image, once it is written without qemu-img */
	uint64_t size_bytes;
	bool zeroed, filled;
	uint64_t zeros_from, zeros_to; /* not written yet */
	struct space_guard space;
};

const char *format_by_name(const char *name);
/* Sets "format", "size_bytes" and "data_bytes" of a disk that has a "path". */
void image_examine(json_t *disk);
/* `disk` has a "path". `done` gets the percentage. */
void image_convert(const json_t *disk, const struct target *target,
                   void (*done)(const struct target *, unsigned));

/* ---- examine.c, unpack.c, firmware_state.c ---- */

/* Reads a machine, finds its disks, and checks that they are idle. */
void import_prepare(const json_t *request, struct source *out);
void random_uuid(struct vm_uuid *out);
/* It changes if a configuration gets other disks. */
void import_digest(const json_t *guest, char out[17]);
void import_unpack(const json_t *request, const char *digest, const struct disk_list *list,
                   char **state_words);

/* Sets "uefi" and "tpm" from what this host has installed. */
void firmware_choose(json_t *guest);
/* Leaves out UEFI variables for which this host has no firmware. */
void firmware_plan(json_t *guest);
/* `words` are VARIABLES and UUID. */
void firmware_stage(const struct target *state, const char *tag, char **words);
void firmware_install(const char *tag, char **words);
void firmware_unstage(const char *tag, char **words);

#endif
