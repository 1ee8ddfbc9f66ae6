/*
 * maintenance.pml: the setting ha-maintenance, for one machine on one host (actions/vm/ha/maintenance.h).
 *
 * Checked: whenever the committed row is armed, the hand guards the machine. permits.pml shows that an armed and guarded
 *   machine never runs twice. Also: while a host confirms the maintenance, its hand does not guard the machine.
 * Modelled. A ledger of at most ENTRIES entries, which the host applies late. Its daemon restarts once, with any older
 *   ledger. The setting changes at any time. `vm arm` is checked on the host, possibly before the host has applied its
 *   entry, and commits any time later. `vm disarm` takes no lock. The hand takes orders and answers them late.
 * Not modelled: time, moves, a hand that refuses an order.
 *
 * Weakenings (each must be violated):
 *   NODISARM    the host releases the machine as soon as it sees the setting
 *   NOOPEN      it ignores an open `vm arm`
 *   NOPROOF     it does not wait for a permit that it requested after it saw the setting
 *   OLDANSWER   the hand's answer to an earlier order counts for the present one
 * With REARMS the assertion is that no released machine is armed again, which shows that the model reaches that.
 */
#define ENTRIES 7
#define ON 1
#define ARMED 2
#define ARMING 4
#define NO_PERMIT 255
#define committed(flag) ((entry[last] & flag) != 0)
#define seen(flag) ((entry[applied] & flag) != 0)
#define append(value) entry[last + 1] = (value); last++
#define has_room (last < ENTRIES)

byte entry[ENTRIES + 1], last;
bit checked;                    /* the open `vm arm` has passed its check */
byte applied, permit = NO_PERMIT;
bit restarted, synced, suspends, proven, may_release, exempt, was_released;
bit told, told_empty, accepted; /* the daemon's last order */
byte unanswered, outdated;
chan orders = [2] of { bit };
bit guards = 1;
byte answers;

#ifdef NODISARM
#define disarmed true
#else
#define disarmed !seen(ARMED)
#endif
#ifdef NOOPEN
#define no_arming true
#else
#define no_arming !seen(ARMING)
#endif
#ifdef NOPROOF
#define has_proof true
#else
#define has_proof proven
#endif

inline host_step()
{
	proven = (seen(ON) && !suspends -> !synced : proven);
	suspends = seen(ON);
	may_release = may_release && suspends;
	if
	:: applied >= permit -> synced = 1; exempt = 0; may_release = may_release || (suspends && has_proof && no_arming)
	:: else
	fi;
	exempt = (may_release -> disarmed : exempt);
	if
	:: synced && (!told || told_empty != exempt) ->
		printf("@ the daemon orders: release %d\n", exempt);
#ifndef OLDANSWER
		outdated = unanswered;
#endif
		told = 1; told_empty = exempt; accepted = 0; unanswered++; orders ! (1 - exempt)
	:: else
	fi
}

active proctype world()
{
	entry[0] = ARMED;
	do
	:: d_step { has_room -> printf("@ the setting becomes %d\n", !committed(ON)); append(entry[last] ^ ON) }
	:: d_step { has_room && committed(ON) && committed(ARMED) -> printf("@ vm disarm\n"); append(entry[last] & ~ARMED) }
	:: d_step { has_room && !committed(ARMING) -> printf("@ vm arm begins\n"); append(entry[last] | ARMING) }
	:: d_step { committed(ARMING) && accepted && !exempt && !suspends -> printf("@ vm arm passes its check\n"); checked = 1 }
	:: d_step { has_room && committed(ARMING) -> printf("@ vm arm ends: armed %d\n", checked);
		append((entry[last] & ON) | checked * ARMED); checked = 0 }
	:: d_step { applied < last -> printf("@ the host applies entry %d\n", applied + 1); applied++ }
	:: d_step { printf("@ the host gets a permit\n"); permit = last; proven = suspends }
	:: d_step { unanswered < 2 -> host_step() }
	:: d_step { nempty(orders) -> printf("@ the hand takes an order\n"); orders ? guards; answers++ }
	:: d_step { answers > 0 -> printf("@ the daemon reads an answer\n"); answers--; unanswered--;
		if :: outdated > 0 -> outdated-- :: else -> accepted = 1 fi }
	:: atomic { !restarted && empty(orders) -> printf("@ the daemon restarts\n");
		restarted = 1; permit = NO_PERMIT; synced = 0; suspends = 0; proven = 0; may_release = 0; exempt = 0;
		told = 0; told_empty = 0; accepted = 0; unanswered = 0; outdated = 0; answers = 0;
		do :: applied > 0 -> applied-- :: break od }
	:: assert((guards || !committed(ARMED)) && !(suspends && told_empty && accepted && guards))
#ifdef REARMS
	:: d_step { was_released = was_released || !guards; assert(!(was_released && committed(ARMED))) }
#endif
	od
}
