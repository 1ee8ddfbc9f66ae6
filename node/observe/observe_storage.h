/*
 * observe_storage.h: what this node sees of its storage and its virtual machines, as signed facts
 * (proto/records/inventory.h).
 *
 *     observe_lvm    fullreport on a timer, at once when LVM's own backup folder or the set of active volumes changed
 *     observe_drbd   a long-running `events2`, the kernel's log, `show` and `get-gi`; `events2 --now` while
 *                    something is resynchronised
 *     observe_vms    virtual machines (proto/records/vm.h): a stream, which tells of each change
 *     observe_dirs   declared folders, NFS mounts and ZFS pools: each asked every 5 s
 *
 * LVM: 5 s after a change, doubling to 30 s while nothing changes, to 60 s while it fails.
 *
 * Invariants
 *   1. An unchanged machine publishes nothing, and its unchanged report is compared, not parsed.
 *   2. No tool: the fact says there is none. A tool that hangs: the fact says since when, with what
 *      was seen last; it is not sent again into what hangs.
 *   3. LVM is never sent to a device below DRBD, nor anywhere while nobody can say what lies there.
 *   4. All tools are run by the hand. A daemon without one looks at nothing, and says so.
 */
#ifndef ESSAIM_OBSERVE_STORAGE_H
#define ESSAIM_OBSERVE_STORAGE_H

#include "node/body.h"
#include "proto/records/inventory.h"

struct storage_watch;
struct lvm_watch;
struct drbd_watch;
struct dirs_watch;
struct vms_watch;

struct storage_watch *storage_watch_create(struct body *body);
void storage_watch_destroy(struct storage_watch *watch);

/* As last observed; NULL: not yet. */
const struct lvm_head *storage_watch_lvm(const struct storage_watch *watch);
const struct lvm_seen *storage_watch_volumes(const struct storage_watch *watch);
const struct drbd_head *storage_watch_drbd(const struct storage_watch *watch);
/* The first error in DRBD's configuration, while LVM cannot be queried; else NULL. */
const char *storage_watch_drbd_error(const struct storage_watch *watch);
struct drbd_watch *storage_watch_of_drbd(const struct storage_watch *watch);
/* How many resources this node has published as split. */
uint32_t storage_watch_splits(const struct storage_watch *watch);

/* The parts; `again` is once a second, as a member. */
struct lvm_watch *lvm_watch_create(struct body *body);
void lvm_watch_destroy(struct lvm_watch *watch);
void lvm_watch_again(struct lvm_watch *watch, instant wall, const struct drbd_head *head);
const struct lvm_head *lvm_watch_head(const struct lvm_watch *watch);
const struct lvm_seen *lvm_watch_seen(const struct lvm_watch *watch);

struct drbd_watch *drbd_watch_create(struct body *body);
void drbd_watch_destroy(struct drbd_watch *watch);
void drbd_watch_again(struct drbd_watch *watch, instant wall);
void drbd_watch_configuration(struct drbd_watch *watch, const struct lvm_head *lvm);
const char *drbd_watch_error(const struct drbd_watch *watch);
const struct drbd_head *drbd_watch_head(const struct drbd_watch *watch);
uint32_t drbd_watch_splits(const struct drbd_watch *watch);
/* With exact counters, unlike the facts. NULL: it is not up, or its state is not known. */
const struct drbd_resource *drbd_watch_resource(struct drbd_watch *watch, const char *name);
/* Adds the reconciler's findings to the facts of that resource. */
void drbd_watch_set_trouble(struct drbd_watch *watch, const char *name, const struct drbd_trouble *trouble);

struct dirs_watch *dirs_watch_create(struct body *body);
void dirs_watch_destroy(struct dirs_watch *watch);
void dirs_watch_again(struct dirs_watch *watch, instant wall);

struct vms_watch *vms_watch_create(struct body *body);
void vms_watch_destroy(struct vms_watch *watch);
void vms_watch_again(struct vms_watch *watch, instant wall);

/* Publishes, or takes back if size is 0; what is already said so is not said again. */
void inventory_publish(struct body *body, const char *key, const uint8_t *value, size_t size);

#endif
