#include "actions/vm/migration/migration_plan.h"
#include "actions/vm/disk_writers.h"
#include "actions/vm/history/snapshot.h"
#include "actions/vm/replicas/fast_failover.h"

#include <errno.h>
#include <string.h>

#include "actions/drbd/drbd_disks.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/disk_release.h"
#include "actions/storage/open_backups.h"
#include "actions/storage/storage_rows.h"
#include "actions/vm/attachments/attachment.h"
#include "actions/vm/definition/disk_rewrite.h"
#include "actions/vm/definition/vm_definition.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/definition/vm_options.h"
#include "actions/vm/definition/xml_walk.h"
#include "actions/vm/ha/placement_rule.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "actions/vm/history/guest_state.h"
#include "actions/vm/migration/migration_checks.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/replicas/vm_replicas.h"
#include "actions/vm/replicas/vm_survivor.h"
#include "actions/vm/vm_ready.h"
#include "proto/text/shell.h"

struct planner {
	const struct plan_context *context;
	struct step_why *why;
	bool local;
	struct vm_place place;
	struct vm_seen vm;
	struct disk_list disks;
	char labels[DISK_LABELS_SIZE];
	uint32_t mapping_count;
	struct {
		char from[NAME_MAX_SIZE + 1], to[NAME_MAX_SIZE + 1]; /* from "": every local disk */
		bool used;
	} mappings[VM_DISKS_MAX];
};

#define REFUSE(why, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), -EINVAL)

static const char *given(const struct plan_context *context, const char *name)
{
	return arguments_get(context->arguments, name);
}

static bool is_active(const struct plan_context *context)
{
	static struct vm_kept kept;
	struct vm_seen vm;
	const char *name = given(context, "name"), *state = given(context, "state");
	if (state != NULL)
		return strcmp(state, "off") != 0;
	return name != NULL && vm_find(context->view, name, &kept, NULL) &&
	       vm_seen_at_home(context->view, &kept.row, &vm) && vm_state_alive(vm.state);
}

bool migration_is_of_container(const struct plan_context *context)
{
	static struct vm_kept kept;
	const char *name = given(context, "name");
	return name != NULL && vm_find(context->view, name, &kept, NULL) &&
	       vm_is_container(&kept.row.uuid);
}

bool migration_restarts_container(const struct plan_context *context)
{
	struct vm_place place;
	struct vm_seen vm;
	struct step_why ignored;
	return given(context, "shutdown") == NULL && migration_is_of_container(context) &&
	       vm_place_of(context, &place, &ignored) == 0 &&
	       vm_seen_at_home(context->view, place.row, &vm) &&
	       vm_state_lately(context->view, &vm, place.node.name, context->now_wall) ==
	           VM_RUNNING;
}

bool migration_is_live(const struct plan_context *context)
{
	return given(context, "shutdown") == NULL && is_active(context) &&
	       !migration_is_of_container(context);
}

bool migration_is_local(const struct plan_context *context)
{
	static struct vm_kept kept;
	struct engine_member node;
	const char *name = given(context, "name"), *to = given(context, "to");
	bool stays = to == NULL ||
	             (name != NULL && vm_find(context->view, name, &kept, NULL) &&
	              view_member_by_name(context->view, to, &node) && node.id == kept.row.node);
	return stays && given(context, "storage") != NULL &&
	       view_level(context->view) >= VM_EDIT_LEVEL;
}

bool migration_takes_snapshots(const struct plan_context *context)
{
	static struct vm_kept kept;
	struct vm_seen vm;
	const char *name = given(context, "name");
	if (view_level(context->view) < VM_EDIT_LEVEL || migration_is_live(context))
		return false;
	return given(context, "snapshots") != NULL ||
	       (name != NULL && vm_find(context->view, name, &kept, NULL) &&
	        vm_seen_at_home(context->view, &kept.row, &vm) &&
	        vm_needs_find(&vm.needs, NEED_SNAPSHOT, NULL));
}

/* ---- the disks ---- */

static int add_mapping(struct planner *p, const char *text, size_t size)
{
	const char *equals = memchr(text, '=', size), *to = equals == NULL ? text : equals + 1;
	size_t from_size = equals == NULL ? 0 : (size_t)(equals - text);
	size_t to_size = size - (size_t)(to - text);
	if (equals == text || to_size == 0 || from_size > NAME_MAX_SIZE || to_size > NAME_MAX_SIZE)
		return REFUSE(p->why,
		              "--storage takes FROM=TO or TO, not '%.*s': essaim storage list",
		              (int)size, text);
	if (p->mapping_count == VM_DISKS_MAX)
		return REFUSE(p->why, "--storage can be given at most %d times", VM_DISKS_MAX);
	memcpy(p->mappings[p->mapping_count].from, text, from_size);
	memcpy(p->mappings[p->mapping_count++].to, to, to_size);
	return 0;
}

static int read_mappings(struct planner *p)
{
	char name[NAME_MAX_SIZE + 1];
	const char *value = NULL;
	int r = 0;
	for (uint32_t cursor = 0; arguments_next(p->context->arguments, &cursor, name, &value);) {
		for (bool more = strcmp(name, "storage") == 0; r == 0 && more;) {
			size_t size = strcspn(value, ",");
			r = add_mapping(p, value, size);
			more = value[size] == ',';
			value += size + 1;
		}
	}
	return r;
}

static const char *mapped(struct planner *p, const char *from)
{
	for (uint32_t i = 0; i < p->mapping_count; i++) {
		if (strcmp(p->mappings[i].from, from) == 0) {
			p->mappings[i].used = true;
			return p->mappings[i].to;
		}
	}
	return NULL;
}

static bool has_local_image(const struct planner *p, const char *label)
{
	struct vm_need need;
	for (uint32_t cursor = 0; vm_needs_next(&p->vm.needs, &cursor, &need);) {
		if (need.kind == NEED_DISK && vm_need_at_next_start(&need) &&
		    strcmp(need.label, label) == 0 && !need_is_shared(p->context->view, &need))
			return true;
	}
	return false;
}

struct format_search {
	const char *label;
	char format[16], path[VM_PATH_MAX + 1];
};

static void find_format(void *context, const struct written_need *written)
{
	struct format_search *search = context;
	if (strcmp(written->need.label, search->label) != 0 || (written->need.flags & NEED_BACKING))
		return;
	say(search->format, sizeof search->format, "%s", written->format);
	say(search->path, sizeof search->path, "%s", written->need.source);
}

struct discard_search {
	const char *label;
	bool unmaps, found;
};

/* libvirt writes <driver> before <target>. */
static void find_discard(void *context, const char *path, const char *attribute, const char *value)
{
	struct discard_search *search = context;
	if (value == NULL)
		search->unmaps = search->unmaps && strcmp(path, "domain/devices/disk") != 0;
	else if (attribute != NULL && strcmp(attribute, "discard") == 0)
		search->unmaps = strcmp(value, "unmap") == 0;
	else if (attribute != NULL && strcmp(path, "domain/devices/disk/target") == 0 &&
	         strcmp(value, search->label) == 0)
		search->found = search->unmaps;
}

/* QEMU's copy leaves holes in a raw file only if the guest's discards do. */
static bool disk_discards(struct bytes definition, const char *label)
{
	struct discard_search search = {.label = label};
	xml_walk(definition, find_discard, &search, NULL);
	return search.found;
}

static int copy_disk(struct planner *p, const struct vm_need *need, const char *storage)
{
	const struct vm_row *row = p->place.row;
	struct format_search search = {.label = need->label};
	vm_needs_walk(row->definition, find_format, &search);
	if (search.format[0] == '\0' || strlen(need->label) > VM_TARGET_MAX ||
	    p->disks.count == VM_DISKS_MAX)
		return REFUSE(p->why, "%s is not a disk that can be copied: essaim vm show %s",
		              need->source, SHELL_WORD(row->name));
	struct disk_request request = {.path = need->source,
	                               .written_path = search.path,
	                               .format = search.format,
	                               .storage = storage,
	                               .to_format = given(p->context, "format")};
	int r = disks_add(p->context->view, &p->disks, &request, p->why);
	if (r == 0)
		r = fast_admit_storage(p->context->view, row,
		                       p->disks.disks[p->disks.count - 1].to.storage, p->why);
	if (r < 0)
		return r;
	if (vm_armed(row) && !p->disks.disks[p->disks.count - 1].to.shared)
		return REFUSE(p->why,
		              "on a local storage it could not fail over: essaim vm set %s --ha no",
		              SHELL_WORD(row->name));
	struct disk_copy *disk = &p->disks.disks[p->disks.count - 1];
	if (vm_is_container(&row->uuid) && disk->to.qcow2)
		return REFUSE(p->why, "a container's volume must be raw: omit --format");
	disk->filled = p->local && p->disks.live && !disk->to.qcow2 &&
	               ((disk->to.kind != DISK_FILE && !source_is_ceph(disk->to.path)) ||
	                !disk_discards(row->definition, need->label));
	size_t used = strlen(p->labels);
	say(p->labels + used, sizeof p->labels - used, "%s,", need->label);
	return 0;
}

/* A local image that has no place of its own on the target. Returns 0 for any other. */
static int refuse_uncopied(struct planner *p, const struct vm_need *need, const char *storage)
{
	char command[2 * SHELL_WORD_SIZE + 64];
	const char *name = p->vm.name;
	p->why->text[0] = '\0';
	if (strcmp(need->label, "filesystem") == 0 || strcmp(need->label, "memory") == 0) {
		vm_object_to_attached(&p->vm, need, p->why);
	} else if (storage == NULL && need_is_shared(p->context->view, need)) {
		if (is_active(p->context))
			say(command, sizeof command, "on its host: virsh blockpull %s %s --wait",
			    SHELL_WORD(name), need->label);
		else
			say(command, sizeof command,
			    "on its host: qemu-img rebase -f qcow2 -b '' %s",
			    SHELL_WORD(need->source));
		step_why_more(
		    p->why, command,
		    "its disk %s is shared, but has a local backing file: merge the two, or "
		    "copy them with --storage",
		    need->source);
	}
	return p->why->text[0] == '\0' ? 0 : -EINVAL;
}

static int choose_disks(struct planner *p)
{
	struct storage_row storage;
	struct vm_need need;
	int r = read_mappings(p);
	for (uint32_t cursor = 0; r == 0 && vm_needs_next(&p->vm.needs, &cursor, &need);) {
		if (!migration_is_top_image(&need) ||
		    (strcmp(need.label, FOLDER_LABEL) == 0 &&
		     (p->local || need_is_shared(p->context->view, &need))))
			continue;
		bool local = has_local_image(p, need.label);
		const char *to = mapped(p, need.label);
		bool stored =
		    disk_storage_of(p->context->view, p->disks.source, need.source, &storage);
		if (to == NULL && stored)
			to = mapped(p, storage.name);
		if (to == NULL && (local || p->local))
			to = mapped(p, "");
		if (p->local && (to == NULL || (stored && strcmp(to, storage.name) == 0 &&
		                                given(p->context, "format") == NULL)))
			continue;
		if (local)
			r = refuse_uncopied(p, &need, to);
		if (r == 0 && (local || to != NULL))
			r = copy_disk(p, &need, to);
	}
	for (uint32_t i = 0; r == 0 && i < p->mapping_count; i++) {
		const char *from = p->mappings[i].from;
		if (!p->mappings[i].used)
			r = REFUSE(
			    p->why,
			    "--storage %s%s%s applies to none of its disks: essaim vm show %s",
			    from, from[0] == '\0' ? "" : "=", p->mappings[i].to,
			    SHELL_WORD(p->vm.name));
	}
	if (r == 0 && p->disks.count == 0 && p->local)
		r = REFUSE(p->why, "its disks are already on that storage: essaim vm show %s",
		           SHELL_WORD(p->vm.name));
	if (r == 0 && p->disks.count == 0 && given(p->context, "format") != NULL)
		r = REFUSE(p->why,
		           "--format applies only to disks that are copied: add --storage FROM=TO");
	return r;
}

/* ---- the plan ---- */

static int choose_place(struct planner *p)
{
	int r = vm_place_alive(p->context, &p->place, p->why);
	p->place.leaves = LEAVE_ASKED;
	if (r < 0 || p->local)
		return r;
	if (given(p->context, "to") == NULL)
		return REFUSE(
		    p->why,
		    "give --to NODE, or --storage once every member runs this version of essaim");
	r = vm_host_named(p->context, given(p->context, "to"), &p->place.row->uuid, &p->place.node,
	                  p->why);
	if (r == -EBUSY && given(p->context, "restores") != NULL &&
	    p->place.node.id == p->place.row->home)
		r = 0; /* `node restore` plans before it opens the node */
	if (r == 0)
		r = placement_check(p->context->view, p->place.row, &p->place.node, p->why);
	if (r < 0)
		return r;
	if (p->place.node.id == p->place.row->node)
		return REFUSE(p->why, "it is already on '%s': essaim vm list", p->place.node.name);
	return 0;
}

static void describe_plan(const struct planner *p, bool active, struct operation_plan *out)
{
	char copy[2 * DISK_PATH_SIZE + 80];
	const char *name = p->vm.name, *node = p->place.node.name;
	if (p->local)
		say(out->told, sizeof out->told, "move disks of '%s' on %s%s", name, node,
		    p->disks.live ? " while it runs"
		    : active      ? " between a shutdown and a start"
		                  : "");
	else if (p->disks.live)
		say(out->told, sizeof out->told, "migrate '%s' live to %s", name, node);
	else if (active)
		say(out->told, sizeof out->told,
		    "shut down '%s', migrate it to %s and start it there", name, node);
	else
		say(out->told, sizeof out->told, "migrate '%s', which is off, to %s", name, node);
	for (uint32_t i = 0; i < p->disks.count; i++) {
		say(copy, sizeof copy, "copy %s to %s%s", p->disks.disks[i].from.path,
		    p->disks.disks[i].to.path,
		    active && vm_is_container(&p->place.row->uuid)
		        ? " before the shutdown, and its last changes after it"
		        : "");
		say_more(out->told, sizeof out->told, copy);
	}
}

static bool renames_any(const struct disk_list *list)
{
	for (uint32_t i = 0; i < list->count; i++) {
		if (list->disks[i].from.kind != DISK_DEVICE)
			return true;
	}
	return false;
}

/* sources_may_go has covered the disks themselves, but not their backing files. */
static int refuse_writers(const struct planner *p)
{
	char label[VM_TARGET_MAX + 3];
	struct vm_need need;
	int r = 0;
	for (uint32_t cursor = 0; r == 0 && vm_needs_next(&p->vm.needs, &cursor, &need);) {
		say(label, sizeof label, ",%s,", need.label);
		if ((need.flags & NEED_BACKING) && strstr(p->labels, label) != NULL)
			r = disk_refuse_writers(p->context, p->disks.source, &p->vm, need.label,
			                        p->why);
	}
	return r;
}

/* An evacuation must not stop for them, and nothing is lost. */
static void object_to_snapshots(const struct planner *p, struct operation_plan *out)
{
	struct step_why left = {""};
	if (snapshots_say_left(p->context->view, p->disks.owner, p->disks.source, p->disks.target,
	                       left.text) == 0)
		return;
	say_more(out->told, sizeof out->told, left.text);
	if (given(p->context, LEAVE_SNAPSHOTS_KEY) == NULL &&
	    given(p->context, "evacuates") == NULL && given(p->context, "restores") == NULL)
		step_why_more(p->why, "", "%s; to migrate it anyway, add --leave-snapshots",
		              left.text);
}

int migration_plan(const struct plan_context *context, struct operation_plan *out,
                   struct step_why *why)
{
	static struct planner p; /* too large for the stack */
	p = (struct planner){
	    .context = context, .why = why, .local = migration_is_local(context), .labels = ","};
	int r = choose_place(&p);
	if (r < 0)
		return r;
	const struct vm_row *row = p.place.row;
	bool active = is_active(context);
	vm_described(context->view, row, &p.vm);
	p.disks = (struct disk_list){.source = row->node,
	                             .target = p.place.node.id,
	                             .move = true,
	                             .live = migration_is_live(context)};
	vm_uuid_text(&row->uuid, p.disks.owner);
	/* A backup prevents only a live migration, so the guest would be shut down instead. */
	if (given(context, "evacuates") != NULL || given(context, "restores") != NULL)
		r = backup_refuse_guest(context->view, p.disks.owner, why);
	if (r == 0)
		r = choose_disks(&p);
	if (r == 0)
		r = sources_may_go(context, &p.disks, why);
	if (r == 0 && !p.disks.live)
		r = refuse_writers(&p);
	if (r == 0)
		r = vm_plan(&p.place, row->name, &row->uuid, out, why);
	if (r == 0)
		r = disks_plan(context, &p.disks, out, why);
	if (r == 0)
		r = drbd_require_sources(context->view, &p.disks, DRBD_TO_COPY, why);
	if (r == 0)
		r = drbd_disks_plan(context, out, why);
	if (r < 0)
		return r;
	if (!disks_lock(context->view, &p.vm, row->node, &out->locks) ||
	    !disks_lock_shared_volumes(context->view, &p.vm, &out->locks) ||
	    !memo_set_hex(out->memo, "copied", migration_leave_out(&p.vm, p.labels)) ||
	    !memo_set(out->memo, "to", p.place.node.name) ||
	    !memo_set(out->memo, "labels", p.labels) ||
	    (p.local && !memo_set(out->memo, MIGRATION_LOCAL, "yes")) ||
	    (migration_takes_snapshots(context) &&
	     (!memo_set(out->memo, MIGRATION_SNAPSHOTS, "yes") ||
	      !memo_set(out->memo, "carry", "yes"))) ||
	    (p.disks.live && !memo_set(out->memo, MIGRATION_LIVE, "yes")) ||
	    (active && !memo_set(out->memo, MIGRATION_ACTIVE, "yes")))
		return REFUSE(why, "the combined names of its disks are too long");
	describe_plan(&p, active, out);
	if (renames_any(&p.disks))
		state_plan(context, row, out);
	if (p.local)
		return 0;
	placement_warn(context->view, row, p.place.node.id, out);
	vm_object_to_migration(context, &p.place, &p.vm, why);
	vm_object_to_replicas(context->view, row, p.place.node.id, p.disks.live, why);
	object_to_snapshots(&p, out);
	if (p.disks.live && vm_is_emulated(row->definition))
		say_more(out->told, sizeof out->told, MIGRATION_EMULATED_TEXT);
	return why->text[0] == '\0' ? 0 : -EBUSY;
}
