#include "proto/error.h"

#include <stdarg.h>
#include <stdio.h>

int error_set(struct error *error, int code, const char *format, ...)
{
	if (error == NULL)
		return code;
	error->cause = CAUSE_OTHER;
	va_list arguments;
	va_start(arguments, format);
	vsnprintf(error->text, sizeof error->text, format, arguments);
	va_end(arguments);
	return code;
}

void error_cause(struct error *error, enum refusal_cause cause)
{
	if (error != NULL)
		error->cause = cause;
}
