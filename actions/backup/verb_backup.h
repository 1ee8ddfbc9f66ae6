/*
 * verb_backup.h: the operations on repositories and backups. Their steps run essaim-backup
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
#define BACKUP_OWNER_LEVEL 7
#define BACKUP_LOCK_MINUTES 31 /* A backup waits until the lock of a dead restic has expired. */
/* The output of a `check` that has found errors. */
#define BACKUP_DAMAGED "damaged\n"

/* The helper has a file there for each change to the host that it has yet to undo. */
#define BACKUP_MARKS "/var/lib/essaim-backup"

extern const struct verb verb_repository_add, verb_repository_remove, verb_repository_password;
extern const struct verb verb_backup_run, verb_backup_check, verb_backup_remove;
extern const struct verb verb_backup_restore, verb_restore_disk, verb_restore_seeded,
    verb_restore_state;
/* Variants of `backup run`, in the order in which the table of verbs must list them. */
extern const struct verb verb_many_backup, verb_backup_in_turn, verb_backup_container_verified,
    verb_backup_container;
extern const struct verb verb_backup_expire, verb_backup_adopt;

/* Does a backup hold this disk, unless it is excluded? */
bool backup_takes_disk(const struct vm_need *need);
bool backup_is_id(const char *text);
/* Is `item` in a list such as "a,b"? The list may be NULL. */
bool backup_list_has(const char *list, const char *item);

/*
 * Builds `essaim-backup WORD` for the repository in the memo. Takes `request`, and adds the
 * repository to it. `disks` may be NULL.
 */
bool backup_call(CONTEXT, const char *word, json_t *request, const struct disk_list *disks,
                 struct command_line *out, struct step_why *why);
/* The same for a word that needs no repository. */
bool backup_call_plain(uint32_t program, const char *word, json_t *request,
                       const struct disk_list *disks, struct command_line *out);
/* A new request that names the guest of a `backup run`. */
json_t *backup_guest_request(CONTEXT);
/* This cluster as the owner of backups, as a new string. */
json_t *backup_owner(const struct engine_view *view);
/* The members of a listing's entry that expiry compares, for a backup made now. NULL: it is
 * refused. */
json_t *backup_planned_entry(const struct plan_context *context);

#endif
