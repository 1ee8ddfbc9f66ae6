#include "node/cli/terminal/reasons.h"
#include "node/cli/terminal/human.h"
#include "node/commands/json.h"

#include <stdlib.h>
#include <string.h>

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

static void print_json(const struct failure *f)
{
	char *why = reasons_line(f->why);
	const char *name = *f->name ? f->name : error_code_info((enum error_code)f->code).name;
	json_t *error = json_pack("{s:s, s:s, s:s, s:s}", "code", name, "cause", cause_name(f->cause, name), "what", f->what, "why", why);
	free(why);
	if (reasons_listed(f->why))
		json_object_set_new(error, "reasons", reasons_json(f->why));
	if (*f->hint)
		json_object_set_new(error, "hint", json_string(f->hint));
	json_t *answer = json_pack("{s:o, s:i}", "error", error, "code", f->code);
	if (f->report != NULL)
		json_object_set_new(answer, "doctor", f->report);
	if (f->one_line)
		json_print_line(answer);
	else
		json_print(answer);
	json_decref(answer);
}

static void print_why(const char *why)
{
	char head[sizeof ((struct failure *)0)->why];
	size_t size = strcspn(why, "\n");
	snprintf(head, sizeof head, "%.*s", (int)(size >= 2 && strncmp(why + size - 1, " \n", 2) == 0 ? size - 2 : size), why); /* "start it: " */
	if (*head != '\0') {
		fprintf(stderr, ": ");
		human_print(stderr, head);
	}
	fprintf(stderr, "%s\n", reasons_listed(why) ? ":" : "");
	json_t *reasons = reasons_json(why);
	reasons_print(stderr, reasons);
	json_decref(reasons);
}

int failure_print(const struct failure *f, bool json)
{
	if (json) {
		print_json(f);
		return f->code;
	}
	fprintf(stderr, "essaim: ");
	human_print(stderr, f->what);
	print_why(f->why);
	if (*f->hint) {
		fprintf(stderr, "  try: ");
		human_print(stderr, f->hint);
		fputc('\n', stderr);
	}
	return f->code;
}
