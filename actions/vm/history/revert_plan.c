/*
 * revert_plan.c: chooses the state and the host of a revert.
 */
#include <errno.h>
#include <string.h>

#include "actions/drbd/drbd_access.h"
#include "actions/drbd/verb_drbd.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/storage_rows.h"
#include "actions/vm/attachments/attachment.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/definition/xml_walk.h"
#include "actions/vm/history/interruption.h"
#include "actions/vm/history/revert.h"
#include "actions/vm/history/snapshot.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/replicas/vm_replicas.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

#define REFUSE(code, ...) (verdict_why(r->why, STEP_FAILED, __VA_ARGS__), (code))

static struct revert revert; /* Both are large, and used for the length of one plan. */
static struct vm_kept guest;

/* ---- the state ---- */

static int find_latest(struct revert *r, const char *name)
{
	const struct engine_view *view = r->context->view;
	char uuid[VM_UUID_TEXT];
	struct vm_uuid id;
	int status = state_find_guest(view, name, uuid, r->why);
	if (status == -ENOENT)
		return status;
	if (status != 0 || !vm_uuid_parse(uuid, &id) || !vm_find_by_uuid(view, &id, &guest)) {
		struct step_why hint;
		status = refuse_unknown_vm(view, name, r->why);
		verdict_why(
		    &hint, STEP_OK,
		    "to bring back a deleted one, choose a state for --to: essaim vm history %s",
		    SHELL_WORD(name));
		say_more(r->why->text, sizeof r->why->text, hint.text);
		return status;
	}
	if (!kept_latest(view, uuid, &r->record) ||
	    (r->record.deleted[0] != '\0' && !r->record.whole))
		return REFUSE(-EINVAL, "no old disks of '%s' are kept: essaim vm history %s", name,
		              SHELL_WORD(name));
	return 0;
}

static int choose_state(const struct plan_context *context, struct step_why *why)
{
	const char *name = arguments_get(context->arguments, "name"),
		   *id = arguments_get(context->arguments, "to");
	struct revert *r = memset(&revert, 0, sizeof revert);
	r->context = context;
	r->why = why;
	r->labels[0] = ',';
	int status = id != NULL ? state_find(context->view, name, id, &r->record, why)
	                        : find_latest(r, name);
	r->firmware_lost = status == 0 && snapshot_locate(context, &r->record);
	r->has_state = status == 0 && state_of_record(context->view, &r->record, &r->state);
	r->whole = r->has_state && (id != NULL || r->record.whole);
	if (status == 0 && is_snapshot(&r->record) && !r->whole)
		return REFUSE(-EINVAL, "that snapshot is incomplete: essaim vm history %s",
		              SHELL_WORD(name));
	return status;
}

bool revert_is_to_snapshot(const struct plan_context *context)
{
	struct step_why ignored;
	const char *id = arguments_get(context->arguments, "to");
	return id != NULL && snapshot_find(context->view, arguments_get(context->arguments, "name"),
	                                   id, &revert.record, &ignored) == 0;
}

int revert_validate(const struct plan_context *context, struct step_why *why)
{
	return arguments_get(context->arguments, "to") != NULL ? choose_state(context, why) : 0;
}

/* ---- the host ---- */

bool state_needs_its_host(const struct engine_view *view, const struct disk_list *record,
                          const struct guest_state *state)
{
	bool local = false;
	for (size_t i = 0; record->peer == 0 && i < FIRMWARE_MAX; i++)
		local |=
		    record->firmware[i][0] != '\0' && !disk_is_shared(view, record->firmware[i]);
	for (uint32_t i = 0; i < state->count; i++)
		local |= !disk_is_shared(view, state->disks[i].end.path);
	struct vm_needs written;
	struct vm_need need;
	vm_needs_written(state->guest.row.definition, &written);
	for (uint32_t cursor = 0; vm_needs_next(&written, &cursor, &need);)
		local |= need.kind == NEED_HOST_DEVICE || need.kind == NEED_UNKNOWN ||
		         (vm_need_is_disk(&need) && !(need.flags & NEED_REMOVABLE) &&
		          !need_is_shared(view, &need));
	return local;
}

static bool can_serve(const struct revert *r, const struct engine_member *host)
{
	struct engine_member found;
	struct storage_row storage;
	struct step_why ignored;
	if (is_snapshot(&r->record) &&
	    !snapshot_is_on(r->context->view, &r->record, &r->state, host->id))
		return false;
	for (uint32_t i = 0; i < r->state.count; i++) {
		if (!storage_find(r->context->view, r->state.disks[i].end.storage, &storage,
		                  NULL) ||
		    !storage_on(&storage, host->id))
			return false;
	}
	return vm_host_named(r->context, host->name, &r->state.guest.row.uuid, &found, &ignored) ==
	       0;
}

static int choose_host(const struct revert *r, struct engine_member *out)
{
	const struct engine_view *view = r->context->view;
	const node_id preferred[] = {is_snapshot(&r->record) ? r->place.node.id : r->record.source,
	                             r->record.source, r->place.node.id};
	bool portable = r->whole && !state_needs_its_host(view, &r->record, &r->state);
	for (size_t i = 0; portable && i < sizeof preferred / sizeof preferred[0]; i++) {
		if (view_member_by_id(view, preferred[i], out) && can_serve(r, out))
			return 0;
	}
	for (uint32_t i = 0; portable && view->member(view->context, i, out); i++) {
		if (can_serve(r, out))
			return 0;
	}
	if (view_member_by_id(view, r->record.source, out))
		return 0;
	return REFUSE(-EINVAL,
	              "the node that has its old disks is no longer a member: essaim volume kept");
}

/* On another host, the same path or address is another folder or device. */
static void object_to_attachments(const struct revert *r)
{
	struct vm_need need;
	for (uint32_t cursor = 0; vm_needs_next(&r->present.needs, &cursor, &need);) {
		if (need.kind == NEED_HOST_DEVICE || (strcmp(need.label, FOLDER_LABEL) == 0 &&
		                                      !need_is_shared(r->context->view, &need)))
			vm_object_to_attached(&r->present, &need, r->why);
	}
}

static int place_present(struct revert *r)
{
	struct arguments by_name = {0};
	struct plan_context context = *r->context;
	struct engine_member host;
	arguments_add(&by_name, "name", guest.row.name);
	context.arguments = &by_name;
	int status = vm_place_kept(&context, &r->place, r->why);
	if (status == 0)
		status = choose_host(r, &host);
	if (status == 0)
		status = revert_place_at(&context, &host, &r->place, r->why);
	if (status == 0 && host.id != r->place.row->node &&
	    vm_name_free_on(&context, &host, r->place.row, r->why) != 0)
		return -EINVAL; /* released with the error code `failed` */
	if (status != 0)
		return status;
	vm_described_as_recorded(context.view, r->place.row, &r->present);
	r->why->text[0] = '\0';
	if (!r->whole && host.id != r->place.row->node)
		object_to_attachments(r);
	if (r->place.leaves == LEAVE_ASKED)
		vm_object_to_history(&r->present, r->why);
	return r->why->text[0] == '\0' ? 0 : -EINVAL;
}

static int place_deleted(struct revert *r)
{
	struct vm_row *row = &r->deleted;
	struct engine_member host;
	*row = r->state.guest.row;
	state_guest_name(r->context->view, &r->record, row->name);
	if (vm_find(r->context->view, row->name, &guest, NULL))
		return REFUSE(-EEXIST,
		              "another machine is called '%s' now: essaim vm rename %s NEW",
		              row->name, SHELL_WORD(row->name));
	int status = choose_host(r, &host);
	if (status == 0)
		status = vm_host_named(r->context, host.name, &row->uuid, &r->place.node, r->why);
	return status != 0 ? status : vm_name_free_on(r->context, &host, row, r->why);
}

static int choose_place(struct revert *r)
{
	struct vm_uuid uuid;
	bool exists = vm_uuid_parse(r->record.owner, &uuid) &&
	              vm_find_by_uuid(r->context->view, &uuid, &guest);
	if (!r->whole &&
	    (!exists || r->record.deleted[0] != '\0' || r->record.whole || r->record.remnant))
		return REFUSE(-EINVAL,
		              "only disks are left of the state %llu, so define the machine by "
		              "hand: essaim volume kept",
		              (unsigned long long)kept_operation(&r->record));
	return exists ? place_present(r) : place_deleted(r);
}

/* ---- the plan ---- */

struct vm_row *revert_rewrite(const struct engine_view *view, const struct vm_row *row,
                              const struct disk_list *returning, const char *memo)
{
	static char renamed[VM_DEFINITION_MAX], xml[VM_DEFINITION_MAX];
	static struct vm_row result;
	char labels[DISK_LABELS_SIZE], generation[VM_UUID_TEXT];
	struct disk_changes changes;
	result = *row;
	if (!memo_get(memo, "name", result.name, sizeof result.name) ||
	    !memo_get(memo, "labels", labels, sizeof labels) ||
	    !disk_labels_parse(labels, &changes))
		return NULL;
	for (uint32_t i = 0; i < changes.count && i < memo_get_hex(memo, "repointed"); i++) {
		const struct disk_end *end = &returning->disks[i].to;
		disk_change_to(view, &changes.list[i], end);
	}
	if (strcmp(result.name, row->name) != 0)
		result.definition = (struct bytes){
		    (const uint8_t *)renamed,
		    vm_definition_renamed(row->definition, result.name, renamed, sizeof renamed)};
	result.definition = (struct bytes){
	    (const uint8_t *)xml, disk_rewrite(result.definition, &changes, xml, sizeof xml)};
	if (memo_get(memo, "genid", generation, sizeof generation))
		xml_put_text(xml, &result.definition.size, sizeof xml, "domain/genid", generation);
	result.node = returning->target;
	return result.definition.size > 0 ? &result : NULL;
}

/* Without --to, the firmware's state goes back only with the host. */
static void begin_lists(struct revert *r)
{
	node_id host = r->place.node.id;
	r->leaving = (struct disk_list){.source = r->place.row != NULL ? r->place.row->node : host,
	                                .target = host,
	                                .move = r->place.leaves == LEAVE_ASKED,
	                                .reverts = true,
	                                .whole = r->whole,
	                                .keeps_volumes = r->whole || r->record.keeps_volumes};
	r->returning = (struct disk_list){.source = host, .target = host, .whole = r->whole};
	memcpy(r->leaving.owner, r->record.owner, sizeof r->leaving.owner);
	memcpy(r->returning.snapshot, r->record.snapshot, sizeof r->returning.snapshot);
	memcpy(r->returning.origin, r->record.tag, sizeof r->returning.origin);
	for (size_t i = 0; i < FIRMWARE_MAX; i++) {
		if (r->whole || (r->leaving.source != host &&
		                 !disk_is_shared(r->context->view, r->record.firmware[i])))
			memcpy(r->returning.firmware[i], r->record.firmware[i], DISK_PATH_SIZE);
	}
	if (is_snapshot(&r->record))
		revert_blank_firmware(r);
}

static bool store_list(const struct disk_list *list, struct operation_plan *out)
{
	size_t size = disk_list_encode(list, (char *)out->blob + out->blob_size,
	                               DISK_LIST_TEXT_MAX - DISK_LIST_GROWTH);
	out->blob_size += (uint32_t)size;
	out->blob[out->blob_size++] = '\0';
	return size > 0 && disks_lock_groups(list, false, &out->locks);
}

/* A new ID tells Windows that its disks went back. Only a snapshot returns more than once. */
static bool store_generation(const struct revert *r, struct operation_plan *out)
{
	char text[VM_UUID_TEXT];
	struct vm_uuid id;
	uint64_t salt = is_snapshot(&r->record) ? (uint64_t)r->context->now_wall : 0;
	for (size_t i = 0; i < sizeof id.bytes; i++)
		id.bytes[i] = (uint8_t)(text_hash(r->record.tag, salt + i) >> 32);
	vm_uuid_text(&id, text);
	return view_level(r->context->view) < HISTORY_LEVEL || memo_set(out->memo, "genid", text);
}

static bool store(struct revert *r, struct operation_plan *out)
{
	char labels[2 * DISK_LABELS_SIZE];
	say(labels, sizeof labels, "%s%s", r->labels, r->detached);
	for (const struct disk_copy *disk = r->returning.disks;
	     disk < r->returning.disks + r->returning.count; disk++) {
		if (!disk_lock(disk->to.path, disk->to.shared ? 0 : r->place.node.id, &out->locks))
			return false;
	}
	return store_list(&r->leaving, out) && store_list(&r->returning, out) &&
	       kept_lock(&r->record, &out->locks) &&
	       disks_lock(r->context->view, &r->present, r->leaving.source, &out->locks) &&
	       memo_set(out->memo, "labels", labels) && store_generation(r, out) &&
	       memo_set_hex(out->memo, "repointed", r->repointed) &&
	       (r->place.row == NULL ||
	        memo_set_hex(out->memo, "digest", vm_digest(r->place.row->definition)));
}

static bool was_kept_with_state(const struct revert *r, const struct drbd_row *resource)
{
	struct volume_row volume;
	bool kept = false;
	if (r->place.row != NULL ||
	    !volume_find(r->context->view, resource->storage, resource->volume, 0, &volume, NULL))
		return false;
	for (uint32_t i = 0; i < r->record.count; i++)
		kept |= strcmp(r->record.disks[i].from.tag, volume.tag) == 0;
	return kept;
}

/* Otherwise the next start or fail-over would load the newer state from that volume. */
static int plan_state_volume(const struct revert *r, const struct vm_row *reverted,
                             struct operation_plan *out)
{
	const struct engine_view *view = r->context->view;
	const struct vm_replicas *replicas = vm_replicas_of(view, reverted);
	const struct drbd_use use = {DRBD_TO_WRITE, .node = r->place.node.id};
	if (!disk_list_has_firmware(&r->returning) || !replicas->has_state ||
	    drbd_side_of(view, &replicas->state, r->place.node.id) < 0 ||
	    was_kept_with_state(r, &replicas->state))
		return 0;
	if (!memo_set(out->memo, "state_volume", replicas->state.name) ||
	    !drbd_lock(out, replicas->state.name))
		return REFUSE(-EINVAL, "the combined names of its disks are too long");
	struct drbd_access access = drbd_access_of(view, &replicas->state, &use);
	return drbd_require_access(&access, r->why);
}

/* A kept disk is no volume, so its storage may have been changed or removed. */
static int check_storages(const struct revert *r)
{
	char path[DISK_PATH_SIZE];
	struct storage_row storage;
	for (uint32_t i = 0; i < r->returning.count; i++) {
		const struct disk_end *end = &r->returning.disks[i].to;
		if (end->volume[0] == '\0' ||
		    strcmp(r->returning.disks[i].from.path, end->path) == 0 ||
		    (storage_find(r->context->view, end->storage, &storage, NULL) &&
		     storage_on(&storage, r->place.node.id) && storage.shared == end->shared &&
		     storage_volume_path(&storage, end->volume, path, sizeof path) &&
		     disk_hash(path, 0) == disk_hash(end->path, 0)))
			continue;
		return REFUSE(
		    -EINVAL,
		    "%s belongs to the %s storage '%s' on %s, which was changed or removed; "
		    "declare it again: essaim help storage",
		    end->path, end->shared ? "shared" : "local", end->storage, r->place.node.name);
	}
	return 0;
}

/* libvirt makes these at the first start, and they are lost with their host. */
static bool lacks_firmware(const struct revert *r)
{
	struct vm_needs needs;
	vm_needs_written(r->state.guest.row.definition, &needs);
	return (r->returning.firmware[0][0] == '\0' && vm_needs_find(&needs, NEED_NVRAM, NULL)) ||
	       (r->returning.firmware[1][0] == '\0' && vm_needs_find(&needs, NEED_TPM, NULL));
}

static void describe_plan(const struct revert *r, const char *name, struct operation_plan *out)
{
	const char *age = revert_age(r->context, &r->record), *host = r->place.node.name;
	unsigned long long id = kept_operation(&r->record);
	char title[SNAPSHOT_NAME_SIZE + 16];
	say(title, sizeof title, "state %llu", id);
	if (is_snapshot(&r->record))
		say(title, sizeof title, "snapshot '%s'", r->record.snapshot);
	if (r->place.row == NULL)
		say(out->told, sizeof out->told,
		    "bring back '%s' on %s in the %s, which is %s old, with the settings of that "
		    "time",
		    name, host, title, age);
	else if (r->whole)
		say(out->told, sizeof out->told,
		    "return '%s' to the %s on %s, which is %s old and lacks everything "
		    "that was "
		    "written since; keep the present state",
		    name, title, host, age);
	else
		say(out->told, sizeof out->told,
		    "return '%s' to its disks on %s, which are %s old and lack everything that was "
		    "written since; the present disks are not deleted",
		    name, host, age);
	if (r->has_state && !r->whole)
		say(out->told + strlen(out->told), sizeof out->told - strlen(out->told),
		    "; drop the old definition, which --to %llu would bring back too", id);
	say_more(out->told, sizeof out->told, r->remarks.text);
	if (r->returning.blank_firmware != 0)
		say_more(out->told, sizeof out->told,
		         "give it new UEFI variables or TPM state, because it had none yet");
	if (!is_snapshot(&r->record) || !lacks_firmware(r))
		return;
	say_more(out->told, sizeof out->told, REVERT_LEAVES_FIRMWARE);
	memo_set(out->memo, "leaves_firmware", "yes");
}

int revert_plan(const struct plan_context *context, struct operation_plan *out,
                struct step_why *why)
{
	struct revert *r = &revert;
	int status = choose_state(context, why);
	if (status == 0)
		status = revert_refuse_owner(context->view, r->record.owner, why);
	if (status == 0)
		status = choose_place(r);
	if (status != 0)
		return status;
	const struct vm_row *row = r->place.row != NULL ? r->place.row : &r->deleted;
	r->locks = &out->locks;
	r->firmware_lost |= snapshot_drop_missing_firmware(context, r->place.node.id, &r->record);
	begin_lists(r);
	status = vm_plan(&r->place, row->name, &row->uuid, out, why);
	if (status == 0)
		status = revert_choose_disks(r);
	if (status == 0)
		status = sources_require_own_in_dry_run(context, &r->leaving, why);
	if (status == 0)
		status = check_storages(r);
	if (status == 0)
		status = revert_check_guest(context, row, why);
	if (status != 0)
		return status;
	describe_plan(r, row->name, out);
	const struct vm_row *reverted =
	    store(r, out) ? revert_rewrite(r->context->view, r->whole ? &r->state.guest.row : row,
	                                   &r->returning, out->memo)
			  : NULL;
	if (reverted == NULL || (r->place.row != NULL && !state_plan(context, row, out)))
		return REFUSE(-EFBIG, "its definition and the names of its disks exceed the limit "
		                      "of 56 KiB: essaim help vm detach");
	why->text[0] = '\0';
	while (out->target_count < FINISHER) /* FINISHER then means the last target. */
		out->targets[out->target_count++] = r->place.node.id;
	if (!is_snapshot(&r->record))
		return plan_state_volume(r, reverted, out);
	status = plan_state_volume(r, row, out); /* The new DRBD volumes do not exist yet. */
	return status != 0 ? status : revert_plan_copies(r, out);
}

struct revert *revert_planned(void)
{
	return &revert;
}
