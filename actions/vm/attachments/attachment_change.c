#include "actions/vm/attachments/attachment_change.h"

#include <errno.h>
#include <string.h>

#include "actions/vm/attachments/attachment_plan.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/replicas/fast_failover.h"
#include "actions/vm/verb_vm_sync.h"
#include "actions/vm/vm_preflight.h"
#include "proto/text/shell.h"

#define REFUSE(code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))
#define OTHER_DEVICE 1

static int store(const struct attachment *a, struct operation_plan *out, struct step_why *why)
{
	char text[OPERATION_ARGUMENTS_MAX] = "";
	json_t *object = attachment_json(a);
	size_t size = json_dumpb(object, text, sizeof text - 1, JSON_COMPACT);
	json_decref(object);
	return size > 0 && size < sizeof text && memo_set(out->memo, ATTACHMENT_MEMO, text) &&
	               memo_set(out->memo, VM_SYNC_MEMO, "yes")
	           ? 0
	           : REFUSE(-ENAMETOOLONG, "its paths are too long, or not UTF-8");
}

static int read_option(const struct arguments *arguments, struct attachment *out,
                       struct step_why *why)
{
	static const char *const others[] = {"disk",    "volume", "bus",  "bridge",
	                                     "network", "vlan",   "model"};
	const char *kind = NULL;
	unsigned count = 0;
	for (enum attachment_kind i = 0; i < ATTACHMENT_KINDS; i++) {
		if (arguments_get(arguments, attachment_kind_name(i)) != NULL && count++ == 0)
			kind = attachment_kind_name(i);
	}
	if (kind == NULL)
		return OTHER_DEVICE;
	for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
		count += arguments_get(arguments, others[i]) != NULL;
	const char *wrong = count > 1 ? "give it alone, and repeat the command for another device"
	                              : attachment_parse(kind, arguments_get(arguments, kind), out);
	return wrong == NULL ? 0 : REFUSE(-EINVAL, "--%s: %s", kind, wrong);
}

/* In a real run, a step makes the same check. `more` may be NULL. */
static int rehearse(const struct plan_context *context, const struct vm_row *row, const char *word,
                    const char *more, struct step_why *why)
{
	char uuid[VM_UUID_TEXT];
	const char *const words[] = {word, uuid, more};
	struct bytes reasons;
	vm_uuid_text(&row->uuid, uuid);
	int status = vm_ask_in_dry_run(
	    context, (struct host_question){row->node, words, more != NULL ? 3 : 2}, &reasons, why);
	if (status != 0 || reasons.size == 0)
		return status == -EIO ? status : 0;
	context->preflight->refused = true;
	return REFUSE(-EIO, "\n%.*s", (int)reasons.size - 1, (const char *)reasons.data);
}

int attachments_rehearse_restart(const struct plan_context *context, const struct vm_row *row,
                                 struct step_why *why)
{
	struct attachments all;
	attachments_read(row->definition, &all);
	return all.count > 0 ? rehearse(context, row, "restartable", NULL, why) : 0;
}

static int plan_addition(const struct plan_context *context, const struct vm_place *place,
                         const struct attachments *present, struct operation_plan *out,
                         struct step_why *why)
{
	const struct vm_row *row = place->row;
	struct attachment_taker taker = {.name = row->name,
	                                 .node = place->node.id,
	                                 .container = vm_is_container(&row->uuid),
	                                 .fails_over = row->restart};
	struct attachment a;
	int status = read_option(context->arguments, &a, why);
	if (status != 0)
		return status;
	if (attachments_find(present, attachment_id(&a)) != NULL)
		return REFUSE(-EEXIST, "it has %s already: essaim vm show %s", attachment_id(&a),
		              SHELL_WORD(row->name));
	if (!a.readonly && fast_admit_storage(context->view, row, "", why) < 0)
		return -EINVAL;
	if (present->count == ATTACHMENTS_MAX)
		return REFUSE(-E2BIG,
		              "a guest can have at most %d folders and devices of its host: essaim "
		              "vm show %s",
		              ATTACHMENTS_MAX, SHELL_WORD(row->name));
	status = attachment_admit(context, &taker, &a, why);
	if (status == 0 && a.kind == ATTACH_MOUNT)
		status = rehearse(context, row, "mountable", ATTACHMENT_VALUE(&a), why);
	if (status != 0)
		return status;
	if (!disk_is_shared(context->view, a.source))
		say_more(taker.remarks.text, sizeof taker.remarks.text,
		         "it binds the guest to this host");
	if (a.kind == ATTACH_MOUNT)
		say_more(taker.remarks.text, sizeof taker.remarks.text,
		         "backups leave the folder out");
	say(out->told, sizeof out->told, "attach %s to '%s' on %s", ATTACHMENT_VALUE(&a), row->name,
	    place->node.name);
	attachments_note(&taker, out);
	return store(&a, out, why);
}

int attachment_change_plan(const struct plan_context *context, const struct vm_place *place,
                           struct operation_plan *out, struct step_why *why)
{
	struct attachments present;
	attachments_read(place->row->definition, &present);
	if (strcmp(context->verb, "attach") == 0)
		return plan_addition(context, place, &present, out, why);
	const char *typed = arguments_get(context->arguments, "device");
	const struct attachment *a = attachments_match(&present, typed);
	for (uint32_t i = 0; a == NULL && i < present.count; i++) {
		if (strcmp(present.list[i].source, typed) == 0)
			return REFUSE(-EINVAL,
			              "it has that folder more than once, so give the guest's "
			              "path: essaim vm detach %s %s",
			              SHELL_WORD(place->row->name),
			              SHELL_WORD(present.list[i].target));
	}
	if (a == NULL)
		return OTHER_DEVICE;
	say(out->told, sizeof out->told, "detach %s from '%s' on %s; no data is deleted",
	    ATTACHMENT_VALUE(a), place->row->name, place->node.name);
	return store(a, out, why);
}

bool attachment_is_changed(const char *memo)
{
	char text[2];
	return memo_get(memo, ATTACHMENT_MEMO, text, sizeof text);
}

bool attachment_change_call(CONTEXT, const char *word, struct command_line *out)
{
	char text[OPERATION_ARGUMENTS_MAX];
	if (!memo_get(context->memo, ATTACHMENT_MEMO, text, sizeof text) ||
	    !vm_ask_driver(context, "pass", out))
		return false;
	command_word(out, "%s", word);
	command_word(out, "%s", text);
	return true;
}

void attachment_change_outcome(CONTEXT, struct step_why *why)
{
	why->text[0] = '\0';
	memo_get(context->memo, "pending", why->text, sizeof why->text);
	attachments_report(context->memo, why);
}

bool guest_has_attachments(CONTEXT)
{
	static struct vm_kept guest; /* too large for the stack */
	struct attachments all;
	struct vm_uuid uuid;
	return vm_memo_uuid(context, &uuid) && vm_find_by_uuid(context->view, &uuid, &guest) &&
	       attachments_read(guest.row.definition, &all) && all.count > 0;
}

BUILD(vm_shutdown_for_restart)
{
	return vm_ask_driver(context, guest_has_attachments(context) ? "interrupt" : "shutdown",
	                     out);
}
