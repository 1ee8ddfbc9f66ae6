/*
 * verb_restore.c: `backup restore`. The request brings the backup's manifest, whose definition has
 * the name and identity that the machine is to get. The plan stores the list of disks in the
 * manifest's order, a NUL, and the definition with the new disks.
 *
 * If a machine has that name, it is replaced in place: the list is then a move from its present
 * disks, which become kept sources. Otherwise the memo has `settings`.
 */
#include <errno.h>
#include <string.h>

#include "actions/backup/verb_backup.h"
#include "actions/drbd/drbd_disks.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/volume_disks.h"
#include "actions/vm/definition/disk_rewrite.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/migration/migration_steps.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/replicas/vm_replicas.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

#define REFUSE(code, ...) (verdict_why(r->why, STEP_FAILED, __VA_ARGS__), (code))
#define OTHER_NAME "restore it under another name with --as"
#define STATE_TIMEOUT (1800 * SECOND) /* restic first loads the whole index. */
#define NAME_ATTEMPTS 100
#define SETTINGS_TEXT_MAX (VM_TAGS_MAX + 100)

enum { SOURCE, TARGET }; /* Both are the machine's host. */

struct restorer {
	const struct plan_context *context;
	struct step_why *why;
	const json_t *manifest;
	struct bytes xml;
	struct vm_definition definition;
	struct vm_place place; /* with a row if it is replaced in place */
	struct vm_seen present;
	struct disk_list disks;
	struct disk_changes changes;
};

static const char *given(const struct restorer *r, const char *name)
{
	return arguments_get(r->context->arguments, name);
}

/* ---- where it goes ---- */

static int check_present(struct restorer *r)
{
	const struct engine_view *view = r->context->view;
	const struct vm_row *row = r->place.row;
	const char *node = given(r, "node"), *typed = given(r, "confirm");
	if (!vm_uuid_equal(&row->uuid, &r->definition.vm.uuid))
		return REFUSE(-EEXIST, "the backup is of another machine than '%s': " OTHER_NAME,
		              row->name);
	if (node != NULL && strcmp(node, r->place.node.name) != 0)
		return REFUSE(-EINVAL,
		              "it is restored in place on %s: leave out --node, or " OTHER_NAME,
		              r->place.node.name);
	if (vm_state_alive(
		vm_state_lately(view, &r->present, r->place.node.name, r->context->now_wall)))
		return REFUSE(-EBUSY, "it is running: essaim vm shutdown %s",
		              SHELL_WORD(row->name));
	if (r->present.digest != vm_digest(row->definition))
		return REFUSE(-EAGAIN, VM_CHANGED_MEANWHILE);
	if (vm_replicas_of(view, row)->has_state)
		return REFUSE(
		    -EOPNOTSUPP,
		    "its UEFI or TPM state is replicated, and cannot be replaced in place. "
		    "Delete the machine first, which keeps its disks: essaim vm delete %s",
		    SHELL_WORD(row->name));
	r->why->text[0] = '\0';
	vm_object_to_history(&r->present, r->why);
	if (r->why->text[0] != '\0')
		return -EBUSY;
	if (typed == NULL || strcmp(typed, row->name) != 0)
		return REFUSE(-EINVAL,
		              "this replaces the machine, so --confirm must repeat its name");
	return 0;
}

static int place_machine(struct restorer *r)
{
	static struct vm_kept existing; /* too large for the stack */
	struct plan_context with_definition = *r->context;
	with_definition.blob = r->xml;
	if (given(r, "as") != NULL || !vm_find(r->context->view, given(r, "name"), &existing, NULL))
		return vm_place_new(&with_definition, &r->definition, &r->place, r->why);
	if (vm_definition_read(r->xml, &r->definition) != NULL ||
	    strcmp(r->definition.vm.name, given(r, "name")) != 0)
		return REFUSE(-EINVAL, "the backup has no valid definition");
	int status = vm_place_of(r->context, &r->place, r->why);
	if (status != 0)
		return status;
	vm_described(r->context->view, r->place.row, &r->present);
	return check_present(r);
}

/* ---- the disks ---- */

static const char *present_path(const struct restorer *r, const char *label)
{
	struct vm_need need;
	for (uint32_t cursor = 0; vm_needs_next(&r->present.needs, &cursor, &need);) {
		if (need.kind == NEED_DISK && backup_takes_disk(&need) &&
		    strcmp(need.label, label) == 0)
			return need.source;
	}
	return NULL;
}

struct format_search {
	const char *label;
	bool qcow2;
};

static void note_format(void *context, const struct written_need *written)
{
	struct format_search *search = context;
	if (backup_takes_disk(&written->need) && strcmp(written->need.label, search->label) == 0)
		search->qcow2 = strcmp(written->format, "qcow2") == 0;
}

static bool is_qcow2(const struct restorer *r, const char *label)
{
	struct format_search search = {.label = label};
	vm_needs_walk(r->place.row->definition, note_format, &search);
	return search.qcow2;
}

/* NAME or NAME-disk2, and if that is taken NAME-restored, NAME-restored2 and so on. */
static void choose_name(const struct restorer *r, const struct disk_request *request,
                        char out[VOLUME_TITLE_MAX + 1])
{
	char disk[16] = "", attempt[24] = "";
	struct volume_row taken;
	const char *storage = request->storage != NULL ? request->storage : "",
		   *file = strrchr(request->path, '/') + 1;
	if (r->disks.count > 0)
		say(disk, sizeof disk, "-disk%u", r->disks.count + 1);
	for (unsigned i = 1; i <= NAME_ATTEMPTS; i++) {
		say(out, VOLUME_TITLE_MAX + 1, "%.60s%s%s", r->definition.vm.name, disk, attempt);
		volume_name_make_legal(out);
		if (!volume_find(r->context->view, storage, out, r->place.node.id, &taken, NULL) &&
		    !volume_find(r->context->view, storage, out, 0, &taken, NULL) &&
		    (strncmp(file, out, strlen(out)) != 0 ||
		     strchr(".", file[strlen(out)]) == NULL))
			return;
		say(attempt, sizeof attempt, "-restored%.0u", i == 1 ? 0 : i);
	}
}

static int choose_source(struct restorer *r, const json_t *saved, struct storage_row *storage,
                         struct disk_request *request)
{
	const char *label = backup_text(saved, "target");
	bool known;
	if (r->place.row != NULL) {
		request->path = present_path(r, label);
		if (request->path == NULL)
			return REFUSE(
			    -ENOENT,
			    "the backup has a disk %.16s, and the machine no longer does: "
			    "" OTHER_NAME,
			    label);
		request->format = is_qcow2(r, label) ? "qcow2" : "raw";
		known = disk_storage_of(r->context->view, r->place.node.id, request->path, storage);
	} else {
		known =
		    storage_find(r->context->view, backup_text(saved, "storage"), storage, NULL);
	}
	if (request->storage == NULL && known)
		request->storage = storage->name;
	if (request->storage == NULL && r->place.row == NULL)
		return REFUSE(
		    -EINVAL,
		    "the storage of its disk %.16s is not declared in this cluster: choose "
		    "one of essaim storage list with --storage",
		    label);
	return 0;
}

static int add_disk(struct restorer *r, const json_t *saved)
{
	char name[VOLUME_TITLE_MAX + 1];
	struct storage_row storage;
	struct step_why user;
	struct disk_request request = {.path = "/backup/-",
	                               .format = "raw",
	                               .to_format = "raw",
	                               .storage = given(r, "storage"),
	                               .name = name};
	json_int_t size = json_integer_value(json_object_get(saved, "size")),
		   data = json_integer_value(json_object_get(saved, "data"));
	if (size <= 0 || (uint64_t)size > DISK_STREAM_MAX || data < 0 || data > size ||
	    r->changes.count == VM_DISKS_MAX)
		return REFUSE(-EINVAL, "the backup's list of disks is malformed");
	int status = choose_source(r, saved, &storage, &request);
	if (status != 0)
		return status;
	choose_name(r, &request, name);
	status = disks_add(r->context->view, &r->disks, &request, r->why);
	if (status != 0)
		return status;
	struct disk_copy *disk = &r->disks.disks[r->disks.count - 1];
	if (r->place.row != NULL && disk_used_by_another(r->context, &disk->from, &r->place.node,
	                                                 &r->place.row->uuid, &user))
		return REFUSE(-EBUSY, "%s cannot be replaced (%s): " OTHER_NAME, disk->from.path,
		              user.text);
	disk->size_bytes = (uint64_t)size;
	disk->data_bytes = (uint64_t)data;
	struct disk_change *change = &r->changes.list[r->changes.count++];
	*change = (struct disk_change){.path = disk->to.path, .block = disk->to.kind != DISK_FILE};
	say(change->label, sizeof change->label, "%s", backup_text(saved, "target"));
	return 0;
}

/* In place, an excluded disk stays as it is. A new machine must not write to the original's. */
static void add_excluded(struct restorer *r, const char *label)
{
	if (label == NULL || r->changes.count == VM_DISKS_MAX)
		return;
	const char *path = r->place.row != NULL ? present_path(r, label) : NULL;
	struct disk_change *change = &r->changes.list[r->changes.count++];
	*change = (struct disk_change){.path = path,
	                               .block = path != NULL && disk_path_is_device(path),
	                               .qcow2 = path != NULL && is_qcow2(r, label)};
	say(change->label, sizeof change->label, "%s", label);
}

static int list_disks(struct restorer *r)
{
	const json_t *disks = json_object_get(r->manifest, "disks"),
		     *excluded = json_object_get(r->manifest, "excluded");
	int status = 0;
	r->disks.source = r->disks.target = r->place.node.id;
	r->disks.move = r->place.row != NULL;
	vm_uuid_text(&r->definition.vm.uuid, r->disks.owner);
	for (size_t i = 0; status == 0 && i < json_array_size(disks); i++)
		status = add_disk(r, json_array_get(disks, i));
	for (size_t i = 0; status == 0 && i < json_array_size(excluded); i++)
		add_excluded(r, json_string_value(json_array_get(excluded, i)));
	return status;
}

/* ---- the plan ---- */

static void describe_plan(const struct restorer *r, struct operation_plan *out)
{
	char text[DISK_PATH_SIZE + 64];
	say(out->told, sizeof out->told, "%s '%s' on %s %s the backup %.*s of %.32s",
	    r->place.row != NULL ? "replace" : "create", r->definition.vm.name, r->place.node.name,
	    r->place.row != NULL ? "by" : "from", BACKUP_ID_SIZE - 1, given(r, "backup"),
	    backup_text(r->manifest, "time"));
	for (const struct disk_change *c = r->changes.list; c < r->changes.list + r->changes.count;
	     c++) {
		if (c < r->changes.list + r->disks.count)
			say(text, sizeof text, "write %s to %s", c->label, c->path);
		else
			say(text, sizeof text, "%s the excluded disk %s",
			    c->path != NULL ? "keep" : "leave out", c->label);
		say_more(out->told, sizeof out->told, text);
	}
}

static bool note_settings(const struct restorer *r, struct operation_plan *out)
{
	char text[SETTINGS_TEXT_MAX] = "{}";
	if (r->place.row != NULL)
		return memo_set_hex(out->memo, "digest", r->present.digest) &&
		       disks_lock(r->context->view, &r->present, r->place.node.id, &out->locks);
	return (given(r, "as") != NULL ||
	        json_dumpb(json_object_get(r->manifest, "settings"), text, sizeof text - 1,
	                   JSON_COMPACT) < sizeof text) &&
	       memo_set(out->memo, "settings", text);
}

static int store(struct restorer *r, struct operation_plan *out)
{
	struct repository repository;
	int status = repository_find(r->context->view, given(r, "repository"), &repository, r->why);
	if (status != 0)
		return status;
	size_t size = disk_rewrite(r->xml, &r->changes, (char *)out->blob + out->blob_size,
	                           VM_DEFINITION_MAX - 64); /* A UUID may be added. */
	out->blob_size += (uint32_t)size;
	describe_plan(r, out);
	return size > 0 && memo_set(out->memo, "repository", repository.name) &&
	               note_settings(r, out)
	           ? 0
	           : REFUSE(-EFBIG,
	                    "its definition does not fit the backup's disks, or is too long");
}

static int plan_manifest(struct restorer *r, struct operation_plan *out)
{
	int status = place_machine(r);
	if (status == 0)
		status =
		    vm_plan(&r->place, r->definition.vm.name, &r->definition.vm.uuid, out, r->why);
	if (status == 0)
		status = list_disks(r);
	if (status != 0)
		return status;
	out->targets[out->target_count++] = r->place.node.id;
	status = disks_plan(r->context, &r->disks, out, r->why);
	if (status == 0)
		status = drbd_disks_plan(r->context, out, r->why);
	return status != 0 ? status : store(r, out);
}

static int plan(const struct plan_context *context, struct operation_plan *out,
                struct step_why *why)
{
	static struct restorer r; /* too large for the stack */
	json_t *manifest = context->blob.size == 0 ? NULL
	                                           : json_loadb((const char *)context->blob.data,
	                                                        context->blob.size, 0, NULL);
	r = (struct restorer){.context = context,
	                      .why = why,
	                      .manifest = manifest,
	                      .xml = text_bytes(backup_text(manifest, "definition"))};
	int status = plan_manifest(&r, out);
	json_decref(manifest);
	return status;
}

/* ---- the steps ---- */

static bool is_in_place(CONTEXT)
{
	char text[SETTINGS_TEXT_MAX];
	return !memo_get(context->memo, "settings", text, sizeof text);
}

static CHECK(in_place)
{
	return is_in_place(context) ? STEP_OK : STEP_SKIP;
}

static CHECK(is_new)
{
	return is_in_place(context) ? STEP_SKIP : STEP_OK;
}

static BUILD(describe)
{
	return vm_ask_driver(context, "describe", out);
}

static JUDGE(has_room)
{
	struct vm_seen vm;
	if (vm_looked(context, result, why) != STEP_OK)
		return STEP_FAILED;
	if (is_in_place(context) && driver_read(result->out, &vm) == DRIVER_VM &&
	    vm.digest != memo_get_hex(context->memo, "digest"))
		return verdict_why(why, STEP_FAILED, VM_CHANGED_MEANWHILE);
	if (is_in_place(context))
		return vm_must_be_off(context, why);
	return volume_memo_is(context, "state", "none")
	           ? STEP_OK
	           : verdict_why(why, STEP_FAILED,
	                         "libvirt still has this machine: adopt it, or " OTHER_NAME);
}

static bool call(CONTEXT, const char *word, struct command_line *out, struct step_why *why)
{
	static struct disk_list list; /* too large for the stack */
	char uuid[VM_UUID_TEXT] = "";
	memo_get(context->memo, "uuid", uuid, sizeof uuid);
	return disks_of(context, &list) &&
	       backup_call(context, word,
	                   json_pack("{s:s, s:s}", "uuid", uuid, "backup",
	                             step_argument(context, "backup")),
	                   &list, out, why);
}

static BUILD(observe)
{
	static struct disk_list list; /* too large for the stack */
	return disks_of(context, &list) && disks_call(&list, "observe", out);
}

static JUDGE(observed)
{
	if (disks_done(context, result, why) == STEP_OK)
		return STEP_OK;
	say_more(
	    why->text, sizeof why->text,
	    "if a disk is lost, delete the machine first, which keeps the others: essaim help vm "
	    "delete");
	return STEP_FAILED;
}

static BUILD(fill)
{
	return call(context, "fill", out, why);
}

static BUILD(write_state)
{
	return call(context, "state", out, why);
}

/* clang-format off */
#define STEP(title, ...) {.name = (title), .where = TARGET, .timeout = CHANGING, __VA_ARGS__}
#define LOOKS .repeatable = true, .harmless = true, .cancellable = true

static const struct verb_step steps[] = {
	STEP("assign a UUID", .check = vm_gets_uuid, .harmless = true),
	STEP("check the machine", .act = {describe, has_room}, LOOKS),
	STEP("check its present disks", .check = disks_moved, .act = {observe, observed}, LOOKS),
	DRBD_CREATE_TARGETS(TARGET),
	DISKS_CREATE(TARGET),
	{.name = "write and verify the disks", .where = TARGET, .check = disks_storages_ready, .act = {fill, disks_done},
	 .timeout = DISKS_COPY_TIMEOUT, LOOKS},
	DRBD_CLOSE_STEP(TARGET),
	STEP("check the machine again", .act = {describe, has_room}, LOOKS),
	STEP("define it in libvirt", .check = is_new, .act = {vm_define_given, vm_did}, .probe = {vm_show, vm_is_made},
	     .undo = {vm_forget, vm_did}),
	STEP("replace its definition", .check = in_place, .act = {vm_define_given, vm_did}, .undo = {vm_define_kept, vm_did},
	     .repeatable = true),
	DISKS_KEEP(TARGET),
	{.name = "write its UEFI variables and TPM state", .where = TARGET, .act = {write_state, disks_done}, .repeatable = true,
	 .harmless = true, .pivot = true, .timeout = STATE_TIMEOUT},
	DISKS_RELEASE(TARGET),
};
/* clang-format on */

/* HA is never restored, because it depends on the cluster. */
static void apply_settings(CONTEXT, struct vm_row *row, struct step_why *why)
{
	char text[SETTINGS_TEXT_MAX] = "";
	memo_get(context->memo, "settings", text, sizeof text);
	json_t *settings = json_loads(text, 0, NULL);
	json_int_t order = json_integer_value(json_object_get(settings, "order"));
	const char *tags = backup_text(settings, "tags");
	if (strlen(tags) <= VM_TAGS_MAX && vm_tags_legal(tags))
		say(row->tags, sizeof row->tags, "%s", tags);
	row->autostart = json_is_true(json_object_get(settings, "autostart"));
	row->order = order > 0 && order <= VM_ORDER_MAX ? (uint32_t)order : 0;
	if (json_is_true(json_object_get(settings, "ha")))
		verdict_why(why, STEP_OK,
		            "it had HA, which is off now: essaim vm set %s --ha restart",
		            SHELL_WORD(row->name));
	json_decref(settings);
}

static bool machine_rows(CONTEXT, struct verb_changes *out, struct step_why *why)
{
	static struct vm_definition read;
	static char xml[VM_DEFINITION_MAX]; /* Both are too large for the stack. */
	struct vm_row made = {.node = context->operation->targets[0],
	                      .operation = context->operation->number};
	uint64_t version = REGISTRY_ABSENT;
	size_t size = vm_given_definition(context, &read, xml, sizeof xml);
	struct vm_row *row = is_in_place(context) ? vm_row_now(context, &version, why) : &made;
	if (row == NULL || size == 0 || !vm_memo_uuid(context, &row->uuid))
		return false;
	memcpy(row->name, read.vm.name, sizeof row->name);
	row->definition = (struct bytes){(const uint8_t *)xml, size};
	if (row == &made)
		apply_settings(context, row, why);
	else
		verdict_why(why, STEP_OK, "to see the old disks: essaim volume kept");
	return vm_change(out, row, false, version);
}

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	bool restored = memo_is_committed(context->memo);
	if (!drbd_build_rows(context, restored ? OPERATION_DONE : state, out, why) ||
	    (restored && !disks_rows(context, out, why)))
		return false;
	out->more = out->more || (restored && out->count == VERB_CHANGES_MAX);
	return !restored || out->more || machine_rows(context, out, why);
}

static enum silence_action silence(CONTEXT, node_id node, struct step_why *why)
{
	return is_in_place(context) ? vm_silence(context, node, why) : SILENCE_WAIT;
}

static const struct verb_argument arguments[] = {
    {"name", ARGUMENT_TEXT, true, "the machine"},
    {"repository", ARGUMENT_TEXT, true, "that holds the backup"},
    {"backup", ARGUMENT_TEXT, true, "its ID"},
    {"as", ARGUMENT_TEXT, false, "the name of a new machine"},
    {"node", ARGUMENT_NODE, false, "the host of a new machine"},
    {"storage", ARGUMENT_TEXT, false, "of the new disks"},
    {"confirm", ARGUMENT_TEXT, false, "the name again, to replace the machine"},
};

const struct verb verb_backup_restore = {
    .noun = "backup",
    .verb = "restore",
    .help = "restore a machine from a backup",
    .level = BACKUP_LEVEL,
    .arguments = arguments,
    .argument_count = sizeof arguments / sizeof arguments[0],
    .steps = steps,
    .step_count = sizeof steps / sizeof steps[0],
    .deadline = DISKS_DEADLINE,
    .plan = plan,
    .leg_rows = drbd_disks_reserve,
    .rows = rows,
    .silence = silence,
};
