#include "actions/vm/migration/vm_choose.h"

#include <errno.h>

#include "actions/vm/ha/placement.h"
#include "actions/vm/ha/placement_rule.h"
#include "actions/vm/vm_ready.h"
#include "proto/text/arguments.h"

int vm_choose(const struct plan_context *context, struct vm_place *place, struct step_why *why)
{
	struct placement_hosts *hosts = placement_survey(context->view, PLACEMENT_MOVE);
	uint64_t memory = placement_memory(context->view, place->row);
	struct step_why objection = {""};
	int refused = 0;
	why->text[0] = '\0';
	placement_offer(context->view, place->row);
	for (const struct placement_host *host; (host = placement_next(hosts, memory)) != NULL;) {
		int r = vm_place_at(context, &host->node, place, &objection);
		if (r == 0)
			r = vm_startable(context, place, &objection);
		if (r == 0)
			return 0;
		if (refused == 0) {
			refused = r;
			*why = objection;
		}
	}
	if (refused != 0)
		return refused;
	if (place->row->placement.node_count > 0)
		return placement_refuse_all(context->view, place->row, why);
	verdict_why(why, STEP_FAILED, "no other node runs virtual machines: essaim vm list");
	return -EHOSTUNREACH;
}

bool vm_alternative(const struct engine_view *view, const struct engine_request *child, uint32_t position, struct engine_member *out)
{
	static struct vm_kept kept; /* too large for the stack */
	const char *name = arguments_get(&child->arguments, "name");
	const struct placement_host *host = NULL;
	if (name == NULL || !vm_find(view, name, &kept, NULL))
		return false;
	struct placement_hosts *hosts = placement_survey(view, PLACEMENT_MOVE);
	uint64_t memory = placement_memory(view, &kept.row);
	placement_offer(view, &kept.row);
	for (uint32_t i = 0; i <= position; i++)
		host = placement_next(hosts, memory);
	if (host != NULL)
		*out = host->node;
	return host != NULL;
}

int vm_place_best(const struct plan_context *context, struct vm_place *out, struct step_why *why)
{
	int r = vm_place_kept(context, out, why);
	return r < 0 ? r : vm_choose(context, out, why);
}
