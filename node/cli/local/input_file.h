/*
 * input_file.h: standard input and pipes for libraries and programs that need a regular file.
 */
#ifndef ESSAIM_INPUT_FILE_H
#define ESSAIM_INPUT_FILE_H

#include <stddef.h>

#include "proto/error.h"

#define INPUT_FILE_PATH_SIZE 48

/*
 * Returns a path from which the file argument `name` can be read repeatedly, also by a child
 * process, or NULL with an error. "-" and pipes are copied to memory, up to `max_bytes`, and their
 * path is written to `buffer`. Any other name is returned as it is.
 */
const char *input_file_path(const char *name, size_t max_bytes, char buffer[INPUT_FILE_PATH_SIZE],
                            struct error *error);

#endif
