#include "actions/vm/definition/vm_options.h"

#include <string.h>

#include "actions/engine/verb.h"
#include "actions/vm/definition/xml_walk.h"

#define FIRST_TAG_MAX 512

const struct vm_option vm_options[] = {
#define VM_OPTION(key, name, value, kind, fallback, field, guests, flags, level, title, ...)       \
	{key, name, VM_OPTION_##guests, flags, level, title},
#include "actions/vm/definition/vm_options.inc"
    {0}};

json_t *vm_options_settings(const json_t *args)
{
	json_t *given = json_object();
	for (const struct vm_option *option = vm_options; option->key != NULL; option++) {
		if (!(option->flags & VM_OPTION_ARGUMENT))
			json_object_set(given, option->key, json_object_get(args, option->key));
	}
	return given;
}

bool vm_options_changed(const struct arguments *arguments, unsigned except)
{
	const char *titles = arguments_get(arguments, "hardware");
	for (const struct vm_option *option = vm_options; option->key != NULL; option++) {
		bool given = option->flags & VM_OPTION_ARGUMENT
		                 ? arguments_get(arguments, option->key) != NULL
		                 : titles != NULL && strstr(titles, option->title) != NULL;
		if (given && !(option->flags & except))
			return true;
	}
	return false;
}

static void note_type(void *emulated, const char *path, const char *attribute, const char *value)
{
	if (attribute != NULL && strcmp(path, "domain") == 0 && strcmp(attribute, "type") == 0)
		*(bool *)emulated = strcmp(value, "qemu") == 0;
}

/* The doctor asks this of every machine, so only the start of the XML is parsed. */
bool vm_is_emulated(struct bytes xml)
{
	bool emulated = false;
	xml.size = xml.size < FIRST_TAG_MAX ? xml.size : FIRST_TAG_MAX;
	xml_walk(xml, note_type, &emulated, NULL);
	return emulated;
}
