/*
 * open_backups.h: what the open operations say about running backups and restores.
 */
#ifndef ESSAIM_OPEN_BACKUPS_H
#define ESSAIM_OPEN_BACKUPS_H

#include "actions/engine/verb.h"

/* The outermost workflow of an operation, or the operation itself. */
struct backup_run {
	uint64_t number;
	char job[NAME_MAX_SIZE + 1]; /* "": it was given by hand */
	bool knows_job;              /* False: a master of 0.2.0 has planned it. */
};

/* Each plan of `backup run` calls it, because an operation's row is stored without its job. */
void backup_note_job(const struct plan_context *context, struct operation_plan *out);
/* False: this node's ledger lacks a parent. */
bool backup_run_of(const struct step_context *context, struct backup_run *out);
/* The number of a restore from that repository, or 0. */
uint64_t backup_open_restore(const struct engine_view *view, const char *repository);
/* Would a backup have to wait for that repository? */
bool backup_repository_is_busy(const struct engine_view *view, const char *repository);
/* Both return -EBUSY with advice while it is being backed up, and otherwise 0. */
int backup_refuse_guest(const struct engine_view *view, const char *uuid, struct step_why *why);
int backup_refuse_volume(const struct engine_view *view, const char *volume_tag,
                         struct step_why *why);

/*
 * Walks the repositories that are folders; start with *cursor = 0. Returns the folder, or NULL at
 * the end. Both texts are valid until the next call.
 */
const char *repository_next_folder(const struct engine_view *view, uint32_t *cursor,
                                   const char **out_name);

#endif
