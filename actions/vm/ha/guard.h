/*
 * guard.h: when a host's watchdog is petted, and when the machines behind it are switched off.
 *
 *     OFF --guard_permit--> GUARDING: petted each second --the permit is over--> HALTING: not petted any more
 *      ^                        ^------- a new permit --------------------------/  |    \-- not all off in time:
 *      +------------- all of them are off: the watchdog is stopped ----------------+        the watchdog resets the host
 *
 * What covers which failure of a host whose machines may be started elsewhere (`ha = restart`):
 *     cut off, or no master            the root process switches them off when the permit is over
 *     the daemon dies or hangs         the same: the root process knows until when, and which
 *     the root process dies or hangs,  nobody pets: the watchdog resets the host, PERMIT_WATCHDOG after the last
 *     or libvirt hangs                 petting, and that was before the end of the permit
 *     the kernel hangs                 a watchdog of the hardware does; softdog may not
 *     the host dies                    nothing runs there
 * The master waits for all of it (gossip/ledger/permit.h).
 *
 * Invariants
 *   1. While a machine that needs a permit may run, the watchdog is petted only before that permit's end.
 *   2. It is stopped only when all of them were seen to be off, or none needs a permit any more: other machines of
 *      the host never suffer for want of a master.
 *   3. Linux pets a watchdog whose device is closed, as it is when the root process dies. That may happen up to
 *      PERMIT_WATCHDOG after the last petting, so the device stays open only while the permit lasts at least that long.
 */
#ifndef ESSAIM_GUARD_H
#define ESSAIM_GUARD_H

#include "proto/words.h"

enum guard_act { GUARD_REST, GUARD_PET, GUARD_HALT, GUARD_DISARM };

struct guard {
	bool armed;    /* the watchdog counts */
	bool halting;  /* they are being switched off */
	bool extended; /* The watchdog counts to the end of the permit and its own time; petting would prolong that. */
	bool off;      /* and all were found to be off */
	struct deadline until;
	struct deadline pet_until; /* before `until` if the device's timeout is longer than the permit allows */
	duration timeout;          /* the device's */
	instant pet_at, halt_at; /* not before */
	uint32_t weakened; /* simulator's own build: rules switched off (engine_weaken.h) */
};

/* A new permit; the watchdog runs. */
void guard_permit(struct guard *g, const struct now *now, const struct deadline *until);
/* After guard_permit, which assumes PERMIT_WATCHDOG for both: the time that the permit allows, and the device's timeout. */
void guard_watchdog(struct guard *g, duration allowed, duration timeout);
/* Before a planned exit: the timeout that ends when the last petting's would. 0: none is longer than the present one. */
duration guard_extension(const struct guard *g, const struct now *now);
/* None of the machines needs one any more. */
void guard_release(struct guard *g);
/* What came of GUARD_HALT. */
void guard_halted(struct guard *g, const struct now *now, bool all_off);

/* What is to be done now; once each time. */
enum guard_act guard_next(struct guard *g, const struct now *now);
/* After a petting: may the device stay open? Otherwise it is closed at once, and opened again for the next one. */
bool guard_keeps_open(const struct guard *g, const struct now *now);
/* When it wants guard_next; NEVER. */
instant guard_due(const struct guard *g, const struct now *now);

#endif
