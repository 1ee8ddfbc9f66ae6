/* Findings about locks, jobs, event handlers and the web server, in the format of doctor_codes.h.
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
	     "essaim op show {1}   # to try again: essaim job run {quoted}") \
	CODE(154, CERTIFICATE_EXPIRING, HOST, WARNING, "the web certificate of {about} expires within {1} d", \
	     "Clients will then refuse it. Renew your own certificate before the reload. The reload " \
	     "renews a self-signed one, and clients that have a copy of it need the new one.", \
	     "systemctl reload essaim-web; essaim web show   # on {about}") \
	CODE(155, CERTIFICATE_INVALID, HOST, ERROR, "the web certificate of {about} {detail}", \
	     "Clients refuse it, unless this host's clock is wrong. Renew your own certificate before " \
	     "the reload. The reload renews a self-signed one.", \
	     "systemctl reload essaim-web; essaim web show   # on {about}") \
	CODE(156, CERTIFICATE_RELOAD, HOST, WARNING, "essaim-web on {about} could not load a new certificate", \
	     "It still uses the old one, but may fail at its next start.", \
	     "essaim web show   # on {about}; correct the files, then: systemctl reload essaim-web")
/* clang-format on */

#endif
