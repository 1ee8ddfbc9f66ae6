/* Findings about locks, jobs, event handlers and health checks, in the format of doctor_codes.h.
 * New ones take the numbers 150 to 159. */
#ifndef ESSAIM_DOCTOR_CODES_SCRIPTING_H
#define ESSAIM_DOCTOR_CODES_SCRIPTING_H

/* clang-format off */
#define DOCTOR_CODES_SCRIPTING(CODE) \
	CODE(150, LOCK_HOLDER_AWAY, QUORUM, WARNING, "the lock {detail} is held by {about}, which is absent", \
	     "Waiters are blocked until the holder returns or its TTL is over. Release the lock only if " \
	     "the holder has stopped working.", \
	     "essaim lock list   # then: essaim lock release NAME --force") \
	CODE(151, HANDLER_FAILING, HOST, WARNING, "an event handler on {about} failed: {detail}", \
	     "A failed handler is not run again for that event. The finding ends with its next success.", \
	     "journalctl -u essaimd --grep 'event handler'   # on {about}") \
	CODE(152, ROOM_HOLDS_QUORUM, QUORUM, WARNING, "the room {detail} has {1} of the {2} voters", \
	     "If that room fails, the other rooms cannot elect a master. With three rooms or more, " \
	     "a smaller number of voters can be spread so that any room may fail.", \
	     "essaim cluster set voters 3") \
	CODE(153, JOB_FAILED, HOST, WARNING, "the last run of the job {detail} did not succeed", \
	     "Its work may not have been done. The finding ends when a later run succeeds or the job " \
	     "is removed.", \
	     "essaim op show {1}   # to try again: essaim job run {quoted}")
/* clang-format on */

#endif
