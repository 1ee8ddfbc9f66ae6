#include "actions/engine/far_end.h"

#include <string.h>

static bool find_running(const struct engine_view *view, uint64_t number, struct operation_row *out)
{
	struct registry_row row;
	for (uint32_t cursor = 0;
	     view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);) {
		if (row.operation->number == number && row.operation->state != OPERATION_QUEUED) {
			*out = *row.operation;
			return true;
		}
	}
	return false;
}

static bool is_target(const struct engine_view *view, const struct operation_row *operation,
                      node_id node)
{
	for (uint32_t i = 0; i < operation->target_count; i++) {
		if (view_known_as(view, operation->targets[i]) == node)
			return true;
	}
	return false;
}

bool far_end_command(const struct verb_table *table, const struct engine_view *view,
                     const struct far_end_request *request, struct command_line *out,
                     struct step_why *why)
{
	struct operation_row operation;
	struct step_context context = {.view = view,
	                               .operation = &operation,
	                               .self = request->self,
	                               .now_wall = request->now_wall,
	                               .memo = operation.memo};
	memset(out, 0, sizeof *out);
	verdict_why(why, STEP_FAILED, "no running operation %llu allows this connection",
	            (unsigned long long)request->operation);
	if (!find_running(view, request->operation, &operation) ||
	    !is_target(view, &operation, request->self) ||
	    !is_target(view, &operation, request->peer))
		return false;
	/* The revisions and variants of a verb share the far ends of its plain form. */
	const struct verb *verb = verb_find(table, operation.noun, operation.verb);
	return verb != NULL && verb->far_end != NULL &&
	       verb->far_end(&context, request->peer, request->name, out, why) && !out->overflow;
}
