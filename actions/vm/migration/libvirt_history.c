/*
 * libvirt_history.c: the snapshots, checkpoints and saved memory that libvirt has of a machine.
 */
#include "actions/vm/migration/vm_portable.h"
#include "proto/text/shell.h"

#define COMMAND_SIZE 512

void vm_object_to_history(const struct vm_seen *vm, struct step_why *why)
{
	char command[COMMAND_SIZE];
	struct vm_need need;
	for (uint32_t cursor = 0; vm_needs_next(&vm->needs, &cursor, &need);) {
		const char *kind = vm_need_kind_name(need.kind);
		if (need.kind == NEED_SNAPSHOT || need.kind == NEED_CHECKPOINT) {
			say(command, sizeof command,
			    "on that host: virsh %s-delete %s %s --metadata", kind,
			    SHELL_WORD(vm->name), SHELL_WORD(need.source));
			step_why_more(why, command, "libvirt's record of its %s '%s' would be lost",
			              kind, need.source);
		} else if (need.kind == NEED_SAVED_MEMORY) {
			say(command, sizeof command, "on that host: virsh managedsave-remove %s",
			    SHELL_WORD(vm->name));
			step_why_more(why, command,
			              "its saved memory would be lost: start it and shut it down, "
			              "or discard the memory");
		}
	}
}
