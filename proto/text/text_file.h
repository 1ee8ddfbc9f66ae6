/* text_file.h: what editors, mail and archivers do to the text files that essaim reads. */
#ifndef ESSAIM_TEXT_FILE_H
#define ESSAIM_TEXT_FILE_H

#include <stddef.h>

/* Removes a byte order mark, trailing blanks and the line end in place. Returns the new size. */
size_t text_line_trim(char *line, size_t size);

/* Says why a trimmed line is not plain text and how to convert the file; NULL if it is text. */
const char *text_line_problem(const char *line, size_t size);

#endif
