/*
 * lvm.h: what LVM is asked, word by word, and what its report means. Pure.
 *
 *     lvm_report_call --runner--> stdout (JSON), stderr (warnings) --lvm_report_*--> struct lvm_seen
 *     lvm_create_call, lvm_extend_call …: one change each, sizes in whole extents
 *
 * Invariants
 *   1. Every call goes through essaim-lvm (node/hand/lvm/), which hides DRBD's disks from LVM.
 *   2. Nothing is shrunk: there is no word for it here.
 *   3. The parser takes any bytes: it refuses them with a sentence or fills *out within its limits.
 *      All numbers are texts ("33554432", "33554432B", "12.50"); unknown keys are passed over.
 *
 * Sources: lvm2 2.03.16 lvmreport(7), lvs(8) for lv_attr.
 */
#ifndef ESSAIM_LVM_H
#define ESSAIM_LVM_H

#include "proto/error.h"
#include "proto/records/inventory.h"
#include "actions/engine/verb.h"

/* ---- looking ---- */

void lvm_report_call(struct command_line *out);

/* Returns 0, or -EBADMSG with a message. Rows beyond the limits are counted in seen->more. Thread-safe. */
int lvm_report_parse(struct bytes out, struct bytes err, struct lvm_seen *seen,
                     struct error *error);

/* ---- changing ---- */

struct lvm_create {
	const char *group, *name;
	uint64_t extents;     /* plain room, or of a classic snapshot; 0: `bytes`, which LVM rounds up */
	const char *pool;     /* thin: in this pool, `bytes` large */
	uint64_t bytes;
	const char *origin;   /* a snapshot of it; with `thin` it shares its pool and has no size */
	bool thin;
	const char *tag;      /* NULL: none */
	const char *more_tags[2];
	unsigned free_percent; /* of the group, in place of a size */
	bool kept;            /* a thin snapshot that is read-only, and that activation skips */
	bool writable;        /* even if its origin is not */
	bool inactive;        /* not activated */
	bool no_autoactivation; /* hosts do not activate it when they boot */
};

void lvm_create_call(const struct lvm_create *create,
                     struct command_line *out);
/* To so many extents in all: done twice, the second fails without effect. */
void lvm_extend_call(const char *group, const char *name,
                     uint64_t extents, struct command_line *out);
void lvm_rename_call(const char *group, const char *from,
                     const char *to, struct command_line *out);
void lvm_remove_call(const char *group, const char *name,
                     struct command_line *out);
void lvm_activate_call(const char *group, const char *name,
                       bool active, struct command_line *out);
/* Reloads this host's mapping from the metadata; an inactive volume stays inactive. */
void lvm_refresh_call(const char *group, const char *name, struct command_line *out);

/* ---- what an operation made is known by its tag ---- */

/* Those of the group with that tag, and those whose origin is called `origin` (NULL: not asked). JSON. */
void lvm_tagged_call(const char *group, const char *tag, const char *origin,
                     struct command_line *out);
/* How much is free in the group, and in which portions. JSON. */
void lvm_room_call(const char *group, struct command_line *out);
/* To so many bytes, rounded up by LVM. Has it them already, it fails without effect. */
void lvm_grow_call(const char *group, const char *name, uint64_t bytes,
                   struct command_line *out);
/* Removes what has that tag; nothing has: done, too. */
void lvm_remove_tagged_call(const char *group, const char *tag,
                            struct command_line *out);

/* Whole extents that hold so many bytes; 0 if that is beyond what a number holds or extent is 0. */
uint64_t lvm_extents(uint64_t bytes, uint64_t extent);

/* A volume's or group's name that LVM takes. 0 or -EINVAL with a sentence. */
int lvm_name_check(const char *name, struct error *error);

struct lvm_name {
	char group[VOLUME_NAME_MAX + 1], volume[VOLUME_NAME_MAX + 1];
};

/*
 * Reads /dev/GROUP/VOLUME, /dev/mapper/GROUP-VOLUME or /dev/disk/by-id/dm-name-GROUP-VOLUME. An inactive volume has no
 * device, so its path is all there is to go by.
 */
bool lvm_name_from_path(const char *path, struct lvm_name *out);
/* What device-mapper calls a volume of LVM: a hyphen in a name is doubled. */
void volume_mapped(const char *group, const char *name, char *out, size_t size);

#endif
