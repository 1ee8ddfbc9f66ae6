/*
 * backup.h: essaim-backup, a helper of the hand. essaim-virt-backup is the same with libvirt, and
 * the hand prefers it. The input is one line of JSON, the request, and for `snapshot`, `save` and
 * `fill` a list of disks (disk_list.h).
 *
 *     open        creates or opens a repository
 *     list        prints the complete backups of several repositories as JSON
 *     describe    prints a backup's manifest, with the definition that a restore needs
 *     browse      lists or extracts files, with essaim-guest-files
 *     reach       waits until the repository can be written to
 *     snapshot    freezes a container and takes an LVM snapshot; `drop` undoes both
 *     save        backs up a guest
 *     clean       thaws a machine, ends its backup job and resumes it
 *     sweep       undoes what backups have left on this host; none may be running
 *     expire      deletes what --keep does not keep; `remove` deletes one backup
 *     adopt       gives backups this cluster's tags
 *     check       reads all data of a repository; `verify` only looks for missing data
 *     fill        writes and verifies the disks of a restore; `state` writes UEFI and TPM state
 *
 * node/hand/snapshot/snapshot.h has further words.
 *
 * A backup is two snapshots of restic, both with the machine's UUID as their host: a sparse tar
 * with the tag DATA_TAG, and a manifest with the tag MANIFEST_TAG, which names the first. In
 * PIECES_FORMAT the disks are not in the tar, but beside it as files TARGET/GROUP/PIECE.
 *
 * Invariants
 *   1. restic also saves a stream that was cut off. So the manifest is written only after both
 *      sides agree on the length, and only a pair of snapshots counts as a backup.
 *   2. A restore succeeds only if the whole tar, or each disk's pieces, have the manifest's
 *      checksum.
 *   3. Only expired locks, and those of this node's ended runs, are removed from a repository.
 *
 * Functions here do not return on failure: see fail() in node/hand/copy/copy.h.
 */
#ifndef ESSAIM_HAND_BACKUP_H
#define ESSAIM_HAND_BACKUP_H

#include <limits.h>
#include <sys/types.h>
#include <time.h>
#include <xxhash.h>

#include "actions/backup/listing.h"
#include "node/hand/backup/thin.h"
#include "node/hand/common/child.h"
#include "node/hand/copy/copy.h"
#include "node/hand/copy/image.h"

#define DATA_FILE "/machine.tar"
#define FREEZE_PATIENCE_S 60 /* A guest agent first runs its hooks, or VSS. */
#define CHECKSUM_SIZE 33
#define DAMAGED "the backup is damaged, so choose another one (essaim backup list): "
#define STREAM_BUFFER ((size_t)1 << 20)

#define PIECES_FORMAT 2
#define PIECE_BYTES ((uint64_t)4 << 20)
#define PIECES_IN_GROUP 256 /* restic stores the list of a folder again if one file changes. */
#define GROUP_NAME "%06llu"
#define PIECE_NAME "%09llu"

/* ---- main.c ---- */

/* Reports progress. From the first call on, the helper fails if the next one is long in coming. */
void progress(uint64_t done_bytes, uint64_t total_bytes);
void progress_pause(void);
int64_t clock_ms(clockid_t clock);
/* Prints JSON on stdout, and takes it. */
void print_json(json_t *value);

/* ---- child.c: unlike run_tool, these return after a failure, so a clean-up can use them ---- */

/* `out` gets the beginning of what it has printed on both outputs, as one line. */
bool child_run(const char *const *words, char *out, size_t room);
/* The same for what is in a memory_file, which it closes. */
void child_output(int fd, char *out, size_t room);

/*
 * ---- marks.c: files in BACKUP_MARKS ----
 *
 * A mark is durable from before a change until that is undone, so any later process can undo it.
 */

/* Returns the locked descriptor of a new mark, or -1 with errno. EEXIST: the name has one. */
int mark_create(const char *name, const char *kind);
/* From now on the mark is undone. Call it before the change. */
bool mark_arm(int mark, const char *text);
/* `undo` returns NULL, and the mark is then removed, or else a reason. */
typedef const char *mark_undo(const char *name, const char *text);
/* `name` may be "*". Marks that are locked are skipped. Returns NULL, or the last reason. */
const char *marks_undo(const char *name, const char *kind, mark_undo *undo);
void mark_remove(const char *name, const char *kind);

/* ---- restic.c ---- */

/*
 * `node` owns restic's locks; if it is "", this process does. If a user waits, a command fails
 * within seconds when its repository does not answer.
 */
void restic_configure(const char *node, bool user_waits);
void restic_use(const json_t *repository);
const char *restic_repository(void);
/* `input` and `output` may be -1. They stay the caller's. */
void restic_start(const char *const *words, int input, int output);
bool restic_wait(void);
/* Was the last command given up because the repository did not answer? */
bool restic_was_silent(void);
/* Fails with restic's reason: "cannot ACTION 'REPOSITORY': ...". */
[[noreturn]] void restic_fail(const char *action);
/* What the last command has printed on stderr, as one line. */
const char *restic_errors(void);
void restic_run(const char *const *words, const char *action);
/* The output of a command, or NULL if it has failed. */
json_t *restic_json(const char *const *words);
/* Ends a running command. Any thread may call it before the helper exits. */
void restic_interrupt(void);

/* Starts `restic mount` for one guest's snapshots, and returns its root folder. */
int restic_mount(const char *host);
/* For an error in that folder. */
[[noreturn]] void restic_fail_reading(void);
/* Starts essaim-guest-files, and returns the FUSE device of its working directory. */
int guest_files_start(const char *const *words, int output, int report);

/* Starts `backup --stdin`, and returns the pipe to write to. */
int snapshot_begin(const char *file, const char *host, const char *tags);
/* Starts the backup of a FUSE file system, and returns its descriptor. `parent` may be NULL. */
int snapshot_begin_mounted(const char *parent, const char *host, const char *tags);
void snapshot_write(int pipe, const void *data, size_t size);
/* Waits for restic, unless the caller has done so. */
void snapshot_end(int pipe, uint64_t size_bytes, char out_id[BACKUP_ID_SIZE]);
/* Returns a file with the ledger's backup, or -1. */
int ledger_fetch(void);
int memory_file(void);

/* ---- checksum.c ---- */

XXH3_state_t *checksum_new(void);
/* Adds the line that xxh128sum prints for the file of a piece. */
void checksum_add_piece(XXH3_state_t *list, const char *target, unsigned long long number,
                        XXH128_hash_t hash);
void checksum_text(const XXH3_state_t *state, char out[CHECKSUM_SIZE]);

/* ---- catalog.c, repository_access.c and upkeep.c ---- */

void catalog_open(const json_t *request);
void catalog_reach(const json_t *request);
void catalog_list(const json_t *request);
void catalog_expire(const json_t *request);
void catalog_remove(const json_t *request);
void catalog_check(const json_t *request);
void catalog_verify(const json_t *request);
void catalog_adopt(const json_t *request);
/* The two results are valid until the next call. `restic copy` and `restic tag` change an ID. */
const char *catalog_data_tags(const json_t *request);
const char *catalog_present_id(const char *id);
/* Makes the backup count. */
void catalog_commit(const json_t *request, json_t *manifest, char out_id[BACKUP_ID_SIZE]);
json_t *catalog_manifest(const char *id);

/* ---- disk_map.c ---- */

struct data_range {
	uint64_t offset, size;
};

struct disk_map {
	struct data_range *ranges;
	size_t count;
	uint64_t data_bytes;
};

/*
 * The parts that may hold data, in order. There is at least one. The caller frees `ranges`.
 * `allocation` is that of the thin volume below the image, or NULL.
 */
struct disk_map disk_map_of(const struct image *image, const struct allocation *allocation);

/* ---- machine_restore.c and guest.c, or no_libvirt.c ---- */

json_t *machine_with_new_identity(const char *xml, const char *name);
void machine_restore_state(const json_t *request);
/* Fails before the guest would be paused for lack of scratch space. Any thread may call it. */
void machine_watch_scratch(void);
/* Returns NULL, or what could not be undone. */
const char *machine_release(const char *uuid);

/* ---- container.c ---- */

json_t *container_with_new_identity(const char *xml, const char *name);
enum vm_state container_state(const char *uuid);
void container_pause(const char *uuid);
/* False: it may still be paused. */
bool container_resume(const char *uuid);
void container_snapshot(const char *uuid, const struct disk_list *list);
/* Thaws it and removes its snapshot. `uuid` may be "*". Returns NULL, or what is left. */
const char *container_release(const char *uuid);
/* Fails before a snapshot fills its thin pool. Any thread may call it. */
void container_watch_pool(void);

/* ---- browse.c, describe.c and restore.c ---- */

void browse(const json_t *request);
void restore_describe(const json_t *request);
void restore_fill(const json_t *request, const struct disk_list *list);

#endif
