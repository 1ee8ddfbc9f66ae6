#include "actions/vm/disk_writers.h"

#include <errno.h>
#include <string.h>

#include "actions/engine/preflight.h"
#include "actions/storage/disk_list.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "actions/vm/vm_rows.h"
#include "actions/vm/vm_still_runs.h"
#include "proto/text/shell.h"

struct search {
	const struct plan_context *context;
	node_id node;
	const struct vm_uuid *reader;
	const char *path;
	struct step_why *why;
};

/* Hosts are asked only about guests that are reported to run. */
static bool is_same_disk(const struct search *s, node_id node, const struct vm_seen *vm,
                         const char *path)
{
	struct bytes ours, theirs;
	if (strcmp(path, s->path) == 0 &&
	    (node == s->node || disk_is_shared(s->context->view, path)))
		return true;
	if (!vm_state_alive(vm->state) ||
	    (node != s->node && strcmp(disk_file_name(path), disk_file_name(s->path)) != 0))
		return false;
	return preflight_identify(s->context, s->node, s->path, &ours) == 0 && ours.size > 0 &&
	       preflight_identify(s->context, node, path, &theirs) == 0 &&
	       strcmp((const char *)ours.data, (const char *)theirs.data) == 0;
}

/* vm_state_lately reads the whole audit log, so it must not be called for every guest. */
static bool is_writer(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	const struct search *s = context;
	struct vm_need need;
	if (node->state == UNREACHABLE ||
	    (vm_uuid_equal(&vm->uuid, s->reader) && node->id == s->node))
		return false;
	for (uint32_t cursor = 0; vm_needs_next(&vm->needs, &cursor, &need);) {
		if (!vm_need_is_disk(&need) ||
		    (need.flags & (NEED_BACKING | NEED_READONLY | NEED_HISTORY)) ||
		    !is_same_disk(s, node->id, vm, need.source))
			continue;
		if (!vm_state_alive(
			vm_state_lately(s->context->view, vm, node->name, s->context->now_wall)))
			return false;
		if (vm_uuid_equal(&vm->uuid, s->reader) &&
		    !vm_still_runs(s->context, node, &vm->uuid))
			return false;
		verdict_cause(s->why, STEP_FAILED, CAUSE_IN_USE,
		              "%s is in use by '%s' on '%s': essaim vm shutdown %s", s->path,
		              vm->name, node->name, SHELL_WORD(vm->name));
		return true;
	}
	return false;
}

int disk_refuse_writers(const struct plan_context *context, node_id node, const struct vm_seen *vm,
                        const char *label, struct step_why *why)
{
	bool dry_run = context->preflight != NULL && context->preflight->request.dry_run;
	struct vm_need need;
	for (uint32_t cursor = 0; vm_needs_next(&vm->needs, &cursor, &need);) {
		struct search s = {context, node, &vm->uuid, need.source, why};
		if (need.kind == NEED_DISK && vm_need_at_next_start(&need) &&
		    strcmp(need.label, label) == 0 && (dry_run || (need.flags & NEED_BACKING)) &&
		    vm_walk(context->view, is_writer, &s))
			return -EBUSY;
	}
	return 0;
}
