#include "actions/vm/attachments/attachment_plan.h"

#include <errno.h>
#include <string.h>

#include "actions/engine/preflight.h"
#include "actions/storage/disk_kept.h"
#include "actions/storage/open_backups.h"
#include "actions/storage/volume_disks.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/vm_rows.h"
#include "proto/text/shell.h"

#define REFUSE(code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))
#define REMARKS_ROOM 700 /* of an outcome's OPERATION_TEXT_MAX */

/* ---- what lies at a path ---- */

struct exposure {
	const struct plan_context *context;
	node_id node;
	const char *path;
	int status; /* of the last question that has failed */
	struct step_why found;
};

#define FOUND(e, ...) (verdict_why(&(e)->found, STEP_FAILED, __VA_ARGS__), true)

/* A declared folder may be a link. */
static const char *resolved(struct exposure *e, const char *folder)
{
	const char *const words[] = {"resolve", folder};
	struct bytes answer;
	if (e->context->preflight == NULL || disk_path_is_device(e->path))
		return folder;
	int status = preflight_ask(e->context, (struct host_question){e->node, words, 2}, &answer,
	                           &e->found);
	e->status = status == -EIO ? status : e->status;
	return status == 0 ? (const char *)answer.data : folder;
}

static bool exposes_storage(struct exposure *e)
{
	char group[VM_PATH_MAX + 1];
	struct storage_row storage;
	for (uint32_t cursor = 0; storage_next(e->context->view, &cursor, &storage);) {
		say(group, sizeof group, "/dev/%s", storage.group);
		if ((storage.shared || storage_on(&storage, e->node)) &&
		    (storage_has(&storage, CAPABILITY_FILES)
		         ? path_is_within(storage.path, e->path) ||
		               path_is_within(resolved(e, storage.path), e->path)
		         : strcmp(group, e->path) == 0))
			return FOUND(e, "the storage '%s'", storage.name);
	}
	return false;
}

static bool exposes_repository(struct exposure *e)
{
	const char *folder, *name;
	for (uint32_t cursor = 0;
	     (folder = repository_next_folder(e->context->view, &cursor, &name)) != NULL;) {
		folder = resolved(e, folder);
		if (path_is_within(folder, e->path) || path_is_within(e->path, folder))
			return FOUND(e, "the backup repository '%s'", name);
	}
	return false;
}

static bool exposes_disk(const struct exposure *e, node_id node, const char *disk)
{
	return path_is_within(disk, e->path) && (view_known_as(e->context->view, node) == e->node ||
	                                         disk_is_shared(e->context->view, disk));
}

static bool exposes_needs(struct exposure *e, node_id node, const char *guest,
                          const struct vm_needs *needs)
{
	struct vm_need need;
	for (uint32_t cursor = 0; vm_needs_next(needs, &cursor, &need);) {
		if ((need.kind == NEED_DISK || vm_need_is_state(&need)) &&
		    !(need.flags & NEED_REMOVABLE) && strcmp(need.label, FOLDER_LABEL) != 0 &&
		    exposes_disk(e, node, need.source))
			return FOUND(e, "%s of '%s'", need.source, guest);
	}
	return false;
}

static bool exposes_reported(void *context, const struct engine_member *node,
                             const struct vm_seen *vm)
{
	return exposes_needs(context, node->id, vm->name, &vm->needs);
}

static bool exposes_recorded(struct exposure *e)
{
	static struct vm_kept guest; /* Both are too large for the stack. */
	static struct disk_list kept;
	struct vm_needs needs;
	for (uint32_t cursor = 0; vm_next(e->context->view, &cursor, &guest);) {
		vm_needs_written(guest.row.definition, &needs);
		if (exposes_needs(e, guest.row.node, guest.row.name, &needs))
			return true;
	}
	for (uint32_t cursor = 0; kept_next(e->context->view, &cursor, &kept);) {
		for (uint32_t i = 0; i < kept.count; i++) {
			const struct disk_end *disk = &kept.disks[i].from;
			if (disk->kind != DISK_DEVICE && exposes_disk(e, kept.source, disk->path))
				return FOUND(e, "a disk of the kept state %llu",
				             (unsigned long long)kept_operation(&kept));
		}
	}
	return false;
}

static bool exposes_data(struct exposure *e)
{
	return exposes_storage(e) || exposes_repository(e) ||
	       vm_walk(e->context->view, exposes_reported, e) || exposes_recorded(e);
}

void attachments_object(const struct engine_view *view, const struct vm_row *row, node_id node,
                        struct step_why *why)
{
	char command[2 * SHELL_WORD_SIZE + 32];
	const struct plan_context context = {.view = view};
	struct attachments all;
	attachments_read(row->definition, &all);
	for (const struct attachment *a = all.list; a < all.list + all.count; a++) {
		struct exposure e = {.context = &context, .node = node, .path = a->source};
		if (!attachment_is_for_container(a) || !exposes_data(&e))
			continue;
		say(command, sizeof command, "essaim vm detach %s %s", SHELL_WORD(row->name),
		    SHELL_WORD(attachment_id(a)));
		step_why_more(why, command, "%s would give it access to %s", a->source,
		              e.found.text);
	}
}

/* ---- a new storage or repository ---- */

struct new_folder {
	const struct engine_view *view;
	const char *path;
	const struct storage_row *storage; /* NULL: it is a repository */
	struct step_why *why;
};

static bool is_reached(const struct new_folder *f, node_id node, const char *guest,
                       const char *source)
{
	bool reached =
	    f->storage == NULL
		? path_is_within(f->path, source) || path_is_within(source, f->path)
		: path_is_within(f->path, source) &&
		      (f->storage->shared || storage_on(f->storage, view_known_as(f->view, node)));
	if (reached)
		verdict_why(f->why, STEP_FAILED,
		            "the container '%s' has %s, and would reach the %s. Detach that "
		            "folder, and shut the container down: essaim vm show %s",
		            guest, source, f->storage != NULL ? "storage's volumes" : "backups",
		            SHELL_WORD(guest));
	return reached;
}

/* A running container keeps a folder that was detached. */
static bool is_reached_while_running(void *context, const struct engine_member *node,
                                     const struct vm_seen *vm)
{
	struct vm_need need;
	for (uint32_t cursor = 0; vm_is_container(&vm->uuid) && vm_state_alive(vm->state) &&
	                          vm_needs_next(&vm->needs, &cursor, &need);) {
		if (need.kind == NEED_DISK && strcmp(need.label, FOLDER_LABEL) == 0 &&
		    is_reached(context, node->id, vm->name, need.source))
			return true;
	}
	return false;
}

static int refuse_folder(struct new_folder f)
{
	static struct vm_kept guest; /* too large for the stack */
	struct attachments all;
	for (uint32_t cursor = 0; vm_next(f.view, &cursor, &guest);) {
		attachments_read(guest.row.definition, &all);
		for (const struct attachment *a = all.list; a < all.list + all.count; a++) {
			if (is_reached(&f, guest.row.node, guest.row.name, a->source))
				return -EBUSY;
		}
	}
	return vm_walk(f.view, is_reached_while_running, &f) ? -EBUSY : 0;
}

int attachments_refuse_storage(const struct engine_view *view, const struct storage_row *storage,
                               struct step_why *why)
{
	return refuse_folder((struct new_folder){view, storage->path, storage, why});
}

int attachments_refuse_repository(const struct engine_view *view, const char *folder,
                                  struct step_why *why)
{
	return refuse_folder((struct new_folder){view, folder, NULL, why});
}

/* ---- a new attachment ---- */

static bool is_portable(const struct engine_view *view, const struct attachment *a)
{
	return a->kind == ATTACH_MOUNT && disk_is_shared(view, a->source);
}

static void remark(struct attachment_taker *taker, const char *text)
{
	char *all = taker->remarks.text;
	if (taker->remarks_are_cut)
		return;
	taker->remarks_are_cut = strlen(all) + strlen(text) > REMARKS_ROOM;
	say_more(all, sizeof taker->remarks.text,
	         taker->remarks_are_cut ? "further folders or devices are not named here" : text);
}

static int judge_answer(const struct plan_context *context, struct attachment_taker *taker,
                        const json_t *answer, struct attachment *a, struct step_why *why)
{
	const json_t *paths = json_object_get(answer, "exposes");
	const char *refusal = json_string_value(json_object_get(answer, "refused"));
	const char *note = json_string_value(json_object_get(answer, "remark"));
	if (refusal != NULL)
		return REFUSE(-EIO, "\n%s", refusal);
	if (!attachment_from_json(answer, a) || !json_is_array(paths))
		return REFUSE(-EIO,
		              "its host cannot describe that folder or device: essaim doctor");
	for (size_t i = 0; i < json_array_size(paths); i++) {
		struct exposure e = {.context = context,
		                     .node = taker->node,
		                     .path = json_string_value(json_array_get(paths, i))};
		if (e.path != NULL && exposes_data(&e))
			return REFUSE(-EBUSY, "%s would give the guest access to %s%s", a->source,
			              e.found.text,
			              a->kind == ATTACH_MOUNT
			                  ? ": choose a folder that holds only the guest's files"
			                  : "");
		if (e.status != 0)
			return REFUSE(e.status, "%s", e.found.text);
	}
	const char *mount_point = json_string_value(json_object_get(answer, "mount_point"));
	if (mount_point != NULL && disk_is_shared(context->view, mount_point))
		return REFUSE(-EINVAL,
		              "%s is a separate file system inside a shared storage, so other "
		              "hosts may see other files there: mount it outside the storage",
		              mount_point);
	/* Hosts mount a shared storage differently, and its marker identifies it. */
	if (is_portable(context->view, a))
		a->identity = 0;
	else if (taker->fails_over)
		return REFUSE(-EINVAL,
		              "with %s it could not fail over; only a folder on a shared storage "
		              "allows that: essaim vm set %s --ha no",
		              a->source, SHELL_WORD(taker->name));
	remark(taker, note != NULL ? note : "");
	return 0;
}

int attachment_admit(const struct plan_context *context, struct attachment_taker *taker,
                     struct attachment *a, struct step_why *why)
{
	const char *const words[] = {"attachment", attachment_kind_name(a->kind),
	                             ATTACHMENT_VALUE(a)};
	struct bytes said;
	if (view_level(context->view) < ATTACHMENTS_LEVEL || context->preflight == NULL) {
		verdict_cause(why, STEP_FAILED, CAUSE_OLD_MEMBERS,
		              "folders and devices of the host need every member to run this "
		              "version of essaim: essaim node list");
		return -EPROTO;
	}
	if (attachment_is_for_container(a) != taker->container)
		return REFUSE(-EINVAL, "a %s takes %s, and not --%s",
		              taker->container ? "container" : "virtual machine",
		              taker->container ? "--mount and --device" : "--pci and --usb",
		              words[1]);
	int status =
	    preflight_ask(context, (struct host_question){taker->node, words, 3}, &said, why);
	if (status != 0)
		return status == -EINPROGRESS ? 0 : status;
	json_t *answer = json_loadb((const char *)said.data, said.size, 0, NULL);
	status = judge_answer(context, taker, answer, a, why);
	json_decref(answer);
	context->preflight->refused |= status != 0;
	return status;
}

int attachments_carry(const struct plan_context *context, struct attachment_taker *taker,
                      struct bytes *xml, struct step_why *why)
{
	static char result[VM_DEFINITION_MAX];
	char text[2 * SHELL_WORD_SIZE + 64];
	struct attachments all, kept = {0};
	if (!attachments_read(*xml, &all))
		return REFUSE(-EINVAL,
		              "its folders and devices of the host are malformed, or more than %d",
		              ATTACHMENTS_MAX);
	if (all.count == 0)
		return 0;
	for (struct attachment *a = all.list; a < all.list + all.count; a++) {
		/* Admitting it anew would accept the empty mount point of a missing disk. */
		if (taker->granted != NULL && attachments_have(taker->granted, a) &&
		    (!taker->fails_over || is_portable(context->view, a))) {
			kept.list[kept.count++] =
			    *attachments_find(taker->granted, attachment_id(a));
		} else if (arguments_get(context->arguments, HOST_DEVICES_KEY) != NULL) {
			int status = attachment_admit(context, taker, a, why);
			if (status != 0)
				return status;
			kept.list[kept.count++] = *a;
		} else {
			say(text, sizeof text, "%sessaim vm attach %s --%s %s",
			    taker->remarks.text[0] == '\0'
			        ? "it gets folders and devices of the host only with "
			          "--host-devices, or afterwards: "
			        : "",
			    SHELL_WORD(taker->name), attachment_kind_name(a->kind),
			    SHELL_WORD(ATTACHMENT_VALUE(a)));
			remark(taker, text);
		}
	}
	*xml = (struct bytes){(const uint8_t *)result,
	                      attachments_replace(*xml, &kept, result, sizeof result)};
	return xml->size > 0
	           ? 0
	           : REFUSE(-EFBIG, "its definition is longer than %d bytes", VM_DEFINITION_MAX);
}

/* A command that is cut off could name another folder, or lose its ":ro". */
static void append_whole(char *text, size_t size, const char *remarks)
{
	bool fits = remarks[0] == '\0' || strlen(text) + strlen("; ") + strlen(remarks) < size;
	say_more(text, size, fits ? remarks : "check its folders and devices of the host");
}

void attachments_note(const struct attachment_taker *taker, struct operation_plan *plan)
{
	append_whole(plan->told, sizeof plan->told, taker->remarks.text);
	if (taker->remarks.text[0] != '\0')
		memo_set(plan->memo, HOST_DEVICES_KEY, taker->remarks.text);
}

void attachments_report(const char *memo, struct step_why *outcome)
{
	struct step_why remarks;
	if (memo_get(memo, HOST_DEVICES_KEY, remarks.text, sizeof remarks.text))
		append_whole(outcome->text, sizeof outcome->text, remarks.text);
}
