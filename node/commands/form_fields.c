#include "node/commands/form_fields.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#define COMMAND_NAME_SIZE 64

static const struct form_field fields[] = {
#include "node/commands/form_fields.inc"
#define VM_OPTION(key, name, value, kind, fallback, field, guests, flags, level, title, ...)       \
	{key, "*", field, title},
#include "actions/vm/definition/vm_options.inc"
};

static bool matches(const char *patterns, const char *name)
{
	char pattern[COMMAND_NAME_SIZE];
	for (const char *at = patterns; *at != '\0'; at += *at == ',') {
		size_t size = strcspn(at, ",");
		snprintf(pattern, sizeof pattern, "%.*s", (int)size, at);
		at += size;
		if (fnmatch(pattern, name, 0) == 0)
			return true;
	}
	return false;
}

const struct form_field *form_field_of(const struct command_row *command, const char *key)
{
	char name[COMMAND_NAME_SIZE];
	command_name(command, name, sizeof name);
	for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
		if (strcmp(fields[i].key, key) == 0 && matches(fields[i].commands, name))
			return &fields[i];
	}
	return NULL;
}
