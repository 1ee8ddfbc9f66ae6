/*
 * shell.h: quotes names and paths for the commands that error messages suggest.
 */
#ifndef ESSAIM_SHELL_H
#define ESSAIM_SHELL_H

#include <stddef.h>

/* Room for any text of 255 bytes: a quote takes four. */
#define SHELL_WORD_SIZE 1024

/*
 * Returns `text` as one word of a POSIX shell: `text` itself if it needs no quotes, else `out`.
 * A text that does not fit becomes "...", because a shortened word could name something else.
 */
const char *shell_word(const char *text, char *out, size_t size);

/* The result is valid until the end of the enclosing block. */
#define SHELL_WORD(text) shell_word(text, (char[SHELL_WORD_SIZE]){0}, SHELL_WORD_SIZE)

#endif
