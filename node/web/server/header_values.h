/*
 * header_values.h: reads a request's target and the values of its headers.
 *
 * A credential is returned only if it fits and has only letters, digits and . _ @ -, so that it can
 * be put into another header as it is.
 */
#ifndef ESSAIM_HEADER_VALUES_H
#define ESSAIM_HEADER_VALUES_H

#include <stddef.h>

/* The path and query of a request's target. NULL unless it has a path, and no blank or control. */
const char *request_target(const char *target);
/* Whether a list with commas has that word, in any case. */
bool has_token(const char *list, const char *token);
/* The port of the header Host, or that of HTTPS. */
int host_port(const char *host);
/* True if the scheme is Bearer. `out` is "" if the token is not acceptable. */
bool bearer_token(const char *authorization, char *out, size_t size);
/* True if there is an acceptable cookie of that name. */
bool cookie_value(const char *cookies, const char *name, char *out, size_t size);
/* Whether the origin is HTTPS on the host and port of the header Host. */
bool origin_is_host(const char *origin, const char *host);

#endif
