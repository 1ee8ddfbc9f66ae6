#include "node/commands/fail.h"
#include "node/commands/json.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int failure_set(struct failure *f, int code, const char *what, const char *why)
{
	f->code = code;
	snprintf(f->what, sizeof f->what, "%s", what);
	snprintf(f->why, sizeof f->why, "%s", why);
	f->cause = CAUSE_OTHER;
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

enum refusal_cause cause_named(const char *name)
{
	for (enum refusal_cause cause = CAUSE_OTHER; cause < CAUSES; cause++) {
		if (strcmp(cause_name(cause, ""), name) == 0)
			return cause;
	}
	return CAUSE_OTHER;
}

int failure_from_json(struct failure *f, int code, const json_t *error)
{
	const char *what = json_text(error, "what"), *cause = json_text(error, "cause");
	failure_set(f, code, *what ? what : "the daemon refused", json_text(error, "why"));
	failure_hint(f, "%s", json_text(error, "hint"));
	snprintf(f->name, sizeof f->name, "%s", json_text(error, "code"));
	f->cause = *cause ? cause_named(cause) : cause_of_old_sentence(what, strlen(what));
	f->answered = true;
	return code;
}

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
