/*
 * header_values.h: reads a request's target and the values of Authorization, Cookie and Origin.
 *
 * A credential is returned only if it fits and has only letters, digits and . _ @ -, so that it can
 * be put into another header as it is.
 */
#ifndef ESSAIM_HEADER_VALUES_H
#define ESSAIM_HEADER_VALUES_H

#include <stdbool.h>
#include <stddef.h>

/* The path and query in a request line; its size is 0 unless it is a path without controls. */
const char *request_target(const char *line, size_t *out_size);
/* True if the scheme is Bearer. `out` is "" if the token is not acceptable. */
bool bearer_token(const char *authorization, char *out, size_t size);
/* True if there is an acceptable cookie of that name. */
bool cookie_value(const char *cookies, const char *name, char *out, size_t size);
/* Whether the origin is HTTPS on the host and port of the header Host. */
bool origin_is_host(const char *origin, const char *host);

#endif
