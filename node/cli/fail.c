#include "node/cli/fail.h"
#include "node/cli/terminal/human.h"
#include "node/cli/json.h"
#include "node/cli/terminal/reasons.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int failure_set(struct failure *f, int code, const char *what, const char *why)
{
	f->code = code;
	snprintf(f->what, sizeof f->what, "%s", what);
	snprintf(f->why, sizeof f->why, "%s", why);
	f->name[0] = '\0';
	f->hint[0] = '\0';
	return code;
}

int failure_name(struct failure *f, enum error_code code)
{
	snprintf(f->name, sizeof f->name, "%s", error_code_info(code).name);
	return f->code;
}

bool failure_is(const struct failure *f, enum error_code code)
{
	return strcmp(f->name, error_code_info(code).name) == 0;
}

void failure_hint(struct failure *f, const char *format, ...)
{
	va_list arguments;
	va_start(arguments, format);
	vsnprintf(f->hint, sizeof f->hint, format, arguments);
	va_end(arguments);
}

int failure_from_json(struct failure *f, int code, const json_t *error)
{
	const char *what = json_text(error, "what");
	failure_set(f, code, *what ? what : "the daemon refused", json_text(error, "why"));
	failure_hint(f, "%s", json_text(error, "hint"));
	snprintf(f->name, sizeof f->name, "%s", json_text(error, "code"));
	f->answered = true;
	return code;
}

static void print_json(const struct failure *f)
{
	char *why = reasons_line(f->why);
	const char *name = *f->name ? f->name : error_code_info((enum error_code)f->code).name;
	json_t *error = json_pack("{s:s, s:s, s:s}", "code", name, "what", f->what, "why", why);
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
	snprintf(head, sizeof head, "%.*s", (int)(size >= 2 && why[size] == '\n' ? size - 2 : size), why); /* "start it: " */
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
