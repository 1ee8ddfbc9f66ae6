#include "actions/vm/disk_writers.h"

#include <errno.h>
#include <string.h>

#include "actions/engine/preflight.h"
#include "actions/storage/disk_list.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/migration/vm_leave.h"
#include "actions/vm/vm_still_runs.h"
#include "actions/vm/vm_unreported.h"
#include "proto/text/shell.h"

struct search {
	const struct plan_context *context;
	node_id node;
	const struct vm_uuid *reader;
	const char *path;
	bool host_checks; /* The host will find local writers, and the locks of a shared file. */
	struct step_why *why;
};

/* Hosts are asked only about guests that are reported to run. */
static bool is_same_disk(const struct search *s, const struct engine_member *host,
                         const struct vm_seen *vm, const char *path)
{
	struct bytes ours, theirs;
	node_id node = host->id;
	if (strcmp(path, s->path) == 0 &&
	    (node == s->node || disk_is_shared(s->context->view, path)))
		return true;
	if (s->host_checks || host->state == UNREACHABLE || !vm_state_alive(vm->state) ||
	    (node != s->node && strcmp(disk_file_name(path), disk_file_name(s->path)) != 0))
		return false;
	return preflight_identify(s->context, s->node, s->path, &ours) == 0 && ours.size > 0 &&
	       preflight_identify(s->context, node, path, &theirs) == 0 &&
	       strcmp((const char *)ours.data, (const char *)theirs.data) == 0;
}

static bool is_writer(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	const struct search *s = context;
	struct vm_need need;
	bool is_reader = vm_uuid_equal(&vm->uuid, s->reader);
	bool reported_running = node->state != UNREACHABLE && vm_state_alive(vm->state);
	if (node->id == s->node ? is_reader || s->host_checks : is_reader && !reported_running)
		return false;
	for (uint32_t cursor = 0; vm_needs_next(&vm->needs, &cursor, &need);) {
		if (!vm_need_is_disk(&need) ||
		    (need.flags & (NEED_BACKING | NEED_READONLY | NEED_HISTORY)) ||
		    !is_same_disk(s, node, vm, need.source))
			continue;
		if (leave_surely_off(s->context->view, node->id) ||
		    !vm_may_hold_disks(s->context, node, vm))
			return false;
		if (node->state == UNREACHABLE)
			verdict_cause(s->why, STEP_FAILED, CAUSE_IN_USE,
			              "%s may be in use by '%s' on '%s', which does not answer. If "
			              "that host is off: essaim node declare-dead %s",
			              s->path, vm->name, node->name, SHELL_WORD(node->name));
		else
			verdict_cause(s->why, STEP_FAILED, CAUSE_IN_USE,
			              "%s is in use by '%s' on '%s': essaim vm shutdown %s",
			              s->path, vm->name, node->name, SHELL_WORD(vm->name));
		return true;
	}
	return false;
}

/* Without a preflight, many guests may be planned at once, so the search must stay cheap. */
static bool has_writer(struct search *s)
{
	const struct engine_view *view = s->context->view;
	if (s->context->preflight == NULL)
		return !s->host_checks && vm_walk(view, is_writer, s);
	return (!s->host_checks || disk_is_shared(view, s->path)) &&
	       vm_walk_with_unreported(view, is_writer, s);
}

int disk_refuse_writers(const struct plan_context *context, node_id node, const struct vm_seen *vm,
                        const char *label, struct step_why *why)
{
	bool dry_run = context->preflight != NULL && context->preflight->request.dry_run;
	struct vm_need need;
	for (uint32_t cursor = 0; vm_needs_next(&vm->needs, &cursor, &need);) {
		bool host_checks = !dry_run && !(need.flags & NEED_BACKING);
		struct search s = {context, node, &vm->uuid, need.source, host_checks, why};
		if (need.kind == NEED_DISK && vm_need_at_next_start(&need) &&
		    strcmp(need.label, label) == 0 && has_writer(&s))
			return -EBUSY;
	}
	return 0;
}
