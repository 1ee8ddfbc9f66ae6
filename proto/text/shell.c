#include "proto/text/shell.h"

#include <string.h>

const char *shell_word(const char *text, char *out, size_t size)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				    "0123456789+_.-/:@,";
	if (text[0] != '\0' && text[strspn(text, plain)] == '\0')
		return text;
	size_t needed = sizeof "''", used = 0;
	for (const char *at = text; *at != '\0'; at++)
		needed += *at == '\'' ? 4 : 1;
	if (needed > size)
		return "...";
	out[used++] = '\'';
	for (; *text != '\0'; text++) {
		if (*text == '\'') {
			out[used++] = '\'';
			out[used++] = '\\';
			out[used++] = '\'';
		}
		out[used++] = *text;
	}
	out[used++] = '\'';
	out[used] = '\0';
	return out;
}
