/*
 * verb_forget_interrupted.c: `volume confirm ID --forget` gives up the disks of an interruption
 * (interruption.h). The master adds `expired` for a record that is obsolete.
 */
#include <errno.h>
#include <string.h>

#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/history/guest_state.h"
#include "actions/vm/history/interruption.h"
#include "actions/vm/migration/migration_steps.h"
#include "actions/vm/migration/vm_leave.h"
#include "proto/text/shell.h"

static struct disk_list record; /* Both are large, and used for the length of one call. */
static struct older_disks older;

static void add_rename(const char *from, const char *to, struct step_why *why)
{
	struct step_why line;
	verdict_why(&line, STEP_OK, "%s to %s", from, to);
	if (strcmp(from, to) != 0)
		say_more(why->text, sizeof why->text, line.text);
}

/* What the repair would rename. The order matters, since an older disk can be at the guest's path.
 */
static void list_renames(struct step_why *out)
{
	char other[DISK_KEPT_PATH_SIZE];
	for (uint32_t i = 0; i < record.count; i++) {
		const struct disk_copy *disk = &record.disks[i];
		if (!disk_kept_path(&record, i, other))
			continue;
		if (record.reverts && disk->to.kind != DISK_DEVICE) {
			struct step_why own;
			verdict_why(&own, STEP_OK, "if %s exists, %s", other, disk->from.path);
			add_rename(own.text, disk->to.path, out);
		}
		add_rename(other, disk->from.path, out);
	}
	for (uint32_t i = 0; i < older.returning.count; i++)
		add_rename(older.returning.disks[i].to.path, older.returning.disks[i].from.path,
		           out);
	for (size_t i = 0; record.committed && i < FIRMWARE_MAX; i++) {
		disk_staged_name(record.firmware[i], record.tag, other);
		if (record.firmware[i][0] != '\0')
			add_rename(other, record.firmware[i], out);
	}
}

static void advise(struct step_why *why)
{
	struct step_why renames = {0};
	list_renames(&renames);
	why->text[0] = '\0';
	if (renames.text[0] != '\0')
		verdict_why(why, STEP_OK,
		            "if that host is used again, first rename there whichever of these "
		            "exist, in this order, and %s: %s",
		            record.committed ? "move aside what has the new name"
		                             : "never over another file",
		            renames.text);
	if (record.remnant)
		say_more(why->text, sizeof why->text,
		         "do not adopt a definition that the operation has left there");
}

/* Without a record, the cluster would take the host's definition for an edit in libvirt. */
static bool forget(const struct engine_view *view, struct verb_changes *out, struct step_why *why)
{
	static struct vm_kept guest; /* too large for the stack */
	struct vm_uuid uuid;
	struct engine_member host;
	struct step_why next;
	advise(why);
	if (record.committed || record.remnant || !vm_uuid_parse(record.owner, &uuid) ||
	    !vm_find_by_uuid(view, &uuid, &guest) ||
	    view_known_as(view, guest.row.node) != record.source)
		return kept_change(out, &record, true);
	if (record.count == 0 && view_member_by_id(view, record.source, &host) &&
	    host.state != UNREACHABLE) {
		verdict_why(&next, STEP_OK,
		            "the guest now gets the definition that its host has, which may name "
		            "the older disks. Check them before a start: essaim vm show %s",
		            SHELL_WORD(guest.row.name));
		say_more(why->text, sizeof why->text, next.text);
		return kept_change(out, &record, true);
	}
	verdict_why(&next, STEP_OK,
	            "the guest can leave a dead host now. To use it on that host, give it its "
	            "definition back: essaim vm revert %s --repair",
	            SHELL_WORD(guest.row.name));
	say_more(why->text, sizeof why->text, next.text);
	record.count = 0;
	memset(record.firmware, 0, sizeof record.firmware);
	return kept_change(out, &record, false);
}

static bool forgets_record(const struct plan_context *context)
{
	return arguments_get(context->arguments, "forget") != NULL &&
	       revert_find_record(context->view, arguments_get(context->arguments, "volume"),
	                          &record, &older);
}

static int plan(const struct plan_context *context, struct operation_plan *out,
                struct step_why *why)
{
	if (!forgets_record(context))
		return -ENOENT;
	say(out->subject, sizeof out->subject, "%llu", (unsigned long long)kept_operation(&record));
	say(out->told, sizeof out->told,
	    "forget the interrupted operation %s, and leave the disks as they are", out->subject);
	out->targets[out->target_count++] = view_anybody(context->view, context->from);
	bool fits = memo_set(out->memo, "guest", record.owner) && kept_lock(&record, &out->locks);
	return fits ? 0 : -E2BIG;
}

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	if (state != OPERATION_DONE ||
	    !revert_find_record(context->view, step_argument(context, "volume"), &record, &older))
		return true;
	if (step_argument(context, "expired") == NULL)
		return forget(context->view, out, why);
	if (!revert_record_is_obsolete(context->view, &record))
		return true;
	revert_reduce_to_remnant(&record, &older);
	return revert_renames_older(&older) ? revert_store_record(out, &record, &older)
	                                    : kept_change(out, &record, true);
}

static enum silence_action silence(CONTEXT, node_id node, struct step_why *why)
{
	verdict_why(why, STEP_FAILED, "its node stopped answering: try again");
	return vm_node_is_mute(context) || leave_surely_off(context->view, node) ? SILENCE_UNDO
	                                                                         : SILENCE_WAIT;
}

static const struct verb_step steps[] = {
    {.name = "drop the record", .check = migration_ledger_follows, .harmless = true},
};

const struct verb verb_forget_interrupted = {
    .noun = "volume",
    .verb = "confirm",
    .variant = "interrupted",
    .applies = forgets_record,
    .level = HISTORY_LEVEL,
    .steps = steps,
    .step_count = sizeof steps / sizeof steps[0],
    .plan = plan,
    .rows = rows,
    .silence = silence,
};
