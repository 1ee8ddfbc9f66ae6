#include "actions/vm/ha/placement_new.h"

#include <string.h>

#include "actions/storage/storage_reported.h"
#include "actions/storage/storage_rows.h"
#include "actions/storage/volume_rows.h"
#include "actions/vm/ha/ability.h"
#include "actions/vm/ha/host_rows.h"
#include "actions/vm/network/networks.h"
#include "proto/text/text.h"

#define UNSUITED(...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), false)

/* NULL after the last value. */
static const char *value_at(const json_t *options, const char *key, size_t index)
{
	const json_t *option = json_object_get(options, key);
	if (json_is_array(option))
		return json_string_value(json_array_get(option, index));
	return index == 0 ? json_string_value(option) : NULL;
}

/* The sum of the new disks, SIZE@STORAGE, on that storage. */
static uint64_t new_bytes(const json_t *options, const char *storage)
{
	char size[64];
	uint64_t sum = 0;
	const char *disk = NULL;
	for (size_t i = 0; (disk = value_at(options, "disk", i)) != NULL; i++) {
		const char *at = strchr(disk, '@');
		uint64_t bytes = 0;
		if (at == NULL || strcmp(at + 1, storage) != 0)
			continue;
		say(size, sizeof size, "%.*s", (int)(at - disk), disk);
		if (verb_size(size, &bytes))
			sum = bytes > UINT64_MAX - sum ? UINT64_MAX : sum + bytes;
	}
	return sum;
}

/* The name in STORAGE/NAME, or NULL if the title is not of that storage. */
static const char *name_on(const char *title, const char *storage)
{
	size_t size = strlen(storage);
	return strncmp(title, storage, size) == 0 && title[size] == '/' ? title + size + 1 : NULL;
}

static bool names_a_file_on(const json_t *options, const char *storage)
{
	static const char *const keys[] = {"volume", "iso", "image", "template"};
	const char *title = NULL;
	for (size_t k = 0; k < sizeof keys / sizeof keys[0]; k++) {
		for (size_t i = 0; (title = value_at(options, keys[k], i)) != NULL; i++) {
			if (name_on(title, storage) != NULL)
				return true;
		}
	}
	return false;
}

/* Hosts report the space of these types. The dry run of the creation judges the others. */
static bool has_room(const struct engine_view *view, node_id node,
                     const struct storage_row *storage, uint64_t bytes, struct step_why *why)
{
	char texts[2][SIZE_SAID];
	if (!storage_has(storage, CAPABILITY_VOLUMES) || storage_is_replicated(storage))
		return true;
	struct storage_seen seen = storage_reported(view, node, storage);
	if (seen.state == STORAGE_UNSEEN)
		return UNSUITED("it has not reported the storage '%s' yet", storage->name);
	if (seen.state != STORAGE_FINE)
		return UNSUITED("the storage '%s' is %s there: %s", storage->name,
		                storage_state_name(seen.state), seen.why);
	if (seen.free < bytes)
		return UNSUITED("the storage '%s' has %s free, and %s are needed", storage->name,
		                size_say(seen.free, false, texts[0]),
		                size_say(bytes, true, texts[1]));
	return true;
}

static bool has_storages(const struct engine_view *view, node_id node, const json_t *options,
                         struct step_why *why)
{
	struct storage_row storage;
	struct storage_row below;
	for (uint32_t cursor = 0; storage_next(view, &cursor, &storage);) {
		uint64_t bytes = new_bytes(options, storage.name);
		if (bytes == 0 && !names_a_file_on(options, storage.name))
			continue;
		if (!storage_on(&storage, node))
			return UNSUITED("it does not have the storage '%s'", storage.name);
		if (json_is_true(json_object_get(options, "sparse")))
			bytes = bytes > 0; /* It needs only some room. */
		bool mirrored = storage_has(&storage, CAPABILITY_REPLICATED_VOLUMES) &&
		                storage_find(view, storage.source, &below, NULL);
		if (!has_room(view, node, mirrored ? &below : &storage, bytes, why))
			return false;
	}
	return true;
}

/* Is it recorded on other nodes only? */
static bool is_elsewhere(const struct engine_view *view, node_id node, const char *title)
{
	struct volume_row volume;
	bool found = false;
	for (uint32_t cursor = 0; volume_next(view, &cursor, &volume);) {
		const char *name = name_on(title, volume.storage);
		if (name == NULL || strcmp(name, volume.name) != 0)
			continue;
		if (volume.node == 0 || view_known_as(view, volume.node) == node)
			return false;
		found = true;
	}
	return found;
}

bool placement_suits(const struct engine_view *view, const struct placement_host *host,
                     const json_t *options, uint64_t memory, struct step_why *why)
{
	char texts[2][SIZE_SAID];
	const char *value = NULL;
	node_id node = host->node.id;
	if (host_takes(view, &host->node, why) < 0)
		return false;
	if (member_lacks(view, node, ABILITY_OPERATE))
		return UNSUITED("it cannot write to its data folder");
	if (host->closed)
		return UNSUITED("it does not answer");
	if (!has_storages(view, node, options, why))
		return false;
	for (size_t i = 0; (value = value_at(options, "volume", i)) != NULL; i++) {
		if (is_elsewhere(view, node, value))
			return UNSUITED("the volume '%.170s' is on another node", value);
	}
	for (size_t i = 0; (value = value_at(options, "bridge", i)) != NULL; i++) {
		if (!vm_bridge_on(view, node, value))
			return UNSUITED("it has no %s", network_describe_need(view, value));
	}
	if (!host->memory_known)
		return UNSUITED("it has not reported its memory yet");
	uint64_t left = host->free_bytes > 0 ? (uint64_t)host->free_bytes : 0;
	if (left < memory)
		return UNSUITED("its running machines leave %s of memory, and %s are needed",
		                size_say(left, false, texts[0]), size_say(memory, true, texts[1]));
	return true;
}
