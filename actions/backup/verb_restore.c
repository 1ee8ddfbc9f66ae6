/*
 * verb_restore.c: `backup restore`. The request brings the backup's manifest, whose definition has
 * the name and identity that the machine is to get. The plan stores the list of disks in the
 * manifest's order, a NUL, and the definition with the new disks.
 *
 * If a machine has that name, it is replaced in place: the list is then a move from its present
 * disks, which become kept sources. Otherwise the memo has `settings`.
 *
 * Invariants
 *   1. Nothing is deleted, and the present disks are not written to.
 *   2. A disk counts as lost only if its storage is in order. If that cannot be examined, or the
 *      host is dead, all present disks stay as they are, with their records.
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
#include "actions/vm/ha/placement_rule.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/migration/migration_steps.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/replicas/vm_replica_steps.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

#define REFUSE(code, ...) (verdict_why(r->why, STEP_FAILED, __VA_ARGS__), (code))
#define OTHER_NAME "restore it under another name with --as"
#define STATE_TIMEOUT (1800 * SECOND) /* restic first loads the whole index. */
#define NAME_ATTEMPTS 100
#define SETTINGS_TEXT_MAX (VM_TAGS_MAX + VM_GROUP_MAX + VM_NODES_MAX * (NAME_MAX_SIZE + 3) + 128)
#define NO_SOURCE "/dev/null" /* A device is neither renamed nor kept. */

enum { SOURCE, TARGET }; /* Both are the machine's host. */

struct restorer {
	const struct plan_context *context;
	struct step_why *why;
	const json_t *manifest;
	struct bytes xml;
	struct vm_definition definition;
	struct vm_place place; /* with a row if it is replaced in place */
	bool leaves_dead_host;
	struct vm_seen present;
	struct disk_list disks;
	struct disk_changes changes;
};

static const char *given(const struct restorer *r, const char *name)
{
	return arguments_get(r->context->arguments, name);
}

/* ---- where it goes ---- */

static int check_off(struct restorer *r)
{
	const struct vm_row *row = r->place.row;
	if (vm_state_alive(vm_state_lately(r->context->view, &r->present, r->place.node.name,
	                                   r->context->now_wall)))
		return REFUSE(-EBUSY, "it is running: essaim vm shutdown %s",
		              SHELL_WORD(row->name));
	if (r->present.digest != 0 && r->present.digest != vm_digest(row->definition))
		return REFUSE(-EAGAIN, VM_CHANGED_MEANWHILE);
	r->why->text[0] = '\0';
	vm_object_to_history(&r->present, r->why);
	return r->why->text[0] != '\0' ? -EBUSY : 0;
}

/* The place of a machine that exists: its own host, or another one if that is dead. */
static int place_present(struct restorer *r)
{
	const struct engine_view *view = r->context->view;
	const char *name = given(r, "node");
	struct engine_member node;
	int status = vm_place_kept(r->context, &r->place, r->why);
	if (status != 0)
		return status;
	const struct engine_member home = r->place.node;
	bool away = home.id == 0 || home.state == UNREACHABLE;
	if (!away && name != NULL && strcmp(name, home.name) != 0)
		return REFUSE(-EINVAL,
		              "it is restored in place on %s: leave out --node, or " OTHER_NAME,
		              home.name);
	if (!away)
		return vm_place_of(r->context, &r->place, r->why);
	if (name == NULL || !leave_surely_off(view, r->place.row->node)) {
		char id[17];
		node_id_format(r->place.row->node, id);
		return REFUSE(
		    -EHOSTUNREACH,
		    "its host does not answer. If it is dead, run essaim node declare-dead "
		    "%s, and choose another host with --node; or " OTHER_NAME,
		    home.id != 0 ? home.name : id);
	}
	status = vm_host_named(r->context, name, &r->place.row->uuid, &node, r->why);
	if (status == 0)
		status = vm_driver_check(view, &node, &r->place.row->uuid, r->why);
	if (status == 0)
		status = placement_check(view, r->place.row, &node, r->why);
	r->place.node = node;
	r->leaves_dead_host = true;
	return status;
}

static int place_machine(struct restorer *r)
{
	static struct vm_kept existing; /* too large for the stack */
	struct plan_context with_definition = *r->context;
	const char *typed = given(r, "confirm");
	with_definition.blob = r->xml;
	if (given(r, "as") != NULL || !vm_find(r->context->view, given(r, "name"), &existing, NULL))
		return vm_place_new(&with_definition, &r->definition, &r->place, r->why);
	if (vm_definition_read(r->xml, &r->definition) != NULL ||
	    strcmp(r->definition.vm.name, given(r, "name")) != 0)
		return REFUSE(-EINVAL, "the backup has no valid definition");
	if (!vm_uuid_equal(&existing.row.uuid, &r->definition.vm.uuid))
		return REFUSE(-EEXIST, "the backup is of another machine than '%s': " OTHER_NAME,
		              existing.row.name);
	int status = place_present(r);
	if (status != 0)
		return status;
	vm_described(r->context->view, r->place.row, &r->present);
	status = r->leaves_dead_host ? 0 : check_off(r);
	if (status == 0 && (typed == NULL || strcmp(typed, r->place.row->name) != 0))
		return REFUSE(-EINVAL,
		              "this replaces the machine, so --confirm must repeat its name");
	return status;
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
	const char *path = r->disks.move ? present_path(r, label) : NULL;
	bool known;
	if (path != NULL) {
		request->path = path;
		request->format = is_qcow2(r, label) ? "qcow2" : "raw";
		known = disk_storage_of(r->context->view, r->place.node.id, path, storage);
	} else {
		known =
		    storage_find(r->context->view, backup_text(saved, "storage"), storage, NULL);
	}
	if (request->storage == NULL && known)
		request->storage = storage->name;
	if (request->storage == NULL && path == NULL)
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
	struct disk_request request = {.path = NO_SOURCE,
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
	bool replaces = strcmp(disk->from.path, NO_SOURCE) != 0;
	if (r->place.row != NULL && r->place.row->restart && !disk->to.shared &&
	    disk->to.kind != DISK_DEVICE)
		return REFUSE(-EINVAL,
		              "on a local storage it could not fail over: choose another one with "
		              "--storage, or run essaim vm set %s --ha no",
		              SHELL_WORD(r->place.row->name));
	if (replaces && disk_used_by_another(r->context, &disk->from, &r->place.node,
	                                     &r->definition.vm.uuid, &user))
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
	struct storage_row storage;
	if (path != NULL && r->leaves_dead_host &&
	    !(disk_storage_of(r->context->view, r->place.node.id, path, &storage) &&
	      storage.shared))
		path = NULL;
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
	r->disks.move = r->place.row != NULL && !r->leaves_dead_host;
	r->disks.keeps_volumes = true;
	vm_uuid_text(&r->definition.vm.uuid, r->disks.owner);
	for (size_t i = 0; status == 0 && i < json_array_size(disks); i++)
		status = add_disk(r, json_array_get(disks, i));
	for (size_t i = 0; status == 0 && i < json_array_size(excluded); i++)
		add_excluded(r, json_string_value(json_array_get(excluded, i)));
	return status;
}

/* ---- the plan ---- */

/* What the machine is going to lack. */
static void describe_omissions(const struct restorer *r, struct step_why *out)
{
	char text[DISK_PATH_SIZE + 96];
	struct vm_need need;
	for (uint32_t i = r->disks.count; i < r->changes.count; i++) {
		say(text, sizeof text, "%s was excluded from the backup, and %s",
		    r->changes.list[i].label,
		    r->changes.list[i].path != NULL ? "stays as it is" : "is missing");
		say_more(out->text, sizeof out->text, text);
	}
	for (uint32_t cursor = 0; vm_needs_next(&r->present.needs, &cursor, &need);) {
		bool known = !backup_takes_disk(&need);
		for (uint32_t i = 0; i < r->changes.count; i++)
			known = known || strcmp(r->changes.list[i].label, need.label) == 0;
		say(text, sizeof text, "%s is not in the backup, and is detached but not deleted",
		    need.source);
		if (!known)
			say_more(out->text, sizeof out->text, text);
	}
}

/* The memo gets the beginning of the outcome. False: it is full. */
static bool describe_plan(const struct restorer *r, struct operation_plan *out)
{
	char text[DISK_PATH_SIZE + 64], backup[64];
	struct step_why omissions = {""}, outcome;
	say(backup, sizeof backup, "the backup %.*s of %.32s", BACKUP_ID_SIZE - 1,
	    given(r, "backup"), backup_text(r->manifest, "time"));
	say(out->told, sizeof out->told, "%s '%s' on %s %s %s",
	    r->place.row != NULL ? "replace" : "create", r->definition.vm.name, r->place.node.name,
	    r->place.row != NULL ? "by" : "from", backup);
	for (uint32_t i = 0; i < r->disks.count; i++) {
		say(text, sizeof text, "write %s to %s", r->changes.list[i].label,
		    r->changes.list[i].path);
		say_more(out->told, sizeof out->told, text);
	}
	describe_omissions(r, &omissions);
	say_more(out->told, sizeof out->told, omissions.text);
	if (r->disks.move)
		say_more(out->told, sizeof out->told, "keep the replaced disks until they expire");
	verdict_why(&outcome, STEP_OK, "'%s' is restored from %s, and is off",
	            r->definition.vm.name, backup);
	say_more(outcome.text, sizeof outcome.text, omissions.text);
	for (char *at = outcome.text; (at = strchr(at, '\n')) != NULL;)
		*at = ' ';
	return memo_set(out->memo, "outcome", outcome.text);
}

/* Otherwise the next start or fail-over would load the present state from its DRBD volume. */
static bool note_state_volume(const struct restorer *r, struct operation_plan *out)
{
	static struct vm_needs needs; /* too large for the stack */
	const struct vm_replicas *replicas = vm_replicas_of(r->context->view, r->place.row);
	vm_needs_written(r->xml, &needs);
	if (!replicas->has_state ||
	    drbd_side_of(r->context->view, &replicas->state, r->place.node.id) < 0 ||
	    (!vm_needs_find(&needs, NEED_NVRAM, NULL) && !vm_needs_find(&needs, NEED_TPM, NULL)))
		return true;
	return memo_set(out->memo, "state_volume", "yes") && drbd_lock(out, replicas->state.name);
}

static bool note_settings(const struct restorer *r, struct operation_plan *out)
{
	char text[SETTINGS_TEXT_MAX] = "{}";
	if (r->leaves_dead_host)
		return memo_set(out->memo, "dead_host", "yes") && note_state_volume(r, out);
	if (r->place.row != NULL)
		return memo_set_hex(out->memo, "digest", vm_digest(r->place.row->definition)) &&
		       disks_lock(r->context->view, &r->present, r->place.node.id, &out->locks) &&
		       note_state_volume(r, out);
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
	return size > 0 && describe_plan(r, out) &&
	               memo_set(out->memo, "repository", repository.name) && note_settings(r, out)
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

static struct disk_list list; /* large, and used for the length of one call */

static bool is_in_place(CONTEXT)
{
	char text[SETTINGS_TEXT_MAX];
	return !memo_get(context->memo, "settings", text, sizeof text);
}

static bool leaves_dead_host(CONTEXT)
{
	return volume_memo_is(context, "dead_host", "yes");
}

static CHECK(replaces_definition)
{
	return volume_memo_is(context, "state", "none") ? STEP_SKIP : STEP_OK;
}

/* Its host must not have started it meanwhile. */
static CHECK(is_still_placed)
{
	const struct vm_row *row =
	    leaves_dead_host(context) ? vm_row_now(context, NULL, why) : NULL;
	if (!leaves_dead_host(context) ||
	    (row != NULL && leave_surely_off(context->view, row->node)))
		return STEP_OK;
	return verdict_why(why, STEP_FAILED, "its host is back: try again");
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
	if (is_in_place(context) && !leaves_dead_host(context) &&
	    driver_read(result->out, &vm) == DRIVER_VM &&
	    vm.digest != memo_get_hex(context->memo, "digest"))
		return verdict_why(why, STEP_FAILED, VM_CHANGED_MEANWHILE);
	if (is_in_place(context))
		return vm_must_be_off(context, why);
	return volume_memo_is(context, "state", "none")
	           ? STEP_OK
	           : verdict_why(why, STEP_FAILED,
	                         "the host still has this machine: adopt it, or " OTHER_NAME);
}

static bool call(CONTEXT, const char *word, struct command_line *out, struct step_why *why)
{
	char uuid[VM_UUID_TEXT] = "";
	memo_get(context->memo, "uuid", uuid, sizeof uuid);
	return disks_of(context, &list) &&
	       backup_call(context, word,
	                   json_pack("{s:s, s:s}", "uuid", uuid, "backup",
	                             step_argument(context, "backup")),
	                   &list, out, why);
}

/* The present disks are looked for one by one. The memo has their number, and `lost` as bits. */
static CHECK(can_observe)
{
	enum step_verdict verdict = disks_moved(context, why);
	if (verdict != STEP_OK || !disks_of(context, &list) ||
	    disks_folders_ready(context, &list, false, why) == STEP_OK)
		return verdict;
	return memo_set(context->memo, DISKS_SOURCES_STAY, "yes") ? STEP_SKIP : STEP_FAILED;
}

static BUILD(observe)
{
	uint64_t next = memo_get_hex(context->memo, "observed");
	if (!disks_of(context, &list) || next >= list.count)
		return false;
	list.disks[0] = list.disks[next];
	list.count = 1;
	return disks_call(&list, "observe", out);
}

/* A lost disk is a reason to restore, so it does not stop it. */
static JUDGE(observed)
{
	uint64_t index = memo_get_hex(context->memo, "observed"),
		 lost = memo_get_hex(context->memo, "lost_disks");
	bool found = disks_done(context, result, why) == STEP_OK;
	if (!found && strstr(why->text, " is missing") == NULL)
		return memo_set(context->memo, DISKS_SOURCES_STAY, "yes") ? STEP_OK : STEP_FAILED;
	why->text[0] = '\0';
	if (!disks_of(context, &list) ||
	    !memo_set_hex(context->memo, "lost_disks", lost | (uint64_t)!found << index))
		return STEP_FAILED;
	if (index + 1 == list.count)
		return STEP_OK;
	return memo_set_hex(context->memo, "observed", index + 1) ? STEP_AGAIN : STEP_FAILED;
}

static bool is_lost(CONTEXT, uint32_t index)
{
	return (memo_get_hex(context->memo, "lost_disks") >> index & 1) != 0;
}

static BUILD(keep)
{
	if (!disks_of(context, &list))
		return false;
	for (uint32_t i = 0; i < list.count; i++) {
		if (is_lost(context, i))
			list.disks[i].from =
			    (struct disk_end){.kind = DISK_DEVICE, .path = NO_SOURCE};
	}
	return disks_call(&list, "keep", out);
}

static BUILD(fill)
{
	return call(context, "fill", out, why);
}

static BUILD(write_state)
{
	return call(context, "state", out, why);
}

static CHECK(may_have_state)
{
	struct vm_uuid uuid;
	enum step_verdict verdict = is_still_placed(context, why);
	return verdict == STEP_OK && vm_memo_uuid(context, &uuid) && vm_is_container(&uuid)
	           ? STEP_SKIP
	           : verdict;
}

static CHECK(has_state_volume)
{
	return volume_memo_is(context, "state_volume", "yes") ? STEP_OK : STEP_SKIP;
}

static bool call_state_volume(CONTEXT, const char *word, struct command_line *out,
                              struct step_why *why)
{
	const struct vm_row *row = vm_row_now(context, NULL, why);
	return row != NULL && drbd_call(context, PROGRAM_DRBD, word,
	                                &vm_replicas_of(context->view, row)->state, out, why);
}

static BUILD(promote_state)
{
	return call_state_volume(context, leaves_dead_host(context) ? "take-over" : "promote", out,
	                         why);
}

static BUILD(demote_state)
{
	return call_state_volume(context, "demote", out, why);
}

/* In the mode "running" the files replace what the volume has. */
static BUILD(replicate_state)
{
	static struct vm_definition read;
	static char xml[VM_DEFINITION_MAX]; /* Both are too large for the stack. */
	size_t size = vm_given_definition(context, &read, xml, sizeof xml);
	const struct vm_row *row = vm_row_now(context, NULL, why);
	if (row == NULL || size == 0)
		return false;
	struct vm_row restored = {.uuid = row->uuid, .definition = {(const uint8_t *)xml, size}};
	vm_call_attach_state(&restored, &vm_replicas_of(context->view, row)->state, "running", out);
	return true;
}

/* clang-format off */
#define STEP(title, ...) {.name = (title), .where = TARGET, .timeout = CHANGING, __VA_ARGS__}
#define LOOKS .repeatable = true, .harmless = true, .cancellable = true

static const struct verb_step steps[] = {
	STEP("assign a UUID", .check = vm_gets_uuid, .harmless = true),
	STEP("check the machine", .act = {describe, has_room}, LOOKS),
	STEP("check its present disks", .check = can_observe, .act = {observe, observed}, .resumable = true, LOOKS),
	DRBD_CREATE_TARGETS(TARGET),
	DISKS_CREATE(TARGET),
	{.name = "write and verify the disks", .where = TARGET, .check = disks_storages_ready, .act = {fill, disks_done},
	 .timeout = DISKS_COPY_TIMEOUT, LOOKS},
	DRBD_CLOSE_STEP(TARGET),
	STEP("check the machine again", .act = {describe, has_room}, LOOKS),
	STEP("promote its state volume", .check = has_state_volume, .act = {promote_state, drbd_call_done},
	     .undo = {demote_state, vm_replicas_released}, .repeatable = true),
	STEP("define it", .check = vm_undefined, .act = {vm_define_given, vm_did}, .probe = {vm_show, vm_is_made},
	     .undo = {vm_forget, vm_did}),
	STEP("replace its definition", .check = replaces_definition, .act = {vm_define_given, vm_did},
	     .undo = {vm_define_kept, vm_did}, .repeatable = true),
	DISKS_STEP("rename the old disks", TARGET, .check = disks_moved, .act = {keep, disks_done},
	           .undo = {disks_restore, disks_done}, .timeout = LVM_TIMEOUT),
	{.name = "write its UEFI variables and TPM state", .where = TARGET, .check = may_have_state, .act = {write_state, disks_done},
	 .repeatable = true, .harmless = true, .pivot = true, .timeout = STATE_TIMEOUT},
	DISKS_RELEASE(TARGET),
	STEP("replicate its state", .check = has_state_volume, .act = {replicate_state, migration_retry}, .resumable = true),
	STEP("close its state volume", .check = has_state_volume, .act = {vm_detach_state, vm_replicas_released}, LOOKS),
	STEP("demote its state volume", .check = has_state_volume, .act = {demote_state, vm_replicas_released}, LOOKS),
};
/* clang-format on */

/* ---- the rows ---- */

/* A rule must name members, and include the machine's host. */
static void apply_placement(const struct engine_view *view, const json_t *settings,
                            struct vm_row *row, struct step_why *why)
{
	char names[SETTINGS_TEXT_MAX] = "", text[SETTINGS_TEXT_MAX + 128];
	const json_t *nodes = json_object_get(settings, "nodes");
	struct arguments arguments = {0};
	struct step_why ignored;
	if (!vm_group_parse(backup_text(settings, "apart"), row->placement.apart))
		row->placement.apart[0] = '\0';
	for (size_t i = 0; i < json_array_size(nodes); i++) {
		const char *name = json_string_value(json_array_get(nodes, i));
		say(names + strlen(names), sizeof names - strlen(names), "%s%s", i > 0 ? "," : "",
		    name != NULL ? name : "?");
	}
	arguments_add(&arguments, "nodes", names);
	if (names[0] == '\0' || placement_take(view, &arguments, row, &ignored) == 0)
		return;
	row->placement.node_count = 0;
	say(text, sizeof text, "its rule --nodes %s does not fit here, and was dropped", names);
	say_more(why->text, sizeof why->text, text);
}

static void apply_ha(const struct engine_view *view, struct vm_row *row, struct step_why *why)
{
	char text[SHELL_WORD_SIZE + 128];
	struct step_why ignored;
	row->restart = vm_can_fail_over(view, row, &ignored);
	if (row->restart) {
		row->wanted = VM_WANTED_OFF;
		return;
	}
	say(text, sizeof text,
	    "it had HA, but cannot fail over here; to see why: essaim vm set %s --ha restart",
	    SHELL_WORD(row->name));
	say_more(why->text, sizeof why->text, text);
}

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
	apply_placement(context->view, settings, row, why);
	if (json_is_true(json_object_get(settings, "ha")))
		apply_ha(context->view, row, why);
	json_decref(settings);
}

static void describe_old_disks(CONTEXT, struct step_why *why)
{
	char text[DISK_PATH_SIZE + 128];
	bool any_kept = false;
	if (!disks_of(context, &list))
		return;
	for (const struct disk_copy *disk = list.disks; disk < list.disks + list.count; disk++) {
		const struct disk_end *old = &disk->from;
		bool lost = is_lost(context, (uint32_t)(disk - list.disks));
		bool kept =
		    list.move && !lost && (old->kind != DISK_DEVICE || old->volume[0] != '\0');
		any_kept = any_kept || kept;
		if (kept || strcmp(old->path, NO_SOURCE) == 0)
			continue;
		if (lost)
			say(text, sizeof text, "the old disk %s was missing", old->path);
		else if (old->volume[0] != '\0')
			say(text, sizeof text, "the old volume %s/%s stays until you remove it",
			    old->storage, old->volume);
		else
			say(text, sizeof text, "the old disk %s was not changed", old->path);
		say_more(why->text, sizeof why->text, text);
	}
	if (any_kept)
		say_more(why->text, sizeof why->text,
		         "the old disks are kept until they expire: essaim volume kept");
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
	memo_get(context->memo, "outcome", why->text, sizeof why->text);
	if (row == &made)
		apply_settings(context, row, why);
	else
		describe_old_disks(context, why);
	vm_want(context->view, row, VM_WANTED_OFF);
	if (leaves_dead_host(context)) {
		vm_row_move(context->view, row, made.node);
		row->home = 0;
	}
	return vm_change(out, row, false, version);
}

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	bool restored = memo_is_committed(context->memo);
	if (!drbd_build_rows(context, restored ? OPERATION_DONE : state, out, why) ||
	    (restored && !disks_rows(context, out, why)))
		return false;
	/* Whether it can fail over depends on the rows of its volumes, so these come first. */
	out->more = out->more || (restored && out->count > 0);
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
