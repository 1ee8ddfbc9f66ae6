/*
 * copies.h: shared by the words that create, grow, verify and replace the copies of a resource.
 */
#ifndef ESSAIM_DRBD_COPIES_H
#define ESSAIM_DRBD_COPIES_H

#include "actions/drbd/drbd_fence.h"
#include "node/hand/drbd/backing_kind.h"

/* ---- survey.c ---- */

int survey(const struct resource *none, char **arguments);
bool host_has_address(const char *address);
/* Refuses if this host uses the resource's name, minor or port for something else. */
void refuse_conflicts(const struct resource *resource);

/* ---- backing.c: the volume beneath a copy ---- */

enum backing_choice { BACKING_CURRENT = 1, BACKING_EARLIER = 2, BACKING_ALL = 3 };

/* Creates the volume, or takes the one with the row's tag, and gives it fresh metadata. */
void backing_create(const struct resource *resource);
/* The same as a thin snapshot of `origin`, whose data stays. */
void backing_clone(const struct resource *resource, const char *origin);
/* Overwrites the metadata, and perhaps the signatures at the start, with zeros. */
bool backing_wipe(const char *path, bool also_start);
/* Removes only volumes with the row's tag. */
void backing_remove(const struct resource *resource, enum backing_choice which);
/* Refuses unless the volume can grow to hold `size` bytes of data. */
void backing_require_room(const struct resource *resource, uint64_t size);
void backing_extend(const struct resource *resource, uint64_t size);
/* Records the present size of the volume, from which drbdmeta finds the metadata. */
void backing_note_size(const struct resource *resource);
bool backing_ends_with_metadata(const struct resource *resource);
/* The device's size according to the metadata; 0 if that cannot be read. */
uint64_t backing_recorded_size(const struct resource *resource);
/* Whether the volume exists with the row's tag. */
bool backing_exists(const struct resource *resource);
/* Refuses if the disk gives an I/O error. */
void backing_require_readable(const struct resource *resource);
/* Whether it is known to be too small for `size` bytes of data. */
bool backing_is_too_small(const struct resource *resource, uint64_t size);

/* ---- backing_zvol.c ---- */

/* Runs a word of node/hand/volume/zvol_backing.c, as `run` does. `argument` may be NULL. */
const char *zvol_ask(const char *path, const char *word, const char *tag, const char *argument);
/* Fails unless zvols can be created in that folder, which ends with a slash. */
void zvol_require_pool(const char *folder);

/* ---- thin.c ---- */

/* These four belong to `logical_backing`. */
uint64_t thin_prepare_resync(const struct resource *resource);
bool thin_pool_zeroes(const struct resource *resource);
uint64_t thin_allocated(const struct resource *resource);
void thin_require_room(const struct resource *resource, uint64_t size, uint64_t data);
/* Whether a first write to a chunk leaves old data of the pool around it, which differs between the
 * hosts. */
bool thin_exposes_old_data(const struct resource *resource);
/* Allocates the whole of a blank copy. */
void thin_fill_with_zeros(const struct resource *resource);

/* ---- saved_blocks.c ---- */

/* Saves the end of the device once, unless the ends have been compared. False: it could not. */
bool saved_keep_end(const struct resource *resource);
void saved_remove(const struct resource *resource);

/* ---- adjust.c ---- */

/* False while the connection is still that to the copy which `drbd replace` has retired. */
bool peer_is_recorded_copy(const struct resource *resource);
/* Ends a connection that has other addresses or another secret than the row. */
void leave_former_peer(const struct resource *resource);
/* Grows a device that is not connected. */
void resize_alone(const struct resource *resource, uint64_t size);

/* ---- upkeep.c ---- */

/* Lets DRBD compare the ends of two copies that are in sync, and mark what differs. */
void compare_ends(const struct resource *resource);
/* Waits for a running verification, which may cover only the end, and then runs its own. */
struct resource_state verify_from(const struct resource *resource, uint64_t offset);

/* ---- wait.c ---- */

/* Waits up to a second for the resource's state to change, and returns it. */
struct resource_state state_next(const struct resource *resource);
/* For DRBD 8.4. It also answers while the disk holds up drbdsetup. True if the resource is down. */
bool glance_is_suspended(const struct resource *resource);
bool glance_is_cut_off(const struct resource *resource);
bool glance_has_lost_disk(const struct resource *resource);
/*
 * Call this just before an attachment or a resize. Unless I/O is frozen already, DRBD 8.4 then
 * waits for the open requests under a lock that every drbdsetup needs. If a dead link freezes those
 * requests meanwhile, no command can end the wait.
 */
void require_moving_requests(const struct resource *resource);
/* The number of requests that DRBD 8.4 has sent to its disk and that have not ended. */
unsigned long glance_disk_requests(const struct resource *resource);
/* These fail if the peer stays away for a minute. The second reports progress. */
struct resource_state wait_connected(const struct resource *resource);
struct resource_state wait_settled(const struct resource *resource);
/* Refuses unless both copies are connected and current. A verification may be running. */
struct resource_state require_current(const struct resource *resource);
/* The bytes that a running verification has compared; 0 if the kernel does not say. */
uint64_t verified_bytes(const struct resource *resource, const struct resource_state *state);

/* ---- device_lock.c ---- */

/* Refuses if an attachment or a detachment would deadlock with sync(2). Call it just before. */
void require_unlocked_device(const struct resource *resource);
/* Refuses if sync(2) holds up the release of a failed disk. Any change of state would then hang. */
void require_releasable_disk(const struct resource *resource);

/* ---- build.c and clone.c ---- */

int create_empty_copy(const struct resource *resource, char **arguments);
int create_clone(const struct resource *resource, char **arguments);
/* For a new resource: an earlier one may have had its name. */
void notes_remove_all(const char *name);
/* drbdadm's name for the resource's only volume. Valid until the next call. */
const char *first_volume(const struct resource *resource);
void connect_if_alone(const struct resource *resource);
/* Makes it Secondary, and refuses if the device is open. */
void require_unused(const struct resource *resource);
/* Ends a temporary promotion, unless a guest has opened the device meanwhile. */
void restore_role(const struct resource *resource, const char *role);

#endif
