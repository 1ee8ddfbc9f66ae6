/*
 * volume_disks.c: which virtual machines need a volume, by the hosts' reports and the ledger. LVM and the file system
 * cannot tell that of a machine that is off. This never permits a deletion: see disk_release.h.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "actions/storage/storage_rows.h"
#include "actions/storage/volume_disks.h"
#include "actions/vm/verb_vm_sync.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/migration/vm_leave.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/driver.h"
#include "actions/vm/vm_rows.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/history/guest_state.h"
#include "actions/vm/vm_preflight.h"
#include "actions/vm/vm_still_runs.h"
#include "actions/vm/vm_unreported.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

bool volume_lock_disk(const struct volume_place *place, const char *name, struct lock_list *locks)
{
	char path[VM_PATH_MAX + 1];
	return !storage_volume_path(&place->storage, name, path, sizeof path) ||
	       disk_lock(path, place->storage.shared ? 0 : place->node.id, locks);
}

struct search {
	const struct engine_view *view;
	const struct plan_context *context; /* may be NULL */
	const struct volume_place *place;
	char path[1024];
	instant now_wall;
	const struct vm_uuid *except; /* may be NULL */
	enum disk_use use; /* the strongest so far, explained in `why` */
	struct step_why *why;
	char user[VM_NAME_MAX + 1]; /* the machine with that use */
	node_id *hosts;
	uint32_t host_count, hosts_max;
};

static struct vm_kept machine; /* both large, and used for the length of one call */
static struct vm_seen written;

static bool begin(struct search *s)
{
	return storage_volume_path(&s->place->storage, s->place->volume.name, s->path,
	                           sizeof s->path);
}

/* Does the volume's path mean this volume on that node? */
static bool reaches(const struct search *s, node_id node)
{
	return s->place->storage.shared || s->place->node.id == node;
}

/* What is unknown about a host without the storage does not matter. */
static void found(struct search *s, enum disk_use use, const char *name,
                  const struct engine_member *node, const char *reason)
{
	if (use <= s->use || (use == DISK_USE_UNKNOWN && !storage_on(&s->place->storage, node->id)))
		return;
	s->use = use;
	say(s->user, sizeof s->user, "%s", name);
	disk_use_say(use, name, node->name, reason, s->why);
}

/* Why a report that does not name the volume proves nothing; NULL: it does. */
static const char *doubt(const struct engine_view *view, const struct engine_member *node,
                         const struct vm_seen *vm)
{
	if (node->state == UNREACHABLE && !leave_surely_off(view, node->id))
		return "that host does not answer, and was not declared dead";
	if (vm->needs.state == NEEDS_ABSENT && view_level(view) < VM_SYNC_LEVEL)
		return "the older essaim on that host does not report links, pools and backing "
		       "files";
	return NULL;
}

/* The last report of a dead host still has the guests that were taken from it and then deleted. */
static bool was_deleted_since(const struct engine_view *view, const struct engine_member *node, const struct vm_seen *vm)
{
	static struct disk_list record; /* Both are too large for the stack. */
	static struct guest_state state;
	char uuid[VM_UUID_TEXT];
	if (!leave_surely_off(view, node->id) || vm_find_by_uuid(view, &vm->uuid, &state.guest))
		return false;
	vm_uuid_text(&vm->uuid, uuid);
	return kept_latest(view, uuid, &record) && record.deleted[0] != '\0' && record.source != node->id &&
	       state_of_record(view, &record, &state) && vm_report_is_outdated(view, node, &state.guest.row);
}

/* A report can predate the detach or revert that has just ended. While the host's answer is outstanding, the plan does not count. */
static bool has_let_go(const struct search *s, const struct engine_member *node, const struct vm_seen *vm)
{
	static struct vm_seen fresh; /* too large for the stack */
	char uuid[VM_UUID_TEXT];
	const char *const words[] = {"describe", uuid}, *reason;
	struct bytes answer;
	struct step_why ignored;
	if (s->context == NULL || s->context->preflight == NULL || view_level(s->view) < PREFLIGHT_LEVEL ||
	    !vm_find_by_uuid(s->view, &vm->uuid, &machine) || view_known_as(s->view, machine.row.node) != node->id ||
	    vm->digest == vm_digest(machine.row.definition) || !vm_host_can_be_asked(s->view, node))
		return false;
	vm_uuid_text(&vm->uuid, uuid);
	int status = preflight_ask_briefly(s->context, (struct host_question){node->id, words, 2}, &answer, &ignored);
	return status == -EINPROGRESS ||
	       (status == 0 && driver_read(answer, &fresh) == DRIVER_VM && disk_use_by(&fresh, s->path, &reason) == DISK_UNUSED);
}

static bool seen(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	struct search *s = context;
	char last[OPERATION_WORD_MAX + 1];
	const char *reason;
	if (!reaches(s, node->id) || (s->except != NULL && vm_uuid_equal(s->except, &vm->uuid)))
		return false;
	enum disk_use use = disk_use_by(vm, s->path, &reason);
	if (use == DISK_UNUSED && (reason = doubt(s->view, node, vm)) != NULL)
		use = DISK_USE_UNKNOWN;
	if (use <= s->use || was_deleted_since(s->view, node, vm) || (use == DISK_USED && has_let_go(s, node, vm)))
		return false;
	vm_done_lately(s->view, vm->name, &vm->uuid, node->name, s->now_wall, last);
	if (strcmp(last, "undefine") != 0 && strcmp(last, "delete") != 0) /* else that node has not told yet */
		found(s, use, vm->name, node, reason);
	return s->use == DISK_USED;
}

/* The next machine of the ledger that could have the volume, into `machine` and `written`. */
static bool next_kept(const struct search *s, uint32_t *cursor)
{
	while (vm_next(s->view, cursor, &machine)) {
		machine.row.node = view_known_as(s->view, machine.row.node);
		if (!reaches(s, machine.row.node) || (s->except != NULL && vm_uuid_equal(s->except, &machine.row.uuid)))
			continue;
		vm_needs_written(machine.row.definition, &written.needs);
		return true;
	}
	return false;
}

/* Of ours the ledger knows, also while their node is away or libvirt has lost them. */
static void search_ledger(struct search *s)
{
	struct engine_member node;
	struct vm_seen reported;
	const char *reason;
	for (uint32_t cursor = 0; s->use != DISK_USED && next_kept(s, &cursor);) {
		if (!view_member_by_id(s->view, machine.row.node, &node))
			node = (struct engine_member){.id = machine.row.node,
			                              .name = "a node that left"};
		enum disk_use use = disk_use_by(&written, s->path, &reason);
		found(s, use, machine.row.name, &node, reason);
		bool indirect = vm_needs_find(&written.needs, NEED_POOL_VOLUME, NULL) ||
		                memmem(machine.row.definition.data, machine.row.definition.size,
		                       "qcow2", 5) != NULL;
		if (s->use == DISK_UNUSED && indirect &&
		    !vm_seen_at_home(s->view, &machine.row, &reported))
			found(s, DISK_USE_UNKNOWN, machine.row.name, &node,
			      "its host does not report its pools and backing files");
	}
}

static void add_host(struct search *s, node_id node, const struct vm_seen *vm)
{
	const char *reason;
	for (uint32_t i = 0; i < s->host_count; i++) {
		if (s->hosts[i] == node)
			return;
	}
	if (s->host_count < s->hosts_max && reaches(s, node) &&
	    disk_use_by(vm, s->path, &reason) == DISK_USED)
		s->hosts[s->host_count++] = node;
}

static bool add_if_alive(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	struct search *s = context;
	if (vm_state_alive(vm->state) && !leave_surely_off(s->view, node->id))
		add_host(s, node->id, vm);
	return false;
}

static bool add_if_reachable(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	if (node->state != UNREACHABLE)
		add_host(context, node->id, vm);
	return false;
}

uint32_t volume_machine_hosts(const struct engine_view *view, const struct volume_place *place,
                              node_id *out, uint32_t max)
{
	struct search s = {.view = view, .place = place, .hosts = out, .hosts_max = max};
	if (!begin(&s))
		return 0;
	vm_walk(view, add_if_alive, &s);
	for (uint32_t cursor = 0; next_kept(&s, &cursor);)
		add_host(&s, machine.row.node, &written);
	vm_walk(view, add_if_reachable, &s);
	return s.host_count;
}

int volume_unused(const struct plan_context *context, const struct volume_place *place,
                  struct step_why *why)
{
	struct search s = {
	    .view = context->view, .context = context, .place = place, .now_wall = context->now_wall, .why = why};
	if (!begin(&s))
		return 0;
	vm_walk(s.view, seen, &s);
	search_ledger(&s);
	return s.use == DISK_UNUSED ? 0 : -EBUSY;
}

static void search_path(struct search *s, const char *path, const char *storage, node_id node)
{
	struct volume_place place = {.node.id = node};
	if (!storage_find(s->view, storage, &place.storage, NULL))
		place.storage = (struct storage_row){0}; /* on every node, and not shared */
	s->place = &place;
	say(s->path, sizeof s->path, "%s", path);
	vm_walk(s->view, seen, s);
	search_ledger(s);
	s->place = NULL;
}

int disk_unused(const struct plan_context *context, const char *path, const char *storage, node_id node, const char *owner,
                struct step_why *why)
{
	struct vm_uuid uuid;
	struct search s = {.view = context->view, .context = context, .now_wall = context->now_wall, .why = why};
	s.except = owner != NULL && vm_uuid_parse(owner, &uuid) ? &uuid : NULL;
	search_path(&s, path, storage, node);
	return s.use == DISK_UNUSED ? 0 : -EBUSY;
}

bool disk_used_by_another(const struct plan_context *context, const struct disk_end *disk, const struct engine_member *node,
                          const struct vm_uuid *owner, struct step_why *out)
{
	struct step_why ignored;
	struct search s = {.view = context->view, .now_wall = context->now_wall, .except = owner, .why = &ignored};
	search_path(&s, disk->path, disk->storage, node->id);
	verdict_why(out, STEP_FAILED, "'%s' %s it", s.user, s.use == DISK_USED ? "uses" : "may use");
	return s.use != DISK_UNUSED;
}

static bool holds_variables(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	struct search *s = context;
	struct vm_need need;
	if (!reaches(s, node->id) || !vm_needs_find(&vm->needs, NEED_NVRAM, &need) || strcmp(need.source, s->path) != 0)
		return false;
	verdict_why(s->why, STEP_FAILED, "it holds the UEFI variables of '%s', which would not start with a larger file", vm->name);
	return true;
}

int volume_may_grow(const struct engine_view *view, const struct volume_place *place, struct step_why *why)
{
	struct search s = {.view = view, .place = place, .why = why};
	return begin(&s) && vm_walk(view, holds_variables, &s) ? -EINVAL : 0;
}

static bool holds_open(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	struct search *s = context;
	const char *reason;
	if (!reaches(s, node->id) || disk_use_by(vm, s->path, &reason) != DISK_USED || leave_surely_off(s->view, node->id) ||
	    !vm_may_hold_disks(s->context, node, vm))
		return false;
	verdict_cause(s->why, STEP_FAILED, CAUSE_IN_USE, "it is in use by '%s' on '%s': essaim vm shutdown %s", vm->name, node->name,
	            SHELL_WORD(vm->name));
	return true;
}

int volume_closed(const struct plan_context *context, const struct volume_place *place, struct step_why *why)
{
	struct search s = {.view = context->view, .context = context, .place = place, .why = why};
	return begin(&s) && vm_walk_with_unreported(s.view, holds_open, &s) ? -EBUSY : 0;
}
