#include "actions/vm/migration/vm_move_steps.h"

#include <string.h>

#include "actions/programs.h"
#include "actions/vm/migration/migration.h"
#include "actions/vm/migration/vm_portable.h"
#include "proto/text/text.h"

#define MEDIA_TEXT_MAX (OPERATION_MEMO_MAX / 2) /* The later steps need the rest. */

static bool state_must_be_shared(const struct arguments *arguments, const char *memo)
{
	return leave_is_sure(leave_read(memo).proof) &&
	       arguments_get(arguments, "without_state") == NULL;
}

bool vm_note_last_report(const struct plan_context *context, const struct vm_row *row,
                         struct operation_plan *plan)
{
	struct vm_seen vm;
	vm_described(context->view, row, &vm);
	return vm.needs.state != NEEDS_RESOLVED ||
	       memo_set_hex(
		   plan->memo, "files",
		   vm_fingerprint(&vm, state_must_be_shared(context->arguments, plan->memo)));
}

bool vm_note_media(struct bytes *answer, char *memo, struct step_why *why)
{
	char media[MEDIA_TEXT_MAX + 1];
	const uint8_t *end = answer->size == 0 ? NULL : memchr(answer->data, '\n', answer->size);
	size_t size = end == NULL ? 0 : answer->size - (size_t)(end + 1 - answer->data);
	if (size == 0)
		return true;
	answer->size -= size;
	say(media, sizeof media, "%.*s", (int)size - 1, (const char *)end + 1);
	if (size <= MEDIA_TEXT_MAX && memo_set(memo, "media", media))
		return true;
	verdict_why(why, STEP_FAILED, "the combined paths of its CD images are too long");
	return false;
}

BUILD(vm_describe)
{
	char media[MEDIA_TEXT_MAX + 1];
	bool built = vm_ask_driver(context, "describe", out);
	if (view_level(context->view) >= MIGRATION_CHECKS_LEVEL &&
	    leave_read(context->memo).from == context->self &&
	    !memo_get(context->memo, "media", media, sizeof media))
		command_word(out, "media");
	return built;
}

JUDGE(vm_judge_departure)
{
	struct vm_seen vm;
	struct command_result described = *result;
	if (!vm_note_media(&described.out, context->memo, why) ||
	    vm_looked(context, &described, why) != STEP_OK)
		return STEP_FAILED;
	if (driver_read(described.out, &vm) != DRIVER_VM || !vm.persistent) {
		memo_set(context->memo, "state", "none");
		return STEP_OK;
	}
	const struct vm_row *row = vm_row_now(context, NULL, why);
	if (row == NULL || !vm_can_leave(context->view, row, &vm, why))
		return STEP_FAILED;
	bool has_state =
	    vm_needs_find(&vm.needs, NEED_NVRAM, NULL) || vm_needs_find(&vm.needs, NEED_TPM, NULL);
	if (memo_set_hex(context->memo, "digest", vm.digest) &&
	    memo_set_hex(context->memo, "files", vm_fingerprint(&vm, false)) &&
	    (!has_state || memo_set(context->memo, "carry", "yes")))
		return STEP_OK;
	return verdict_why(why, STEP_FAILED, "its name is too long");
}

JUDGE(vm_judge_defined_departure)
{
	enum step_verdict verdict = vm_judge_departure(context, result, why);
	if (verdict == STEP_OK && vm_was_missing(context, why) == STEP_OK)
		return verdict_why(why, STEP_FAILED, "it was undefined in libvirt meanwhile");
	return verdict;
}

JUDGE(vm_judge_arrival)
{
	struct vm_seen vm;
	if (vm_did(context, result, why) != STEP_OK)
		return STEP_FAILED;
	if (driver_read(result->out, &vm) != DRIVER_VM)
		return verdict_why(why, STEP_FAILED,
		                   "essaim-virt returned no description of the machine");
	/* In a move the old host has vouched for the rest, and the volumes may not be active here
	 * yet. */
	unsigned checks = leave_is_sure(leave_read(context->memo).proof) ? PORTABLE_UNDERSTOOD : 0;
	if (state_must_be_shared(&context->operation->arguments, context->memo))
		checks |= PORTABLE_STATE;
	return vm_can_arrive(context->view, &vm, memo_get_hex(context->memo, "files"), checks, why)
	           ? STEP_OK
	           : STEP_FAILED;
}

static bool defines_anew(CONTEXT)
{
	struct vm_uuid uuid;
	return operation_is_revised(context->operation) && vm_memo_uuid(context, &uuid) &&
	       !vm_is_container(&uuid);
}

CHECK(vm_may_have_earlier)
{
	struct vm_row here = {.node = context->self};
	struct vm_seen vm;
	bool unlikely = defines_anew(context) && vm_memo_uuid(context, &here.uuid) &&
	                !vm_seen_at_home(context->view, &here, &vm);
	return unlikely ? STEP_SKIP : vm_arrives(context, why);
}

BUILD(vm_define_anew)
{
	bool built = vm_define_kept(context, out, why);
	if (defines_anew(context))
		command_word(out, "anew");
	return built;
}

JUDGE(vm_defined_anew)
{
	struct step_why ignored;
	if (defines_anew(context) && vm_judge_arrival(context, result, &ignored) == STEP_OK)
		memo_set(context->memo, "checked", "yes");
	return vm_did(context, result, why);
}

CHECK(vm_arrival_is_unchecked)
{
	return migration_has(context->memo, "checked") ? STEP_SKIP : vm_arrives(context, why);
}

/* After an interruption, the probe may have taken an earlier definition for the new one. */
BUILD(vm_check_arrival)
{
	return (defines_anew(context) ? vm_define_anew : vm_describe)(context, out, why);
}

CHECK(vm_edits_are_recorded)
{
	enum step_verdict verdict = vm_leaves(context, why);
	if (verdict != STEP_OK)
		return verdict;
	const struct vm_row *row = vm_row_now(context, NULL, why);
	if (row == NULL)
		return STEP_FAILED;
	return vm_is_recorded(row, memo_get_hex(context->memo, "digest"), why) ? STEP_OK
	                                                                       : STEP_WAIT;
}

JUDGE(vm_is_halted)
{
	bool paused = vm_has_paused(context, result, why) == STEP_THERE;
	if (paused)
		memo_set(context->memo, "paused", "yes");
	return paused ? STEP_THERE : vm_is_off(context, result, why);
}

BUILD(vm_run_again)
{
	char text[8];
	bool paused = memo_get(context->memo, "paused", text, sizeof text);
	return paused ? vm_resume(context, out, why) : vm_start(context, out, why);
}

CHECK(vm_has_state)
{
	char text[8];
	return memo_get(context->memo, "carry", text, sizeof text) ? STEP_OK : STEP_SKIP;
}

/* WORD UUID, and a value from the memo. */
static bool ask_with(CONTEXT, const char *word, const char *key, struct command_line *out)
{
	char value[17];
	if (!memo_get(context->memo, key, value, sizeof value) ||
	    !vm_ask_driver(context, word, out))
		return false;
	command_word(out, "%s", value);
	return true;
}

BUILD(vm_import_state)
{
	bool built = ask_with(context, "import", "from", out);
	out->program = PROGRAM_VIRT_IMPORT;
	return built;
}

BUILD(vm_release)
{
	return ask_with(context, "release", "digest", out);
}
