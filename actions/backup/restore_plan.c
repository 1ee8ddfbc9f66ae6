/*
 * restore_plan.c: chooses the host, the new disks and the definition of a restore.
 */
#include <errno.h>
#include <string.h>

#include "actions/backup/restore_plan.h"
#include "actions/backup/verb_backup.h"
#include "actions/drbd/drbd_disks.h"
#include "actions/storage/disk_kept.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/disk_release.h"
#include "actions/storage/volume_disks.h"
#include "actions/storage/volume_names.h"
#include "actions/vm/attachments/attachment_plan.h"
#include "actions/vm/definition/disk_rewrite.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/ha/placement_rule.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/history/guest_state.h"
#include "actions/vm/history/interruption.h"
#include "actions/vm/history/snapshot.h"
#include "actions/vm/migration/migration_steps.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/network/networks.h"
#include "actions/vm/replicas/fast_failover.h"
#include "actions/vm/replicas/vm_replica_steps.h"
#include "actions/vm/replicas/vm_survivor.h"
#include "actions/vm/vm_preflight.h"
#include "actions/vm/vm_still_runs.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

#define REFUSE(code, ...) (verdict_why(r->why, STEP_FAILED, __VA_ARGS__), (code))
#define NAME_ATTEMPTS 100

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
	struct step_why unsaved;
	struct attachment_taker taker;
	char claimed[DISK_LABELS_SIZE]; /* the present disks that are replaced, or stay attached */
};

static const char *given(const struct restorer *r, const char *name)
{
	return arguments_get(r->context->arguments, name);
}

/* ---- where it goes ---- */

static int check_off(struct restorer *r)
{
	const struct vm_row *row = r->place.row;
	if (vm_state_alive(vm_state_checked(r->context, &r->place.node, &r->present))) {
		verdict_cause(r->why, STEP_FAILED, CAUSE_RUNNING,
		              "it is running: essaim vm shutdown %s", SHELL_WORD(row->name));
		return -EBUSY;
	}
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
	struct engine_member node, survivor;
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
	if (name == NULL && vm_survivor(view, r->place.row, &survivor))
		name = survivor.name;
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
	if (status != 0)
		return status;
	verdict_why(r->why, STEP_FAILED,
	            "this replaces the machine, so --confirm must repeat its name");
	return vm_check_confirmed(r->context, r->place.row, r->why);
}

/* This is no reason to refuse, because its data may be needed without its network. */
static void note_missing_bridge(void *context, const struct written_need *written)
{
	struct restorer *r = context;
	const struct engine_view *view = r->context->view;
	struct step_why text;
	if (written->need.kind != NEED_BRIDGE ||
	    vm_bridge_on(view, r->place.node.id, written->need.source))
		return;
	verdict_why(&text, STEP_OK, "it cannot start until '%s' has a %s", r->place.node.name,
	            network_describe_need(view, written->need.source));
	say_more(r->unsaved.text, sizeof r->unsaved.text, text.text);
}

/* The same guest keeps what it had on the same host, and what it has now. */
static int carry_attachments(struct restorer *r)
{
	const struct vm_row *row = r->place.row;
	struct attachments granted = {0}, present = {0};
	node_id host = 0;
	if (given(r, "as") == NULL && node_id_parse(backup_text(r->manifest, "host"), &host) &&
	    view_known_as(r->context->view, host) == r->place.node.id)
		attachments_read(r->xml, &granted);
	if (row != NULL && !r->leaves_dead_host)
		attachments_read(row->definition, &present);
	for (uint32_t i = 0; i < present.count; i++)
		attachments_put(&granted, &present.list[i]);
	r->taker = (struct attachment_taker){.name = r->definition.vm.name,
	                                     .node = r->place.node.id,
	                                     .container = vm_is_container(&r->definition.vm.uuid),
	                                     .fails_over = row != NULL && row->restart,
	                                     .granted = &granted};
	int status = attachments_carry(r->context, &r->taker, &r->xml, r->why);
	r->taker.granted = NULL;
	vm_needs_walk(r->xml, note_missing_bridge, r);
	attachments_read(r->xml, &granted);
	for (const struct attachment *a = present.list; a < present.list + present.count; a++) {
		struct step_why text;
		verdict_why(&text, STEP_OK, "%s is not in the backup, and is detached",
		            ATTACHMENT_VALUE(a));
		if (!attachments_have(&granted, a))
			say_more(r->unsaved.text, sizeof r->unsaved.text, text.text);
	}
	return status;
}

/* ---- the disks ---- */

struct written_disk {
	const char *label;
	char source[VM_PATH_MAX + 1];
	bool qcow2;
};

static void note_written(void *context, const struct written_need *written)
{
	struct written_disk *disk = context;
	if (!backup_takes_disk(&written->need) || strcmp(written->need.label, disk->label) != 0)
		return;
	disk->qcow2 = strcmp(written->format, "qcow2") == 0;
	say(disk->source, sizeof disk->source, "%s", written->need.source);
}

static struct written_disk written_disk(struct bytes definition, const char *label)
{
	struct written_disk disk = {.label = label};
	vm_needs_walk(definition, note_written, &disk);
	return disk;
}

static uint64_t recorded_id(const json_t *saved)
{
	json_int_t id = json_integer_value(json_object_get(saved, "id"));
	return id > 0 && id <= (json_int_t)1 << 52 ? (uint64_t)id : 0;
}

/* A backup of 0.2.0 has no IDs, so the path in its definition stands in. */
static uint64_t saved_id(const struct restorer *r, const json_t *saved)
{
	struct written_disk written = written_disk(r->xml, backup_text(saved, "target"));
	return recorded_id(saved) != 0 ? recorded_id(saved) : disk_id_from(written.source);
}

/* Does a kept source of this guest show that the disk once had that path? */
static bool had_path(const struct restorer *r, const struct disk_copy *disk, uint64_t path_id)
{
	static struct disk_list kept; /* too large for the stack */
	for (uint32_t cursor = 0;
	     kept_next_about(r->context->view, &cursor, KEPT_TEXTS(r->disks.owner), &kept);) {
		for (uint32_t i = 0; i < kept.count && strcmp(kept.owner, r->disks.owner) == 0;
		     i++) {
			if (kept.disks[i].id == disk->id &&
			    disk_id_from(kept.disks[i].from.path) == path_id)
				return true;
		}
	}
	return false;
}

static bool is_saved_disk(const struct restorer *r, const json_t *saved, const struct vm_need *need)
{
	struct disk_copy present = {0};
	uint64_t id = saved_id(r, saved);
	disks_describe_source(r->context->view, r->place.row->node, need->source, &present);
	if (present.id == id || recorded_id(saved) != 0)
		return present.id == id;
	struct written_disk written = written_disk(r->place.row->definition, need->label);
	return disk_id_from(written.source) == id || had_path(r, &present, id);
}

/* Did the backup exclude another copy of that disk? */
static bool was_excluded(const struct restorer *r, const json_t *saved)
{
	const char *label;
	json_t *id;
	json_object_foreach(json_object_get(r->manifest, "excluded_ids"), label, id)
	{
		if ((uint64_t)json_integer_value(id) == saved_id(r, saved))
			return true;
	}
	return false;
}

static void claim(struct restorer *r, const char *label)
{
	size_t used = strlen(r->claimed);
	say(r->claimed + used, sizeof r->claimed - used, "%s,", label);
}

/*
 * The present disk that a saved one is an earlier state of, under whatever target name. A restored
 * disk and its original have one ID, so only the target name can choose between them.
 */
static bool claim_present(struct restorer *r, const json_t *saved, struct vm_need *out)
{
	struct vm_need need;
	uint32_t count = 0;
	bool same_target = false;
	for (uint32_t cursor = 0; r->place.row != NULL && !same_target &&
	                          vm_needs_next(&r->present.needs, &cursor, &need);) {
		if (need.kind != NEED_DISK || !backup_takes_disk(&need) ||
		    !is_saved_disk(r, saved, &need))
			continue;
		same_target = strcmp(need.label, backup_text(saved, "target")) == 0;
		count++;
		*out = need;
	}
	if (!same_target && (count != 1 || was_excluded(r, saved)))
		return false;
	bool unclaimed = !disk_labels_have(r->claimed, out->label);
	if (unclaimed)
		claim(r, out->label);
	return unclaimed;
}

/* NAME or NAME-disk2, and if that is taken NAME-restored, NAME-restored2 and so on. */
static void choose_name(const struct restorer *r, const struct disk_request *request,
                        char out[VOLUME_TITLE_MAX + 1])
{
	char disk[16] = "", attempt[24] = "";
	const char *storage = request->storage != NULL ? request->storage : "",
		   *file = strrchr(request->path, '/') + 1;
	if (r->disks.count > 0)
		say(disk, sizeof disk, "-disk%u", r->disks.count + 1);
	for (unsigned i = 1; i <= NAME_ATTEMPTS; i++) {
		say(out, VOLUME_TITLE_MAX + 1, "%.60s%s%s", r->definition.vm.name, disk, attempt);
		volume_name_make_legal(out);
		if (!volume_name_is_taken(r->context->view, storage, out) &&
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
	struct vm_need present = {0};
	const char *path =
	    claim_present(r, saved, &present) && r->disks.move ? present.source : NULL;
	bool known;
	if (path != NULL) {
		request->path = path;
		request->format =
		    written_disk(r->place.row->definition, present.label).qcow2 ? "qcow2" : "raw";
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
	status = disks_add_free(r->context, &r->disks, &request, r->why);
	if (status != 0)
		return status;
	struct disk_copy *disk = &r->disks.disks[r->disks.count - 1];
	bool replaces = strcmp(disk->from.path, NO_SOURCE) != 0;
	if (fast_admit_storage(r->context->view, r->place.row, disk->to.storage, r->why) < 0)
		return -EINVAL;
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
	if (!replaces) /* Otherwise it has the ID of the disk that it replaces. */
		disk->id = given(r, "as") == NULL ? saved_id(r, saved) : 0;
	disk->size_bytes = (uint64_t)size;
	disk->data_bytes = (uint64_t)data;
	struct disk_change *change = &r->changes.list[r->changes.count++];
	disk_change_to(r->context->view, change, &disk->to);
	say(change->label, sizeof change->label, "%s", backup_text(saved, "target"));
	return 0;
}

/* A backup of 0.2.0 knows an excluded disk only by its target name. */
static bool is_excluded_disk(const struct restorer *r, const struct vm_need *need)
{
	const json_t *id =
	    json_object_get(json_object_get(r->manifest, "excluded_ids"), need->label);
	return id == NULL || vm_drive_has(r->context->view, r->place.row, need->label,
	                                  (uint64_t)json_integer_value(id));
}

/* In place, an excluded disk stays as it is. A new machine must not write to the original's. */
static void add_excluded(struct restorer *r, const char *label)
{
	if (label == NULL || r->changes.count == VM_DISKS_MAX)
		return;
	struct disk_change *change = &r->changes.list[r->changes.count++];
	struct vm_need need;
	bool stays = r->place.row != NULL && !disk_labels_have(r->claimed, label);
	for (uint32_t cursor = 0; stays && vm_needs_next(&r->present.needs, &cursor, &need);) {
		if (vm_need_is_disk(&need) && strcmp(need.label, label) == 0)
			stays = is_excluded_disk(r, &need) &&
			        (!r->leaves_dead_host || need_is_shared(r->context->view, &need));
	}
	say(change->label, sizeof change->label, "%s", label);
	if (!stays)
		return;
	change->element = disk_element(r->place.row->definition, label);
	claim(r, label);
}

static bool is_unsaved(const struct vm_need *need)
{
	return need->kind == NEED_DISK && (need->flags & (NEED_READONLY | NEED_SHAREABLE)) &&
	       !(need->flags & (NEED_BACKING | NEED_REMOVABLE));
}

/* No backup has a read-only or shareable disk. One that is still attached may have moved since. */
static void add_unsaved(struct restorer *r)
{
	struct vm_needs saved;
	struct vm_need need, present;
	struct step_why text;
	vm_needs_written(r->xml, &saved);
	for (uint32_t cursor = 0; vm_needs_next(&saved, &cursor, &need);) {
		bool attached = false;
		if (!is_unsaved(&need) || disk_element(r->xml, need.label).size == 0)
			continue;
		for (uint32_t other = 0; vm_needs_next(&r->present.needs, &other, &present);)
			attached |= is_unsaved(&present) && strcmp(present.label, need.label) == 0;
		verdict_why(&text, STEP_OK, "%s is not in the backup, and is whatever is at %s now",
		            need.label, need.source);
		if (attached)
			add_excluded(r, need.label);
		else
			say_more(r->unsaved.text, sizeof r->unsaved.text, text.text);
	}
}

int restore_seed_position(const json_t *manifest)
{
	static const char mark[] = "<serial>" VM_SEED_SERIAL "</serial>";
	const json_t *disks = json_object_get(manifest, "disks");
	for (size_t i = 0; i < json_array_size(disks) && i < VM_DISKS_MAX; i++) {
		struct bytes element =
		    disk_element(text_bytes(backup_text(manifest, "definition")),
		                 backup_text(json_array_get(disks, i), "target"));
		if (memmem(element.data, element.size, mark, sizeof mark - 1) != NULL)
			return (int)i;
	}
	return -1;
}

static int list_disks(struct restorer *r)
{
	const json_t *disks = json_object_get(r->manifest, "disks"),
		     *excluded = json_object_get(r->manifest, "excluded");
	r->disks.source = r->disks.target = r->place.node.id;
	r->disks.move = r->place.row != NULL && !r->leaves_dead_host;
	r->disks.keeps_volumes = true;
	vm_uuid_text(&r->definition.vm.uuid, r->disks.owner);
	int status = revert_refuse_owner(r->context->view, r->disks.owner, r->why);
	if (r->place.row != NULL && view_level(r->context->view) >= HISTORY_LEVEL)
		state_list_firmware(&r->present,
		                    &r->disks); /* It is staged even if no state is kept. */
	for (size_t i = 0; status == 0 && i < json_array_size(disks); i++)
		status = add_disk(r, json_array_get(disks, i));
	for (size_t i = 0; status == 0 && i < json_array_size(excluded); i++)
		add_excluded(r, json_string_value(json_array_get(excluded, i)));
	add_unsaved(r);
	int seed = given(r, "seed") != NULL ? restore_seed_position(r->manifest) : -1;
	if (seed >= 0)
		r->changes.list[seed].path = given(r, "seed");
	return status;
}

/* ---- the plan ---- */

/* What the machine is going to lack. */
static void describe_omissions(const struct restorer *r, struct step_why *out)
{
	char text[DISK_PATH_SIZE + 96];
	struct vm_need need;
	if (json_is_true(json_object_get(r->manifest, "doubtful")))
		say_more(out->text, sizeof out->text,
		         "the backup was read from one of two DRBD copies that may have differed");
	say_more(out->text, sizeof out->text, r->unsaved.text);
	for (uint32_t i = r->disks.count; i < r->changes.count; i++) {
		say(text, sizeof text, "%s was excluded from the backup, and %s",
		    r->changes.list[i].label,
		    r->changes.list[i].element.size > 0 ? "stays as it is" : "is missing");
		say_more(out->text, sizeof out->text, text);
	}
	for (uint32_t cursor = 0; vm_needs_next(&r->present.needs, &cursor, &need);) {
		bool known = !backup_takes_disk(&need) || disk_labels_have(r->claimed, need.label);
		say(text, sizeof text, "%s is not in the backup, and is detached but not deleted",
		    need.source);
		if (!known)
			say_more(out->text, sizeof out->text, text);
	}
}

/* The memo gets the beginning of the outcome. False: it is full. */
static bool describe_plan(const struct restorer *r, struct operation_plan *out)
{
	char text[2 * DISK_PATH_SIZE + 64], backup[64];
	struct step_why omissions = {""}, outcome;
	say(backup, sizeof backup, "the backup %.*s of %.32s", BACKUP_ID_SIZE - 1,
	    given(r, "backup"), backup_text(r->manifest, "time"));
	say(out->told, sizeof out->told, "%s '%s' on %s %s %s",
	    r->place.row != NULL ? "replace" : "create", r->definition.vm.name, r->place.node.name,
	    r->place.row != NULL ? "by" : "from", backup);
	for (uint32_t i = 0; i < r->disks.count; i++) {
		const char *old = r->disks.disks[i].from.path;
		bool replaces = strcmp(old, NO_SOURCE) != 0;
		say(text, sizeof text, "write %s to %s%s%s", r->changes.list[i].label,
		    r->changes.list[i].path, replaces ? " in place of " : "", replaces ? old : "");
		say_more(out->told, sizeof out->told, text);
	}
	describe_omissions(r, &omissions);
	say_more(out->told, sizeof out->told, omissions.text);
	if (r->disks.move)
		say_more(out->told, sizeof out->told, "keep the replaced disks until they expire");
	attachments_note(&r->taker, out);
	verdict_why(&outcome, STEP_OK, "'%s' is restored from %s, and is off",
	            r->definition.vm.name, backup);
	say_more(outcome.text, sizeof outcome.text, omissions.text);
	for (char *at = outcome.text; (at = strchr(at, '\n')) != NULL;)
		*at = ' ';
	return memo_set(out->memo, "outcome", outcome.text);
}

/*
 * The DRBD volume that must get the restored state, or NULL. Otherwise the next start or fail-over
 * would load the present state from it.
 */
static const struct drbd_row *state_volume(const struct restorer *r)
{
	static struct vm_needs needs; /* too large for the stack */
	if (r->place.row == NULL)
		return NULL;
	const struct vm_replicas *replicas = vm_replicas_of(r->context->view, r->place.row);
	vm_needs_written(r->xml, &needs);
	if (!replicas->has_state ||
	    drbd_side_of(r->context->view, &replicas->state, r->place.node.id) < 0 ||
	    (!vm_needs_find(&needs, NEED_NVRAM, NULL) && !vm_needs_find(&needs, NEED_TPM, NULL)))
		return NULL;
	return &replicas->state;
}

static int check_state_volume(const struct restorer *r)
{
	const struct drbd_row *volume = state_volume(r);
	const struct drbd_use use = {DRBD_TO_WRITE, .node = r->place.node.id};
	if (volume == NULL)
		return 0;
	struct drbd_access access = drbd_access_of(r->context->view, volume, &use);
	return drbd_require_access(&access, r->why);
}

static bool note_state_volume(const struct restorer *r, struct operation_plan *out)
{
	const struct drbd_row *volume = state_volume(r);
	return volume == NULL ||
	       (memo_set(out->memo, "state_volume", "yes") && drbd_lock(out, volume->name));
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
		status = check_state_volume(r);
	if (status == 0)
		status = carry_attachments(r);
	if (status == 0)
		status = list_disks(r);
	if (status == 0 && r->disks.move)
		status = sources_may_go(r->context, &r->disks, r->why);
	if (status == 0)
		status = sources_require_own_in_dry_run(r->context, &r->disks, r->why);
	if (status != 0)
		return status;
	out->targets[out->target_count++] = r->place.node.id;
	status = disks_plan(r->context, &r->disks, out, r->why);
	if (status == 0)
		status = drbd_disks_plan(r->context, out, r->why);
	if (status == 0)
		status = store(r, out);
	if (status == 0 && r->disks.move)
		state_plan(r->context, r->place.row, out);
	return status;
}

static struct restorer planned; /* too large for the stack */

const struct disk_list *restore_planned_disks(void)
{
	return &planned.disks;
}

int restore_plan(const struct plan_context *context, struct operation_plan *out,
                 struct step_why *why)
{
	json_t *manifest = context->blob.size == 0 ? NULL
	                                           : json_loadb((const char *)context->blob.data,
	                                                        context->blob.size, 0, NULL);
	planned = (struct restorer){.context = context,
	                            .why = why,
	                            .claimed = ",",
	                            .manifest = manifest,
	                            .xml = text_bytes(backup_text(manifest, "definition"))};
	int status = plan_manifest(&planned, out);
	json_decref(manifest);
	return status;
}
