#include "actions/vm/ha/host_rows.h"

#include <errno.h>
#include <string.h>

void host_find(const struct engine_view *view, node_id node, struct host_row *out, uint64_t *version)
{
	_Alignas(16) uint8_t memory[256];
	struct arena arena = {memory, sizeof memory, 0};
	uint8_t name[HOST_NAME_SIZE];
	struct registry_row row = {.version = REGISTRY_ABSENT};
	host_name(node, name);
	bool there = view->row(view->context, REGISTRY_HOST, (struct bytes){name, sizeof name}, &row);
	if (version != NULL)
		*version = there ? row.version : REGISTRY_ABSENT;
	if (!there || !host_row_decode(row.bytes, &arena, out))
		*out = (struct host_row){.node = node};
}

bool host_change(struct verb_changes *changes, const struct host_row *row, uint64_t expected)
{
	uint8_t name[HOST_NAME_SIZE], value[HOST_ROW_MAX];
	bool deleted = !row->dead && !row->evacuated;
	if (deleted && expected == REGISTRY_ABSENT)
		return true;
	host_name(row->node, name);
	struct bytes key = changes_keep(changes, (struct bytes){name, sizeof name}), bytes = {NULL, 0};
	if (!deleted)
		bytes = changes_keep(changes, (struct bytes){value, host_row_encode(row, value, sizeof value)});
	if (key.data == NULL || (!deleted && bytes.size == 0) || changes->count == VERB_CHANGES_MAX)
		return false;
	changes->list[changes->count++] = (struct registry_change){
		.row = {.kind = REGISTRY_HOST, .name = key, .bytes = bytes}, .deleted = deleted, .expected = expected};
	return true;
}

int host_takes(const struct engine_view *view, const struct engine_member *node, struct step_why *why)
{
	struct host_row row;
	host_find(view, node->id, &row, NULL);
	if (row.dead)
		verdict_why(why, STEP_FAILED, "'%s' was declared dead and is still catching up with the cluster: try again in a moment",
		            node->name);
	else if (row.evacuated)
		verdict_why(why, STEP_FAILED, "'%s' is evacuated and accepts no machines: essaim node restore %s", node->name, node->name);
	else
		return 0;
	return -EBUSY;
}
