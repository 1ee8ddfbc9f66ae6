/*
 * `essaim kv txn`: reads the operations from a file. The daemon checks them.
 */
#include <stdio.h>

#include "node/cli/local/input_file.h"
#include "node/cli/scripting.h"
#include "node/commands/fail.h"
#include "node/commands/json.h"

#define FILE_MAX ((size_t)256 * 1024) /* as the body of an HTTP request */

int prepare_txn(struct invocation *in, struct failure *f)
{
	char buffer[INPUT_FILE_PATH_SIZE], why[256];
	struct error error;
	json_error_t reason;
	const char *path = input_file_path(json_text(in->args, "file"), FILE_MAX, buffer, &error);
	if (path == NULL)
		return failure_set(f, CODE_USAGE, "cannot read the transaction", error.text);
	json_t *operations = json_load_file(path, JSON_REJECT_DUPLICATES, &reason);
	if (operations == NULL) {
		snprintf(why, sizeof why, "line %d: %s", reason.line, reason.text);
		failure_set(f, CODE_USAGE, "cannot read the transaction",
		            reason.line > 0 ? why : reason.text);
		failure_hint(f, "essaim help kv txn");
		return CODE_USAGE;
	}
	/* The body of the HTTP request is accepted too. */
	json_t *inner =
	    json_object_size(operations) == 1 ? json_member(operations, "operations") : NULL;
	json_object_set(in->args, "operations", inner != NULL ? inner : operations);
	json_object_del(in->args, "file");
	json_decref(operations);
	return CODE_DONE;
}
