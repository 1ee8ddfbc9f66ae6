/*
 * disk_progress.h: judges a backing disk by the kernel's counters of its requests.
 *
 * DRBD waits for its own disk without a limit, and calls it UpToDate meanwhile. Reads and writes
 * are judged separately, because a cache can serve one kind while the other hangs.
 */
#ifndef ESSAIM_DISK_PROGRESS_H
#define ESSAIM_DISK_PROGRESS_H

#include <stdint.h>

/* The monitor takes one every 5 s, which gives the 30 s of Linux's timeout for SCSI and NVMe. */
#define DISK_HANG_SAMPLES 6

enum disk_direction { DISK_READS, DISK_WRITES, DISK_DIRECTIONS };

struct disk_requests {
	uint64_t completed[DISK_DIRECTIONS], pending[DISK_DIRECTIONS];
};

/* Zeroed at first. */
struct disk_progress {
	struct disk_requests last;
	uint32_t samples_waited[DISK_DIRECTIONS];
};

/* Takes a sample, and returns whether the disk hangs. */
bool disk_progress_note(struct disk_progress *progress, const struct disk_requests *now);

#endif
