#include "actions/vm/migration/vm_portable.h"

#include <string.h>

#include "actions/storage/disk_kept.h"
#include "actions/storage/disk_plan.h"
#include "actions/vm/attachments/attachment_plan.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/history/interruption.h"
#include "actions/vm/migration/vm_leave.h"
#include "actions/vm/replicas/fast_failover.h"
#include "actions/vm/replicas/vm_replicas.h"
#include "actions/vm/vm_rows.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

#define COMMAND_SIZE 512

static void add_written(void *context, const struct written_need *written)
{
	vm_needs_add(context, &written->need);
}

void vm_described(const struct engine_view *view, const struct vm_row *row, struct vm_seen *out)
{
	if (!vm_seen_at_home(view, row, out)) {
		*out = (struct vm_seen){.uuid = row->uuid};
		memcpy(out->name, row->name, sizeof out->name);
	}
	if (out->needs.state == NEEDS_ABSENT || (out->digest != vm_digest(row->definition) &&
	                                         revert_interrupted_on_host(view, row) != 0))
		vm_needs_written(row->definition, &out->needs);
	else if (out->needs.state == NEEDS_PARTIAL)
		vm_needs_walk(row->definition, add_written, &out->needs);
}

void vm_described_as_recorded(const struct engine_view *view, const struct vm_row *row,
                              struct vm_seen *out)
{
	vm_described(view, row, out);
	if (out->digest != vm_digest(row->definition))
		vm_needs_written(row->definition, &out->needs);
}

static uint64_t drive_id(const struct engine_view *view, node_id node, const struct vm_needs *needs,
                         const char *label)
{
	struct vm_need need;
	struct disk_copy disk = {0};
	for (uint32_t cursor = 0; vm_needs_next(needs, &cursor, &need);) {
		if (need.kind == NEED_DISK && !(need.flags & NEED_BACKING) &&
		    vm_need_at_next_start(&need) && strcmp(need.label, label) == 0)
			disks_describe_source(view, node, need.source, &disk);
	}
	return disk.id;
}

uint64_t vm_drive_id(const struct engine_view *view, const struct vm_row *row, const char *label)
{
	struct vm_seen vm;
	vm_described_as_recorded(view, row, &vm);
	return drive_id(view, row->node, &vm.needs, label);
}

bool vm_drive_has(const struct engine_view *view, const struct vm_row *row, const char *label,
                  uint64_t id)
{
	struct vm_needs written;
	vm_needs_written(row->definition, &written);
	return id == drive_id(view, row->node, &written, label) ||
	       id == vm_drive_id(view, row, label);
}

static bool holds_guest_data(const struct vm_need *need)
{
	return vm_need_is_disk(need) && !(need->flags & NEED_REMOVABLE);
}

static void object_to_state(const struct vm_need *need, struct step_why *why)
{
	char folder[VM_NEED_TEXT_MAX + 1], command[COMMAND_SIZE];
	const char *slash = strrchr(need->source, '/');
	say(folder, sizeof folder, "%.*s", slash == NULL ? 0 : (int)(slash - need->source),
	    need->source);
	say(command, sizeof command, "essaim storage add %s --type dir --path %s --shared",
	    need->kind == NEED_TPM ? "tpm" : "nvram", SHELL_WORD(folder));
	step_why_more(why, command,
	              "only its host has its %s: move the contents of %s to a file system that all "
	              "hosts mount there, and declare it",
	              vm_need_kind_name(need->kind), folder);
}

static void object_to_local_disk(const struct engine_view *view, const struct vm_seen *vm,
                                 const struct vm_need *need, struct step_why *why)
{
	static struct disk_list kept; /* too large for the stack */
	char uuid[VM_UUID_TEXT], command[COMMAND_SIZE] = "essaim storage list";
	if (strcmp(need->label, FOLDER_LABEL) == 0) {
		vm_object_to_attached(vm, need, why);
		return;
	}
	vm_uuid_text(&vm->uuid, uuid);
	bool may_revert = kept_latest(view, uuid, &kept) && leave_surely_off(view, kept.target);
	if (may_revert)
		say(command, sizeof command, "essaim vm revert %s", SHELL_WORD(vm->name));
	step_why_more(why, command, "its %s %s is not on a storage that is declared as shared%s",
	              need->flags & NEED_BACKING ? "backing file" : "disk", need->source,
	              may_revert ? ", but its last migration has kept an older copy" : "");
}

void vm_object_to_attached(const struct vm_seen *vm, const struct vm_need *need,
                           struct step_why *why)
{
	char command[COMMAND_SIZE];
	bool folder = need->kind == NEED_DISK, container = vm_is_container(&vm->uuid);
	if (container && folder)
		say(command, sizeof command, "essaim vm detach %s %s", SHELL_WORD(vm->name),
		    SHELL_WORD(need->source));
	else if (container || strcmp(need->source, "pci") == 0 || strcmp(need->source, "usb") == 0)
		say(command, sizeof command, "essaim vm show %s", SHELL_WORD(vm->name));
	else
		say(command, sizeof command, "on its host: virsh edit %s", SHELL_WORD(vm->name));
	if (folder)
		step_why_more(why, command,
		              "%s is attached from its host and cannot be copied: move it to a "
		              "shared storage, or detach it",
		              need->source);
	else
		step_why_more(why, command,
		              "a %s%sdevice of its host is passed through to it: detach it first",
		              container ? "" : need->source, container ? "" : " ");
}

void vm_object_to_local(const struct engine_view *view, const struct vm_seen *vm, unsigned checks,
                        struct step_why *why)
{
	char edit[COMMAND_SIZE];
	struct vm_need need;
	say(edit, sizeof edit, "on its host: virsh edit %s", SHELL_WORD(vm->name));
	if ((checks & PORTABLE_UNDERSTOOD) && vm->needs.state == NEEDS_PARTIAL)
		step_why_more(why, "", "its dependencies are not fully known: " VM_PARTIAL_REASON);
	for (uint32_t cursor = 0; vm_needs_next(&vm->needs, &cursor, &need);) {
		if (!vm_need_at_next_start(&need) || (need.flags & NEED_REMOVABLE))
			continue;
		if ((checks & PORTABLE_DISKS) && holds_guest_data(&need) &&
		    !need_is_shared(view, &need))
			object_to_local_disk(view, vm, &need, why);
		else if ((checks & PORTABLE_DISKS) && need.kind == NEED_HOST_DEVICE)
			vm_object_to_attached(vm, &need, why);
		else if ((checks & PORTABLE_STATE) && vm_need_is_state(&need) &&
		         !need_is_shared(view, &need) && !vm_state_is_replicated(view, vm))
			object_to_state(&need, why);
		else if ((checks & PORTABLE_UNDERSTOOD) && need.kind == NEED_UNKNOWN)
			step_why_more(why, edit, "its dependencies are not fully known: %s",
			              need.source);
		else if ((checks & PORTABLE_UNDERSTOOD) && need.kind == NEED_POOL_VOLUME &&
		         vm->needs.state == NEEDS_WRITTEN)
			step_why_more(why, "essaim vm list",
			              "its host has not reported where the pool volume %s is",
			              need.source);
	}
}

/* Backing files are left out: a host cannot read the header of an inactive logical volume. */
uint64_t vm_fingerprint(const struct vm_seen *vm, bool with_state)
{
	uint64_t sum = 0;
	struct vm_need need;
	for (uint32_t cursor = 0; vm_needs_next(&vm->needs, &cursor, &need);) {
		if (vm_need_at_next_start(&need) && !(need.flags & NEED_BACKING) &&
		    (holds_guest_data(&need) || (with_state && vm_need_is_state(&need))))
			sum += disk_hash(need.source, text_hash(need.label, 0));
	}
	return sum | 1;
}

static void object_to_new_name(const struct vm_row *row, const struct vm_seen *vm,
                               struct step_why *why)
{
	char command[COMMAND_SIZE];
	if (strcmp(row->name, vm->name) == 0)
		return;
	say(command, sizeof command, "essaim vm adopt %s", SHELL_WORD(vm->name));
	step_why_more(why, command, "it was renamed to '%s' in libvirt", vm->name);
}

bool vm_can_leave(const struct engine_view *view, const struct vm_row *row,
                  const struct vm_seen *vm, struct step_why *why)
{
	why->text[0] = '\0';
	object_to_new_name(row, vm, why);
	vm_object_to_local(view, vm, PORTABLE_DISKS | PORTABLE_UNDERSTOOD, why);
	vm_object_to_history(vm, why);
	return why->text[0] == '\0';
}

bool vm_can_arrive(const struct engine_view *view, const struct vm_seen *vm, uint64_t fingerprint,
                   unsigned checks, struct step_why *why)
{
	why->text[0] = '\0';
	if (vm->needs.state != NEEDS_RESOLVED)
		step_why_more(why, "",
		              "the new host cannot determine its dependencies: " VM_PARTIAL_REASON);
	else if (fingerprint != 0 && fingerprint != vm_fingerprint(vm, checks & PORTABLE_STATE))
		step_why_more(why, "",
		              "on the new host its definition resolves to different files: compare "
		              "the links and pools of both hosts");
	vm_object_to_local(view, vm, PORTABLE_DISKS | checks, why);
	return why->text[0] == '\0';
}

bool vm_can_fail_over(const struct engine_view *view, const struct vm_row *row,
                      struct step_why *why)
{
	struct vm_seen vm;
	why->text[0] = '\0';
	vm_described(view, row, &vm);
	/* A host whose storage hangs or whose daemon restarts must not lose its protection. */
	if (vm_fails_over(row) && vm.needs.state != NEEDS_RESOLVED)
		return true;
	vm_object_to_local(view, &vm, PORTABLE_DISKS | PORTABLE_STATE | PORTABLE_UNDERSTOOD, why);
	attachments_object(view, row, row->node, why);
	vm_object_to_restart(view, row, vm_state_alive(vm.state), why);
	if (row->fast && why->text[0] == '\0')
		fast_object(view, row, why);
	return why->text[0] == '\0';
}

bool vm_is_recorded(const struct vm_row *row, uint64_t digest, struct step_why *why)
{
	why->text[0] = '\0';
	if (digest == vm_digest(row->definition))
		return true;
	verdict_why(why, STEP_FAILED,
	            "its definition was changed in libvirt, and the cluster has not recorded that: "
	            "essaim vm adopt %s",
	            SHELL_WORD(row->name));
	return false;
}
