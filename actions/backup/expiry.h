/*
 * expiry.h: decides which entries of a listing (listing.h) expire, and which are adopted.
 *
 * Invariants
 *   1. A backup expires only for a newer one of the same cluster, repository, guest and job, which
 *      excludes the same drives and has all of its disks.
 *   2. A snapshot that is part of no backup and has no label is deleted only if this cluster wrote
 * it here, and every such snapshot of its guest is unchanged and has essaim's tags.
 */
#ifndef ESSAIM_BACKUP_EXPIRY_H
#define ESSAIM_BACKUP_EXPIRY_H

#include "actions/backup/listing.h"
#include "actions/backup/retention.h"

struct expiry {
	struct retention rules;
	bool (*date_of)(int64_t time_ms, struct backup_date *out); /* in local time */
	const json_t *jobs; /* Its keys are the backup jobs that exist. */
	/* The sums of all calls: */
	size_t expired;
	size_t jobless;     /* of a job that was removed */
	size_t later;       /* of the group, but dated after the new backup */
	size_t unowned;     /* of the guest, but not provably ours */
	size_t other_disks; /* of the group, but with a disk that the new backup lacks */
};

/* Sets "expires" in the entries that `newest`, which is one of them, replaces. */
void expiry_mark(struct expiry *expiry, const json_t *backups, const json_t *newest);
/* The full IDs of the snapshots that only marked entries need. The caller owns the array. */
json_t *expiry_snapshots(const json_t *backups);
/* Appends the IDs of what the guest's failed runs have left. Returns how many strays stay. */
size_t expiry_add_leftovers(const json_t *strays, const char *uuid, struct catalog_reader reader,
                            json_t *ids);
/* Does `backup adopt` mean this entry? The request may have `former`, `from_job`, `uuid` and
 * `backup`. */
bool expiry_is_adopted(const json_t *request, const json_t *backup);

#endif
