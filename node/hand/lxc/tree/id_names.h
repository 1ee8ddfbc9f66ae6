/*
 * id_names.h: reads a passwd or group file. getpwnam would load the libraries of a guest.
 */
#ifndef ESSAIM_LXC_ID_NAMES_H
#define ESSAIM_LXC_ID_NAMES_H

#include <jansson.h>

#define ID_NAMES_BYTES_MAX (4 << 20)

/* A new object {NAME: ID}. NULL: it is not a regular file within the limit, or has no entry. */
json_t *id_names_read(const char *path);

#endif
