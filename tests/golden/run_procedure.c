/*
 * run_procedure.c: runs one of the daemon's procedures against the fake daemon.
 *
 * usage: run-procedure SOCKET LEVEL COMMAND ARGS_JSON
 *
 * Standard output must be a socket. It gets the frames for the client, one JSON line each.
 */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/procedures/procedure.h"

int main(int argc, char **argv)
{
	if (argc != 5)
		return 2;
	struct procedure p = {.command = command_of_request(argv[3], true),
	                      .args = json_loads(argv[4], 0, NULL),
	                      .level = (uint32_t)strtoul(argv[2], NULL, 10),
	                      .role = ACCESS_ADMIN,
	                      .who = "root",
	                      .timeout_ms = 10000,
	                      .to_client = STDOUT_FILENO};
	snprintf(p.socket, sizeof p.socket, "%s", argv[1]);
	int code = p.command->procedure(&p);
	const struct failure *f = &p.failure;
	json_t *frame =
	    code == CODE_DONE
		? json_pack("{s:i, s:O?}", "code", code, "result", p.result)
		: json_pack("{s:i, s:{s:s, s:s, s:s, s:s}}", "code", code, "error", "code", f->name,
	                    "what", f->what, "why", f->why, "hint", f->hint);
	if (p.hands_over)
		json_object_set(frame, "hand_over", p.args);
	int failed = json_dumpf(frame, stdout, JSON_COMPACT);
	json_decref(frame);
	json_decref(p.result);
	json_decref(p.args);
	return failed != 0;
}
