/*
 * snapshot.h: the words of essaim-backup that take a guest's snapshot. The input is a request
 * {"replicas": [{"name": RESOURCE, "device": PATH}, ...]} and a list of disks, in which a DRBD
 * volume's source is this host's backing volume.
 *
 *     take      on the guest's host; prints lines KEY=VALUE
 *     follow    on the other host of its DRBD volumes, at the end of a channel
 *     resume    resumes and thaws the guests whose marks are late or abandoned
 *
 *     take:    prepare, freeze, pause --go-->  share  <--taken--  resume, thaw --firmware-->
 *     follow:  prepare --ready-->              share              check DRBD   --done-->
 *
 * Invariants
 *   1. A snapshot counts only if the guest stayed paused, or off, until all disks were taken.
 *   2. The two hosts' copies count as equal only if DRBD was in sync and idle before either was
 *      taken, and had no write until both were.
 *
 * Functions here do not return on failure, unless they say so.
 */
#ifndef ESSAIM_HAND_SNAPSHOT_H
#define ESSAIM_HAND_SNAPSHOT_H

#include "node/hand/backup/save.h"

#define PAUSE_LIMIT_S 10

/* ---- take.c ---- */

void snapshot_take(const json_t *request, const struct disk_list *list);
void snapshot_follow(const json_t *request, const struct disk_list *list);

/* ---- machine.c (or backup/no_libvirt.c) and container.c ---- */

struct pause_driver {
	/* Call it first. VM_RUNNING, VM_PAUSED or VM_OFF. */
	enum vm_state (*state)(const char *uuid);
	enum consistency (*freeze)(const char *uuid);
	void (*pause)(const char *uuid);
	/* Writes what the host has cached of the guest's file system. May be NULL. */
	void (*flush)(const char *uuid);
	/* These two return whether nothing is left to do. */
	bool (*resume)(const char *uuid);
	bool (*thaw)(const char *uuid);
};

extern const struct pause_driver machine_pause_driver, container_pause_driver;

/* The files of UEFI variables or TPM state, as in node/hand/virt/state/state.h. */
json_t *machine_read_firmware(const char *path);
void machine_write_firmware(const char *path, json_t *files);

/* ---- pause.c ---- */

/* Stops the guest's writes to the sources, and flushes them. */
enum consistency pause_begin(const struct disk_list *list, const json_t *replicas);
/* Fails if the guest may have run since. */
void pause_verify(void);
/* Returns the milliseconds for which it was paused, or -1 if the hand has to finish this. */
int64_t pause_end(void);
void pause_end_overdue(const json_t *request);

/* ---- replicas.c ---- */

/* Also requires that `follower`'s side is not Primary: this host's, or else the other's. */
void replicas_require_sync(const json_t *replicas, bool follower);
/* A number that changes with each write on this host. False: a write is under way. */
bool replicas_stamp(const json_t *replicas, uint64_t *out);

/* ---- peer.c; without a connection, the last two do nothing ---- */

void peer_connect(node_id peer);
/* From now on, the other host gets the reason of a failure. */
void peer_accept(void);
/* `value` may be NULL. */
void peer_send(const json_t *value);
json_t *peer_receive(unsigned patience_s);

#endif
