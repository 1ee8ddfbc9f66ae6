#include "actions/vm/migration/migration.h"

#include <stdio.h>
#include <string.h>

#include "proto/text/text.h"

/*
 * libvirt gives this folder to QEMU's user, and the AppArmor profile that it generates for a guest
 * allows names of this form anywhere below /run/libvirt.
 */
#define SOCKET_PREFIX "/run/libvirt/qemu/dbus/%c.tunnelmigrate.dest."

uint64_t migration_memory(const struct vm_definition *definition)
{
	if (definition->huge_pages)
		return 0;
	return definition->current_memory != 0 ? definition->current_memory : definition->vm.memory;
}

bool migration_has(const char *memo, const char *flag)
{
	char value[4];
	return memo_get(memo, flag, value, sizeof value) && strcmp(value, "no") != 0;
}

void migration_note(const struct step_context *context, const char *flag)
{
	memo_set(context->memo, flag, "yes");
}

const struct operation_row *migration_find(const struct engine_view *view,
                                           const struct vm_uuid *uuid, node_id node)
{
	char wanted[VM_UUID_TEXT], found[VM_UUID_TEXT];
	struct registry_row row;
	vm_uuid_text(uuid, wanted);
	for (uint32_t cursor = 0;
	     view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);) {
		const struct operation_row *open = row.operation;
		if (strcmp(open->noun, "vm") == 0 && strcmp(open->verb, "migrate") == 0 &&
		    !migration_has(open->memo, MIGRATION_LOCAL) &&
		    (open->targets[MIGRATION_SOURCE] == node ||
		     open->targets[MIGRATION_TARGET] == node) &&
		    memo_get(open->memo, "uuid", found, sizeof found) && strcmp(found, wanted) == 0)
			return open;
	}
	return NULL;
}

bool migration_is_expected(const struct engine_view *view, const struct vm_uuid *uuid, node_id node)
{
	const struct operation_row *open = migration_find(view, uuid, node);
	return open != NULL && open->targets[MIGRATION_TARGET] == node && !open->undoing &&
	       migration_has(open->memo, MIGRATION_LIVE);
}

bool migration_socket(const char *channel, const char *name, char out[MIGRATION_SOCKET_SIZE])
{
	if (snprintf(out, MIGRATION_SOCKET_SIZE, SOCKET_PREFIX "%s", channel[0], name) <
	    MIGRATION_SOCKET_SIZE)
		return true;
	say(out, MIGRATION_SOCKET_SIZE, SOCKET_PREFIX "%016llx", channel[0],
	    (unsigned long long)text_hash(name, 0));
	return false;
}
