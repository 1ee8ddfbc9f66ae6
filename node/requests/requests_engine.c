/*
 * requests_engine.c: what users ask of the operation engine: op, job, and every verb that is an operation.
 */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "actions/vm/verb_vm_many.h"
#include "proto/text/arguments.h"
#include "actions/import/comparison.h"
#include "actions/verbs.h"
#include "actions/vm/migration/migration_plan.h"
#include "node/body_clock.h"
#include "node/runner/engine_body.h"
#include "proto/codec/codec_registry.h"
#include "node/control/control_request.h"
#include "node/control/control_verbs.h"
#include "proto/text/text.h"
#include "proto/text/weekdays.h"
#include "node/requests/preflight.h"
#include "node/requests/views/views_engine.h"

/* A node can have 64 requests at the master. Waits must leave room for changes and for renewals of locks. */
#define WAITS_AT_MASTER 20
#define ENDED_WAITS_AT_MASTER 8 /* more, for operations that are not known to be running */
#define WAIT_PATIENCE (600 * SECOND) /* as long as the mind waits; then the command line asks anew */

/* ---- answers ---- */

static const char *result_name(enum engine_result result)
{
	switch (result) {
	case ENGINE_DONE:
		return "done";
	case ENGINE_STARTED:
		return "started";
	case ENGINE_REFUSED:
		return "refused";
	case ENGINE_LOCKED:
		return "locked";
	case ENGINE_FAILED:
		return "failed";
	case ENGINE_UNDONE:
		return "undone";
	case ENGINE_UNKNOWN:
		return "unknown";
	case ENGINE_NOT_FOUND:
		return "not found";
	case ENGINE_NOT_MASTER:
	case ENGINE_CHECKING:
	case ENGINE_UNAVAILABLE:
		break;
	}
	return "unavailable";
}

static json_t *render_told(const struct client *client, const struct engine_answer *a)
{
	char id[64];
	views_operation_id(&a->operation, id);
	json_object_set_new(client->kept, "demand", json_loads(a->demand, 0, NULL));
	return json_pack("{s:I, s:s, s:O, s:s, s:s, s:s, s:s*, s:O*, s:s*, s:o*}", "operation", (json_int_t)a->number, "id", id,
	                 "what", json_object_get(client->kept, "what"), "result",
	                 result_name(a->result), "state",
	                 a->number == 0 ? "" : operation_state_name(a->state), "text", a->text,
	                 "cause", cause_name(a->cause, NULL), "demand", json_object_get(client->kept, "demand"),
	                 "confirm", a->confirm[0] != '\0' ? a->confirm : NULL, "comparison", comparison_read(a->text));
}

/* `before` and `after` stand around the words that were typed. */
static void refuse_told(struct client *client, const struct engine_answer *a, int code,
                        const char *before, const char *after)
{
	char what[128], hint[80] = "essaim op list";
	const char *asked = json_string_value(json_object_get(client->kept, "what"));
	snprintf(what, sizeof what, "%s'%.60s'%s", before, asked, after);
	if (a->number != 0)
		snprintf(hint, sizeof hint, "essaim op show %llu", (unsigned long long)a->number);
	else if (strncmp(asked, "op", 2) != 0 && (a->result == ENGINE_REFUSED || a->result == ENGINE_NOT_FOUND)) /* nobody is in the way */
		snprintf(hint, sizeof hint, "essaim help %.60s", asked);
	client_refuse(client, code, hint, what, "%s", a->text);
}

enum error_code code_of_refusal(struct client *client, const struct engine_answer *a)
{
	if (a->result == ENGINE_LOCKED)
		return ERROR_OPERATION_CONFLICT;
	if (a->result == ENGINE_NOT_FOUND)
		return strncmp(client->verb, "job", 3) == 0 ? ERROR_JOB_NOT_FOUND : ERROR_OPERATION_NOT_FOUND;
	enum refusal_cause cause = member_cause(client, a->cause, text_bytes(a->text));
	client->cause = cause != CAUSE_OTHER ? cause : a->category;
	return error_code_of(error_code_of(cause) != ERROR_FAILED ? cause : a->category);
}

/* What is asked here next must find it so (control.h). 0: nothing was begun. */
static void note_end(struct control *control, uint64_t number)
{
	struct now now;
	body_clock_read(&now);
	if (number == 0)
		return;
	control->told = number;
	control->told_at = now.boot;
	control->behind = true;
}

/* NULL: it was refused. */
static json_t *render_answer(struct client *client, const struct answer *answer)
{
	static uint8_t memory[ENGINE_ARENA_SIZE];
	static struct engine_told told; /* large, and one thread */
	struct arena arena = {memory, sizeof memory, 0};
	if (!engine_told_decode(answer->value, &arena, &told) || told.is_progress) {
		client_refuse(client, 4, "essaim op list", "the answer is not understood",
		              "the master runs an incompatible version of essaim");
		return NULL;
	}
	bool ended = told.answer.result == ENGINE_FAILED || told.answer.result == ENGINE_UNDONE ||
	             told.answer.result == ENGINE_UNKNOWN;
	if (ended || told.answer.result == ENGINE_DONE)
		note_end(client->control, told.answer.number);
	if (client->follow_operation && ended)
		return render_told(client, &told.answer); /* the wait itself went well */
	if (told.answer.result == ENGINE_UNDONE && strcmp(client->verb, "op cancel") == 0)
		return render_told(client, &told.answer); /* That is what was asked for. */
	client->cause = told.answer.cause;
	switch (told.answer.result) {
	case ENGINE_DONE:
	case ENGINE_STARTED:
		return render_told(client, &told.answer);
	case ENGINE_REFUSED:
	case ENGINE_LOCKED:
	case ENGINE_NOT_FOUND:
		refuse_told(client, &told.answer, code_of_refusal(client, &told.answer), "", " was refused");
		return NULL;
	case ENGINE_NOT_MASTER:
	case ENGINE_CHECKING:
	case ENGINE_UNAVAILABLE:
		refuse_told(client, &told.answer, 3, "", " was refused");
		return NULL;
	case ENGINE_FAILED:
		refuse_told(client, &told.answer, 1, "", " failed");
		return NULL;
	case ENGINE_UNDONE:
		refuse_told(client, &told.answer, 1, "", " did not complete and was rolled back");
		return NULL;
	case ENGINE_UNKNOWN:
		refuse_told(client, &told.answer, 4, "the outcome of ", " is unknown");
		return NULL;
	}
	return NULL;
}

/* Why nothing is heard of it, if that is plain from here. */
static bool tell_pause(struct client *client, char *out, size_t size)
{
	struct status_view status;
	client_status(client, &status);
	if (status.master_known)
		snprintf(out, size, "waiting for the operation");
	else
		snprintf(out, size, "there is no master at the moment: the operation continues; still waiting");
	return true;
}

static json_t *progress_json(const struct engine_told *told)
{
	const struct engine_progress *p = &told->progress;
	return json_pack("{s:I, s:s, s:b, s:i, s:i, s:s, s:I, s:I, s:I, s:I, s:I, s:s}", "operation",
	                 (json_int_t)told->answer.number, "state",
	                 p->state == 0 ? "" : operation_state_name(p->state), "undoing", p->undoing,
	                 "step", (int)p->step, "steps", (int)p->step_count, "phase", p->phase,
	                 "done_bytes", (json_int_t)p->done_bytes, "total_bytes",
	                 (json_int_t)p->total_bytes, "rate", (json_int_t)p->rate, "left_ms",
	                 p->time_left < 0 ? (json_int_t)-1 : (json_int_t)(p->time_left / MILLISECOND),
	                 "step_ms",
	                 p->step_age < 0 ? (json_int_t)-1 : (json_int_t)(p->step_age / MILLISECOND),
	                 "waits", p->waits);
}

void operation_progress(struct client *client, struct bytes bytes)
{
	static uint8_t memory[ENGINE_ARENA_SIZE];
	static struct engine_told told;
	struct arena arena = {memory, sizeof memory, 0};
	if (client->follow_operation && engine_told_decode(bytes, &arena, &told) && told.is_progress)
		client_event(client, progress_json(&told));
}

/* ---- asking ---- */

static void ask(struct client *client, struct engine_request *request)
{
	static uint8_t bytes[ENGINE_BYTES_MAX];
	struct command command = {.kind = COMMAND_ENGINE, .if_version = NO_VERSION};
	/* A refusal because of a silent host must arrive while the client still waits. */
	request->patience = client->patience - (client->patience < 4 * SECOND ? client->patience / 4 : SECOND);
	size_t size = engine_request_encode(request, bytes, sizeof bytes);
	if (size == 0) {
		client_refuse(client, 2, NULL, "the command is too long", "its arguments exceed the size limit");
		return;
	}
	command.value = (struct bytes){bytes, size};
	if (request->dry_run && client->args == NULL) /* for client_refuse_answer */
		client->args = json_pack("{s:b}", "dry_run", true);
	client_ask(client, &command, render_answer);
}

static bool usage(struct client *client, const struct error *error)
{
	client_usage(client, error);
	return false;
}

static void keep_what(struct client *client, const char *what)
{
	client->kept = json_pack("{s:s}", "what", what);
}

/* {"NAME": "VALUE" | ["VALUE", …]} */
static bool take_arguments(struct client *client, const json_t *args, struct arguments *out)
{
	const json_t *list = json_object_get(args, "arguments"), *value, *one;
	struct error error;
	const char *name;
	size_t i;
	json_object_foreach((json_t *)list, name, value)
	{
		bool fits = true;
		if (json_is_string(value))
			fits = arguments_add(out, name, json_string_value(value));
		json_array_foreach(value, i, one)
			fits = fits && json_is_string(one) &&
			       arguments_add(out, name, json_string_value(one));
		if (!fits || (!json_is_string(value) && !json_is_array(value))) {
			error_set(&error, 0, "argument '%.60s' is not a string, or is too long: all arguments together have at most %d bytes%s", name,
			          OPERATION_ARGUMENTS_MAX, strcmp(name, "more") == 0 ? "; choose the machines with --tag" : "");
			return usage(client, &error);
		}
	}
	return true;
}

static bool take_word(struct client *client, const json_t *args, const char *key, size_t max, char *out)
{
	const char *text;
	struct error error;
	if (args_text(args, key, &text, &error) < 0)
		return usage(client, &error);
	if (strlen(text) > max || text[0] == '\0') {
		error_set(&error, 0, "'%s' is empty or longer than %zu characters", key, max);
		return usage(client, &error);
	}
	memcpy(out, text, strlen(text) + 1);
	return true;
}

static bool take_verb(struct client *client, const json_t *args, struct engine_request *r)
{
	char what[2 * OPERATION_WORD_MAX + 2];
	if (!take_word(client, args, "noun", OPERATION_WORD_MAX, r->noun) ||
	    !take_word(client, args, "verb", OPERATION_WORD_MAX, r->verb) ||
	    !take_arguments(client, args, &r->arguments))
		return false;
	snprintf(what, sizeof what, "%s %s", r->noun, r->verb);
	if (client->kept == NULL)
		keep_what(client, what);
	return true;
}

static bool take_duration(struct client *client, const json_t *args, const char *key, duration *out)
{
	struct error error;
	int64_t ms = 0;
	if (args_number_optional(args, key, 0, INT64_MAX / MILLISECOND, &ms, &error) < 0)
		return usage(client, &error);
	*out = ms * MILLISECOND;
	return true;
}

static bool take_number(struct client *client, const json_t *args, uint64_t *out)
{
	struct error error;
	int64_t number = 0;
	if (args_number(args, "operation", 1, INT64_MAX, &number, &error) < 0)
		return usage(client, &error);
	*out = (uint64_t)number;
	return true;
}

/* What does not fit an argument: borrowed from `args`. */
static bool take_blob(struct client *client, const json_t *args, struct bytes *out)
{
	const char *text = NULL;
	struct error error;
	if (args_text_optional(args, "blob", &text, &error) < 0)
		return usage(client, &error);
	*out = text_bytes(text == NULL ? "" : text);
	if (out->size <= OPERATION_BLOB_MAX)
		return true;
	error_set(&error, 0, "the attached data has %zu bytes; the limit is %d", out->size, OPERATION_BLOB_MAX);
	return usage(client, &error);
}

static void warn_of_restart(struct client *client, const struct engine_request *r)
{
	struct now now;
	body_clock_read(&now);
	struct plan_context context = {.view = engine_body_view(client->body->engine, &now), .arguments = &r->arguments, .now_wall = now.wall};
	if (!r->dry_run && verb_find(&verbs, r->noun, r->verb) == &verb_vm_migrate && migration_restarts_container(&context))
		client_notice(client, "a container cannot migrate live: it will be shut down and started again");
}

static void start_operation(struct client *client, const json_t *args)
{
	static struct engine_request r;
	r = (struct engine_request){.ask = ASK_START, .detach = true,
		.dry_run = args_flag(args, "dry_run")};
	client_who(client, r.who);
	if (!take_verb(client, args, &r) || !take_duration(client, args, "deadline_ms", &r.deadline) ||
	    !take_blob(client, args, &r.blob))
		return;
	if (json_dumpb(json_object_get(args, "promised"), r.promised, ENGINE_DEMAND_MAX, JSON_COMPACT) > ENGINE_DEMAND_MAX) {
		client_refuse(client, 1, NULL, "the plan is too large", "the machines' disks lie in too many folders: move some of them first");
		return;
	}
	warn_of_restart(client, &r);
	preflight_locally(client, &r, ask);
}

/* Returns a copy in which a list of machines that does not fit the arguments is the blob, or else NULL. */
static json_t *with_names_as_blob(const json_t *args)
{
	const json_t *arguments = json_object_get(args, "arguments"), *names = json_object_get(arguments, "more");
	size_t at_most = json_dumpb(arguments, NULL, 0, JSON_COMPACT) + json_array_size(names) * strlen("more=");
	if (json_array_size(names) == 0 || at_most < OPERATION_ARGUMENTS_MAX || json_object_get(args, "blob") != NULL)
		return NULL;
	char *text = json_dumps(names, JSON_COMPACT);
	json_t *copy = json_deep_copy(args);
	if (json_object_set_new(copy, "blob", json_string(text)) == 0)
		json_object_set(json_object_get(copy, "arguments"), "more", json_array_get(names, 0));
	free(text);
	return copy;
}

/* It is committed when this is answered; whoever wants its end asks `op wait`. */
void verb_op_start(struct client *client, const json_t *args)
{
	json_t *copy = gossip_level(client->body->gossip) >= VM_MANY_BLOB_LEVEL ? with_names_as_blob(args) : NULL;
	start_operation(client, copy != NULL ? copy : args);
	json_decref(copy);
}

static void name_what(struct client *client, uint64_t number)
{
	char what[64];
	views_operation_name(client->body->gossip, number, what, sizeof what);
	keep_what(client, what);
}

static int waits_at_master(const struct control *control)
{
	const struct client *client;
	int count = 0;
	TAILQ_FOREACH(client, &control->clients, link)
		count += client->follow_operation && client->abandon;
	return count;
}

/* An operation that has just begun may be missing from this node's ledger. */
static bool seems_running(const struct client *client, duration waited)
{
	struct registry_row row;
	if (views_audit_row(client->body->gossip, client->awaited, &row))
		return row.audit->ended_wall == 0;
	return waited < CATCH_UP_LIMIT;
}

/* Without room at the master, it watches this node's ledger and shows no progress. */
static void wait_for_operation(struct client *client)
{
	static struct engine_request r;
	duration waited = body_clock_monotonic() - client->waiting_since;
	int room = WAITS_AT_MASTER + (seems_running(client, waited) ? 0 : ENDED_WAITS_AT_MASTER);
	if (waited >= WAIT_PATIENCE) {
		client_refuse(client, ERROR_OUTCOME_UNKNOWN, "essaim op list", "no answer in time", "the operation may still be running");
	} else if (waits_at_master(client->control) >= room) {
		client_later(client, PROGRESS_PERIOD, wait_for_operation);
	} else {
		r = (struct engine_request){.ask = ASK_WAIT, .number = client->awaited};
		client_who(client, r.who);
		client->patience = WAIT_PATIENCE - waited;
		ask(client, &r);
	}
}

void verb_op_wait(struct client *client, const json_t *args)
{
	if (!take_number(client, args, &client->awaited))
		return;
	name_what(client, client->awaited);
	client->follow_operation = true;
	client->waiting_since = body_clock_monotonic();
	wait_for_operation(client);
	client_tell(client, tell_pause);
}

void verb_op_cancel(struct client *client, const json_t *args)
{
	static struct engine_request r;
	r = (struct engine_request){.ask = args_flag(args, "abandon") ? ASK_ABANDON : ASK_CANCEL};
	client_who(client, r.who);
	if (!take_number(client, args, &r.number))
		return;
	keep_what(client, client->verb);
	ask(client, &r);
}

/* ---- jobs ---- */

static const struct engine_view *view_of(const struct client *client)
{
	struct now now;
	body_clock_read(&now);
	return engine_body_view(client->body->engine, &now);
}

static bool take_days(struct client *client, const json_t *args, struct engine_request *r)
{
	struct error error;
	struct tm local;
	const char *days = NULL;
	time_t first = r->first_wall != 0 ? r->first_wall / SECOND : time(NULL);
	int64_t offset = localtime_r(&first, &local) != NULL ? local.tm_gmtoff : 0;
	if (args_text_optional(args, "days", &days, &error) < 0 ||
	    args_number_optional(args, "utc_offset_seconds", -86400, 86400, &offset, &error) < 0)
		return usage(client, &error);
	r->days.offset_seconds = (int32_t)offset;
	if (days == NULL || weekdays_parse(days, &r->days.mask))
		return true;
	error_set(&error, 0, "--days takes weekdays such as mon-fri or sat,sun, or the word all");
	return usage(client, &error);
}

static void write_job(struct client *client, const json_t *args, struct engine_request *r)
{
	char reason[200];
	bool adds = r->ask == ASK_JOB_ADD;
	bool has_command = adds || json_object_get(args, "noun") || json_object_get(args, "verb") || json_object_get(args, "arguments");
	const char *help = adds ? "essaim help job add" : "essaim help job set", *what = adds ? "'job add' was refused" : "'job set' was refused";
	client_who(client, r->who);
	keep_what(client, client->verb);
	if (!take_word(client, args, "name", NAME_MAX_SIZE, r->job) || (has_command && !take_verb(client, args, r)) ||
	    !take_duration(client, args, "every_ms", &r->every) ||
	    !take_duration(client, args, "first_ms", &r->first_wall) || !take_days(client, args, r))
		return;
	if (r->disable && r->enable)
		client_refuse(client, 2, help, what, "give either --disable or --enable");
	else if (!adds && !r->every && json_object_get(args, "every_ms"))
		client_refuse(client, 2, help, what, "--every cannot be 0: to stop the job, give --disable");
	else if (!has_command && !r->every && !r->first_wall && !r->days.mask && !r->disable && !r->enable)
		client_refuse(client, 2, help, what, "give --every, --at, --days, --disable, --enable or a command");
	else if ((!adds || r->days.mask) && view_level(view_of(client)) < JOB_SET_LEVEL) /* An older master would ignore the days. */
		client_refuse(client, ERROR_UPGRADE_REQUIRED, "essaim node list", what, "%s needs every member to run this version of essaim", adds ? "--days" : "it");
	else if (has_command && !command_can_be_job(command_find(r->noun, r->verb), json_object_get(args, "arguments"), reason, sizeof reason))
		client_refuse(client, 1, help, what, "'%s %s' cannot be a job, because %s", r->noun, r->verb, reason);
	else
		ask(client, r);
}

void verb_job_add(struct client *client, const json_t *args)
{
	static struct engine_request r;
	r = (struct engine_request){.ask = ASK_JOB_ADD};
	write_job(client, args, &r);
}

void verb_job_set(struct client *client, const json_t *args)
{
	static struct engine_request r;
	r = (struct engine_request){.ask = ASK_JOB_SET, .dry_run = args_flag(args, "dry_run"),
		.disable = args_flag(args, "disable"), .enable = args_flag(args, "enable")};
	write_job(client, args, &r);
}

static void ask_job(struct client *client, const json_t *args, enum engine_ask what)
{
	static struct engine_request r;
	r = (struct engine_request){.ask = what, .detach = true};
	client_who(client, r.who);
	keep_what(client, client->verb);
	if (take_word(client, args, "name", NAME_MAX_SIZE, r.job))
		ask(client, &r);
}

void verb_job_run(struct client *client, const json_t *args)
{
	ask_job(client, args, ASK_JOB_RUN);
}

void verb_job_remove(struct client *client, const json_t *args)
{
	ask_job(client, args, ASK_JOB_REMOVE);
}
