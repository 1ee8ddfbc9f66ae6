/*
 * drbd_recover.c: completes the arguments of a repair from the preview of the split brain.
 */
#include <stdio.h>

#include "node/procedures/procedure.h"
#include "proto/text/shell.h"

static bool given(const struct procedure *p, const char *key)
{
	const json_t *value = json_member(p->args, key);
	return value != NULL && !json_is_false(value);
}

static int refuse(struct procedure *p, const char *why, const char *verb)
{
	char hint[sizeof p->failure.hint];
	snprintf(hint, sizeof hint, "essaim drbd %s %.200s", verb,
	         SHELL_WORD(json_text(p->args, "name")));
	return procedure_refuse(p, ERROR_STATE_CONFLICT, why, hint);
}

static int repair(struct procedure *p, const json_t *preview)
{
	const json_t *merge = json_member(preview, "merge"),
		     *unfinished = json_member(preview, "unfinished");
	if (!json_truth(preview, "managed"))
		return refuse(p, "essaim changes only resources that it has created or adopted",
		              "adopt");
	if (given(p, "merge") && unfinished == NULL && !json_truth(merge, "possible"))
		return refuse(p, json_text(merge, "why"), "recover");
	if (!given(p, "keep"))
		json_object_set(p->args, "keep",
		                unfinished != NULL ? json_member(unfinished, "keep")
		                                   : json_member(merge, "base"));
	if (!given(p, "generations") && unfinished == NULL)
		json_object_set(p->args, "generations", json_member(preview, "generations"));
	return procedure_finish(p, "recover", json_incref(p->args));
}

static const char *misuse(const struct procedure *p)
{
	bool decided = given(p, "keep") || given(p, "merge");
	if (given(p, "abandon") && decided)
		return "--abandon goes with neither --keep nor --merge";
	if (given(p, "pick") && !given(p, "merge"))
		return "--pick needs --merge";
	if (!decided && (!given(p, "abandon") || given(p, "without_undo") || given(p, "undo_on") ||
	                 given(p, "generations")))
		return "say which data stays, with --keep NODE or --merge";
	return NULL;
}

int procedure_drbd_recover(struct procedure *p)
{
	json_t *preview = NULL;
	if (misuse(p) != NULL)
		return procedure_refuse(p, ERROR_INVALID_REQUEST, misuse(p), NULL);
	if (given(p, "abandon")) {
		json_object_del(p->args, "abandon");
		return procedure_finish(p, "abandon", json_incref(p->args));
	}
	int code = procedure_ask(p, "drbd recover", json_incref(p->args), &preview, &p->failure);
	if (code == CODE_DONE)
		code = repair(p, preview);
	json_decref(preview);
	return code;
}
