/*
 * volume_upload.c: begins an upload for the API, or finds the one that waits for the same file.
 */
#include <string.h>

#include "node/procedures/procedure.h"

#define STAMP_DIGITS 16

int procedure_volume_upload(struct procedure *p)
{
	const char *stamp = json_text(p->args, "stamp");
	json_t *found = NULL;
	if (strlen(stamp) != STAMP_DIGITS || strspn(stamp, "0123456789abcdef") != STAMP_DIGITS)
		return procedure_refuse(p, ERROR_INVALID_REQUEST,
		                        "'stamp' must be 16 hexadecimal digits in lower case", "");
	int code =
	    procedure_ask(p, "volume feed", json_pack("{s:s, s:b}", "stamp", stamp, "find", true),
	                  &found, &p->failure);
	json_int_t waiting = json_number(found, "operation");
	json_decref(found);
	if (code != CODE_DONE)
		return code;
	if (waiting == 0)
		return procedure_finish(p, "upload", json_incref(p->args));
	p->result = json_pack("{s:I, s:s, s:s}", "operation", waiting, "result",
	                      json_truth(p->args, "dry_run") ? "done" : "started", "text",
	                      "resume the upload of this file");
	return CODE_DONE;
}
