/*
 * listing.h: turns restic's snapshots into the entries of `backup list`, and a manifest into tags.
 *
 * A manifest's tags repeat what a listing needs: data=ID, its tree=, name=, label=, time= in
 * milliseconds, size= in bytes, consistency=, disk=TARGET:ID for each saved disk, without= for each
 * excluded one and omitted= for each other one that is missing. restic splits tags at commas, so a
 * name is stored with %XX for all but the usual characters.
 *
 * Both snapshots also say who wrote them: owner= (a cluster), repository= (its name in that
 * cluster), job= and run= (an operation's number).
 */
#ifndef ESSAIM_BACKUP_LISTING_H
#define ESSAIM_BACKUP_LISTING_H

#include "actions/backup/verb_backup.h"

#define DATA_TAG "essaim-data"
#define MANIFEST_TAG "essaim-backup"
#define MANIFEST_FILE "/manifest.json"
#define ADOPTED_TAG "essaim-adopted"

/* The cluster that reads a repository, and its name for it. */
struct catalog_reader {
	const char *owner, *repository;
};

/* The caller owns each result. */
json_t *listing_manifest_tags(const json_t *manifest);
/* From `owner`, `job` and `run` of a request. Empty if it has no owner. */
json_t *listing_owner_tags(const json_t *request, const char *repository);

/* What follows `prefix` in one of its tags, or `otherwise`. */
const char *snapshot_tag(const json_t *snapshot, const char *prefix, const char *otherwise);
/* The ID that it had before any `restic copy` or `restic tag`. */
void snapshot_first_id(const json_t *snapshot, char out[BACKUP_ID_SIZE]);
/* By its first or its present ID. */
bool snapshot_has_id(const json_t *snapshot, const char *id);
bool snapshot_is_own(const json_t *snapshot, struct catalog_reader reader);
/* Is it a manifest whose tags were removed? */
bool snapshot_lacks_tags(const json_t *snapshot);

/* The complete backups, the newest first. The caller owns the array. */
json_t *listing_backups(const json_t *snapshots, struct catalog_reader reader);
/* The snapshots with a tag of essaim, or of a guest, that belong to none of them. Likewise. */
json_t *listing_strays(const json_t *snapshots, const json_t *backups);
/* Keeps the newest first. */
void listing_insert(json_t *backups, json_t *backup);

#endif
