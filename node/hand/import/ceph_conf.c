#include "node/hand/import/ceph_conf.h"

#include <stdio.h>
#include <string.h>

const char *ceph_conf_monitors(char *line)
{
	int start = 0;
	line[strcspn(line, "#;\r\n")] = '\0';
	if (sscanf(line, " mon%*[ _]host = %n", &start) == EOF || start == 0)
		return NULL;
	char *value = line + start + strspn(line + start, "\"'");
	value[strcspn(value, "\"'")] = '\0';
	return value;
}
