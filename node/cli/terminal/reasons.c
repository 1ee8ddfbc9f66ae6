#include "node/cli/terminal/reasons.h"
#include "node/cli/terminal/human.h"
#include "node/cli/json.h"

#include <stdlib.h>
#include <string.h>

bool reasons_listed(const char *why)
{
	return strchr(why, '\n') != NULL;
}

json_t *reasons_json(const char *why)
{
	json_t *out = json_array();
	for (const char *at = strchr(why, '\n'); at != NULL && at[1] != '\0'; at = strchr(at + 1, '\n')) {
		size_t size = strcspn(at + 1, "\n"), head = strcspn(at + 1, "\t\n");
		const char *command = at + 1 + head;
		json_array_append_new(out, json_pack("{s:s%, s:s%}", "why", at + 1, head, "command",
						     head < size ? command + 1 : "", head < size ? size - head - 1 : (size_t)0));
	}
	return out;
}

void reasons_print(FILE *to, const json_t *reasons)
{
	size_t i;
	json_t *row;
	json_array_foreach(reasons, i, row)
	{
		fprintf(to, "  - ");
		human_print(to, json_text(row, "why"));
		fputc('\n', to);
		if (*json_text(row, "command") == '\0')
			continue;
		fprintf(to, "      ");
		human_print(to, json_text(row, "command"));
		fputc('\n', to);
	}
}

char *reasons_line(const char *why)
{
	char *out = malloc(2 * strlen(why) + 1), *end = out;
	if (out == NULL)
		abort();
	for (const char *p = why; *p != '\0'; p++) {
		if (*p != '\n' && *p != '\t') {
			*end++ = *p;
			continue;
		}
		if (end > out && end[-1] != ' ') { /* not behind "start it: " */
			*end++ = *p == '\n' ? ';' : ':';
			*end++ = ' ';
		}
	}
	*end = '\0';
	return out;
}
