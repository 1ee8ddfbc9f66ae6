/*
 * catalog.h: what catalog.c, upkeep.c and repository_access.c share.
 */
#ifndef ESSAIM_BACKUP_CATALOG_H
#define ESSAIM_BACKUP_CATALOG_H

#include "actions/backup/expiry.h"
#include "node/hand/backup/backup.h"

/* ---- catalog.c ---- */

struct catalog_reader catalog_reader(const json_t *request);
/* Fails unless every snapshot can be read. The caller owns the array. */
json_t *catalog_snapshots(void);
void catalog_require_id(const char *id);
/* Takes the array, and joins it with commas. Valid until the next call. */
const char *catalog_join_tags(json_t *tags);

/* ---- repository_access.c ---- */

/* Runs a command that takes a lock. If it is refused, stale locks are removed for a second try. */
bool repository_run_locked(const char *const *words);
/* Fails unless the repository has all the data that its snapshots name. It reads none of it. */
void repository_verify(void);

/* ---- upkeep.c ---- */

/* For a dry run: sets "expires" or "adopts" in the entries that the request would affect. */
void upkeep_preview(const json_t *request, json_t *backups);

#endif
