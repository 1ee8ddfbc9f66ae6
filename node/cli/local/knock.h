/*
 * knock.h: does anybody else take TCP connections at an address? Nothing is sent.
 */
#ifndef ESSAIM_CLI_KNOCK_H
#define ESSAIM_CLI_KNOCK_H

#include <stdbool.h>

/* `text` as a daemon writes addresses. False also for one of this machine's own. */
bool knock(const char *text, int limit_ms);

#endif
