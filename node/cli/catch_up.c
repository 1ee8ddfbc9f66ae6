#include "node/cli/catch_up.h"

#include <stdio.h>
#include <unistd.h>

#include "node/cli/client.h"
#include "node/cli/json.h"
#include "node/cli/request.h"

#define POLL_MS 50

/* Takes `args` over, and replaces *result. */
static int ask(const struct invocation *in, const char *verb, json_t *args, json_t **result,
               struct failure *f)
{
	json_decref(*result);
	*result = NULL;
	int code = request_exchange(in, &(struct exchange){.verb = verb, .args = args}, result, f);
	json_decref(args);
	return code;
}

int catch_up_perform(struct invocation *in, struct failure *f)
{
	json_t *result = NULL;
	int code = ask(in, "master position", json_object(), &result, f);
	json_int_t commit = json_number(result, "commit");
	for (int waited = 0; code == CODE_DONE && json_number(result, "applied") < commit;
	     waited += POLL_MS) {
		if (waited >= in->globals->timeout_ms) {
			code = failure_set(f, CODE_FAILED, "this node has not caught up",
			                   "it is still fetching the ledger from its peers");
			failure_hint(f, "essaim node sync --timeout 5m");
			break;
		}
		usleep(POLL_MS * 1000);
		code = ask(in, "status", json_object(), &result, f);
	}
	json_t *shown = json_pack("{s:I}", "applied", json_number(result, "applied"));
	if (code == CODE_DONE)
		request_show(in, shown);
	json_decref(shown);
	json_decref(result);
	return code;
}

void show_caught_up(const struct invocation *in, const json_t *result)
{
	printf("up to date, at ledger index %lld\n", json_number(result, "applied"));
}
