/*
 * backups.h: lets a procedure read the repositories on this node.
 */
#ifndef ESSAIM_PROCEDURES_BACKUPS_H
#define ESSAIM_PROCEDURES_BACKUPS_H

#include "node/procedures/procedure.h"

/* As procedure_ask, with the time that restic may need. */
int backups_ask(struct procedure *p, const char *verb, json_t *args, json_t **out);
/* The backups that the arguments `name` and `repository` select. */
int backups_list(struct procedure *p, json_t **out);
/* The newest of them that fits `at`, `label` and `id`, unless the choice is ambiguous. */
int backups_choose(struct procedure *p, json_t **out);

#endif
