#include "actions/vm/vm_orphan.h"

#include <string.h>

#include "actions/storage/storage_rows.h"
#include "actions/vm/definition/xml_walk.h"

bool vm_is_orphan(const struct engine_view *view, const struct vm_row *row)
{
	struct engine_member member;
	return !view_member_by_id(view, view_known_as(view, row->node), &member);
}

struct sighting {
	const struct vm_uuid *uuid;
	node_id node;
	struct vm_sightings found;
};

static bool on_machine(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	struct sighting *s = context;
	if (!vm_uuid_equal(&vm->uuid, s->uuid))
		return false;
	if (node->id == s->node) {
		s->found.here = true;
		return false;
	}
	s->found.others++;
	s->found.other = *node;
	if (vm_state_alive(vm->state))
		s->found.running = *node;
	return false;
}

struct vm_sightings vm_sight(const struct engine_view *view, const struct vm_uuid *uuid,
                             node_id node)
{
	struct sighting s = {.uuid = uuid, .node = node};
	vm_walk(view, on_machine, &s);
	return s.found;
}

struct path_search {
	char path[XML_VALUE_MAX + 1];
	bool found;
};

static void on_xml(void *context, const char *element, const char *attribute, const char *value)
{
	struct path_search *s = context;
	s->found = s->found || (attribute != NULL && strcmp(value, s->path) == 0);
}

bool vm_names_volume(const struct engine_view *view, const struct vm_row *row,
                     const struct volume_row *volume)
{
	struct path_search s = {.found = false};
	struct storage_row storage;
	return storage_find(view, volume->storage, &storage, NULL) &&
	       storage_volume_path(&storage, volume->name, s.path, sizeof s.path) &&
	       xml_walk(row->definition, on_xml, &s, NULL) == NULL && s.found;
}

bool vm_volume_on(const struct engine_view *view, const struct vm_row *row, node_id node,
                  struct volume_row *out)
{
	for (uint32_t cursor = 0; volume_next(view, &cursor, out);) {
		if (out->node == node && vm_names_volume(view, row, out))
			return true;
	}
	return false;
}
