/*
 * disk_rewrite.h: points disks of a libvirt definition at other images. All other text is kept.
 */
#ifndef ESSAIM_DISK_REWRITE_H
#define ESSAIM_DISK_REWRITE_H

#include "actions/storage/disk_list.h"
#include "proto/records/vm.h"

/* With direct I/O a guest can change a page between DRBD's two reads of it. */
#define DISK_REPLICATED_CACHE "writethrough"

struct disk_change {
	char label[VM_TARGET_MAX + 1]; /* "vda" */
	const char *path;              /* NULL: the disk is removed */
	bool block, qcow2;
	struct bytes element; /* without a path: the <disk> that takes its place, if any */
	bool on_stack;        /* as in struct disk_end */
	const struct ceph_access *ceph; /* A machine needs it for an image of Ceph. */
};

struct disk_changes {
	uint32_t count;
	struct disk_change list[VM_DISKS_MAX];
};

struct engine_view;
/* Sets everything but the label. The change refers to the end's path. */
void disk_change_to(const struct engine_view *view, struct disk_change *change,
                    const struct disk_end *end);
/* For the command lines of helpers: "file", "block" or "stack". */
const char *disk_change_kind(const struct disk_change *change);
struct disk_change disk_change_read(const char *label, const char *kind, const char *format,
                                    const char *path);

/* Labels travel as one word: ",vda,vdb,", or "," for none. */
#define DISK_LABELS_SIZE (VM_DISKS_MAX * (VM_TARGET_MAX + 1) + 2)
bool disk_labels_have(const char *labels, const char *label);
/* One removal for each label. False: malformed. */
bool disk_labels_parse(const char *labels, struct disk_changes *out);

/*
 * A changed disk loses its <backingStore>, and a raw one the settings of qcow2. Returns the size
 * without the final NUL, or 0 if the XML is malformed, lacks one of the disks or does not fit.
 */
size_t disk_rewrite(struct bytes xml, const struct disk_changes *changes, char *out, size_t room);
/* The text of the <disk> with that label; empty if there is none. */
struct bytes disk_element(struct bytes xml, const char *label);

#endif
