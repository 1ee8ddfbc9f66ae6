#include "actions/vm/ha/ability.h"

#include "actions/vm/ha/vm_failover.h"

bool member_lacks(const struct engine_view *view, node_id node, enum ability ability)
{
	struct bytes lacking = vm_fact_of(view, node, FACT_KEY_UNABLE);
	return lacking.size > 0 && (lacking.data[0] & ability) != 0;
}

uint32_t voters_rolled_back(const struct engine_view *view)
{
	struct engine_member node;
	uint32_t count = 0;
	for (uint32_t i = 0; view->member(view->context, i, &node); i++)
		count += node.voter && node.state == REACHABLE &&
		         member_lacks(view, node.id, ABILITY_VOTE) &&
		         !member_lacks(view, node.id, ABILITY_OPERATE);
	return count;
}
