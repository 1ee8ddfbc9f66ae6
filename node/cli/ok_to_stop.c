/*
 * `node ok-to-stop`. The client does the waiting, so that a restart of the daemon does not end it.
 */
#include <poll.h>
#include <string.h>

#include "node/cli/client.h"
#include "node/cli/host.h"
#include "node/cli/terminal/reasons.h"
#include "node/cli/terminal/spinner.h"
#include "node/commands/json.h"

#define PAUSE_MS 1000  /* Each check starts a helper on the node. */
#define CHECK_MS 10000 /* as without --wait */

static bool is_worth_repeating(const struct failure *f)
{
	return !f->older_daemon && f->code != CODE_USAGE && !failure_is(f, ERROR_NODE_NOT_FOUND) &&
	       !failure_is(f, ERROR_NOT_MEMBER) && !failure_is(f, ERROR_PERMISSION_DENIED);
}

/* Prints the reasons if they differ from *shown, which they replace. */
static void show_progress(const json_t *answer, const struct failure *f, json_t **shown)
{
	json_t *reasons = answer != NULL ? json_incref(json_member(answer, "reasons"))
	                                 : json_pack("[{s:s++}]", "why", f->what, ": ", f->why);
	if (!json_equal(reasons, *shown)) {
		fprintf(stderr, "waiting, because:\n");
		reasons_print(stderr, reasons);
	}
	json_decref(*shown);
	*shown = reasons;
}

static int wait_until_ok(const struct globals *globals, struct exchange *x, json_t **out_answer,
                         struct failure *f)
{
	int64_t until_ms =
	    globals->timeout_given ? monotonic_ms() + globals->timeout_ms : INT64_MAX;
	json_t *shown = NULL;
	x->timeout_ms = CHECK_MS;
	for (;;) {
		*f = (struct failure){0};
		int code = client_exchange(x, out_answer, f);
		int64_t left_ms = until_ms - monotonic_ms();
		if (left_ms <= 0 ||
		    (code == CODE_DONE ? json_truth(*out_answer, "ok") : !is_worth_repeating(f))) {
			json_decref(shown);
			return code;
		}
		show_progress(*out_answer, f, &shown);
		json_decref(*out_answer);
		poll(NULL, 0, left_ms < PAUSE_MS ? (int)left_ms : PAUSE_MS);
	}
}

static int show_answer(const struct invocation *in, const json_t *answer)
{
	const json_t *reasons = json_member(answer, "reasons");
	bool ok = json_truth(answer, "ok");
	if (in->globals->json) {
		json_print(answer);
	} else {
		printf(ok ? "'%s' can be stopped now\n" : "'%s' must not be stopped now:\n",
		       json_text(answer, "node"));
		reasons_print(stdout, reasons);
	}
	if (strcmp(json_text(json_array_get(reasons, 0), "kind"), "no_master") == 0)
		return CODE_NO_MASTER;
	return ok ? CODE_DONE : CODE_FAILED;
}

int host_ok_to_stop_perform(struct invocation *in, struct failure *f)
{
	struct exchange x = {.socket = in->globals->socket,
	                     .verb = "node ok-to-stop",
	                     .args = in->args,
	                     .timeout_ms = in->globals->timeout_ms};
	bool waits = json_truth(in->args, "wait");
	json_t *answer;
	json_object_del(in->args, "wait");
	int code =
	    waits ? wait_until_ok(in->globals, &x, &answer, f) : client_exchange(&x, &answer, f);
	if (code == CODE_DONE)
		code = show_answer(in, answer);
	json_decref(answer);
	return code;
}
