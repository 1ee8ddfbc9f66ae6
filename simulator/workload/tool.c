#include "simulator/workload/tool.h"

bool tool_has_effect(enum tool_behaviour behaviour)
{
	return behaviour == TOOL_WORKS || behaviour == TOOL_FAILS_AFTER ||
	       behaviour == TOOL_HANGS_AFTER || behaviour == TOOL_LOSES_AFTER;
}

enum command_end tool_end(enum tool_behaviour behaviour)
{
	switch (behaviour) {
	case TOOL_WORKS:
	case TOOL_FAILS:
	case TOOL_FAILS_AFTER:
		return COMMAND_EXITED;
	case TOOL_HANGS:
	case TOOL_HANGS_AFTER:
		return COMMAND_TIMED_OUT;
	case TOOL_LOSES:
	case TOOL_LOSES_AFTER:
		return COMMAND_LOST;
	case TOOL_MISSING:
	case TOOL_BEHAVIOURS:
		break;
	}
	return COMMAND_NOT_STARTED;
}
