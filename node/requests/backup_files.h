/*
 * backup_files.h: `backup files` and `backup extract`, once their procedure has chosen the backup.
 *
 * The data goes out as events {"row": {"data": BASE64}}. The daemon reads more of it only when the
 * client has taken the last part.
 */
#ifndef ESSAIM_REQUESTS_BACKUP_FILES_H
#define ESSAIM_REQUESTS_BACKUP_FILES_H

#include <jansson.h>

#define EXTRACT_PART_BYTES (96 * 1024)

struct backup_files;
struct client;

void verb_backup_files(struct client *client, const json_t *args);
/* Interrupts the helper. May be NULL. */
void backup_files_free(struct backup_files *files);

#endif
