/*
 * show_browse.h: the output of `storage files`, `node usage` and `op steps`.
 */
#ifndef ESSAIM_SHOW_BROWSE_H
#define ESSAIM_SHOW_BROWSE_H

#include "node/cli/show/show.h"

void show_storage_files(const struct invocation *in, const json_t *result);
void show_host_usage(const struct invocation *in, const json_t *result);
void show_operation_steps(const struct invocation *in, const json_t *result);

#endif
