/*
 * show_backups.h: repositories and backups, for people.
 */
#ifndef ESSAIM_SHOW_BACKUPS_H
#define ESSAIM_SHOW_BACKUPS_H

#include "node/commands/commands.h"

void show_repository_added(const struct invocation *in, const json_t *result);
void show_repository_password(const struct invocation *in, const json_t *result);
void show_repositories(const struct invocation *in, const json_t *result);
void show_backups(const struct invocation *in, const json_t *result);
void show_backup_files(const struct invocation *in, const json_t *result);
void show_extracted(const struct invocation *in, const json_t *result);
void show_backup_status(const struct invocation *in, const json_t *result);

#endif
