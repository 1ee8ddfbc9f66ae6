#include "simulator/checks/violation.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static bool is_among(const char *check, const char *const *names)
{
	while (*names && strcmp(*names, check) != 0)
		names++;
	return *names;
}

void violation_add(struct violations *v, instant at, const char *check, const char *format, ...)
{
	static const char *const forks[] = {"prefix", "overlap", "epochs", "quorums", NULL};
	static const char *const lasting[] = {"converge", "copies", "spin", "store", "members", "strangers", "facts", "witness", "way-back", NULL};
	v->forked |= v->may_fork && is_among(check, forks);
	if (v->forked && !is_among(check, lasting))
		return;
	if (v->count++ >= VIOLATIONS_KEPT)
		return;
	struct violation *new = &v->list[v->count - 1];
	new->at = at;
	snprintf(new->check, sizeof(new->check), "%s", check);
	va_list arguments;
	va_start(arguments, format);
	vsnprintf(new->text, sizeof(new->text), format, arguments);
	va_end(arguments);
}
