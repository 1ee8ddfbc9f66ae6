#include "simulator/play/cast.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "proto/text/text.h"

#define LOSS_PERCENT_MAX 90 /* Streams retransmit until a segment arrives. */
#define DELAY_MAX (10 * SECOND)

int cast_node(const struct cast *cast, const char *name)
{
	for (uint32_t i = 0; i < cast->count; i++) {
		if (strcmp(cast->names[i], name) == 0)
			return (int)i;
	}
	return -1;
}

int cast_room(const struct cast *cast, const char *name)
{
	for (uint32_t i = 0; i < cast->room_count; i++) {
		if (strcmp(cast->room_names[i], name) == 0)
			return (int)i;
	}
	return -1;
}

int cast_room_of(const struct cast *cast, uint32_t node)
{
	for (uint32_t i = 0; i < cast->room_count; i++) {
		if (cast->rooms[i] & cast_bit(node))
			return (int)i;
	}
	return -1;
}

int cast_add_node(struct cast *cast, const char *name, struct error *error)
{
	if (name_check(name, error) != 0)
		return -1;
	if (cast_node(cast, name) >= 0)
		return error_set(error, -1, "the node '%s' is listed twice", name);
	if (cast->count == CAST_MAX)
		return error_set(error, -1, "at most %d nodes can be simulated", CAST_MAX);
	snprintf(cast->names[cast->count], sizeof cast->names[0], "%s", name);
	return (int)cast->count++;
}

int cast_add_room(struct cast *cast, const char *name, struct error *error)
{
	if (cast_room(cast, name) >= 0)
		return cast_room(cast, name);
	if (label_check(name, NAME_MAX_SIZE, error) != 0)
		return -1;
	if (cast->room_count == CAST_MAX)
		return error_set(error, -1, "at most %d rooms can be simulated", CAST_MAX);
	snprintf(cast->room_names[cast->room_count], sizeof cast->room_names[0], "%s", name);
	return (int)cast->room_count++;
}

uint64_t cast_group(const struct cast *cast, const char *name)
{
	int node = cast_node(cast, name);
	if (node >= 0)
		return cast_bit((uint32_t)node);
	if (strncmp(name, ROOM_PREFIX, strlen(ROOM_PREFIX)) == 0)
		name += strlen(ROOM_PREFIX);
	int room = cast_room(cast, name);
	return room < 0 ? 0 : cast->rooms[room];
}

int label_check(const char *name, size_t size_max, struct error *error)
{
	const char *reserved = strpbrk(name, " #;,:>[]=\"'");
	json_t *utf8 = json_string(name);
	bool printable = utf8 != NULL && key_check((const uint8_t *)name, strlen(name), NULL) == 0;
	json_decref(utf8);
	if (*name == '\0' || strlen(name) > size_max)
		return error_set(error, -1, "a name must have 1 to %zu bytes", size_max);
	if (!printable)
		return error_set(error, -1, "a name must be printable UTF-8");
	if (reserved != NULL)
		return error_set(error, -1, "the name '%s' must not contain '%c'", name, *reserved);
	return 0;
}

int loss_parse(const char *text, uint32_t *out_ppm, struct error *error)
{
	char *unit = NULL;
	double percent = strtod(text, &unit);
	bool has_unit = strcmp(unit + strspn(unit, " "), "%") == 0 || strcmp(text, "0") == 0;
	if (unit == text || !has_unit || !(percent >= 0 && percent <= LOSS_PERCENT_MAX))
		return error_set(error, -1, "expected a loss from 0%% to %d%%, not '%.40s'",
		                 LOSS_PERCENT_MAX, text);
	*out_ppm = ((uint32_t)(percent * 20000) + 1) / 2;
	return 0;
}

int delay_parse(const char *text, duration *out, struct error *error)
{
	if (duration_parse(strcmp(text, "0") == 0 ? "0s" : text, out, error) != 0)
		return -1;
	return *out <= DELAY_MAX ? 0 : error_set(error, -1, "a delay can be at most 10s");
}
