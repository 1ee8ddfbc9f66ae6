#include "actions/doctor/remedy.h"

enum remedy remedy_of(const struct status_view *status, uint32_t voteless)
{
	if (status->standing == STANDING_DIVERGED ||
	    (status->damaged && status->standing == STANDING_RESTARTING))
		return REMEDY_REJOIN;
	if (status->other_host)
		return REMEDY_MOVED;
	if (standing_is_final(status->standing))
		return REMEDY_RESET;
	if (status->standing != STANDING_MEMBER || !status->rolled_back)
		return REMEDY_NONE;
	/* It has kept only its records of the members, and those may be the damaged rows. */
	if (status->applied == 0 && status->members_reachable <= 1)
		return REMEDY_RESET_IF_OTHERS_RUN;
	/* A rejoin ends with an entry that a majority of the other voters has committed. */
	return status->voters_needed + voteless > status->voters_total ? REMEDY_SEIZE
	                                                               : REMEDY_REJOIN;
}

bool remedy_may_be_stranger(const struct status_view *status)
{
	return status->standing == STANDING_MEMBER && !status->master_known &&
	       status->members_reachable < status->members_total;
}
