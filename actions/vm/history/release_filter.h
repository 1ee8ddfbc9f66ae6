/*
 * release_filter.h: selects the disks of kept states that a release may affect.
 *
 * Locating a disk searches the whole ledger, so the master cannot do it for every disk of every
 * state. The filter may select too much, but never too little.
 */
#ifndef ESSAIM_RELEASE_FILTER_H
#define ESSAIM_RELEASE_FILTER_H

#include "actions/storage/disk_release.h"
#include "actions/vm/history/guest_state.h"

#define FILTER_TAGS_MAX 64
#define FILTER_DISKS_MAX (sizeof((struct disk_release *)NULL)->disks / sizeof(struct released_disk))

struct release_filter {
	/* The tags of volumes and kept disks that have the file name of a released disk. */
	char tags[FILTER_TAGS_MAX][VOLUME_TAG_MAX + 1];
	uint32_t tag_count;
	bool overflowed; /* Any tag may be among them. */
	/* For kept_next_about: a state that needs a released disk contains one of these. */
	const char *texts[2 * FILTER_DISKS_MAX + FILTER_TAGS_MAX + 1];
};

/* Valid until the next call. */
const struct release_filter *release_filter_of(const struct engine_view *view,
                                               const struct disk_release *release);
bool release_filter_matches(const struct release_filter *filter, const struct state_disk *needed,
                            const struct released_disk *disk);

#endif
