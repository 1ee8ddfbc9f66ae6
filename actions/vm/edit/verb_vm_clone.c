/*
 * verb_vm_clone.c: `vm clone`. The request brings the source's definition with a new identity
 * (node/hand/virt/edit/clone.c). The plan stores the list of disks, a NUL, and that definition with
 * the new disks. A container's definition is followed by the settings of `personalize`
 * (node/hand/lxc/lxc.h).
 *
 * The memo's `name` and `uuid` are the clone's. `source` is the UUID of the source, and `variables`
 * the path of its UEFI variables.
 */
#include <errno.h>
#include <string.h>

#include "actions/drbd/drbd_disks.h"
#include "actions/engine/preflight.h"
#include "actions/programs.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/volume_names.h"
#include "actions/verbs.h"
#include "actions/vm/attachments/attachment_plan.h"
#include "actions/vm/definition/disk_rewrite.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/disk_sharing.h"
#include "actions/vm/disk_writers.h"
#include "actions/vm/history/snapshot.h"
#include "actions/vm/migration/migration_steps.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/replicas/vm_survivor.h"
#include "actions/vm/vm_preflight.h"
#include "proto/text/shell.h"

#define REFUSE(why, code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))

enum { SOURCE, TARGET }; /* Both are the source's host. */

#define NO_VARIABLES_KEY "no_variables"
#define NO_VARIABLES                                                                               \
	"the clone gets new UEFI variables, because the snapshot had none yet or they are lost"

struct cloner {
	const struct plan_context *context;
	struct step_why *why;
	int status;
	struct engine_member node;
	struct vm_seen source;
	struct disk_list snapshot; /* without a name if the present disks are the source */
	struct guest_state state;  /* of that snapshot */
	struct disk_list disks;
	struct disk_changes changes;
	struct disk_location locations[VM_DISKS_MAX]; /* to which some changes refer */
	struct vm_uuid uuid;                          /* of a container's clone; else zero */
	struct bytes settings;                        /* likewise */
};

static const char *given(const struct cloner *c, const char *name)
{
	return arguments_get(c->context->arguments, name);
}

/* ---- the plan ---- */

static bool find_image(const struct vm_seen *vm, const char *label, struct vm_need *out)
{
	for (uint32_t cursor = 0; vm_needs_next(&vm->needs, &cursor, out);) {
		if (out->kind == NEED_DISK && vm_need_at_next_start(out) &&
		    !(out->flags & NEED_BACKING) && strcmp(out->label, label) == 0)
			return true;
	}
	return false;
}

/* A copy that is made through a second mount of a storage would be a stray file there. */
static bool find_storage(const struct cloner *c, const char *image, struct storage_row *out)
{
	char path[DISK_PATH_SIZE];
	const char *file = strrchr(image, '/');
	if (disk_storage_of(c->context->view, c->node.id, image, out))
		return true;
	for (uint32_t cursor = 0; file != NULL && storage_next(c->context->view, &cursor, out);) {
		say(path, sizeof path, "%s%s", out->path, file);
		if (storage_has(out, CAPABILITY_FILES) && storage_on(out, c->node.id) &&
		    preflight_same_file(c->context, c->node.id, image, path))
			return true;
	}
	return false;
}

static int copy_disk(struct cloner *c, const struct written_need *written)
{
	char name[VOLUME_TITLE_MAX + 1];
	struct storage_row storage;
	struct step_why ignored;
	const struct disk_copy *kept = snapshot_disk(&c->snapshot, &c->state, written->need.label);
	struct vm_need image = {.label = written->need.label,
	                        .source = kept != NULL ? kept->from.path : ""};
	if ((kept == NULL && !find_image(&c->source, written->need.label, &image)) ||
	    strlen(image.label) > VM_TARGET_MAX || c->changes.count == VM_DISKS_MAX)
		return REFUSE(c->why, -EINVAL,
		              "%s is not a disk that can be copied: essaim vm show %s",
		              written->need.source, SHELL_WORD(c->source.name));
	struct disk_request request = {.path = image.source,
	                               .format = written->format,
	                               .storage = given(c, "storage"),
	                               .name = name};
	if (request.storage == NULL && kept != NULL && kept->from.storage[0] != '\0')
		request.storage = kept->from.storage;
	if (request.storage == NULL && find_storage(c, image.source, &storage))
		request.storage = storage.name;
	volume_name_for_disk(c->context->view, request.storage, given(c, "new"), c->disks.count,
	                     name);
	int r = disk_refuse_writers(c->context, c->node.id, &c->source, image.label, c->why);
	if (r == 0 && kept != NULL)
		r = kept_require_in_dry_run(c->context, c->node.id, c->snapshot.tag, kept->to.path,
		                            c->why);
	if (r == 0)
		r = disks_add_free(c->context, &c->disks, &request, c->why);
	if (r < 0)
		return r;
	struct disk_copy *disk = &c->disks.disks[c->disks.count - 1];
	if (kept != NULL)
		snapshot_as_source(kept, disk);
	disk_choose_sharing(c->context, &c->source.needs, image.label, &c->disks, &ignored);
	struct disk_change *change = &c->changes.list[c->changes.count++];
	disk_change_to(c->context->view, change, &disk->to);
	say(change->label, sizeof change->label, "%s", image.label);
	return disk_check_replica_pools(c->context->view, disk, c->why);
}

/* Since the snapshot, another disk may have taken the path of one that it does not copy. */
static int follow_uncopied_disk(struct cloner *c, const char *label)
{
	for (const struct state_disk *disk = c->state.disks; disk < c->state.disks + c->state.count;
	     disk++) {
		if ((disk->flags & NEED_BACKING) || strcmp(disk->label, label) != 0 ||
		    c->changes.count == VM_DISKS_MAX)
			continue;
		struct disk_location *at = &c->locations[c->changes.count];
		if (!state_locate(c->context->view, disk, at) || at->record[0] != '\0')
			return REFUSE(c->why, -ENOENT,
			              "the snapshot shares %s, which was replaced or deleted "
			              "since: essaim vm history %s",
			              disk->end.path, SHELL_WORD(c->source.name));
		if (strcmp(at->path, disk->end.path) == 0)
			return 0;
		struct disk_change *change = &c->changes.list[c->changes.count++];
		disk_change_to(c->context->view, change, &at->end);
		say(change->label, sizeof change->label, "%s", label);
	}
	return 0;
}

/* Both machines keep what they do not write to, or are meant to share. */
static void consider(void *context, const struct written_need *written)
{
	struct cloner *c = context;
	const struct vm_need *need = &written->need;
	const char *seed = given(c, "seed");
	if (c->status == 0 && (vm_need_is_disk(need) || need->kind == NEED_POOL_VOLUME) &&
	    !(need->flags & (NEED_BACKING | NEED_REMOVABLE | NEED_READONLY | NEED_SHAREABLE)) &&
	    strcmp(need->label, "filesystem") != 0 &&
	    (seed == NULL || strcmp(seed, need->source) != 0))
		c->status = copy_disk(c, written);
	else if (c->status == 0 && (need->flags & (NEED_READONLY | NEED_SHAREABLE)) &&
	         !(need->flags & (NEED_BACKING | NEED_REMOVABLE)))
		c->status = follow_uncopied_disk(c, need->label);
}

static int find_source(struct cloner *c, struct operation_plan *out)
{
	char uuid[VM_UUID_TEXT];
	struct vm_place place;
	struct vm_need variables;
	int r = vm_place_alive(c->context, &place, c->why);
	if (r == 0)
		r = vm_name_free(c->context, &place, given(c, "new"), c->why);
	if (r == 0)
		r = vm_plan(&place, place.row->name, &place.row->uuid, out, c->why);
	if (r != 0)
		return r;
	c->node = place.node;
	vm_described(c->context->view, place.row, &c->source);
	if (c->source.digest != vm_digest(place.row->definition))
		return REFUSE(c->why, -EAGAIN, VM_CHANGED_MEANWHILE);
	vm_uuid_text(&place.row->uuid, uuid);
	bool noted = memo_set(out->memo, "source", uuid) &&
	             disks_lock(c->context->view, &c->source, c->node.id, &out->locks) &&
	             (!vm_needs_find(&c->source.needs, NEED_NVRAM, &variables) ||
	              memo_set(out->memo, "variables", variables.source));
	return noted
	           ? 0
	           : REFUSE(c->why, -ENAMETOOLONG, "the combined names of its disks are too long");
}

/* The guest is not locked, so it can run, stop and fail over meanwhile. */
static int find_snapshot(struct cloner *c, struct operation_plan *out)
{
	char variables[DISK_KEPT_PATH_SIZE];
	struct vm_needs written;
	struct vm_place place;
	int r = vm_place_kept(c->context, &place, c->why);
	if (r == 0)
		r = snapshot_open(c->context, place.row, given(c, "snapshot"), &c->snapshot,
		                  &c->state, &place.node, c->why);
	if (r != 0)
		return r;
	c->node = place.node;
	c->source.uuid = place.row->uuid;
	memcpy(c->source.name, place.row->name, sizeof c->source.name);
	out->targets[out->target_count++] = c->node.id;
	kept_lock(&c->snapshot, &out->locks);
	memo_set(out->memo, "source", c->snapshot.owner);
	snapshot_drop_missing_firmware(c->context, c->node.id, &c->snapshot);
	disk_kept_name(c->snapshot.firmware[0], c->snapshot.tag, variables);
	vm_needs_written(c->state.guest.row.definition, &written);
	if (c->snapshot.firmware[0][0] != '\0')
		memo_set(out->memo, "variables", variables);
	else if (vm_needs_find(&written, NEED_NVRAM, NULL))
		memo_set(out->memo, NO_VARIABLES_KEY, "yes");
	if (c->snapshot.differs)
		memo_set(out->memo, DRBD_CLONES_DIFFER, "yes");
	return vm_name_free(c->context, &place, given(c, "new"), c->why);
}

static bool is_held_for_a_change(const struct engine_view *view, const char *lock)
{
	struct registry_row row;
	const char *held;
	bool waits;
	for (uint32_t cursor = 0;
	     view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);) {
		for (uint32_t at = 0; locks_next(&row.operation->locks, &at, &waits, &held);) {
			if (strcmp(held, lock) == 0 && strcmp(row.operation->verb, "clone") != 0)
				return true;
		}
	}
	return false;
}

/* Another clone does not change the source, so this plan still holds after it. */
static void wait_for_other_clones(const struct engine_view *view, struct lock_list *locks)
{
	const struct lock_list wanted = *locks;
	const char *lock;
	bool waits;
	locks->size = 0;
	for (uint32_t cursor = 0; locks_next(&wanted, &cursor, &waits, &lock);)
		locks_add(locks, waits || !is_held_for_a_change(view, lock), lock);
}

static int check_definition(struct cloner *c)
{
	static struct vm_definition read; /* too large for the stack */
	struct arguments arguments = {0};
	struct plan_context there = *c->context;
	struct vm_place place;
	there.arguments = &arguments;
	arguments_add(&arguments, "node", c->node.name);
	int r = vm_place_new(&there, &read, &place, c->why);
	bool container = vm_is_container(&c->source.uuid);
	bool fits = container ? vm_is_container(&read.vm.uuid) && c->settings.size > 0 &&
	                            c->settings.size < VM_DEFINITION_MAX / 2
	                      : !read.has_uuid && c->settings.size == 0;
	if (container)
		c->uuid = read.vm.uuid;
	if (r == 0 && (!fits || strcmp(read.vm.name, given(c, "new")) != 0))
		return REFUSE(c->why, -EINVAL, "the request lacks the definition of the clone");
	return r;
}

static int store(const struct cloner *c, struct operation_plan *out)
{
	char lock[VM_NAME_MAX + 4], uuid[VM_UUID_TEXT];
	struct drbd_row resource;
	size_t size =
	    disk_rewrite(c->context->blob, &c->changes, (char *)out->blob + out->blob_size,
	                 VM_DEFINITION_MAX - 64 - c->settings.size); /* The UUID is added. */
	out->blob_size += (uint32_t)size;
	if (c->settings.size > 0)
		memcpy(out->blob + out->blob_size, c->settings.data, c->settings.size);
	out->blob_size += (uint32_t)c->settings.size;
	for (uint32_t i = 0; i < c->disks.count; i++) {
		if (drbd_of_path(c->context->view, c->disks.disks[i].from.path, &resource, NULL))
			drbd_lock(out, resource.name);
	}
	wait_for_other_clones(c->context->view, &out->locks);
	say(lock, sizeof lock, "vm %s", given(c, "new"));
	vm_uuid_text(&c->uuid, uuid);
	if (size > 0 && locks_add(&out->locks, false, lock) &&
	    memo_set(out->memo, "name", given(c, "new")) && memo_set(out->memo, "uuid", uuid))
		return 0;
	return REFUSE(c->why, -EFBIG, "with the new paths its definition is longer than %d bytes",
	              VM_DEFINITION_MAX);
}

static void describe_plan(const struct cloner *c, struct operation_plan *out)
{
	char copy[2 * DISK_PATH_SIZE + 32];
	say(out->subject, sizeof out->subject, "%s on %s", given(c, "new"), c->node.name);
	say(out->told, sizeof out->told, "clone '%s' on %s as '%s'", c->source.name, c->node.name,
	    given(c, "new"));
	for (uint32_t i = 0; i < c->disks.count; i++) {
		say(copy, sizeof copy,
		    c->disks.disks[i].shares ? "share the blocks of %s with %s" : "copy %s to %s",
		    c->disks.disks[i].from.path, c->disks.disks[i].to.path);
		say_more(out->told, sizeof out->told, copy);
	}
	if (memo_get(out->memo, NO_VARIABLES_KEY, copy, sizeof copy))
		say_more(out->told, sizeof out->told, NO_VARIABLES);
}

static int plan(const struct plan_context *asked, struct operation_plan *out, struct step_why *why)
{
	static struct cloner c; /* too large for the stack */
	static struct plan_context split;
	const struct plan_context *context = &split;
	split = *asked;
	c = (struct cloner){
	    .context = context, .why = why, .settings = vm_definition_take_settings(&split.blob)};
	int r = given(&c, "snapshot") != NULL ? find_snapshot(&c, out) : find_source(&c, out);
	if (r == 0)
		r = check_definition(&c);
	struct attachment_taker taker = {.name = given(&c, "new"),
	                                 .node = c.node.id,
	                                 .container = vm_is_container(&c.source.uuid)};
	if (r == 0)
		r = attachments_carry(context, &taker, &split.blob, why);
	if (r != 0)
		return r;
	out->targets[out->target_count++] = c.disks.source = c.disks.target = c.node.id;
	say(c.disks.owner, sizeof c.disks.owner, "%s", given(&c, "new"));
	vm_needs_walk(context->blob, consider, &c);
	r = c.status != 0 ? c.status : disks_plan(context, &c.disks, out, why);
	if (r == 0)
		r = drbd_require_sources(context->view, &c.disks, DRBD_TO_COPY, why);
	if (r == 0)
		r = drbd_disks_plan(context, out, why);
	describe_plan(&c, out);
	attachments_note(&taker, out);
	return r != 0 ? r : store(&c, out);
}

/* ---- the steps ---- */

static CHECK(reads_present_disks)
{
	return step_argument(context, "snapshot") != NULL ? STEP_SKIP
	                                                  : migration_ledger_follows(context, why);
}

static BUILD(show_source)
{
	char text[VM_UUID_TEXT];
	struct vm_uuid uuid;
	if (!memo_get(context->memo, "source", text, sizeof text) || !vm_uuid_parse(text, &uuid))
		return false;
	driver_ask(out, "show", &uuid);
	return true;
}

static JUDGE(source_is_off)
{
	if (vm_is_off(context, result, why) == STEP_THERE)
		return STEP_OK;
	if (vm_did(context, result, why) != STEP_OK)
		return STEP_FAILED;
	return verdict_cause(why, STEP_FAILED, CAUSE_RUNNING,
	                     "it is running: essaim vm shutdown %s",
	                     SHELL_WORD(step_argument(context, "name")));
}

/* Without the boot entries in them, an installed system may not start. */
static CHECK(has_variables)
{
	char path[2];
	return memo_get(context->memo, "variables", path, sizeof path) ? STEP_OK : STEP_SKIP;
}

static BUILD(copy_variables)
{
	static char xml[VM_DEFINITION_MAX];
	static struct vm_definition read; /* Both are too large for the stack. */
	char from[VM_NEED_TEXT_MAX + 1];
	struct vm_need to;
	size_t size = vm_given_definition(context, &read, xml, sizeof xml);
	vm_needs_written((struct bytes){(const uint8_t *)xml, size}, &read.vm.needs);
	verdict_why(why, STEP_FAILED, "its definition names no file for the UEFI variables");
	if (!vm_needs_find(&read.vm.needs, NEED_NVRAM, &to) ||
	    !memo_get(context->memo, "variables", from, sizeof from) ||
	    !vm_ask_driver(context, "variables", out))
		return false;
	command_word(out, "%s", from);
	command_word(out, "%s", to.source);
	why->text[0] = '\0';
	return true;
}

static CHECK(is_container)
{
	struct vm_uuid uuid;
	return vm_memo_uuid(context, &uuid) && vm_is_container(&uuid) ? disks_any(context, why)
	                                                              : STEP_SKIP;
}

static BUILD(personalize)
{
	static struct disk_list disks; /* too large for the stack */
	if (!disks_of(context, &disks) || !vm_ask_driver(context, "personalize", out))
		return false;
	struct bytes xml = disks_blob_rest(context), settings = vm_definition_take_settings(&xml);
	if (settings.size == 0 || settings.size > sizeof out->input)
		return false;
	out->program = PROGRAM_VIRT_IMAGE;
	command_word(out, "%s", disks.disks[0].to.path);
	memcpy(out->input, settings.data, settings.size);
	out->input_size = (uint32_t)settings.size;
	return true;
}

/* clang-format off */
#define STEP(title, host, ...) {.name = (title), .where = (host), .timeout = CHANGING, __VA_ARGS__}

static const struct verb_step steps[] = {
	STEP("check that the source is off", SOURCE, .check = reads_present_disks, .act = {show_source, source_is_off},
	     .repeatable = true, .harmless = true, .cancellable = true),
	DRBD_OPEN_SOURCES(SOURCE, .harmless = true),
	DISKS_INSPECT(SOURCE),
	DRBD_CREATE_TARGETS(TARGET),
	DISKS_CREATE(TARGET),
	DISKS_COPY(TARGET),
	STEP("give it its own identity", TARGET, .check = is_container, .act = {personalize, vm_did}, .repeatable = true,
	     .harmless = true, .cancellable = true),
	DRBD_CLOSE_STEP(TARGET),
	STEP("assign a UUID", TARGET, .check = vm_gets_uuid, .harmless = true),
	STEP("define it on its host", TARGET, .act = {vm_define_given, vm_did}, .probe = {vm_show, vm_is_made}, .undo = {vm_forget, vm_did}),
	STEP("copy its UEFI variables", TARGET, .check = has_variables, .act = {copy_variables, vm_did}, .repeatable = true,
	     .harmless = true, .pivot = true),
	DISKS_RELEASE(TARGET),
};
/* clang-format on */

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	bool made = memo_is_committed(context->memo);
	if (!drbd_build_rows(context, made ? OPERATION_DONE : state, out, why) ||
	    (made && !disks_rows(context, out, why)))
		return false;
	out->more = out->more || (made && out->count == VERB_CHANGES_MAX);
	if (!made || out->more)
		return true;
	struct vm_uuid uuid;
	if (!vm_memo_uuid(context, &uuid) || !vm_is_container(&uuid))
		verdict_why(why, STEP_OK,
		            "the clone has the source's /etc/machine-id, so DHCP may give both one "
		            "address; in the clone, empty that file and reboot");
	else if (step_argument(context, "same_network") != NULL)
		verdict_why(
		    why, STEP_OK,
		    "the clone has the source's network configuration; if that has a static "
		    "address, change it before both run");
	if (volume_memo_is(context, NO_VARIABLES_KEY, "yes"))
		say_more(why->text, sizeof why->text, NO_VARIABLES);
	attachments_report(context->memo, why);
	return vm_defined_rows(context, OPERATION_DONE, out, why);
}

static const struct verb_argument arguments[] = {
    {"name", ARGUMENT_TEXT, true, "the source"},
    {"new", ARGUMENT_TEXT, true, "the name of the clone"},
    {"storage", ARGUMENT_TEXT, false, "of the new disks"},
    {"snapshot", ARGUMENT_TEXT, false, "the snapshot to clone instead of the present state"},
    {"seed", ARGUMENT_TEXT, false, "the path of its cloud-init disk, which is not copied"},
    {"same_network", ARGUMENT_FLAG, false, "a container's clone gets no address of its own"},
    HOST_DEVICES_ARGUMENT,
    DISKS_ARGUMENTS,
};

const struct verb verb_vm_clone = {
    .noun = "vm",
    .verb = "clone",
    .help = "copy a machine and its disks",
    .preflight = vm_preflight_clone,
    .level = VM_EDIT_LEVEL,
    .arguments = arguments,
    .argument_count = sizeof arguments / sizeof arguments[0],
    .steps = steps,
    .step_count = sizeof steps / sizeof steps[0],
    .deadline = DISKS_DEADLINE,
    .plan = plan,
    .leg_rows = drbd_disks_reserve,
    .rows = rows,
    .silence = drbd_silence,
    .far_end = disks_far_end,
};
