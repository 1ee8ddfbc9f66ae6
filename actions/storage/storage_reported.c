#include "actions/storage/storage_reported.h"

#include <string.h>

#include "actions/storage/volume_hosts.h"
#include "actions/storage/volume_steps.h"

const struct lvm_volume *logical_volume_reported(const struct engine_view *view, node_id node,
                                                 const char *group, const char *name)
{
	const struct step_context there = {.view = view, .self = node};
	for (uint32_t number = 0; number < LVM_PAGES_MAX; number++) {
		const struct lvm_page *page = lvm_own_page(&there, number);
		for (uint32_t i = 0; page != NULL && i < page->volume_count; i++) {
			const struct lvm_volume *volume = &page->volumes[i];
			if (strcmp(volume->name, name) == 0 &&
			    strcmp(page->groups[volume->group].name, group) == 0)
				return volume;
		}
	}
	return NULL;
}

struct storage_seen storage_reported(const struct engine_view *view, node_id node,
                                     const struct storage_row *storage)
{
	static _Alignas(16) uint8_t scratch[INVENTORY_SCRATCH];
	static struct lvm_head head; /* both large, and used for the length of one call */
	const struct step_context there = {.view = view, .self = node};
	struct arena arena = {scratch, sizeof scratch, 0};
	struct storage_evidence evidence = {.dir = files_folder(&there, storage->name)};
	struct storage_seen seen;
	struct bytes value;
	if (lvm_own_fact(&there, FACT_KEY_LVM, &value) && lvm_head_decode(value, &arena, &head)) {
		evidence.lvm = &head;
		evidence.pool = logical_volume_reported(view, node, storage->group, storage->pool);
		evidence.pools_known = true;
	}
	volume_stack_evidence(view, node, storage, &evidence);
	storage_see(storage, &evidence, NULL, &seen);
	if (evidence.pool != NULL && evidence.pool->data_fill < 0)
		seen.free = seen.size; /* an inactive pool does not report its use */
	return seen;
}
