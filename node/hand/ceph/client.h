/*
 * client.h: runs Ceph's programs. The helpers of the hand have no network, so essaim-restic runs
 * them as an unprivileged user (node/hand/restic/launcher.h). The key reaches them in a memory
 * file.
 *
 * A function that returns an int returns 0 or an errno, and ceph_reason explains a failure.
 * Only ENOENT means that something is absent.
 */
#ifndef ESSAIM_HAND_CEPH_CLIENT_H
#define ESSAIM_HAND_CEPH_CLIENT_H

#include "actions/storage/ceph.h"

#define CEPH_WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})
#define CEPH_OPTIONS_SIZE 64
#define CEPH_TAG_KEY "essaim.tag"

/* For `qemu-img convert` into a new image. With a cache, it would not report a failed last write.
 */
#define CEPH_CONVERT_OPTIONS                                                                       \
	"-n", "-p", "-W", "-t", "writethrough", "--target-is-zero", "--target-image-opts"

/* "POOL/IMAGE" */
#define CEPH_SPEC(source) ((source) + sizeof CEPH_PREFIX - 1)

/* ---- access.c ---- */

/* From this host's file. NULL: it has none. Valid for the next VM_DISKS_MAX calls. */
const struct ceph_access *ceph_access_of(const char *source);
/* The same, but it allows a few seconds for the file of a new storage to arrive. */
const struct ceph_access *ceph_await_access(const char *source);
/* Replaces the files for the rest of this process. */
void ceph_assume_access(const struct ceph_access *access);
/* Leaves exactly one file for each member of `pools`. False: see errno. */
bool ceph_store_access(json_t *pools);

/* A link to "rbd:POOL", with a UUID as its suffix: this host has copied that machine's state there.
 */
#define CEPH_STATE_LINK CEPH_FOLDER "/.state-"

/* ---- client.c ---- */

struct ceph_command {
	const char *source;       /* "rbd:POOL", or an image in it */
	const char *const *words; /* They begin with rbd, rados or ceph. */
	struct bytes input;
	bool slow;     /* It may take any time while Ceph answers. */
	bool finishes; /* It continues if this process ends. */
};

bool ceph_is_installed(void);
const char *ceph_reason(void);
/* `out` may be NULL. It gets the output, or NULL if that is not JSON. */
int ceph_run(const struct ceph_command *command, json_t **out);
/* `out` gets a descriptor from which the output can be read. */
int ceph_run_for_output(const struct ceph_command *command, int *out);

/* `out` may be NULL. It gets the report of `rbd info`. */
int ceph_image_info(const char *source, json_t **out);
/* `info` is that report. An image without a tag gives "". */
int ceph_image_tag(const char *source, const json_t *info, char *out, size_t size);
int ceph_image_size(const char *source, uint64_t *out);
/*
 * EBUSY: it has a client on some host. This waits until Ceph would have dropped a dead one. With
 * `but_exports`, this host's exports do not count.
 */
int ceph_image_await_unused(const char *source, bool but_exports);
/*
 * Repeats a command that fails with EBUSY, for as long as Ceph could keep a dead client and
 * `is_needed` holds.
 */
int ceph_run_when_unused(const struct ceph_command *command, bool (*is_needed)(const char *source));

/* EACCES: the key may not blocklist a client, as it must to take a dead one's lock. Else 0. */
int ceph_check_blocklisting(const char *source);
/* For an unused image: whether the next client can take its lock, and so can write. */
int ceph_image_check_lock(const char *source);

/* An image that qemu-nbd serves for one connection. */
struct ceph_export {
	int socket; /* It speaks NBD, and belongs to the caller. */
	int launcher, errors, slot;
};

int ceph_export_open(const char *source, bool writable, struct ceph_export *out);
/* Lets child processes inherit the socket, and returns QEMU's options for it. */
const char *ceph_export_options(const struct ceph_export *export, char out[CEPH_OPTIONS_SIZE]);
/* Once the socket is closed, waits until Ceph has released the image. */
int ceph_export_close(const char *source, const struct ceph_export *export);

#endif
