/*
 * engine_progress.c: reports how far an open operation is, and what it is waiting for.
 */
#include <string.h>

#include "actions/engine/engine_inside.h"

static void queued_waits(const struct engine *e, const struct slot *slot,
                         struct engine_progress *out)
{
	for (uint32_t i = 0; i < e->ordered_count; i++) {
		const struct slot *other = &e->slots[e->ordered[i]];
		if (other == slot)
			break;
		for (uint32_t a = 0; a < slot->lock_count; a++) {
			for (uint32_t b = 0; b < other->lock_count; b++) {
				if (slot->locks[a] != other->locks[b])
					continue;
				say(out->waits, sizeof(out->waits),
				    "waiting for operation %llu, %s %s",
				    (unsigned long long)other->row.number, other->row.noun,
				    other->row.verb);
				return;
			}
		}
	}
	say(out->waits, sizeof(out->waits), "waiting for its turn");
}

void master_progress(const struct engine *e, const struct slot *slot, struct engine_progress *out)
{
	memset(out, 0, sizeof(*out));
	out->time_left = out->step_age = -1;
	if (slot->reported)
		*out = slot->report.progress;
	out->state = slot->row.state;
	out->undoing = slot->row.undoing || out->undoing;
	if (!slot->verb) {
		say(out->waits, sizeof(out->waits),
		    "the master's version is too old for this operation");
		return;
	}
	out->step_count = slot->verb->step_count;
	if (out->step > out->step_count)
		out->step = out->step_count; /* the hooks after them */
	if (slot->row.state == OPERATION_QUEUED) {
		queued_waits(e, slot, out);
		return;
	}
	if (slot->verb->workflow) {
		workflow_progress(e, slot, out);
		return;
	}
	struct engine_member member;
	struct leg leg = leg_of(slot->verb, &slot->row);
	bool known = view_member_by_id(e->settings.view, slot->row.targets[leg.where], &member);
	if (known && member.state == UNREACHABLE)
		say(out->waits, sizeof(out->waits),
		    "its node '%s' is unreachable: it continues when the node is back%s",
		    member.name,
		    slot->verb->silence ? "; if it is dead: essaim node declare-dead" : "");
	else if (known && view_is_declared_dead(e->settings.view, member.id))
		say(out->waits, sizeof(out->waits),
		    "'%s' was declared dead and must first catch up with the ledger", member.name);
	else if (slot->reported &&
	         (slot->report.state == LEG_NONE || slot->report.state == LEG_WAITING))
		say(out->waits, sizeof(out->waits), "%.*s", (int)sizeof(out->waits) - 1,
		    slot->report.text);
	else if (!slot->reported && known)
		say(out->waits, sizeof(out->waits), "waiting for '%s' to report its progress",
		    member.name);
}
