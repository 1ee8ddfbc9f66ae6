#include "node/cli/operation.h"
#include "node/cli/terminal/bar.h"
#include "node/cli/client.h"
#include "node/cli/terminal/human.h"
#include "node/commands/json.h"
#include "node/cli/request.h"
#include "proto/text/value.h"

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define AGAIN_MS 500

int operation_prepare(struct invocation *in, struct failure *f)
{
	const char *text = json_text(in->args, "operation");
	uint64_t number;
	if (!decimal_parse(text, INT64_MAX, &number) || number < 1) {
		char why[128];
		snprintf(why, sizeof why, "'%.60s' is not the number of an operation", text);
		failure_set(f, CODE_USAGE, "the command is not understood", why);
		failure_hint(f, "essaim op list");
		return CODE_USAGE;
	}
	json_object_set_new(in->args, "operation", json_integer((json_int_t)number));
	return CODE_DONE;
}

/* ---- Ctrl-C ---- */

static char farewell[160];

/* Only what may be called from a handler. */
static void on_interrupt(int signal_number)
{
	ssize_t written = write(STDERR_FILENO, farewell, strlen(farewell));
	(void)written;
	_exit(128 + signal_number);
}

static void say_farewell_at_interrupt(const struct invocation *in, json_int_t number)
{
	struct sigaction action = {.sa_handler = on_interrupt};
	snprintf(farewell, sizeof farewell,
		 "\noperation %lld continues; 'essaim op wait %lld' follows it, 'essaim op cancel %lld' stops it\n",
		 (long long)number, (long long)number, (long long)number);
	if (json_member(in->args, "stamp") != NULL)
		snprintf(farewell, sizeof farewell, "\nthe upload waits: repeat the command to resume it; 'essaim op cancel %lld' stops it\n",
			 (long long)number);
	if (json_truth(in->args, "piped"))
		snprintf(farewell, sizeof farewell, "\nthe pipe ends here, so an unfinished import is rolled back; 'essaim op wait %lld' shows the result\n",
			 (long long)number);
	sigaction(SIGINT, &action, NULL);
}

/* ---- waiting ---- */

struct waiting {
	const struct invocation *in;
	struct bar bar;
	bool heard; /* of the operation, once: from then on silence is a pause */
};

static bool on_progress(void *context, const json_t *event)
{
	struct waiting *w = context;
	w->heard = true;
	if (w->in->globals->json)
		json_print_line(event);
	else
		bar_show(&w->bar, event);
	return fflush(stdout) == 0 && !ferror(stdout);
}

static void on_text(void *context, const char *text)
{
	struct waiting *w = context;
	bar_say(&w->bar, text);
}

/* It may well go on: nobody who knows its end was heard. */
static bool interrupted(int code, const struct failure *f)
{
	return code == CODE_NO_MASTER || code == CODE_UNKNOWN || (code != CODE_DONE && !f->answered);
}

static int ask_once(const struct invocation *in, struct waiting *w, json_int_t number,
		    json_t **out_result, struct failure *f)
{
	json_t *args = json_pack("{s:I}", "operation", number);
	struct exchange x = {.verb = "op wait", .args = args, .endless = true,
			     .on_event = on_progress, .on_text = on_text, .context = w};
	*f = (struct failure){0};
	int code = request_exchange(in, &x, out_result, f);
	json_decref(args);
	return code;
}

/* What its end means for whoever waited. */
static int judge(const struct invocation *in, json_t *result, struct failure *f)
{
	const char *end = json_text(result, "result"), *verb = json_text(result, "what");
	char what[160], typed[64];
	if (strncmp(verb, "operation ", 10) == 0 && strcmp(in->command->noun, "op") != 0) { /* this node's ledger did not have it yet */
		snprintf(typed, sizeof typed, "%s %s", in->command->noun, in->command->verb);
		verb = typed;
	}
	if (strcmp(end, "done") == 0) {
		if (in->globals->json)
			json_print_line(result);
		else if (*json_text(result, "text"))
			human_print(stdout, json_text(result, "text")), putchar('\n');
		else if (human_listens())
			fprintf(stderr, "done\n");
		return CODE_DONE;
	}
	bool unknown = strcmp(end, "unknown") == 0;
	if (strcmp(end, "undone") == 0)
		snprintf(what, sizeof what, "'%.60s' did not complete and was rolled back", verb);
	else if (unknown)
		snprintf(what, sizeof what, "the outcome of '%.60s' is unknown", verb);
	else
		snprintf(what, sizeof what, "'%.60s' failed", verb);
	failure_set(f, unknown ? CODE_UNKNOWN : CODE_FAILED, what, json_text(result, "text"));
	f->cause = cause_named(json_text(result, "cause"));
	failure_hint(f, "essaim op show %lld", (long long)json_number(result, "operation"));
	return f->code;
}

/* `begun`: somebody told us that it exists. `guest`, from the start of an import, is added to the result unless it is NULL. */
static int wait_for(const struct invocation *in, json_int_t number, bool begun, json_t *guest, struct failure *f)
{
	struct waiting w = {.in = in, .heard = begun};
	json_t *result = NULL;
	int code;
	bar_begin(&w.bar, !in->globals->json);
	say_farewell_at_interrupt(in, number);
	while (interrupted(code = ask_once(in, &w, number, &result, f), f)) {
		if (!w.heard && !f->answered)
			break; /* no daemon from the beginning: that is no pause */
		bar_say(&w.bar, f->answered ? "no master answers at the moment; the operation continues"
					    : "the daemon is unavailable; the operation continues");
		poll(NULL, 0, AGAIN_MS);
	}
	bar_end(&w.bar);
	signal(SIGINT, SIG_DFL);
	if (guest != NULL)
		json_object_set(result, "guest", guest);
	if (code == CODE_DONE && result != NULL)
		code = judge(in, result, f);
	json_decref(result);
	return code;
}

int operation_wait_perform(struct invocation *in, struct failure *f)
{
	int code = operation_prepare(in, f);
	return code != CODE_DONE ? code : wait_for(in, json_number(in->args, "operation"), false, NULL, f);
}

/* ---- starting ---- */

static void show_started(const struct invocation *in, const json_t *result)
{
	if (in->globals->json)
		json_print(result);
	else if (json_number(result, "operation") == 0)
		human_print(stdout, json_text(result, "text")), putchar('\n');
	else
		printf("%lld\n", (long long)json_number(result, "operation"));
}

static int start(const struct invocation *in, const json_t *args, json_t **out_result, struct failure *f)
{
	json_t *request = operation_request(in->command->noun, in->command->verb, args);
	struct exchange x = {.verb = "op start", .args = request, .writes = true};
	int code = request_exchange(in, &x, out_result, f);
	json_decref(request);
	return code;
}

/* Each of the procedure's own requests has the time limit, so the whole has none. */
static int call_procedure(const struct invocation *in, json_t **out_result, struct failure *f)
{
	char name[64];
	command_name(in->command, name, sizeof name);
	struct exchange x = {.verb = name, .args = in->args, .writes = in->command->writes, .procedure = true};
	int code = request_exchange(in, &x, out_result, f);
	/* A daemon of 0.1.0 that has not been restarted can still start and stop machines. */
	if (code != CODE_DONE && f->older_daemon && in->command->operation && operation_procedure_key(in->args) == NULL) {
		*f = (struct failure){0};
		code = start(in, in->args, out_result, f);
	}
	return code;
}

int operation_follow(const struct invocation *in, json_int_t number, struct failure *f)
{
	return wait_for(in, number, true, NULL, f);
}

int operation_perform(struct invocation *in, struct failure *f)
{
	json_t *result = NULL;
	int code = in->command->prepare != NULL ? in->command->prepare(in, f) : CODE_DONE;
	if (code == CODE_DONE && in->job != NULL)
		return job_schedule(in, f);
	if (code == CODE_DONE)
		code = in->command->has_procedure ? call_procedure(in, &result, f) : start(in, in->args, &result, f);
	json_int_t number = json_number(result, "operation");
	if (code == CODE_DONE && json_member(result, "operation") == NULL)
		request_show(in, result);
	else if (code == CODE_DONE && (json_truth(in->args, "detach") || number == 0))
		show_started(in, result);
	else if (code == CODE_DONE)
		code = wait_for(in, number, true, json_member(result, "guest"), f);
	json_decref(result);
	return code;
}

int operation_plan(const struct invocation *in, json_t **out_plan, struct failure *f)
{
	json_t *args = json_copy(in->args);
	json_object_set_new(args, "dry_run", json_true());
	json_object_set(args, "confirm", json_object_get(args, in->command->arguments[0].key));
	int code = start(in, args, out_plan, f);
	json_decref(args);
	return code;
}

int operation_cancel_perform(struct invocation *in, struct failure *f)
{
	json_t *result = NULL;
	struct exchange x = {.verb = "op cancel", .args = in->args, .writes = true};
	int code = operation_prepare(in, f);
	if (code == CODE_DONE)
		code = request_exchange(in, &x, &result, f);
	if (code == CODE_DONE)
		request_show(in, result);
	json_decref(result);
	return code;
}
