/*
 * copy.h: essaim-copy, a helper of the hand. It reads a list of disks (disk_list.h) on stdin.
 *
 *     inspect       on the source: prints "SIZE DATA VERBATIM " for each disk
 *     create        on the target: makes the targets; `remove` undoes it
 *     pull          on the target: copies and verifies, through channels to `send INDEX`
 *                   If the list is live, the sources may change, and the copy stays unfinished
 *     update        like `pull` after such a copy: it fetches only the blocks that have changed
 *     fetch OFFSET  the same for a stream, through a channel to `feed KIND OFFSET STAMP`
 *     publish       on the target: gives the disk of a stream its final name
 *     release       on the target: drops the proof that the files are this operation's
 *     keep          on the source: renames the sources; `restore` undoes it
 *     recover       gives kept disks their names again, and stages the firmware's state;
 *                   `unrecover` undoes it
 *     firmware      puts staged UEFI variables and TPM state in place
 *     roll-back     undoes as much of `recover` and `keep` as an interrupted revert has done
 *     delete        on the source: deletes the kept sources
 *     observe       fails unless every source exists
 *     check-tags    the same, and each must have its tag
 *     space         exits with the code of CAUSE_NO_SPACE if a target is short of space
 *     forward PATH [disks]
 *                   joins a channel to one of libvirt's sockets. Only with `disks` does it read
 *                   the list, and then it ends when a target runs short of space
 *
 * node/hand/import/import.h and node/hand/volume/pool.h have further words.
 *
 * It exits with an enum copy_exit. Every word can be interrupted and repeated. Functions here do
 * not return on failure.
 */
#ifndef ESSAIM_COPY_H
#define ESSAIM_COPY_H

#include <jansson.h>

#include "actions/storage/disk_list.h"

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})
#define QEMU_IMG "/usr/bin/qemu-img"
#define QEMU_NBD "/usr/bin/qemu-nbd"

/* ---- system.c ---- */

[[noreturn]] void fail_with(int status, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
#define fail(...) fail_with(COPY_FAILED, __VA_ARGS__)
/* "cannot ACTION 'PATH': " and errno's text. */
[[noreturn]] void fail_errno(const char *action, const char *path);
extern void (*fail_listener)(const char *reason);

void require_qemu_tools(void);
/* Of another helper of the hand. Valid until the next call. */
const char *helper_path(const char *name);
void run_tool(const char *const *words);
json_t *run_tool_for_json(const char *const *words);

bool path_exists(const char *path);
void folder_of(const char *path, char out[DISK_KEPT_PATH_SIZE]);
void sync_folder_of(const char *path);

/* ---- holders.c ---- */

/* These allow a few seconds for a process that is ending. */
void require_no_writer(const char *path);
void require_no_user(const char *path);
/* Fails if `path` names a zvol, but leads to another device. */
void require_right_link(const char *path);
/* QEMU cannot open the disk for writing while `fd` is open. */
void exclude_qemu(int fd);
/* A number that changes when the file or device is written to. */
uint64_t write_stamp(int fd);

/* ---- space.c ---- */

struct space {
	uint64_t free_bytes, headroom_bytes; /* a copy leaves the headroom free */
};

/* Start with the disks that are written to, and zero. */
struct space_guard {
	const struct disk_copy *disks;
	uint32_t count;
	uint64_t allowed_bytes; /* until the next measurement */
};

/* Call it before each write. Fails if one of the targets has less than its headroom.
 * `fd` is the target that this process writes to, or -1. */
void space_take(struct space_guard *guard, int fd, uint64_t size_bytes);
/* Prints that failure's reason on stdout, if it applies to this target. */
void space_report_shortage(const struct disk_end *end);
void space_require(const struct disk_list *list);

/* ---- sources.c ---- */

static inline bool source_may_be_used(const struct disk_list *list, const struct disk_copy *disk)
{
	return list->live || (is_snapshot(list) && disk->shares);
}

void sources_observe(const struct disk_list *list);
void sources_check_tags(const struct disk_list *list);
void sources_inspect(const struct disk_list *list);
void sources_keep(const struct disk_list *list);
void sources_restore(const struct disk_list *list);
void sources_delete(const struct disk_list *list);
void sources_recover(const struct disk_list *list);
void sources_roll_back(const struct disk_list *list);
void sources_unrecover(const struct disk_list *list);

/* ---- firmware.c ---- */

void firmware_keep(const struct disk_list *list);
void firmware_delete(const struct disk_list *list);
/* Copies the origin's files to their staged names. */
void firmware_recover(const struct disk_list *list);
void firmware_unrecover(const struct disk_list *list);
/* What is replaced becomes this operation's copy, unless it has one. */
void firmware_replace(const struct disk_list *list);

/* ---- targets.c ---- */

void targets_create(const struct disk_list *list);
/* For a snapshot, targets_create leaves the disks that share blocks to these two. */
void targets_prepare_sharing(const struct disk_list *list);
void targets_share(const struct disk_list *list);
void targets_remove(const struct disk_list *list);
void targets_release(const struct disk_list *list);
/* The path to write to, once it is shown to be this operation's. */
void target_find(const struct disk_list *list, uint32_t index, char out[DISK_KEPT_PATH_SIZE]);
/* Gives the files, and the logical volume of a stream, their final names. */
void targets_publish(const struct disk_list *list);

/* ---- seed.c ---- */

/* Reads [[NAME, TEXT], ...] from stdin, and returns a descriptor of an image of that size. */
int seed_make(uint64_t size_bytes);

/* ---- pull.c, send.c, feed.c ---- */

void copy_fetch(const struct disk_list *list, uint64_t offset);
void copy_feed(const struct disk_list *list, const char *kind, uint64_t offset);
void copy_pull(const struct disk_list *list);
void copy_update(const struct disk_list *list);
void copy_send(const struct disk_list *list, uint32_t index);

#endif
