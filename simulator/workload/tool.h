/*
 * tool.h: how a tool of a simulated host may behave: it works, fails, hangs or is lost, and each of these
 * with its effect done or not.
 */
#ifndef ESSAIM_TOOL_H
#define ESSAIM_TOOL_H

#include "actions/engine/verb.h"

enum tool_behaviour {
	TOOL_WORKS,
	TOOL_FAILS,       /* exit 5, no effect */
	TOOL_FAILS_AFTER, /* exit 5, and the effect is there */
	TOOL_HANGS,       /* killed at its deadline; no effect */
	TOOL_HANGS_AFTER,
	TOOL_LOSES, /* nobody knows how it ended; no effect */
	TOOL_LOSES_AFTER,
	TOOL_MISSING, /* not started */
	TOOL_BEHAVIOURS
};

bool tool_has_effect(enum tool_behaviour behaviour);
enum command_end tool_end(enum tool_behaviour behaviour);

static inline bool tool_fails(enum tool_behaviour behaviour)
{
	return behaviour == TOOL_FAILS || behaviour == TOOL_FAILS_AFTER;
}

#endif
