/*
 * far_end.h: decides whether another node may open a channel to this one, and to which command.
 */
#ifndef ESSAIM_FAR_END_H
#define ESSAIM_FAR_END_H

#include "actions/engine/verb.h"

struct far_end_request {
	node_id self, peer;
	uint64_t operation;
	const char *name;
	instant now_wall;
};

/* False: refused. This node's ledger may be behind, so the peer may ask again. */
bool far_end_command(const struct verb_table *table, const struct engine_view *view,
                     const struct far_end_request *request, struct command_line *out,
                     struct step_why *why);

#endif
