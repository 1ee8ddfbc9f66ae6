/*
 * reasons.h: a daemon's "why" that is a list: "\nREASON\tCOMMAND" for each (actions/engine/verb.h, step_why_more), with a
 * sentence before it or none.
 */
#ifndef ESSAIM_CLI_REASONS_H
#define ESSAIM_CLI_REASONS_H

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

#include "node/commands/fail.h"

/* A reason a line, its command below it, whole: it is there to be copied. */
void reasons_print(FILE *to, const json_t *reasons);
/* All of it in one line: "REASON: COMMAND; REASON". To be freed. */
char *reasons_line(const char *why);

/* To stderr, or with `json` to stdout as {"error":{...},"code":N}. Returns the code. */
int failure_print(const struct failure *f, bool json);

#endif
