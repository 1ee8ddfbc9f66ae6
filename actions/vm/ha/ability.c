#include "actions/vm/ha/ability.h"

#include "actions/vm/ha/vm_failover.h"

bool member_lacks(const struct engine_view *view, node_id node, enum ability ability)
{
	struct bytes lacking = vm_fact_of(view, node, FACT_KEY_UNABLE);
	return lacking.size > 0 && (lacking.data[0] & ability) != 0;
}
