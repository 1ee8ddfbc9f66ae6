#include "proto/text/text_file.h"

#include <string.h>

#define UTF8_MARK "\xef\xbb\xbf"

static bool begins_with(const char *line, size_t size, const char *prefix)
{
	return size >= strlen(prefix) && memcmp(line, prefix, strlen(prefix)) == 0;
}

size_t text_line_trim(char *line, size_t size)
{
	if (begins_with(line, size, UTF8_MARK)) {
		size -= strlen(UTF8_MARK);
		memmove(line, line + strlen(UTF8_MARK), size);
	}
	while (size > 0 && line[size - 1] != '\0' && strchr(" \t\r\n", line[size - 1]) != NULL)
		size--;
	return size;
}

const char *text_line_problem(const char *line, size_t size)
{
	static const char *const signatures[][2] = {
	    {"\x1f\x8b", "the file is compressed with gzip; unpack it with zcat"},
	    {"\3757zXZ", "the file is compressed with xz; unpack it with xzcat"},
	    {"\x28\xb5\x2f\xfd", "the file is compressed with zstd; unpack it with zstdcat"},
	    {"BZh", "the file is compressed with bzip2; unpack it with bzcat"},
	    {"PK\3\4", "the file is a zip archive; unpack it with unzip"},
	    {"\xff\xfe", "the file is in UTF-16; convert it with iconv -f UTF-16 -t UTF-8"},
	    {"\xfe\xff", "the file is in UTF-16; convert it with iconv -f UTF-16 -t UTF-8"},
	};
	for (size_t i = 0; i < sizeof signatures / sizeof signatures[0]; i++) {
		if (begins_with(line, size, signatures[i][0]))
			return signatures[i][1];
	}
	if (memchr(line, '\0', size) != NULL)
		return "the file contains NUL bytes; it is damaged or is not UTF-8 text";
	if (memchr(line, '\r', size) != NULL)
		return "the file has lines that end with CR alone; convert it with tr '\\r' '\\n'";
	return NULL;
}
