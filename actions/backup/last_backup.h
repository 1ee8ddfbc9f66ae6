/*
 * last_backup.h: how each machine's latest backups went, a JSON object in table 'p' under its UUID.
 * It has a member for each repository, and serves findings and metrics. Only the repository says
 * which backups exist.
 */
#ifndef ESSAIM_LAST_BACKUP_H
#define ESSAIM_LAST_BACKUP_H

#include "actions/engine/verb.h"
#include "proto/records/vm.h"

struct last_backup {
	int64_t saved_seconds; /* wall time of the last complete backup; 0: there was none */
	uint64_t failed;       /* the number of the last run, if it has failed; otherwise 0 */
	char repository[NAME_MAX_SIZE + 1]; /* of the last complete backup */
	/* Also of that backup: */
	uint64_t run;         /* see open_backups.h */
	char consistency[16]; /* as in a listing; "": unknown */
	bool omits;           /* It lacks a disk that was not excluded. */
	uint64_t unsure;      /* the latest run that failed or was in doubt; later ones leave it */
};

/* The newest backup and failure among the present repositories. All zero if there is none. */
struct last_backup last_backup_of(const struct engine_view *view, const struct vm_uuid *uuid);
/* The same for one repository. */
struct last_backup last_backup_in(const struct engine_view *view, const struct vm_uuid *uuid,
                                  const char *only);
/* Records a run to `last->repository`. A `saved_seconds` of 0 leaves the earlier one. */
bool last_backup_change(const struct engine_view *view, const struct vm_uuid *uuid,
                        const struct last_backup *last, struct verb_changes *out);
/* After the last backup in `older->repository` was removed. A `saved_seconds` of 0: none is left.
 */
bool last_backup_revert(const struct engine_view *view, const struct vm_uuid *uuid,
                        const struct last_backup *older, struct verb_changes *out);
/* Records this operation as a failed run for the guests that it `concerns`, over several
 * transactions if needed. */
bool last_backup_fail_each(const struct step_context *context,
                           bool (*concerns)(const struct step_context *context,
                                            const struct vm_row *guest,
                                            const struct last_backup *last),
                           struct verb_changes *out);
/* Deletes the rows of machines that are gone, as many as fit into `out`. */
bool last_backup_drop_orphans(const struct engine_view *view, struct verb_changes *out);
/* Has a job that includes the machine come due twice since its last complete backup? */
bool last_backup_is_overdue(const struct engine_view *view, const struct vm_row *machine,
                            instant now_wall);

#endif
