/*
 * join_by_ssh.c: `join --ssh TARGET` creates its token on a member, over ssh. It logs in as
 * `node add` does, and revokes the token if the join fails.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/cli/add/add_inside.h"
#include "node/cli/auth.h"
#include "node/cli/request.h"
#include "node/commands/json.h"

#define REMOTE_LIMIT_MS 30000

static int fetch_token(struct adding *a, struct failure *f)
{
	char script[256];
	snprintf(script, sizeof script, ADD_PATHS "essaim token create --expires 10m%s",
	         a->witness ? " --witness" : "");
	if (add_connect(a, f) != 0 || add_host_key(a, f) != 0 || add_log_in(a, f) != 0 ||
	    add_run(a, script, REMOTE_LIMIT_MS, f) != 0)
		return CODE_FAILED;
	if (a->output.code != 0)
		return add_refuse(f, a->output.complaints, "essaim status   # on that host");
	char token[512];
	last_words(a->output.text, token, sizeof token);
	int code = add_keep_token(a, token, f);
	explicit_bzero(token, sizeof token);
	explicit_bzero(a->output.text, sizeof a->output.text);
	return code;
}

static void revoke_token(struct adding *a)
{
	struct failure ignored = {0};
	char script[256];
	snprintf(script, sizeof script, ADD_PATHS "essaim token revoke %s", a->token_id);
	if (add_run(a, script, REMOTE_LIMIT_MS, &ignored) != 0 || a->output.code != 0)
		add_warn(a, "token %s could not be revoked; it expires within ten minutes",
		         a->token_id);
}

static int fetch_and_join(struct adding *a, struct failure *f)
{
	int code = add_take_target(a, json_text(a->in->args, "ssh"), f);
	if (code != CODE_DONE)
		return code;
	json_t *status = request_quietly(a->in->globals, "status");
	bool blank = strcmp(json_text(status, "standing"), "uninitialised") == 0;
	json_decref(status);
	if (!blank) /* a member needs no token, and the join explains any other state */
		return join_perform(a->in, f);
	if (fetch_token(a, f) != CODE_DONE) {
		if (f->what[0] == '\0')
			snprintf(f->what, sizeof f->what, "cannot get a token from %.200s",
			         a->target_text);
		return CODE_FAILED;
	}
	json_object_set_new(a->in->args, "token", json_string(a->token));
	code = join_perform(a->in, f);
	if (code != CODE_DONE)
		revoke_token(a);
	return code;
}

int join_by_ssh_perform(struct invocation *in, struct failure *f)
{
	if (json_member(in->args, "ssh") == NULL)
		return join_perform(in, f);
	if (json_member(in->args, "token") != NULL)
		return failure_set(f, CODE_USAGE, "--token and --ssh", "give only one of them");
	struct adding *a = calloc(1, sizeof *a);
	if (a == NULL)
		abort();
	a->in = in;
	int code = fetch_and_join(a, f);
	add_free(a);
	return code;
}
