/*
 * weaken.h: rules that the simulator's own build of gossip can switch off, one bit each.
 *
 * A simulator that finds nothing proves nothing unless it finds what was planted. Each row names
 * one rule of lease.md (or of membership) and what the weakened build does instead; the switch sits
 * at the rule, as WEAKENED(g, WEAK_...). Only the build with ESSAIM_WEAKEN has the switches: in
 * the daemon's, WEAKENED is false at compile time.
 *
 * WEAK(bit, name, rule, what the weakened build does)
 */
#ifndef ESSAIM_WEAKEN_H
#define ESSAIM_WEAKEN_H

#include <stdbool.h>
#include <stdint.h>

#define WEAKENINGS(WEAK)                                                                           \
	WEAK(INCARNATION, "incarnation", "State",                                                  \
	     "a start keeps the incarnation's number")                                             \
	WEAK(PROMISED_VOLATILE, "promised-volatile", "State",                                      \
	     "a start has forgotten the promised ballot")                                          \
	WEAK(OWNER_BY_BALLOT, "owner-by-ballot", "State",                                          \
	     "the owner of a grant is whose node and incarnation the ballot names")                \
	WEAK(OWNER_REFUTED, "owner-refuted", "State",                                              \
	     "a node that refutes its death counts as another owner")                          \
	WEAK(CLONE, "clone", "State", "a start that has another's number counts as that one")      \
	WEAK(OLD_SELF, "old-self", "State", "a node that is told that its disk is old keeps voting")    \
	WEAK(TORN_PARTS, "torn-parts", "State",                                                    \
	     "the written part of a transaction torn by a power cut counts")                       \
	WEAK(CLOCK_OWNER, "clock-owner", "Time",                                                   \
	     "an owner counts by the smaller of its two elapsed times")                            \
	WEAK(CLOCK_VOTER, "clock-voter", "Time",                                                   \
	     "a voter counts by the larger of its two elapsed times")                              \
	WEAK(EXCLUSION_SHORT, "exclusion-short", "Time", "D_A is three quarters of D_P")           \
	WEAK(QUARANTINE_SHORT, "quarantine-short", "Time", "D_Q is a tenth of D_P")                \
	WEAK(RATE_GUARD, "rate-guard", "Time", "an owner whose clock runs slow is not refused")    \
	WEAK(RATE_DELAY, "rate-delay", "Time",                                                     \
	     "an owner's time is counted from an answer, so that delay looks like a slow clock")   \
	WEAK(V0_QUARANTINE, "v0-quarantine", "V0", "a voter votes at once after a start")          \
	WEAK(V0_LEASE_MAX, "v0-lease-max", "V0",                                                   \
	     "quarantine is computed from the present D_P, not from the largest ever granted")     \
	WEAK(V1_LOWER, "v1-lower", "V1", "a message of a lower config is taken")                   \
	WEAK(V1_PERSIST, "v1-persist", "V1", "a higher config is adopted in memory only")          \
	WEAK(V1_ORDER, "v1-order", "V1", "configs are compared by version before ballot")          \
	WEAK(V2_LIVE, "v2-live", "V2", "a ballot is promised while another owner's grant lives")   \
	WEAK(V2_PROMISED, "v2-promised", "V2",                                                     \
	     "a PREPARE refused for a live grant raises the promised ballot all the same")         \
	WEAK(V2_DURABLE, "v2-durable", "V2", "PROMISE leaves before it is durable")                \
	WEAK(V2_LEAVES, "v2-leaves", "V2",                                                         \
	     "an owner whose own voter promised another ballot goes on under its own")             \
	WEAK(V3_BALLOT, "v3-ballot", "V3", "a ballot below the promised one is accepted")          \
	WEAK(V3_LIVE, "v3-live", "V3", "an ACCEPT replaces the live grant of another owner")       \
	WEAK(V3_INCARNATION, "v3-incarnation", "V3",                                               \
	     "owners are compared by node, not by incarnation")                                    \
	WEAK(V3_ROUND, "v3-round", "V3", "an older round extends the grant and is answered as such") \
	WEAK(V3_MAX, "v3-max", "V3", "a round sets the end of the exclusion even if that is earlier") \
	WEAK(V3_RAISE, "v3-raise", "V3", "an ACCEPT does not raise the promised ballot")           \
	WEAK(V3_MATCH, "v3-match", "V3",                                                           \
	     "a voter takes what its log held before for entries of the new ballot")               \
	WEAK(V3_CUT, "v3-cut", "V3", "a voter cuts its old entries before the new ballot's CLAIM is there") \
	WEAK(V3_LATE, "v3-late", "V3", "a grant excludes others only when its write has ended")     \
	WEAK(V3_CLEARS, "v3-clears", "V3", "a write that failed takes the grant back")             \
	WEAK(V3_LAZY, "v3-lazy", "V3",                                                             \
	     "an answer counts entries whose write nobody waits for yet")                          \
	WEAK(V3_DURABLE, "v3-durable", "V3", "ACCEPTED leaves before its entries are durable")     \
	WEAK(V3_FAILED, "v3-failed", "V3", "a write that failed is answered as if it had succeeded") \
	WEAK(V3_DISK, "v3-disk", "V3", "an overdue disk check is ignored")                          \
	WEAK(NOTICE_PAUSED, "notice-paused", "V4", "the exit notice is sent for a paused daemon")  \
	WEAK(NOTICE_OWNER, "notice-owner", "V4", "an exit notice clears whatever grant is live")   \
	WEAK(V4_EXACT, "v4-exact", "V4", "a RELEASE clears whatever grant is live")                \
	WEAK(V5_EXACT, "v5-exact", "V5", "a TRANSFER replaces any live grant")                     \
	WEAK(V5_LOG, "v5-log", "V5", "a TRANSFER is taken by a voter whose log lacks M's last entry") \
	WEAK(V5_SIGNED, "v5-signed", "V5", "the signature of a TRANSFER is not looked at")         \
	WEAK(P1_DEADLINE, "p1-deadline", "P1", "the first authority counts from the answer")       \
	WEAK(P1_LAGGING, "p1-lagging", "P1", "a lagging candidate is promised without the entries it lacks") \
	WEAK(P1_MAJORITY, "p1-majority", "P1", "a node that sees no majority still asks for the lease") \
	WEAK(P1_HEALTHY, "p1-healthy", "P1", "a node with bad health or a bad disk asks for the lease, too") \
	WEAK(P1_RANK, "p1-rank", "P1", "all ask for the lease at once when it has run out")        \
	WEAK(P1_BACKOFF, "p1-backoff", "P1", "a failed candidate asks again without a random wait")        \
	WEAK(P1_WITNESS, "p1-witness", "P1", "a witness asks for the lease, too")                  \
	WEAK(P2_IDENTITY, "p2-identity", "P2", "answers are counted, not voters")                  \
	WEAK(P2_OPEN, "p2-open", "P2", "a promise counts though it reports another's live grant")  \
	WEAK(P2_CONFIG, "p2-config", "P2", "a candidate that meets a higher config goes on")       \
	WEAK(P3_REPROPOSE, "p3-repropose", "P3", "entries not known to be committed are not proposed again") \
	WEAK(P3_HIGHEST, "p3-highest", "P3", "of two entries for a slot the own one is kept")      \
	WEAK(P3_VOID, "p3-void", "P3", "an entry takes effect behind the claim of a later epoch")  \
	WEAK(P3_WHOLE, "p3-whole", "P3",                                                           \
	     "of two logs the one whose last entry is higher is kept whole, not slot by slot")     \
	WEAK(P3_TOGETHER, "p3-together", "P3", "each entry goes to the voters in a message of its own") \
	WEAK(P4_CLAIM, "p4-claim", "P4", "a master acts before its CLAIM is committed and applied") \
	WEAK(P4_ROUNDS, "p4-rounds", "P4", "answers to different rounds are counted together")     \
	WEAK(P4_SLOT, "p4-slot", "P4",                                                             \
	     "an answer counts for whichever round has its place in the table")                    \
	WEAK(P4_CONFIG, "p4-config", "P4", "answers under another config are counted")             \
	WEAK(P5_NUMBER, "p5-number", "P5", "a renewal keeps its round's number")                   \
	WEAK(P5_DEADLINE, "p5-deadline", "P5", "a renewal's authority counts from the answer")     \
	WEAK(P6_RESUME, "p6-resume", "P6", "a ballot that lapsed is resumed")                      \
	WEAK(P6_UNKNOWN, "p6-unknown", "P6",                                                       \
	     "a client whose write may still be committed is told that there was no master")         \
	WEAK(P7_AUTHORITY, "p7-authority", "P7", "a read is answered without asking for authority") \
	WEAK(P7_NOW, "p7-now", "P7", "an input is judged by the time of the turn before")          \
	WEAK(P8_RELEASE, "p8-release", "P8", "an owner releases and goes on acting")               \
	WEAK(P9_STOP, "p9-stop", "P9", "M does not stop before it sends TRANSFER")                 \
	WEAK(P9_RESUME, "p9-resume", "P9", "M resumes b_m when it is answered after TRANSFER")     \
	WEAK(P9_SUCCESSOR, "p9-successor", "P9", "T's ballot is not b_m's immediate successor")    \
	WEAK(P9_TIMER, "p9-timer", "P9", "T's timer starts when it takes TRANSFER")                \
	WEAK(P9_LOG, "p9-log", "P9", "the lease is offered to a voter whose log is not M's")       \
	WEAK(P9_ONCE, "p9-once", "P9", "M sends a TRANSFER to each that is ready, not to one")     \
	WEAK(P9_INCARNATION, "p9-incarnation", "P9",                                               \
	     "T takes a TRANSFER that was meant for an earlier start of it")                       \
	WEAK(R1_REWRITE, "r1-rewrite", "R1", "the config changes before M rewrote it under its ballot") \
	WEAK(R2_CERTIFIED, "r2-certified", "R2", "the config changes before it is the certificate") \
	WEAK(R3_CARRIED, "r3-carried", "R3", "the config changes before the new set has all that is committed") \
	WEAK(R4_ONE, "r4-one", "R4", "two voters go at once")                                      \
	WEAK(R4_MASTER, "r4-master", "R4", "the master itself may be the voter that goes")         \
	WEAK(R4_KEEPS, "r4-keeps", "R4", "a removed voter forgets what it granted")                \
	WEAK(LAST_NODE, "last-node", "R4", "the last member that can be master may go")            \
	WEAK(TERMS_ORDER, "terms-order", "Time", "D_P is raised before D_A")                       \
	WEAK(TERMS_WAIT, "terms-wait", "Time", "D_A and D_Q fall at once after D_P")                                      \
	WEAK(EPOCH_ORDER, "epoch-order", "P4", "an epoch counts what was applied, not what may be committed") \
	WEAK(APPLY_ONCE, "apply-once", "P6", "a request asked again is applied again")             \
	WEAK(TOMBSTONE, "tombstone", "membership", "a removed member that is heard is a member again") \
	WEAK(ONE_ACCUSER, "one-accuser", "membership", "a refusal is a verdict")                   \
	WEAK(OBSERVERS, "observers", "membership", "any member's accusation counts in a large cluster") \
	WEAK(CONFIRMATIONS, "confirmations", "membership", "a suspicion is as short as if many confirmed it") \
	WEAK(ACCUSATION_BUDGET, "accusation-budget", "membership", "one author's accusations are not counted") \
	WEAK(SICK_ONE, "sick-one", "membership", "a node that hears few members accuses all the others")                 \
	WEAK(UNHEARD_ACCUSER, "unheard-accuser", "membership", "an unreachable node accuses others") \
	WEAK(JUDGE_LATE, "judge-late", "membership", "a node that was stalled gives its verdicts at once")      \
	WEAK(RUMOUR_ENDS, "rumour-ends", "membership", "a rumour is gossiped without end")         \
	WEAK(FACT_SIGNED, "fact-signed", "membership", "the signature of a fact is not looked at") \
	WEAK(HEARSAY, "hearsay", "membership", "a node does not probe a member that others report as silent") \
	WEAK(ACCUSE_ALL, "accuse-all", "membership", "a suspicion is sent to all members, not only to those concerned") \
	WEAK(FOUND_STILL, "found-still", "membership",                                             \
	     "a member not heard yet counts as lost, though others are still being found")                 \
	WEAK(LATE_PATIENCE, "late-patience", "membership", "an overloaded node waits for answers no longer than others") \
	WEAK(SICK_ASKS, "sick-asks", "membership", "an overloaded node asks for facts as often as ever") \
	WEAK(VOUCH, "vouch", "membership", "each fact of a large cluster is verified by itself")     \
	WEAK(REPLAY, "replay", "membership", "a packet seen before counts again")                  \
	WEAK(REKEY_SIGNED, "rekey-signed", "rekey", "a key is changed without both signatures")    \
	WEAK(REGISTRY_EPOCH, "registry-epoch", "registry",                                         \
	     "a transaction of an earlier epoch changes rows")                                     \
	WEAK(REGISTRY_VERSION, "registry-version", "registry",                                     \
	     "a transaction changes rows of other versions than it names")                         \
	WEAK(PERMIT_WATCHDOG, "permit-watchdog", "permits",                                        \
	     "the wait for a silent host leaves its watchdog out")                                 \
	WEAK(PERMIT_INHERIT, "permit-inherit", "permits",                                          \
	     "a new master counts the silence from before it was active")                            \
	WEAK(PERMIT_RECEIPT, "permit-receipt", "permits", "a permit lasts from its receipt")       \
	WEAK(PERMIT_ANY_ASK, "permit-any-ask", "permits",                                          \
	     "a permit for an older request counts for the present one")                                \
	WEAK(LOCK_INHERIT, "lock-inherit", "locks", "a new master does not restart the timers of locks") \
	WEAK(LOCK_EXPIRING, "lock-expiring", "locks", "a lock is renewed while its expiry is being committed") \
	WEAK(PERMIT_NONCE, "permit-nonce", "permits", "the nonces of a host's permit requests begin anew after its start") \
	WEAK(PERMIT_INDEX, "permit-index", "permits",                                              \
	     "a host starts a machine before its ledger has what the permit's master had")         \
	WEAK(PERMIT_EPOCH, "permit-epoch", "permits", "a permit of an older epoch is taken")       \
	WEAK(PERMIT_ARMED, "permit-armed", "permits",                                              \
	     "silence counts from before the host's arming was committed")               \
	WEAK(PERMIT_CHANGE, "permit-change", "permits", "the master waits less as soon as the times are lowered") \
	WEAK(PERMIT_SEIZED, "permit-seized", "permits",                                            \
	     "waiting counts for hosts that did not follow into this generation")                  \
	WEAK(PERMIT_FENCE_BOOT, "permit-fence-boot", "permits",                                    \
	     "a host that was lost for good, as a seizure was told, is switched on again")          \
	WEAK(LEVEL_EARLY, "level-early", "level", "the level rises while a member has an older wire version")    \
	WEAK(SEIZE_QUORUM, "seize-quorum", "seize", "a seizure goes on though others reach a quorum or a node named dead") \
	WEAK(SEIZE_WAIT, "seize-wait", "seize", "a seizer founds at once: leases of the old generation live") \
	WEAK(SEIZE_BEST_LOG, "seize-best-log", "seize",                                            \
	     "a seizer goes on from its own log, even if its followers have more")                  \
	WEAK(SEIZE_UNNAMED, "seize-unnamed", "seize",                                              \
	     "members that neither consent nor were named dead do not stop a seizure")             \
	WEAK(SEIZE_FREEZE, "seize-freeze", "seize", "a node that consented keeps voting and learning")  \
	WEAK(SEIZE_SHARED, "seize-shared", "seize", "a node that seizes, or consented to another, consents") \
	WEAK(SEIZE_ATTEMPT, "seize-attempt", "seize", "a node that did not consent to this attempt follows") \
	WEAK(SEIZE_EARLY, "seize-early", "seize",                                                  \
	     "the wait begins with the survey, not with the last consent")                         \
	WEAK(SEIZE_VOLATILE, "seize-volatile", "seize", "a start has forgotten the consent")       \
	WEAK(SEIZE_LAPSE, "seize-lapse", "seize", "a consent ends by itself")                      \
	WEAK(SEIZE_HEARD, "seize-heard", "seize",                                                  \
	     "a consent ends when its seizer is named dead, though it was just heard")             \
	WEAK(SEIZE_ANSWER, "seize-answer", "seize",                                                \
	     "a consent to an attempt that was given up counts for the next")                      \
	WEAK(SEIZE_WITHDRAWN, "seize-withdrawn", "seize",                                          \
	     "the withdrawal of an attempt ends the consent to a newer one")                       \
	WEAK(SEIZE_GIVEN_UP, "seize-given-up", "seize",                                            \
	     "an attempt that was withdrawn founds all the same")                                  \
	WEAK(SEIZE_VOTERS, "seize-voters", "seize",                                                \
	     "only members that vote must consent or be named dead")                               \
	WEAK(GENERATION_ORDER, "generation-order", "seize", "rivals with one number both go on")   \
	WEAK(GENERATION_FRAMES, "generation-frames", "seize",                                      \
	     "a frame of another generation is accepted")                              \
	WEAK(LOST_WRITES, "lost-writes", "disks", "a voter ignores that it had acknowledged more than its disk has") \
	WEAK(DISK_MARK, "disk-mark", "disks", "a node ignores its own disk marks")                 \
	WEAK(LOG_HASH, "log-hash", "disks", "members do not compare the hashes of their logs")     \
	WEAK(ROWS_CHECKSUM, "rows-checksum", "disks", "a store is loaded without comparing its checksum") \
	WEAK(REJOIN_WAIT, "rejoin-wait", "disks", "a node votes at once after 'node rejoin'")      \
	WEAK(COPY_CHECK, "copy-check", "disks", "a node at a new address does not ask whether it runs at the old one") \
	WEAK(HOST_IDENTITY, "host-identity", "disks", "a data folder starts on a host with another identity") \
	WEAK(HOST_WAIT, "host-wait", "disks", "a node at a new address starts machines with its first permit") \
	WEAK(HOST_GUARD, "host-guard", "disks", "a node at a new address does not renew the guard of its machines") \
	WEAK(CLOCK_BOUND, "clock-bound", "clocks", "an offset's bound leaves out the time its packets took") \
	WEAK(INCARNATION_ORDER, "incarnation-order", "membership", "a lower incarnation replaces a higher")

enum weakening {
#define WEAK(bit, name, rule, sentence) WEAK_##bit,
	WEAKENINGS(WEAK)
#undef WEAK
	WEAK_COUNT
};

#define WEAKENED_MAX 192

/* Bit by enum weakening; above them the operation engine's. */
typedef struct weakened_set {
	uint64_t words[WEAKENED_MAX / 64];
} weakened_set;

static inline bool weakened_has(const weakened_set *set, unsigned bit)
{
	return set->words[bit / 64] >> bit % 64 & 1;
}

static inline weakened_set weakened_with(weakened_set set, unsigned bit)
{
	set.words[bit / 64] |= UINT64_C(1) << bit % 64;
	return set;
}

static inline bool weakened_any(const weakened_set *set)
{
	uint64_t any = 0;
	for (unsigned i = 0; i < WEAKENED_MAX / 64; i++)
		any |= set->words[i];
	return any != 0;
}

#endif
