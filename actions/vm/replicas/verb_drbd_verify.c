/*
 * verb_drbd_verify.c: `drbd verify [NAME] [--repair [--keep NODE]]`.
 *
 * Each resource is verified by the first target that has a copy, one at a time in the order of
 * their names. To stay small, the memo holds only each target's position and the results other than
 * "equal". Without --repair no resource is locked, so failover is never delayed.
 *
 * From DRBD_DEGRADED_LEVEL on, both hosts of a differing resource then save their versions of the
 * marked blocks, and a repair comes after that. With `end`, which the reconciler requests, only the
 * ends that have never been compared are verified (node/hand/drbd/metadata.h). That run also
 * saves and records what any other comparison has marked.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "actions/drbd/drbd_fence.h"
#include "actions/drbd/split_report.h"
#include "actions/drbd/verb_drbd.h"
#include "actions/vm/replicas/verify_results.h"
#include "proto/text/text.h"

/* ---- which resources, and where ---- */

static int add_verifier(const struct engine_view *view, const struct drbd_row *row,
                        struct operation_plan *out, struct step_why *why)
{
	struct engine_member host;
	for (int side = 0;
	     side < 2 && !verify_host_among(view, row, out->targets, out->target_count); side++) {
		if (!drbd_member(view, row, side, &host) || host.state == UNREACHABLE)
			continue;
		if (out->target_count == OPERATION_TARGETS_MAX)
			return DRBD_REFUSE(
			    why, -E2BIG,
			    "one run covers at most %d pairs of hosts: essaim drbd verify STORAGE",
			    OPERATION_TARGETS_MAX);
		out->targets[out->target_count++] = host.id;
	}
	return 0;
}

static bool reports_primary(const struct engine_view *view, const struct drbd_row *row, int side)
{
	const struct drbd_resource *seen =
	    drbd_reported(view, view_known_as(view, row->copies[side].node), row->name);
	return seen != NULL && strcmp(seen->role, "Primary") == 0;
}

static int plan_repair(const struct plan_context *context, const struct drbd_row *row,
                       struct operation_plan *out, struct step_why *why)
{
	const struct engine_view *view = context->view;
	const char *keep = arguments_get(context->arguments, "keep");
	struct engine_member kept, other;
	char title[DRBD_TITLE_SIZE];
	int side = reports_primary(view, row, 1);
	drbd_title(row, title);
	if (keep == NULL && reports_primary(view, row, 0) == side)
		return DRBD_REFUSE(why, -EINVAL,
		                   "DRBD cannot tell which copy is right, and there is no single "
		                   "Primary: essaim drbd verify %s --repair --keep NODE",
		                   title);
	if (keep != NULL)
		side =
		    view_member_by_name(view, keep, &kept) ? drbd_side_of(view, row, kept.id) : -1;
	if (side < 0)
		return DRBD_REFUSE(why, -EINVAL, "'%s' has no copy of '%s': essaim drbd show %s",
		                   keep, title, row->name);
	int r = drbd_require_ready(row, why);
	if (r == 0)
		r = drbd_require_host(view, row->copies[side].node, &kept, why);
	if (r == 0)
		r = drbd_require_host(view, row->copies[1 - side].node, &other, why);
	if (r != 0)
		return r;
	out->targets[0] = kept.id;
	drbd_lock(out, row->name);
	say(out->told, sizeof out->told,
	    "compare the copies of '%s', and overwrite differing blocks on %s with those on %s",
	    title, other.name, kept.name);
	return drbd_enter_storage(view, row->storage, false, out, why);
}

/* Further targets verify nothing, because the first ones have a copy of every resource. */
static void add_peers(const struct engine_view *view, const char *name, struct operation_plan *out)
{
	struct engine_member host;
	struct drbd_row row;
	for (uint32_t cursor = 0; drbd_next(view, &cursor, &row, NULL);) {
		for (int side = 0; side < 2 && verify_includes(name, &row); side++) {
			bool wanted =
			    drbd_member(view, &row, side, &host) && host.state != UNREACHABLE;
			for (uint32_t i = 0; wanted && i < out->target_count; i++)
				wanted = out->targets[i] != host.id;
			if (wanted && out->target_count < OPERATION_TARGETS_MAX)
				out->targets[out->target_count++] = host.id;
		}
	}
}

static bool end_is_due(const struct engine_view *view, const struct drbd_row *row)
{
	const struct drbd_resource *seen =
	    drbd_reported(view, view_known_as(view, row->copies[0].node), row->name);
	return (!row->ends_compared && drbd_local_of(seen).in_sync) || drbd_differing(seen) > 0;
}

static int plan_verify(const struct plan_context *context, struct operation_plan *out,
                       struct step_why *why)
{
	const char *name = arguments_get(context->arguments, "name");
	bool repair = arguments_get(context->arguments, "repair") != NULL;
	bool only_ends = arguments_get(context->arguments, "end") != NULL;
	struct storage_row storage;
	struct drbd_row row, last;
	struct drbd_slots ready = {0};
	char text[2 * sizeof ready.taken + 1];
	uint32_t count = 0;
	for (uint32_t cursor = 0; drbd_next(context->view, &cursor, &row, NULL);) {
		if (!verify_includes(name, &row))
			continue;
		if (add_verifier(context->view, &row, out, why) < 0)
			return -E2BIG;
		if (row.phase == DRBD_READY && (!only_ends || end_is_due(context->view, &row)))
			drbd_slots_take(&ready, row.minor % DRBD_SLOTS, 0);
		last = row;
		count++;
	}
	if (count == 0 && name != NULL &&
	    !(storage_find(context->view, name, &storage, NULL) &&
	      storage_has(&storage, CAPABILITY_REPLICATED_VOLUMES)))
		return drbd_named(context->view, name, &row, why);
	if (repair && (count != 1 || name == NULL))
		return DRBD_REFUSE(why, -EINVAL,
		                   "--repair needs one volume or resource: essaim drbd verify "
		                   "STORAGE/VOLUME --repair --keep NODE");
	if (!repair && arguments_get(context->arguments, "keep") != NULL)
		return DRBD_REFUSE(why, -EINVAL, "--keep is only used with --repair");
	if (!repair && arguments_get(context->arguments, "without_undo") != NULL)
		return DRBD_REFUSE(why, -EINVAL, "--without-undo is only used with --repair");
	if (out->target_count == 0)
		out->targets[out->target_count++] = view_anybody(context->view, context->from);
	hex_format(ready.taken, sizeof ready.taken, text);
	memo_set(out->memo, "ready", text);
	locks_add(&out->locks, !only_ends, "verification of DRBD");
	say(out->subject, sizeof out->subject, "%s", name != NULL ? name : "all resources");
	say(out->told, sizeof out->told, "compare the copies of %u DRBD resource%s", count,
	    count == 1 ? "" : "s");
	return repair ? plan_repair(context, &last, out, why) : 0;
}

static bool saves(const struct plan_context *context)
{
	return view_level(context->view) >= DRBD_DEGRADED_LEVEL;
}

static int plan_saving(const struct plan_context *context, struct operation_plan *out,
                       struct step_why *why)
{
	int r = plan_verify(context, out, why);
	if (r == 0)
		add_peers(context->view, arguments_get(context->arguments, "name"), out);
	return r;
}

/* ---- the step: verify; if the copies differ, count, then locate or repair ---- */

static bool find_turn(CONTEXT, struct drbd_row *out)
{
	struct drbd_row row;
	bool found = false;
	for (uint32_t cursor = 0; verify_next(context, &cursor, &row, NULL);) {
		if (verify_host(context, &row) == context->self &&
		    !verify_has_passed(context, &row) &&
		    (!found || strcmp(row.name, out->name) < 0)) {
			*out = row;
			found = true;
		}
	}
	return found;
}

static CHECK(has_turn)
{
	struct drbd_row row;
	if (!find_turn(context, &row))
		return STEP_SKIP;
	if (!volume_memo_is(context, "current", row.name))
		memo_set(context->memo, "word", "verify");
	return memo_set(context->memo, "current", row.name)
	           ? STEP_OK
	           : verdict_why(why, STEP_FAILED, "too many resources have problems");
}

static BUILD(call_word)
{
	char name[DRBD_NAME_MAX + 1] = "", word[16] = "", role[16] = "";
	struct drbd_row row;
	memo_get(context->memo, "current", name, sizeof name);
	memo_get(context->memo, "word", word, sizeof word);
	if (!drbd_find(context->view, name, &row, NULL))
		return DRBD_REFUSE(why, false, "'%s' was removed meanwhile", name);
	bool answers = strcmp(word, "settled") == 0 || strcmp(word, "inspect") == 0;
	bool built =
	    drbd_call(context, answers ? PROGRAM_DRBD : PROGRAM_DRBD_WAIT, word, &row, out, why);
	if (strcmp(word, "verify") == 0 && step_argument(context, "end") != NULL)
		command_word(out, "end");
	if (strcmp(word, "inspect") == 0)
		command_word(out, "%s", name);
	if (strcmp(word, "repair") == 0 &&
	    drbd_answer_of(context->memo, context->self, "role", role, sizeof role))
		command_word(out, "%s", role);
	return built;
}

static enum step_verdict finish_turn(CONTEXT, enum outcome outcome, const char *detail,
                                     struct step_why *why)
{
	char key[KEY_SIZE], text[RESULT_SIZE];
	struct drbd_row row = {0};
	memo_get(context->memo, "current", row.name, sizeof row.name);
	say(text, sizeof text, "%d%.*s", outcome, (int)strcspn(detail, "\t\n"), detail);
	why->text[0] = '\0';
	if ((outcome == EQUAL || memo_set(context->memo, verify_result_key(&row, key), text)) &&
	    memo_set(context->memo, verify_position_key(context->self, key), row.name))
		return STEP_AGAIN;
	return verdict_why(why, STEP_FAILED, "too many resources have problems");
}

static enum step_verdict go_on_with(CONTEXT, const char *word, struct step_why *why)
{
	return memo_set(context->memo, "word", word)
	           ? STEP_AGAIN
	           : verdict_why(why, STEP_FAILED, "too many resources have problems");
}

/* Appends the logical volumes that have marked blocks, unless that is uncertain or too long. */
static void add_volumes(const struct command_result *result, char detail[RESULT_SIZE])
{
	static struct split_report found; /* large, and used for the length of one call */
	size_t start = strlen(detail);
	if (result->code != DRBD_EXIT_DONE || !split_report_read(result->out, &found) ||
	    !found.exact || !found.by_volume)
		return;
	for (uint32_t i = 0; i < found.part_count; i++) {
		size_t used = strlen(detail);
		if (found.parts[i].change != SPLIT_UNCHANGED)
			say(detail + used, RESULT_SIZE - used, " %s", found.parts[i].name);
	}
	if (strlen(detail) == RESULT_SIZE - 1)
		detail[start] = '\0';
}

static enum step_verdict counted(CONTEXT, const char *bytes, struct step_why *why)
{
	struct drbd_row row;
	if (step_argument(context, "repair") != NULL &&
	    !volume_memo_is(context, "variant", SAVING)) {
		step_commit(context); /* a cancel must not leave the resource disconnected */
		return go_on_with(context, "repair", why);
	}
	if (find_turn(context, &row) && row.kind == DRBD_CLASSIC)
		return go_on_with(context, "inspect", why);
	return finish_turn(context, DIFFERENT, bytes, why);
}

static JUDGE(word_ended)
{
	char detail[RESULT_SIZE] = "0";
	bool compared = volume_memo_is(context, "word", "verify");
	if (compared && result->code == DRBD_EXIT_NO)
		return go_on_with(context, "settled", why);
	bool worked = drbd_answered(context, result, why) == STEP_OK;
	drbd_answer_of(context->memo, context->self, "differing", detail, sizeof detail);
	if (volume_memo_is(context, "word", "inspect")) {
		add_volumes(result, detail);
		return finish_turn(context, DIFFERENT, detail, why);
	}
	if (volume_memo_is(context, "word", "repair")) {
		finish_turn(context, worked ? REPAIRED : DIFFERENT, detail, &(struct step_why){""});
		return worked ? STEP_OK : STEP_FAILED;
	}
	if (!worked)
		return finish_turn(context, UNVERIFIED, why->text, why);
	return compared ? finish_turn(context, EQUAL, "", why) : counted(context, detail, why);
}

/* ---- saving the differing blocks: two passes over the hosts ---- */

/* The verifier makes the first and third call, since it comes first among the targets. */
static bool find_unsaved(CONTEXT, struct drbd_row *out)
{
	for (uint32_t cursor = 0; verify_next(context, &cursor, out, NULL);) {
		int count = verify_saved(context, out).count;
		if (verify_result(context, out).outcome == DIFFERENT && count >= 0 &&
		    count < SAVES_NEEDED && drbd_side_of(context->view, out, context->self) >= 0 &&
		    (count % 2 == 0) == (verify_host(context, out) == context->self))
			return true;
	}
	return false;
}

static CHECK(has_unsaved)
{
	struct drbd_row row;
	return step_argument(context, "without_undo") == NULL && find_unsaved(context, &row) &&
	               memo_set(context->memo, "current", row.name)
	           ? STEP_OK
	           : STEP_SKIP;
}

static bool call_current(CONTEXT, const char *word, struct command_line *out, struct step_why *why)
{
	char name[DRBD_NAME_MAX + 1] = "";
	struct drbd_row row;
	memo_get(context->memo, "current", name, sizeof name);
	if (!drbd_find(context->view, name, &row, NULL))
		return DRBD_REFUSE(why, false, "'%s' was removed meanwhile", name);
	return drbd_call(context, PROGRAM_DRBD_WAIT, word, &row, out, why);
}

static BUILD(save_blocks)
{
	bool built = call_current(context, "save-blocks", out, why);
	command_word(out, "%llu", (unsigned long long)context->operation->number);
	return built;
}

static JUDGE(blocks_saved)
{
	char key[KEY_SIZE], text[RESULT_SIZE];
	struct drbd_row row = {0};
	memo_get(context->memo, "current", row.name, sizeof row.name);
	struct saved saved = verify_saved(context, &row);
	bool worked = drbd_call_done(context, result, why) == STEP_OK;
	if (!worked)
		say(saved.text, sizeof saved.text, "%.*s", (int)strcspn(why->text, "\t\n"),
		    why->text);
	else if (result->out.size > 0 && saved.text[0] == '\0')
		memo_get((const char *)result->out.data, "offsets", saved.text, sizeof saved.text);
	why->text[0] = '\0';
	say(key, sizeof key, "s.%s", row.name);
	say(text, sizeof text, "%c%s", '0' + (worked ? saved.count + 1 : -1), saved.text);
	return memo_set(context->memo, key, text)
	           ? STEP_AGAIN
	           : verdict_why(why, STEP_FAILED, "too many resources have problems");
}

/* ---- repairing after that ---- */

/* Scripts for 0.2.0 rely on --repair alone, so that also repairs what could not be saved. */
static CHECK(may_repair)
{
	struct drbd_row row;
	if (step_argument(context, "repair") == NULL ||
	    !verify_next(context, &(uint32_t){0}, &row, NULL) ||
	    verify_result(context, &row).outcome != DIFFERENT ||
	    (verify_saved(context, &row).count != SAVES_NEEDED &&
	     step_argument(context, "keep") != NULL &&
	     step_argument(context, "without_undo") == NULL))
		return STEP_SKIP;
	step_commit(context); /* a cancel must not leave the resource disconnected */
	memo_set(context->memo, "word", "repair");
	return STEP_OK;
}

static BUILD(receive_repair)
{
	return call_current(context, "receive-repair", out, why);
}

static CHECK(all_equal)
{
	struct drbd_row row;
	uint32_t counts[OUTCOMES] = {0};
	for (uint32_t cursor = 0; verify_next(context, &cursor, &row, NULL);)
		counts[verify_result(context, &row).outcome]++;
	if (counts[DIFFERENT] + counts[UNVERIFIED] == 0)
		return STEP_OK;
	step_commit(context); /* ends as failed: "undone" would suggest that nothing was found */
	return verdict_why(why, STEP_FAILED, "%u different, %u not verified, %u equal",
	                   counts[DIFFERENT], counts[UNVERIFIED], counts[EQUAL]);
}

static enum silence_action give_up(CONTEXT, node_id node, struct step_why *why)
{
	struct engine_member host;
	if (memo_is_committed(context->memo) || step_argument(context, "repair") != NULL)
		return SILENCE_WAIT;
	return drbd_require_host(context->view, node, &host, why) < 0 ? SILENCE_FAIL : SILENCE_WAIT;
}

/* The resources of a silent host stay unverified or unsaved, and the result says so. */
static enum silence_action pass_over(CONTEXT, node_id node, struct step_why *why)
{
	if (step_argument(context, "repair") != NULL)
		return drbd_brief_silence(context, node, why);
	enum silence_action action = give_up(context, node, why);
	if (action == SILENCE_WAIT || node == context->operation->targets[0])
		return action;
	why->text[0] = '\0';
	return SILENCE_SKIP;
}

#define VERIFY_STEP(at)                                                                            \
	{.name = "compare the copies",                                                             \
	 .where = (at),                                                                            \
	 .check = has_turn,                                                                        \
	 .act = {call_word, word_ended},                                                           \
	 .resumable = true,                                                                        \
	 .harmless = true,                                                                         \
	 .cancellable = true,                                                                      \
	 .timeout = DRBD_LONG_TIMEOUT}

static const struct verb_step verify_steps[] = {
    VERIFY_STEP(0),
    VERIFY_STEP(1),
    VERIFY_STEP(2),
    VERIFY_STEP(3),
    {.name = "result", .where = 3, .check = all_equal, .harmless = true},
};

/* clang-format off */
#define LONG_STEP(title, at, when, ...) \
	{.name = (title), .where = (at), .check = (when), .act = {__VA_ARGS__}, .resumable = true, .harmless = true, \
	 .cancellable = true, .timeout = DRBD_LONG_TIMEOUT}
#define SAVE_STEP(at) LONG_STEP("save the differing blocks", at, has_unsaved, save_blocks, blocks_saved)

static const struct verb_step saving_steps[] = {
	VERIFY_STEP(0), VERIFY_STEP(1), VERIFY_STEP(2), VERIFY_STEP(3),
	SAVE_STEP(0), SAVE_STEP(1), SAVE_STEP(2), SAVE_STEP(3),
	SAVE_STEP(0), SAVE_STEP(1), SAVE_STEP(2), SAVE_STEP(3),
	LONG_STEP("repair a copy that is in use", 1, may_repair, receive_repair, drbd_call_done),
	LONG_STEP("repair the other copy", 0, may_repair, call_word, word_ended),
	{.name = "result", .check = all_equal, .harmless = true},
};
/* clang-format on */

static const struct verb_argument verify_arguments[] = {
    {"name", ARGUMENT_TEXT, false, "a storage, a volume or a resource; else all"},
    {"repair", ARGUMENT_FLAG, false, "overwrite the differing blocks of one copy"},
    {"keep", ARGUMENT_NODE, false, "the node whose copy is right; else the Primary"},
    {"without_undo", ARGUMENT_FLAG, false, "repair without saving the differing blocks"},
    {"end", ARGUMENT_FLAG, false, "only the ends that were never compared"},
};

const struct verb verb_drbd_verify = {
    .noun = "drbd",
    .verb = "verify",
    .help = "compare the two copies block by block",
    .arguments = verify_arguments,
    .argument_count = sizeof verify_arguments / sizeof verify_arguments[0],
    DRBD_VERB(verify_steps),
    .plan = plan_verify,
    .rows = verify_record,
    .silence = give_up,
};

const struct verb verb_drbd_verify_saving = {
    .noun = "drbd",
    .verb = "verify",
    .variant = SAVING,
    .applies = saves,
    DRBD_VERB(saving_steps),
    .plan = plan_saving,
    .rows = verify_record,
    .silence = pass_over,
};
