/*
 * openapi.h: the description of the HTTP API, which is committed as docs/openapi.yaml.
 */
#ifndef ESSAIM_OPENAPI_H
#define ESSAIM_OPENAPI_H

void openapi_print(void);

#endif
