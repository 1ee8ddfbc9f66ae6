/*
 * `essaim wait` polls the status, so that it also waits for a daemon that is not running yet.
 */
#include <poll.h>
#include <string.h>

#include "node/cli/client.h"
#include "node/cli/scripting.h"
#include "node/cli/terminal/spinner.h"
#include "node/commands/json.h"
#include "proto/words.h"

#define POLL_MS 50
#define REQUEST_MS 1000
#define TIMED_OUT "'wait' timed out"

static int check(const struct invocation *in, const json_t *status, struct failure *f)
{
	json_int_t reachable = json_number(json_member(status, "members"), "reachable");
	const char *problem = json_text(status, "join_problem");
	char why[512];
	if (strcmp(json_text(status, "standing"), "member") != 0) {
		snprintf(why, sizeof why, "this node is not a member of a cluster%s%s",
		         *problem != '\0' ? ": " : "", problem);
		failure_set(f, CODE_FAILED, TIMED_OUT, why);
		failure_name(f, ERROR_NOT_MEMBER);
	} else if (json_truth(in->args, "master") && json_member(status, "master") == NULL) {
		failure_set(f, CODE_NO_MASTER, TIMED_OUT, "there is no master");
	} else if (reachable < json_number(in->args, "members")) {
		snprintf(why, sizeof why, "reachable members: %lld, wanted: %lld", reachable,
		         json_number(in->args, "members"));
		failure_set(f, CODE_FAILED, TIMED_OUT, why);
	} else {
		return CODE_DONE;
	}
	failure_hint(f, "essaim status");
	return f->code;
}

int wait_perform(struct invocation *in, struct failure *f)
{
	struct exchange x = {.socket = in->globals->socket,
	                     .verb = "status",
	                     .args = in->args,
	                     .timeout_ms = REQUEST_MS};
	int64_t until_ms =
	    in->globals->timeout_given ? monotonic_ms() + in->globals->timeout_ms : INT64_MAX;
	struct spinner spinner;
	json_t *status;
	int code;
	if (json_number(in->args, "members") > MEMBERS_MAX)
		return failure_set(f, CODE_USAGE, "option '--members'",
		                   "a cluster has at most 4096 members");
	spinner_begin(&spinner, true);
	for (;;) {
		code = client_exchange(&x, &status, f);
		if (code == CODE_DONE)
			code = check(in, status, f);
		if (code == CODE_DONE || monotonic_ms() >= until_ms)
			break;
		json_decref(status);
		spinner_say(&spinner, f->why);
		spinner_turn(&spinner);
		poll(NULL, 0, POLL_MS);
	}
	spinner_end(&spinner);
	if (code == CODE_DONE && in->globals->json)
		json_print(status);
	json_decref(status);
	return code;
}
