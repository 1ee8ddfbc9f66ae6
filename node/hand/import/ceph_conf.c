#include "node/hand/import/ceph_conf.h"

#include <stdlib.h>
#include <string.h>

/* In rising order of precedence. */
enum section { SECTION_OTHER, SECTION_GLOBAL, SECTION_CLIENT, SECTION_ADMIN };

static enum section section_named(const char *header)
{
	char name[16] = "", end = '\0';
	if (sscanf(header, "[ %15[^] \t] %c", name, &end) != 2 || end != ']')
		return SECTION_OTHER;
	if (strcmp(name, "global") == 0)
		return SECTION_GLOBAL;
	if (strcmp(name, "client") == 0)
		return SECTION_CLIENT;
	return strcmp(name, "client.admin") == 0 ? SECTION_ADMIN : SECTION_OTHER;
}

/* The value without quotes if the line sets mon_host, else NULL. */
static char *mon_host_of(const char *line)
{
	int start = 0;
	if (sscanf(line, "mon%*[ _]host = %n", &start) == EOF || start == 0)
		return NULL;
	const char *value = line + start + strspn(line + start, "\"'");
	return strndup(value, strcspn(value, "\"'"));
}

char *ceph_conf_monitors(FILE *in)
{
	enum section section = SECTION_GLOBAL, best = SECTION_GLOBAL;
	char *buffer = NULL, *monitors = NULL;
	for (size_t capacity = 0; getline(&buffer, &capacity, in) >= 0;) {
		char *line = buffer + strspn(buffer, " \t");
		line[strcspn(line, "#;\r\n")] = '\0';
		if (line[0] == '[')
			section = section_named(line);
		char *value = section >= best ? mon_host_of(line) : NULL;
		if (value == NULL)
			continue;
		free(monitors);
		monitors = value;
		best = section;
	}
	free(buffer);
	return monitors;
}
