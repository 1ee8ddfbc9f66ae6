#include "actions/vm/migration/migration_live.h"

#include <string.h>

#include "actions/programs.h"
#include "actions/storage/disk_steps.h"
#include "actions/vm/migration/migration_checks.h"
#include "actions/vm/migration/vm_move_steps.h"
#include "actions/vm/replicas/vm_replica_steps.h"
#include "proto/text/shell.h"

#define LIBVIRT_SOCKET "/run/libvirt/libvirt-sock"
#define ATTEMPTED "attempted"
#define RESUMED "resumed"
#define MUST_BOOT "boot"

static enum target_state target_of(CONTEXT)
{
	char word[16] = "";
	memo_get(context->memo, "target", word, sizeof word);
	return target_state_parse(word);
}

static enum recovery_action action_of(CONTEXT)
{
	return migration_recover(migration_source(context->memo), target_of(context));
}

static bool was_paused(CONTEXT)
{
	struct step_why ignored;
	return vm_runs(context, &ignored) == STEP_SKIP;
}

const char *live_tag(const struct operation_row *migration, char out[LIVE_TAG_SIZE])
{
	say(out, LIVE_TAG_SIZE, "%llu.%lld", (unsigned long long)migration->number,
	    (long long)migration->asked_wall);
	return out;
}

/* WORD UUID TAG */
static bool ask_tagged(CONTEXT, const char *word, struct command_line *out)
{
	char tag[LIVE_TAG_SIZE];
	bool built = vm_ask_driver(context, word, out);
	command_word(out, "%s", live_tag(context->operation, tag));
	return built;
}

static void note_answer(CONTEXT, const char *key, const struct command_result *result)
{
	char word[16] = "";
	if (result->code == VIRT_DONE && result->out.size > 0)
		say(word, sizeof word, "%s", (const char *)result->out.data);
	word[strcspn(word, "\n")] = '\0';
	memo_set(context->memo, key, word);
}

/* ---- the transfer ---- */

bool live_far_end(CONTEXT, node_id peer, const char *name, struct command_line *out,
                  struct step_why *why)
{
	char machine[VM_NAME_MAX + 1] = "", path[MIGRATION_SOCKET_SIZE] = LIBVIRT_SOCKET;
	const struct operation_row *open = context->operation;
	bool is_qemu = strcmp(name, "memory") == 0 || strcmp(name, "nbd") == 0;
	if (peer != open->targets[MIGRATION_SOURCE] ||
	    context->self != open->targets[MIGRATION_TARGET] || open->undoing ||
	    (!is_qemu && strcmp(name, "libvirt") != 0)) {
		verdict_why(why, STEP_FAILED, "the migration does not expect this connection");
		return false;
	}
	memo_get(open->memo, "name", machine, sizeof machine);
	if (is_qemu)
		migration_socket(name, machine, path);
	struct disk_changes changes;
	const struct disk_list *disks = migration_disks(context, &changes);
	if (disks == NULL || !disks_call(disks, "forward", out)) {
		verdict_why(why, STEP_FAILED, "the target's ledger is behind");
		return false;
	}
	command_word(out, "%s", path);
	if (strcmp(name, "nbd") == 0)
		command_word(out, "disks");
	else
		out->input_size = 0;
	return true;
}

CHECK(live_prepare)
{
	migration_note(context, MIGRATION_PREPARED);
	return STEP_OK;
}

/* The flag is journaled before the command runs, so a crash never leads to a second transfer. */
CHECK(live_first_attempt)
{
	if (migration_has(context->memo, ATTEMPTED))
		return STEP_SKIP;
	migration_note(context, ATTEMPTED);
	return STEP_OK;
}

/* DRBD's fencing follows the placement, so such a guest waits until that is committed. */
static const char *after_transfer(CONTEXT, struct step_why *why)
{
	if (was_paused(context))
		return "hold";
	if (vm_has_replicas(context, why) == STEP_SKIP)
		return "resume";
	return view_level(context->view) >= HAND_OVER_LEVEL ? "place" : "hold";
}

BUILD(live_transfer)
{
	char devices[MIGRATION_HASH_SIZE];
	struct disk_changes changes;
	const struct disk_list *list = migration_disks(context, &changes);
	if (list == NULL || !ask_tagged(context, "migrate", out))
		return false;
	out->program = PROGRAM_VIRT_MIGRATE;
	command_word(out, "%016llx", (unsigned long long)list->target);
	command_word(out, "%llu", (unsigned long long)list->rate_bytes);
	command_word(out, "%s", after_transfer(context, why));
	command_word(out, "%016llx", (unsigned long long)memo_get_hex(context->memo, "digest"));
	migration_devices_hash(context->memo, devices);
	command_word(out, "%s", devices);
	for (uint32_t i = 0; i < changes.count; i++) {
		const struct disk_change *disk = &changes.list[i];
		command_word(out, "%s", disk->label);
		command_word(out, "%s", disk_change_kind(disk));
		command_word(out, disk->qcow2 ? "qcow2" : "raw");
		command_word(out, disks_is_empty(context, list, i) ? "thin" : "full");
		command_word(out, "%s", disk->path);
	}
	return true;
}

JUDGE(live_transferred)
{
	struct step_why said = {""};
	if (vm_did(context, result, &said) == STEP_OK)
		return STEP_OK;
	const char *cause =
	    said.text + (said.text[0] == '\n'); /* later lines only follow from it */
	return verdict_why(why, STEP_OK, "transfer: %.*s", (int)strcspn(cause, "\t\n"), cause);
}

BUILD(live_thaw_source)
{
	return vm_ask_driver(context, "thaw", out);
}

/* ---- the decision ---- */

static void commit_if_decided(CONTEXT)
{
	enum recovery_action action = action_of(context);
	if (action == RECOVERY_MOVE || action == RECOVERY_STOP_SOURCE)
		step_commit(context);
	if (action == RECOVERY_MOVE)
		migration_note(context, MIGRATION_RELEASED);
}

static bool target_is_outdated(CONTEXT)
{
	struct step_why ignored;
	const struct vm_row *row = vm_row_now(context, NULL, &ignored);
	return row != NULL && vm_has_replicas(context, &ignored) != STEP_SKIP &&
	       vm_replicas_outdated_on(context->view, vm_replicas_of(context->view, row),
	                               context->operation->targets[MIGRATION_TARGET]);
}

BUILD(live_ask_source)
{
	return ask_tagged(context, "sent", out);
}

JUDGE(live_judge_source)
{
	note_answer(context, "source", result);
	if (migration_source(context->memo) == SOURCE_SILENT)
		return verdict_why(
		    why, STEP_WAIT,
		    "waiting for libvirt on the source to say how the transfer ended");
	if (strstr((const char *)result->out.data, "\npaused") != NULL) /* by virsh, meanwhile */
		memo_set(context->memo, "state", vm_state_name(VM_PAUSED));
	/* The guest is still paused, unless `vm hand-over` was granted, which overrules this. */
	if (target_is_outdated(context)) {
		enum source_state source = migration_source(context->memo);
		bool alive = source == SOURCE_RUNNING || source == SOURCE_FROZEN;
		memo_set(context->memo, "source",
		         source_state_name(alive ? SOURCE_RUNNING : SOURCE_ABSENT));
		return verdict_why(why, STEP_OK,
		                   "DRBD's link broke, and the target's copy is outdated");
	}
	commit_if_decided(context);
	return STEP_OK;
}

CHECK(live_is_undecided)
{
	return migration_has(context->memo, MIGRATION_RELEASED) ? STEP_SKIP : STEP_OK;
}

BUILD(live_ask_target)
{
	return vm_ask_driver(context, "received", out);
}

JUDGE(live_judge_target)
{
	note_answer(context, "target", result);
	if (action_of(context) == RECOVERY_WAIT)
		return verdict_why(
		    why, STEP_WAIT,
		    "waiting for libvirt on the target to say whether the guest runs");
	commit_if_decided(context);
	return STEP_OK;
}

CHECK(live_decide)
{
	char name[VM_NAME_MAX + 1] = "";
	enum source_state source = migration_source(context->memo);
	memo_get(context->memo, "name", name, sizeof name);
	switch (live_is_undecided(context, why) == STEP_OK ? action_of(context) : RECOVERY_MOVE) {
	case RECOVERY_MOVE:
		return STEP_SKIP;
	case RECOVERY_STOP_SOURCE:
		return STEP_OK;
	case RECOVERY_CONFLICT:
		return verdict_why(why, STEP_HALT,
		                   "it was resumed outside of essaim and runs on both hosts. At "
		                   "once, on the target: virsh destroy %s",
		                   SHELL_WORD(name));
	case RECOVERY_WAIT:
	case RECOVERY_STAY:
		break;
	}
	if (source == SOURCE_RUNNING || source == SOURCE_FROZEN)
		return verdict_why(
		    why, STEP_FAILED,
		    "the transfer did not finish, and the guest stays on the source");
	return verdict_why(
	    why, STEP_FAILED,
	    "the guest stopped on the source during the transfer: essaim vm start %s",
	    SHELL_WORD(name));
}

/* ---- after the point of no return ---- */

BUILD(live_stop_source)
{
	return vm_ask_driver(context, "yield", out);
}

JUDGE(live_source_stopped)
{
	enum step_verdict verdict = migration_insist(context, result, why);
	return verdict == STEP_OK ? migration_release(context, why) : verdict;
}

CHECK(live_may_resume)
{
	/* The dispatched memo counts, because the placement was committed together with it. */
	return migration_has(context->operation->memo, MIGRATION_RELEASED) &&
	               !migration_has(context->memo, RESUMED)
	           ? STEP_OK
	           : STEP_SKIP;
}

BUILD(live_resume)
{
	return vm_ask_driver(context, was_paused(context) ? "received" : "proceed", out);
}

JUDGE(live_resumed)
{
	enum step_verdict verdict = migration_insist(context, result, why);
	if (verdict != STEP_OK)
		return verdict;
	note_answer(context, "target", result);
	migration_note(context, RESUMED);
	if (target_of(context) != TARGET_ABSENT)
		return STEP_OK;
	migration_note(context, MUST_BOOT);
	return verdict_why(
	    why, STEP_OK,
	    "the guest stopped on the target just after the transfer, and has to boot again");
}

CHECK(live_must_boot)
{
	return migration_has(context->memo, MUST_BOOT) ? vm_may_start(context, why) : STEP_SKIP;
}

CHECK(live_must_copy_state)
{
	return migration_has(context->memo, MUST_BOOT) ? vm_has_state(context, why) : STEP_SKIP;
}

BUILD(live_vacate)
{
	bool built = vm_ask_driver(context, "vacate", out);
	command_word(out, "%016llx", (unsigned long long)memo_get_hex(context->memo, "digest"));
	return built;
}
