#include "actions/drbd/drbd_steps.h"

#include <errno.h>
#include <string.h>

#include "actions/drbd/split_state.h"

#define ANSWER_KEY_SIZE 48
#define SILENCE_MAX (60 * SECOND)

/* ---- planning ---- */

int drbd_require_ready(const struct drbd_row *row, struct step_why *why)
{
	char title[DRBD_TITLE_SIZE];
	drbd_title(row, title);
	if (row->phase == DRBD_BUILDING)
		return DRBD_REFUSE(why, -EBUSY, "'%s' is still being created: essaim op wait %llu",
		                   title, (unsigned long long)row->operation);
	if (row->phase == DRBD_REMOVING)
		return DRBD_REFUSE(why, -EBUSY, "'%s' is partly removed: essaim volume remove %s",
		                   title, title);
	if (row->recovery != 0)
		return DRBD_REFUSE(why, -EBUSY,
		                   "the recovery of '%s' is not finished: essaim drbd recover %s",
		                   title, title);
	if (row->disconnected)
		return DRBD_REFUSE(why, -EBUSY, "'%s' is disconnected: essaim drbd connect %s",
		                   title, title);
	return 0;
}

int drbd_require_unsplit(const struct engine_view *view, const struct drbd_row *row,
                         struct step_why *why)
{
	char title[DRBD_TITLE_SIZE];
	if (row->phase != DRBD_READY || !drbd_is_split(view, row))
		return 0;
	drbd_title(row, title);
	return DRBD_REFUSE(why, -EBUSY, "'%s' has a split brain: essaim drbd recover %s", title,
	                   title);
}

int drbd_require_host(const struct engine_view *view, node_id node, struct engine_member *out,
                      struct step_why *why)
{
	if (!view_member_by_id(view, view_known_as(view, node), out))
		return DRBD_REFUSE(
		    why, -EHOSTUNREACH,
		    "a node with a copy is not a member; if it has joined again with its disks, "
		    "see "
		    "'essaim help drbd reclaim', otherwise 'essaim help drbd replace'");
	if (out->state == UNREACHABLE)
		return DRBD_REFUSE(
		    why, -EHOSTUNREACH,
		    "'%s' is unreachable, and its copy is needed: essaim node show %s", out->name,
		    out->name);
	return 0;
}

bool drbd_host_is_absent(const struct engine_view *view, node_id node)
{
	struct engine_member host;
	return view_level(view) >= DRBD_DEGRADED_LEVEL &&
	       (!view_member_by_id(view, view_known_as(view, node), &host) ||
	        view_is_declared_dead(view, host.id));
}

int drbd_require_host_or_verdict(const struct engine_view *view, node_id node,
                                 struct engine_member *out, struct step_why *why)
{
	int r = drbd_require_host(view, node, out, why);
	if (r < 0 && view_level(view) >= DRBD_DEGRADED_LEVEL && !drbd_host_is_absent(view, node))
		verdict_why(why, STEP_FAILED,
		            "'%s' is unreachable; if it is off, go on with one copy after: essaim "
		            "node declare-dead %s",
		            out->name, out->name);
	return r;
}

enum silence_action drbd_silence(CONTEXT, node_id node, struct step_why *why)
{
	struct engine_member host = {.name = "its node"};
	if (!view_is_declared_dead(context->view, node))
		return SILENCE_WAIT;
	view_member_by_id(context->view, node, &host);
	verdict_why(why, STEP_FAILED, "'%s' was declared dead", host.name);
	return SILENCE_FAIL;
}

enum silence_action drbd_brief_silence(CONTEXT, node_id node, struct step_why *why)
{
	if (context->unanswered < SILENCE_MAX)
		return drbd_silence(context, node, why);
	verdict_why(why, STEP_FAILED, "a host stopped answering: essaim node list");
	return SILENCE_FAIL;
}

static bool memo_is(const char *memo, const char *key, const char *value)
{
	char text[DEVICE_PATH_MAX + 1];
	return memo_get(memo, key, text, sizeof text) && strcmp(text, value) == 0;
}

static int refuse_rivals(const struct engine_view *view, const char *memo, uint64_t own,
                         struct step_why *why)
{
	char storage[NAME_MAX_SIZE + 1] = "";
	struct registry_row row;
	memo_get(memo, "d.in", storage, sizeof storage);
	for (uint32_t cursor = 0;
	     storage[0] != '\0' &&
	     view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);) {
		const struct operation_row *other = row.operation;
		if (other->number != own && memo_is(other->memo, "d.in", storage) &&
		    (memo_is(memo, "d.alone", "yes") || memo_is(other->memo, "d.alone", "yes")))
			return DRBD_REFUSE(why, -EBUSY,
			                   "'%s %s' is running on the storage '%s'; wait for it, "
			                   "or abandon it if its host is dead: essaim op show %llu",
			                   other->noun, other->verb, storage,
			                   (unsigned long long)other->number);
	}
	return 0;
}

int drbd_enter_storage(const struct engine_view *view, const char *storage, bool exclusive,
                       struct operation_plan *plan, struct step_why *why)
{
	memo_set(plan->memo, "d.in", storage);
	if (exclusive)
		memo_set(plan->memo, "d.alone", "yes");
	return refuse_rivals(view, plan->memo, 0, why);
}

CHECK(drbd_storage_entered)
{
	return refuse_rivals(context->view, context->memo, context->operation->number, why) < 0
	           ? STEP_FAILED
	           : STEP_OK;
}

/* ---- the selection ---- */

void drbd_select_resource(char *memo, const char *name)
{
	memo_set(memo, "d.resource", name);
}

void drbd_select_storage(char *memo, const char *storage)
{
	memo_set(memo, "d.storage", storage);
}

static bool is_selected(CONTEXT, const struct drbd_row *row)
{
	return memo_is(context->memo, "d.resource", row->name) ||
	       memo_is(context->memo, "d.storage", row->storage) ||
	       (row->phase == DRBD_BUILDING && row->operation == context->operation->number);
}

bool drbd_selected(CONTEXT, uint32_t *cursor, struct drbd_row *out, uint64_t *out_version)
{
	while (drbd_next(context->view, cursor, out, out_version)) {
		if (is_selected(context, out))
			return true;
	}
	return false;
}

static bool first_not_done(CONTEXT, struct drbd_row *out)
{
	char done[DRBD_NAME_MAX + 1] = "";
	struct drbd_row row;
	bool found = false;
	memo_get(context->memo, "d.done", done, sizeof done);
	for (uint32_t cursor = 0; drbd_selected(context, &cursor, &row, NULL);) {
		if (strcmp(row.name, done) > 0 && (!found || strcmp(row.name, out->name) < 0)) {
			*out = row;
			found = true;
		}
	}
	return found;
}

bool drbd_turn(CONTEXT, const char *word, struct drbd_row *out)
{
	char round[ANSWER_KEY_SIZE];
	say(round, sizeof round, "%s %llx", word, (unsigned long long)context->self);
	if (!memo_is(context->memo, "d.round", round)) {
		memo_set(context->memo, "d.round", round);
		memo_set(context->memo, "d.done", "");
	}
	return first_not_done(context, out);
}

bool drbd_call_each(CONTEXT, enum program program, const char *word, struct command_line *out,
                    struct step_why *why)
{
	struct drbd_row row;
	if (drbd_turn(context, word, &row))
		return drbd_call(context, program, word, &row, out, why);
	return context->operation->undoing ||
	       DRBD_REFUSE(why, false, "the DRBD resource is not recorded any more");
}

JUDGE(drbd_each_done)
{
	struct drbd_row row;
	enum step_verdict verdict = drbd_call_done(context, result, why);
	if (verdict == STEP_OK && first_not_done(context, &row)) {
		if (!memo_set(context->memo, "d.done", row.name))
			return verdict_why(why, STEP_FAILED,
			                   "the operation's saved state is too large");
		if (first_not_done(context, &row))
			return STEP_AGAIN;
	}
	memo_set(context->memo, "d.round", "");
	return verdict;
}

/* ---- answers ---- */

static const char *answer_key(node_id node, const char *key, char out[ANSWER_KEY_SIZE])
{
	say(out, ANSWER_KEY_SIZE, "d.%llx.%s", (unsigned long long)node, key);
	return out;
}

JUDGE(drbd_answered)
{
	static const char *const keys[] = {"address", "slots",     "secret",   "zeroed",
	                                   "role",    "differing", "allocated"};
	char key[ANSWER_KEY_SIZE], value[DEVICE_PATH_MAX + 1];
	if (drbd_call_done(context, result, why) != STEP_OK)
		return STEP_FAILED;
	for (size_t i = 0; result->out.size > 0 && i < sizeof keys / sizeof keys[0]; i++) {
		if (memo_get((const char *)result->out.data, keys[i], value, sizeof value) &&
		    !memo_set(context->memo, answer_key(context->self, keys[i], key), value))
			return verdict_why(why, STEP_FAILED,
			                   "the operation's saved state is too large");
	}
	return STEP_OK;
}

bool drbd_answer_of(const char *memo, node_id node, const char *key, char *out, size_t size)
{
	char text[ANSWER_KEY_SIZE];
	return memo_get(memo, answer_key(node, key, text), out, size);
}

bool drbd_answer_is(const char *memo, node_id node, const char *key, const char *value)
{
	char text[ANSWER_KEY_SIZE];
	return memo_is(memo, answer_key(node, key, text), value);
}

BUILD(drbd_release)
{
	return drbd_call_each(context, PROGRAM_DRBD, "make-secondary", out, why);
}

BUILD(drbd_destroy)
{
	return drbd_call_each(context, PROGRAM_DRBD_LVM, "destroy", out, why);
}
