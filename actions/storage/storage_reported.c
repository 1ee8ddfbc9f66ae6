#include "actions/storage/storage_reported.h"

#include <string.h>

#include "actions/storage/lvm.h"
#include "actions/storage/volume_hosts.h"
#include "actions/storage/volume_steps.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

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

/* NULL: the node reports none. Valid until the next call. */
static const struct lvm_head *reported_head(const struct engine_view *view, node_id node)
{
	static alignas(16) uint8_t scratch[INVENTORY_SCRATCH];
	static struct lvm_head head; /* both large */
	struct arena arena = {scratch, sizeof scratch, 0};
	struct bytes value;
	return lvm_own_fact(&(struct step_context){.view = view, .self = node}, FACT_KEY_LVM,
	                    &value) &&
	               lvm_head_decode(value, &arena, &head)
	           ? &head
	           : NULL;
}

static bool reports_all_volumes(const struct engine_view *view, node_id node,
                                const struct lvm_head *head)
{
	const struct step_context there = {.view = view, .self = node};
	uint32_t listed = 0;
	for (uint32_t number = 0; head != NULL && number < head->page_count; number++) {
		const struct lvm_page *page = lvm_own_page(&there, number);
		listed += page != NULL ? page->volume_count : 0;
	}
	return head != NULL && lvm_report_is_complete(head, listed);
}

bool logical_volume_is_absent(const struct engine_view *view, node_id node, const char *path,
                              const char *tag)
{
	struct lvm_name name;
	if (!lvm_name_from_path(path, &name))
		return false;
	const struct lvm_volume *found =
	    logical_volume_reported(view, node, name.group, name.volume);
	if (found != NULL) /* A report cuts a long list of tags. */
		return tag[0] != '\0' && strlen(found->tags) < LVM_TAGS_MAX &&
		       !lvm_tags_include(found->tags, tag);
	return lvm_own_group(&(struct step_context){.view = view, .self = node}, name.group) !=
	           NULL &&
	       reports_all_volumes(view, node, reported_head(view, node));
}

struct storage_seen storage_reported(const struct engine_view *view, node_id node,
                                     const struct storage_row *storage)
{
	const struct step_context there = {.view = view, .self = node};
	struct storage_evidence evidence = {.dir = files_folder(&there, storage->name),
	                                    .lvm = reported_head(view, node)};
	struct storage_seen seen;
	if (evidence.lvm != NULL && storage->group[0] != '\0' && storage->pool[0] != '\0') {
		evidence.pool = logical_volume_reported(view, node, storage->group, storage->pool);
		evidence.pools_known =
		    evidence.pool != NULL || reports_all_volumes(view, node, evidence.lvm);
	}
	volume_stack_evidence(view, node, storage, &evidence);
	storage_see(storage, &evidence, NULL, &seen);
	if (evidence.pool != NULL && evidence.pool->data_fill < 0)
		seen.free = seen.size; /* an inactive pool does not report its use */
	return seen;
}
