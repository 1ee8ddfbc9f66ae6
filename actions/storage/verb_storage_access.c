/*
 * verb_storage_access.c: the step of `storage add` and `storage set` in which a host tries the key
 * of a storage on the network. The key is the operation's blob, so no listing shows it.
 */
#include <errno.h>
#include <string.h>

#include "actions/storage/storage_rows.h"
#include "actions/storage/volume_steps.h"
#include "proto/records/vm.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

#define VERIFY_TIMEOUT (100 * SECOND)

int storage_take_access(const struct arguments *arguments, struct bytes key,
                        struct storage_row *row, struct step_why *why)
{
	if (storage_driver(row)->change_access != NULL)
		return storage_driver(row)->change_access(arguments, key, row, why);
	if (key.size == 0 && arguments_get(arguments, "monitors") == NULL)
		return 0;
	verdict_why(why, STEP_FAILED, "a storage of type '%s' takes neither --monitors nor a key",
	            storage_type_name(row->type));
	return -EINVAL;
}

/* A definition has the source of a container, and that of a machine without its prefix. */
static bool may_name_volume(struct bytes definition, const struct storage_row *row)
{
	char texts[3][DISK_PATH_SIZE];
	storage_place(row, texts[0]);
	say(texts[1], sizeof texts[1], "name='%s/", row->pool);
	say(texts[2], sizeof texts[2], "name=\"%s/", row->pool);
	say(texts[0] + strlen(texts[0]), sizeof texts[0] - strlen(texts[0]), "/");
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		for (size_t at = 0, size = strlen(texts[i]); at + size <= definition.size; at++) {
			if (memcmp(definition.data + at, texts[i], size) == 0)
				return true;
		}
	}
	return false;
}

int storage_check_clients(const struct engine_view *view, const struct storage_row *row,
                          struct step_why *why)
{
	static alignas(16) uint8_t memory[VM_ROW_ARENA]; /* Both are too large for the stack. */
	static struct vm_row guest;
	struct engine_member host;
	struct registry_row stored;
	for (uint32_t cursor = 0;
	     storage_has(row, CAPABILITY_NETWORK) &&
	     view->next_row(view->context, REGISTRY_MACHINE, &cursor, &stored);) {
		struct arena arena = {memory, sizeof memory, 0};
		if (!vm_row_decode(stored.bytes, &arena, &guest) ||
		    !may_name_volume(guest.definition, row))
			continue;
		node_id node = view_known_as(view, guest.node);
		if (storage_on(row, node) || !view_member_by_id(view, node, &host))
			continue;
		verdict_why(why, STEP_FAILED,
		            "'%s' uses it on '%s', which would lose its key: essaim vm migrate %s",
		            guest.name, host.name, SHELL_WORD(guest.name));
		return -EBUSY;
	}
	return 0;
}

int storage_plan_access(const struct plan_context *context, const struct storage_row *row,
                        struct operation_plan *out, struct step_why *why)
{
	if (storage_driver(row)->verify_access == NULL ||
	    (context->blob.size == 0 && arguments_get(context->arguments, "monitors") == NULL))
		return 0;
	out->targets[0] = storage_marker_node(context->view, row, context->from);
	if (out->targets[0] != 0 && plan_revised(context, out) &&
	    memo_set(out->memo, "has_key", context->blob.size > 0 ? "yes" : "no"))
		return 0;
	verdict_why(why, STEP_FAILED,
	            "no host of '%s' is reachable, so its key cannot be checked: essaim node list",
	            row->name);
	return -EHOSTUNREACH;
}

/* The next read of the ledger would invalidate the blob. */
struct bytes storage_given_key(CONTEXT)
{
	static uint8_t key[CEPH_KEY_MAX + 1];
	uint8_t name[OPERATION_NAME_SIZE];
	struct registry_row blob;
	operation_name(&context->operation->id, name);
	if (!context->view->row(context->view->context, REGISTRY_BLOB,
	                        (struct bytes){name, sizeof name}, &blob) ||
	    blob.bytes.size == 0)
		return text_bytes("");
	size_t size = blob.bytes.size < sizeof key ? blob.bytes.size : sizeof key;
	memcpy(key, blob.bytes.data, size);
	return (struct bytes){key, size};
}

static CHECK(has_key)
{
	return volume_memo_is(context, "has_key", "no") || storage_given_key(context).size > 0
	           ? STEP_OK
	           : verdict_why(why, STEP_WAIT, "this node's ledger is behind");
}

static BUILD(verify)
{
	const struct arguments *arguments = &context->operation->arguments;
	struct storage_row row = {0};
	bool known = strcmp(context->operation->verb, "add") == 0
	                 ? storage_row_from(context->view, arguments, &row, why) == 0
	                 : storage_find(context->view, step_argument(context, "name"), &row, NULL);
	if (!known || storage_take_access(arguments, storage_given_key(context), &row, why) != 0 ||
	    storage_driver(&row)->verify_access == NULL)
		return false;
	storage_driver(&row)->verify_access(&row, out);
	return true;
}

static JUDGE(verified)
{
	return result->end == COMMAND_EXITED && result->code == 0
	           ? STEP_OK
	           : volume_failed(result, why, STEP_FAILED);
}

const struct verb_step storage_access_step = {.name = "check the key's rights",
                                              .check = has_key,
                                              .act = {verify, verified},
                                              .repeatable = true,
                                              .harmless = true,
                                              .cancellable = true,
                                              .timeout = VERIFY_TIMEOUT};
