/*
 * cloud_init.h: the files of a NoCloud seed, from the options of `vm create` and `vm clone`. The
 * generated ones are JSON, which is also YAML, so no value can be misread.
 */
#ifndef ESSAIM_CLOUD_INIT_H
#define ESSAIM_CLOUD_INIT_H

#include "node/procedures/procedure.h"

/* Was one of the options given? */
bool cloud_init_wanted(const json_t *args);
/* Returns an exit code. */
int cloud_init_check(struct procedure *p);
/*
 * The arguments of `volume seed` for the machine with that definition. The caller owns *out.
 * Returns an exit code.
 */
int cloud_init_seed(struct procedure *p, const char *name, const char *definition, json_t **out);
/* The same options as one line of JSON for essaim-lxc's `unpack`. A new reference to a string. */
json_t *container_settings(const json_t *args, const char *name, bool network);
/* Only the address of these, as a new object. */
json_t *container_address(const json_t *args);

#endif
