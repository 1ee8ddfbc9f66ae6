/*
 * repository.h: the ledger's record of a restic repository, a JSON object in table 'r'.
 *
 * The record has secrets. They travel in an operation's blob and on a helper's standard input, and
 * never in arguments, listings or the audit log.
 */
#ifndef ESSAIM_REPOSITORY_H
#define ESSAIM_REPOSITORY_H

#include <jansson.h>

#include "actions/engine/verb.h"

#define BACKUP_LEVEL 6
#define REPOSITORIES_MAX 8 /* All of them must fit the input of one helper. */
#define REPOSITORY_LOCATION_MAX 512
#define REPOSITORY_SECRET_MAX 256

struct repository {
	char name[NAME_MAX_SIZE + 1];
	char location[REPOSITORY_LOCATION_MAX + 1]; /* "/path", "sftp:..." or "s3:..." */
	char password[REPOSITORY_SECRET_MAX + 1];
	char s3_key[REPOSITORY_SECRET_MAX + 1], s3_password[REPOSITORY_SECRET_MAX + 1];
	uint64_t damaged; /* the number of the check that found it so, until one passes; or 0 */
};

/* "" if there is no such text. */
const char *backup_text(const json_t *object, const char *key);

/* Returns NULL, or what is wrong with it. */
const char *repository_read(const json_t *object, struct repository *out);
const char *repository_decode(struct bytes text, struct repository *out);
/* With the secrets. */
json_t *repository_json(const struct repository *repository);
bool repository_is_folder(const struct repository *repository);

/* Start with *cursor = 0. */
bool repository_next(const struct engine_view *view, uint32_t *cursor, struct repository *out);
/* 0, or -ENOENT with the reason. Without a name it finds the only one. */
int repository_find(const struct engine_view *view, const char *name, struct repository *out,
                    struct step_why *why);
/* Makes the plan wait for other operations that write to the repository or check it. */
bool repository_lock(const char *name, struct operation_plan *out);

/* Writes a row of table 'r' or 'p', or deletes it if `value` is NULL. Takes `value`. */
bool backup_row_change(struct verb_changes *out, enum registry_kind kind, const char *name,
                       json_t *value);

#endif
