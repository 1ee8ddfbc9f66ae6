/*
 * qcow2_header.h: the other files that a qcow2 image refers to (QEMU's docs/interop/qcow2).
 *
 * libvirt lists a backing chain only while the machine runs, and starting qemu-img for every disk
 * of every machine would make each look at a host take many seconds.
 */
#ifndef ESSAIM_QCOW2_HEADER_H
#define ESSAIM_QCOW2_HEADER_H

#include "proto/words.h"

#define QCOW2_HEADER_SIZE 8192 /* QEMU writes all names within the first 4 KiB */
#define QCOW2_NAME_MAX 1023

/* A text is "" if the image has none. */
struct qcow2_header {
	char backing_file[QCOW2_NAME_MAX + 1];
	char backing_format[32];
	char data_file[QCOW2_NAME_MAX + 1];
	uint32_t snapshot_count;
};

enum qcow2_result { QCOW2_READ, QCOW2_OTHER_FORMAT, QCOW2_UNREADABLE };

/* `start` is the beginning of the image. */
enum qcow2_result qcow2_header_read(struct bytes start, struct qcow2_header *out);

#endif
