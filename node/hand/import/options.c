/*
 * options.c: reads the mappings of a request, and refuses options that would have no effect.
 */
#include <string.h>

#include "actions/engine/verb.h"
#include "node/hand/import/import.h"

/* An option that is given once is a string, and otherwise a list. NULL after the last. */
static const char *value_at(const json_t *option, size_t index)
{
	return json_string_value(json_is_array(option) ? json_array_get(option, index)
	                         : index == 0          ? option
	                                               : NULL);
}

static bool maps(const char *text, const char *from)
{
	const char *equals = strrchr(text, '=');
	return equals != NULL && (size_t)(equals - text) == strlen(from) && begins_with(text, from);
}

const char *mapped(const json_t *option, const char *from)
{
	const char *found = NULL, *text;
	for (size_t i = 0; (text = value_at(option, i)) != NULL; i++) {
		if (from == NULL && strchr(text, '=') == NULL)
			found = text;
		else if (from != NULL && maps(text, from))
			found = text + strlen(from) + 1;
	}
	return found;
}

/* `known` gets what the device can be called, for a message. */
static bool names_device(const char *text, const json_t *device, char *known, size_t room)
{
	char place[PATH_MAX];
	const char *source = json_text(device, "source"), *name = json_text(device, "device");
	size_t used = strlen(known);
	if (json_member(device, "vlan") != NULL)
		say(place, sizeof place, "%s.%d", json_text(device, "bridge"),
		    (int)json_number(device, "vlan"));
	else if (json_member(device, "bridge") != NULL)
		say(place, sizeof place, "%s", json_text(device, "bridge"));
	else if (source[0] == '/' || strchr(source, ':') != NULL)
		say(place, sizeof place, "%.*s",
		    (int)(source[0] == '/' ? strlen(source) : strcspn(source, ":")), source);
	else
		say(place, sizeof place, "local");
	say(known + used, room - used, "%s%s on %s", used > 0 ? ", " : "", name, place);
	return maps(text, name) || maps(text, place) || maps(text, source) ||
	       maps(text, json_text(device, "bridge"));
}

static void check_mappings(const json_t *request, const char *key, const json_t *devices)
{
	const char *text, *fallback = NULL;
	for (size_t i = 0; (text = value_at(json_member(request, key), i)) != NULL; i++) {
		char known[400] = "";
		const char *equals = strrchr(text, '=');
		bool used = equals == NULL || json_truth(request, "several");
		if (strpbrk(equals != NULL ? equals : text, ":,") != NULL ||
		    (equals == NULL && fallback != NULL))
			fail("--%s %s is ambiguous: write FROM=TO, with the option once for each, "
			     "and at most one TO alone",
			     key, text);
		fallback = equals == NULL ? text : fallback;
		for (size_t k = 0; k < json_array_size(devices); k++)
			used |= names_device(text, json_array_get(devices, k), known, sizeof known);
		if (!used)
			fail("--%s %s matches nothing: the guest has %s", key, text,
			     known[0] != '\0' ? known : "no such device");
	}
}

void check_options(const json_t *guest, const json_t *request)
{
	json_t *disks = json_copy(json_member(guest, "disks"));
	json_array_extend(disks, json_member(guest, "firmware_state"));
	check_mappings(request, "storage", disks);
	check_mappings(request, "bridge", json_member(guest, "network_cards"));
	json_decref(disks);
	if (!is_container(guest) && !json_truth(request, "several") &&
	    (json_member(request, "root") != NULL || json_member(request, "address") != NULL ||
	     json_member(request, "disk") != NULL))
		fail("it is a machine, and --root, --disk and --ip are for containers");
	if (!is_container(guest) && !json_truth(request, "several") &&
	    (json_member(request, "old_passwd") != NULL ||
	     json_member(request, "old_group") != NULL))
		fail("it is a machine, and --old-passwd and --old-group are for containers");
}
