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
	/* A rejoin ends with an entry that a majority of the other voters has committed. */
	return status->voters_needed + voteless > status->voters_total ? REMEDY_SEIZE
	                                                               : REMEDY_REJOIN;
}
