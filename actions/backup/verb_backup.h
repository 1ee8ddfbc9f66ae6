/*
 * verb_backup.h: the operations on repositories and backups. Their steps run essaim-virt-backup
 * (node/hand/backup/backup.h), which states when a backup counts as complete.
 */
#ifndef ESSAIM_VERB_BACKUP_H
#define ESSAIM_VERB_BACKUP_H

#include "actions/backup/repository.h"
#include "actions/storage/disk_steps.h"
#include "proto/records/vm.h"

#define BACKUP_FORMAT 1       /* of a manifest */
#define BACKUP_ID_SIZE 9      /* restic's short ID of a snapshot, and a NUL */
#define BACKUP_SAVED "saved " /* begins the output of `save`; the ID and remarks follow */

extern const struct verb verb_repository_add, verb_repository_remove;
extern const struct verb verb_backup_run, verb_backup_check, verb_backup_remove;
extern const struct verb verb_backup_restore;

/* Does a backup hold this disk, unless it is excluded? */
bool backup_takes_disk(const struct vm_need *need);
/* Is `item` in a list such as "a,b"? The list may be NULL. */
bool backup_list_has(const char *list, const char *item);

/*
 * Builds `essaim-virt-backup WORD` for the repository in the memo. Takes `request`, and adds the
 * repository to it. `disks` may be NULL.
 */
bool backup_call(CONTEXT, const char *word, json_t *request, const struct disk_list *disks,
                 struct command_line *out, struct step_why *why);

#endif
