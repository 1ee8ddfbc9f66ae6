/*
 * split_report.h: what one host has on its copy of a DRBD resource, and what it changed there since
 * it lost its peer. `essaim-drbd inspect` prints the report, and split_plan.h compares two of them.
 *
 * Invariant: every changed block of the device belongs to exactly one of the report's parts.
 */
#ifndef ESSAIM_SPLIT_REPORT_H
#define ESSAIM_SPLIT_REPORT_H

#include "actions/drbd/drbd.h"

#define SPLIT_VOLUMES_MAX 256 /* a larger group is reported as one part */
#define SPLIT_PARTS_MAX (SPLIT_VOLUMES_MAX + 2)
#define SPLIT_HISTORY_MAX 64
#define SPLIT_REPORT_MAX 60000 /* bytes; fits the answer of a tunnel */

/* The parts of a classic stack that are not logical volumes. */
#define SPLIT_PART_METADATA "_metadata"
#define SPLIT_PART_UNALLOCATED "_unallocated"

enum split_change { SPLIT_UNCHANGED, SPLIT_POSSIBLY, SPLIT_CHANGED };

struct split_part {
	char name[VOLUME_NAME_MAX + 1];
	uint64_t identity; /* hash of a logical volume's UUID and size; 0: not a logical volume */
	uint64_t size;
	enum split_change change;
	uint64_t changed_bytes; /* a lower bound unless the report is exact */
};

struct split_report {
	uint32_t minor;
	char backing[DEVICE_PATH_MAX + 1];
	char disk[DRBD_WORD_MAX + 1];
	bool primary, connected;
	struct drbd_generation generation;
	uint64_t changed_bytes; /* as the kernel counts them */
	bool exact;             /* all of them are attributed to parts */

	char group[VOLUME_NAME_MAX + 1]; /* "" if the device holds no volume group */
	uint32_t partition;              /* that holds the group; 0: the whole device */
	bool by_volume;                  /* false: the only part is the whole device */
	/* Hashes of the group's metadata: the current version, then older ones that are on disk. */
	uint32_t history_count;
	uint64_t history[SPLIT_HISTORY_MAX];

	uint32_t part_count;
	struct split_part parts[SPLIT_PARTS_MAX];
};

/* False: it does not fit. */
bool split_report_write(const struct split_report *report, char *out, size_t size);
/* The same on one line, for a memo. */
bool split_report_write_line(const struct split_report *report, char *out, size_t size);
/* False: the text is malformed or incomplete. */
bool split_report_read(struct bytes text, struct split_report *out);

#endif
