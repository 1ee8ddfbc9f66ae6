/*
 * requests_backups.h: the lists of repositories and of last backups, and the requests with which
 * procedures run essaim-virt-backup on this node.
 */
#ifndef ESSAIM_REQUESTS_BACKUPS_H
#define ESSAIM_REQUESTS_BACKUPS_H

#include <jansson.h>

struct client;

#define BACKUP_QUERY_SECONDS 300

void verb_repository_list(struct client *client, const json_t *args);
/* After procedure_repository_password. */
void verb_show_repository_password(struct client *client, const json_t *args);
void verb_backup_status(struct client *client, const json_t *args);
/* The backups in "repository", or in all. With "name", also that machine's "uuid", if it exists. */
void verb_backup_catalog(struct client *client, const json_t *args);
/* Runs `open` with the record in "repository", or `describe` for the repository of that name. */
void verb_backup_helper(struct client *client, const json_t *args);

/* Takes the helper's answer. */
typedef void backup_answered(struct client *client, json_t *answer);

/*
 * Runs `browse` on the repository of that name, or refuses the client. Takes `request`. `output`
 * stays the caller's.
 */
void backup_run_browse(struct client *client, const char *repository, json_t *request, int output,
                       backup_answered *done);

#endif
