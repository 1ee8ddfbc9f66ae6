#include "actions/drbd/recover_steps.h"

#include <string.h>

#include "actions/drbd/split_plan.h"
#include "proto/text/text.h"

#define VICTIM_TEXT_MAX 3000 /* leaves room in the memo for everything else */
#define REMARK_MAX 240
#define COPY_LIST_MAX 200

#define CHECK(name) enum step_verdict name(const struct step_context *context, struct step_why *why)
#define BUILD(name)                                                                                \
	bool name(const struct step_context *context, struct command_line *out,                    \
	          struct step_why *why)
#define JUDGE(name)                                                                                \
	enum step_verdict name(const struct step_context *context,                                 \
	                       const struct command_result *result, struct step_why *why)

static struct split_report reports[2]; /* large, and used for the length of one call */

bool recover_noted(const struct step_context *context, const char *key)
{
	char value[2];
	return memo_get(context->memo, key, value, sizeof value) && value[0] != '\0';
}

bool recover_on_victim(const struct step_context *context)
{
	return context->self == view_known_as(context->view, context->operation->targets[VICTIM]);
}

uint64_t recover_number(const struct step_context *context)
{
	char text[CANONICAL_SIZE];
	uint64_t number = context->operation->number;
	if (memo_get(context->memo, "resumes", text, sizeof text))
		decimal_parse(text, UINT64_MAX, &number);
	return number;
}

bool recover_row(const struct step_context *context, struct drbd_row *out, uint64_t *out_version)
{
	char name[DRBD_NAME_MAX + 1];
	return memo_get(context->memo, "resource", name, sizeof name) &&
	       drbd_find(context->view, name, out, out_version);
}

/* ---- when ---- */

CHECK(recover_when_known)
{
	struct drbd_row row;
	if (recover_row(context, &row, NULL))
		return STEP_OK;
	return verdict_why(why, STEP_WAIT, "this node's ledger does not have the resource yet");
}

CHECK(recover_when_split)
{
	return recover_noted(context, "discarded") ? STEP_SKIP : recover_when_known(context, why);
}

static bool is_quiesced(const struct step_context *context)
{
	return recover_on_victim(context) || recover_noted(context, "merge");
}

CHECK(recover_when_quiescing)
{
	return is_quiesced(context) ? recover_when_split(context, why) : STEP_SKIP;
}

CHECK(recover_when_saving)
{
	return step_argument(context, "without_undo") == NULL ? recover_when_quiescing(context, why)
	                                                      : STEP_SKIP;
}

/* The copies of an earlier attempt take room until they are replaced. */
CHECK(recover_when_estimating)
{
	return recover_noted(context, "resumes") ? STEP_SKIP : recover_when_saving(context, why);
}

CHECK(recover_when_merging)
{
	return recover_noted(context, "merge") ? recover_when_known(context, why) : STEP_SKIP;
}

CHECK(recover_note_restored)
{
	memo_set(context->memo, "victim", "");
	memo_set(context->memo, "name", "");
	memo_set(context->memo, "restored", "yes");
	return STEP_OK;
}

/* ---- commands ---- */

bool recover_call(const struct step_context *context, enum program program, const char *word,
                  struct command_line *out, struct step_why *why)
{
	struct drbd_row row;
	if (!recover_row(context, &row, NULL)) {
		verdict_why(why, STEP_FAILED, "the resource is no longer managed");
		return false;
	}
	row.recovery = recover_number(context); /* This node's ledger may be behind. */
	return drbd_call(context, program, word, &row, out, why);
}

#define PLAIN_CALL(name, program)                                                                  \
	BUILD(recover_##name)                                                                      \
	{                                                                                          \
		return recover_call(context, program, "recover-" #name, out, why);                 \
	}

PLAIN_CALL(isolate, PROGRAM_DRBD)
PLAIN_CALL(release, PROGRAM_DRBD_LVM)
PLAIN_CALL(reopen, PROGRAM_DRBD_LVM)
PLAIN_CALL(save, PROGRAM_DRBD_WAIT)
PLAIN_CALL(seal, PROGRAM_DRBD_LVM)
PLAIN_CALL(drop, PROGRAM_DRBD_LVM)
PLAIN_CALL(offer, PROGRAM_DRBD)
PLAIN_CALL(disarm, PROGRAM_DRBD)
PLAIN_CALL(connect, PROGRAM_DRBD)
PLAIN_CALL(sync, PROGRAM_DRBD_WAIT)
PLAIN_CALL(merge, PROGRAM_DRBD_WAIT)
PLAIN_CALL(verify, PROGRAM_DRBD_WAIT)

static void add_noted_word(const struct step_context *context, const char *key,
                           struct command_line *out)
{
	char value[2 * VOLUME_NAME_MAX + 2] = "";
	memo_get(context->memo, key, value, sizeof value);
	command_word(out, "%s", value);
}

BUILD(recover_inspect)
{
	struct drbd_row row;
	drbd_call(context, PROGRAM_DRBD, "inspect", NULL, out, why);
	add_noted_word(context, "resource", out);
	if (recover_row(context, &row, NULL) && row.kind == DRBD_PER_DISK)
		command_word(out, "%s", row.volume);
	return true;
}

BUILD(recover_inspect_again)
{
	return is_quiesced(context)
	           ? recover_call(context, PROGRAM_DRBD, "recover-inspect", out, why)
	           : recover_inspect(context, out, why);
}

BUILD(recover_room)
{
	bool built = recover_call(context, PROGRAM_DRBD_LVM, "recover-room", out, why);
	add_noted_word(context, "place", out);
	return built;
}

static bool recall_victim(const struct step_context *context)
{
	char text[VICTIM_TEXT_MAX];
	return memo_get(context->memo, "victim", text, sizeof text) &&
	       split_report_read(text_bytes(text), &reports[VICTIM]);
}

/* The survivor saves the volumes that the merge will overwrite although it has changed them. */
BUILD(recover_allocate)
{
	char fates[SPLIT_PARTS_MAX + 1] = "", identities[17 * SPLIT_PARTS_MAX + 1] = "";
	bool victim = recover_on_victim(context);
	if (!recall_victim(context) ||
	    !recover_call(context, PROGRAM_DRBD_LVM, "recover-allocate", out, why))
		return false;
	memo_get(context->memo, "fates", fates, sizeof fates);
	for (size_t i = 0; fates[i] != '\0'; i++) {
		size_t used = strlen(identities);
		if (fates[i] == '0' + FATE_REPLACE || (victim && fates[i] == '0' + FATE_WRITE_BACK))
			say(identities + used, sizeof identities - used, "%016llx,",
			    (unsigned long long)reports[VICTIM].parts[i].identity);
	}
	add_noted_word(context, "place", out);
	if (victim)
		add_noted_word(context, "scope", out);
	else
		command_word(out, "listed");
	command_word(out, "%s", identities);
	return true;
}

BUILD(recover_discard)
{
	bool built = recover_call(context, PROGRAM_DRBD_WAIT, "recover-discard", out, why);
	command_word(out,
	             step_argument(context, "without_undo") != NULL ? "without-undo" : "with-undo");
	return built;
}

/* ---- reports ---- */

static enum step_verdict take_report(const struct step_context *context,
                                     const struct command_result *result, struct split_report *out,
                                     struct step_why *why)
{
	if (drbd_call_done(context, result, why) != STEP_OK)
		return STEP_FAILED;
	if (!split_report_read(result->out, out))
		return verdict_why(why, STEP_FAILED, "the report of essaim-drbd cannot be read");
	return STEP_OK;
}

/* Only a merge needs the parts, and it decides on the second report. */
static void reduce(const struct step_context *context, struct split_report *report)
{
	char scope[8] = "";
	bool decides = recover_noted(context, "merge") &&
	               memo_get(context->memo, "scope", scope, sizeof scope);
	uint32_t count = 0;
	for (uint32_t i = 0; decides && i < report->part_count; i++) {
		struct split_part part = report->parts[i];
		part.size = part.changed_bytes = 0;
		if (part.identity != 0 &&
		    (part.change != SPLIT_UNCHANGED || strcmp(scope, "all") == 0))
			report->parts[count++] = part;
	}
	report->part_count = count;
	report->history_count = report->history_count > 0;
}

JUDGE(recover_victim_seen)
{
	char text[VICTIM_TEXT_MAX];
	if (take_report(context, result, &reports[VICTIM], why) != STEP_OK)
		return STEP_FAILED;
	reduce(context, &reports[VICTIM]);
	if (split_report_write_line(&reports[VICTIM], text, sizeof text) &&
	    memo_set(context->memo, "victim", text))
		return STEP_OK;
	return verdict_why(why, STEP_FAILED,
	                   "%u changed volumes are too many to merge: use --keep NODE alone",
	                   reports[VICTIM].part_count);
}

struct comparison {
	struct split_pair pair;
	struct drbd_row row;
	struct engine_member hosts[2];
};

static bool take_pair(const struct step_context *context, const struct command_result *result,
                      struct comparison *out, struct step_why *why)
{
	bool known = recover_row(context, &out->row, NULL) && recall_victim(context);
	out->pair.resource = out->row.name;
	for (int i = 0; i < 2; i++) {
		known = known && view_member_by_id(context->view, context->operation->targets[i],
		                                   &out->hosts[i]);
		out->pair.nodes[i] = out->hosts[i].name;
		out->pair.reports[i] = &reports[i];
	}
	if (!known)
		verdict_why(why, STEP_FAILED,
		            "the resource or one of its hosts has left the cluster");
	return known && take_report(context, result, &reports[SURVIVOR], why) == STEP_OK;
}

/* `expected` may be NULL. */
static bool confirm(const struct step_context *context, const struct split_pair *pair,
                    const char *expected, struct step_why *why)
{
	char generations[SPLIT_GENERATIONS_TEXT];
	if (!split_confirmed(pair, why))
		return false;
	split_generations(pair, generations);
	if (expected != NULL && strcmp(expected, generations) != 0) {
		verdict_why(why, STEP_FAILED,
		            "the generation identifiers have changed since the preview: essaim "
		            "drbd recover %s",
		            pair->resource);
		return false;
	}
	if (recover_noted(context, "merge") && split_metadata_changed(pair, VICTIM)) {
		verdict_why(why, STEP_FAILED,
		            "'%s' has changed the LVM metadata, and this merge would lose that: "
		            "essaim drbd recover %s",
		            pair->nodes[VICTIM], pair->resource);
		return false;
	}
	if (recover_noted(context, "merge") && split_merge_survivor(pair, SURVIVOR, why) < 0)
		return false;
	return memo_set(context->memo, "generations", generations) &&
	       memo_set(context->memo, "scope", split_has_common_parent(pair) ? "changed" : "all");
}

JUDGE(recover_split_seen)
{
	struct comparison c;
	struct step_why ignored;
	if (!take_pair(context, result, &c, why))
		return STEP_FAILED;
	if (recover_noted(context, "resumes") && !split_confirmed(&c.pair, &ignored))
		return memo_set(context->memo, "discarded", "yes") ? STEP_OK : STEP_FAILED;
	return confirm(context, &c.pair, step_argument(context, "generations"), why) ? STEP_OK
	                                                                             : STEP_FAILED;
}

JUDGE(recover_decide)
{
	char generations[SPLIT_GENERATIONS_TEXT] = "", digits[SPLIT_PARTS_MAX + 1] = "";
	enum split_fate fates[SPLIT_PARTS_MAX];
	struct comparison c;
	memo_get(context->memo, "generations", generations, sizeof generations);
	if (!take_pair(context, result, &c, why) || !confirm(context, &c.pair, generations, why) ||
	    !split_merge(&c.pair, SURVIVOR, step_argument(context, "pick"), SPLIT_POSSIBLY, fates,
	                 why))
		return STEP_FAILED;
	for (uint32_t i = 0; i < reports[VICTIM].part_count; i++)
		digits[i] = (char)('0' + fates[i]);
	return memo_set(context->memo, "fates", digits) ? STEP_OK : STEP_FAILED;
}

/* ---- outcomes ---- */

/* Joins the items of a helper's output with commas. */
static void join(struct bytes text, uint8_t separator, char *out, size_t size)
{
	size_t used = 0, i = 0;
	for (; i + 1 < text.size && used + sizeof ", ..." < size; i++) {
		bool between = text.data[i] == separator || text.data[i] == '\n';
		if (between)
			out[used++] = ',';
		out[used++] = (char)(between ? ' ' : text.data[i]);
	}
	say(out + used, size - used, "%s", i + 1 < text.size ? "..." : "");
}

JUDGE(recover_done)
{
	struct engine_member self;
	char remark[REMARK_MAX];
	enum step_verdict verdict = drbd_call_done(context, result, why);
	if (verdict != STEP_OK || result->err.size == 0 ||
	    !view_member_by_id(context->view, context->self, &self))
		return verdict;
	join(result->err, '\n', remark, sizeof remark);
	return verdict_why(why, STEP_OK, "on %s, %s", self.name, remark);
}

/* The engine drops the remarks of an undo, so the outcome takes them from the memo. */
JUDGE(recover_restarted)
{
	enum step_verdict verdict = recover_done(context, result, why);
	if (verdict == STEP_OK && why->text[0] != '\0')
		memo_set(context->memo, "remark", why->text);
	return verdict;
}

JUDGE(recover_sealed)
{
	char paths[COPY_LIST_MAX];
	join(result->out, ' ', paths, sizeof paths);
	memo_set(context->memo, recover_on_victim(context) ? "undo" : "rescue", paths);
	return drbd_call_done(context, result, why);
}

/* After an unexpected failure the resync may have begun. A second attempt finds that out. */
JUDGE(recover_discarded)
{
	enum step_verdict verdict = drbd_call_done(context, result, why);
	if (verdict == STEP_UNCERTAIN && !recover_noted(context, "retried") &&
	    memo_set(context->memo, "retried", "yes"))
		return STEP_WAIT;
	return verdict;
}

/* Reopening the device or dropping its copies is safe only while the disk is provably untouched. */
JUDGE(recover_disarmed)
{
	return drbd_call_done(context, result, why) == STEP_OK ? STEP_OK : STEP_HALT;
}
