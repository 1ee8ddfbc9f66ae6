/*
 * vm_leave.h: may a virtual machine leave the node that it is placed on, and what proves that it does not run there?
 *
 *     its host answers -------------> LEAVE_ASKED: the operation's first steps, there: it is off, and taken out of libvirt
 *     it does not: a fence says off -> LEAVE_FENCED
 *                  permits ran out --> LEAVE_WAITED
 *                  declared dead ----> LEAVE_DECLARED
 *                  DRBD lost it -----> LEAVE_REPLICA: only for a fast fail-over (actions/vm/replicas/fast_failover.h)
 *                  none of these ----> LEAVE_NOT
 *
 * Invariants
 *   1. The ledger places it elsewhere before it is started there: with the beginning of the steps that start it
 *      (verb.h, leg_rows), and only if the proof still holds then.
 *   2. A host that answers is asked, whatever was said of it while it did not, unless its permit has run out.
 *   3. A host that was asked does not start it again: its ledger had the operation before it was asked, libvirt's hook
 *      looks there (node/upkeep/vm_permit.h), and libvirt has forgotten the machine.
 *   4. Between the proof and the new placement its old host is given nothing that lets it start the machine: the
 *      operation holds the machine's lock, and a host whose row says dead gets neither machines nor permits (host_takes).
 *   5. After a seizure a host of the other side hears another master: there declared and fenced count only as long as it
 *      stays off, which `cluster seize` has its user promise.
 *
 * Source: tests/model/permits.pml.
 */
#ifndef ESSAIM_VM_LEAVE_H
#define ESSAIM_VM_LEAVE_H

#include "actions/engine/verb.h"
#include "proto/records/vm.h"

enum leave_proof {
	LEAVE_NOT = 0,
	LEAVE_ASKED,
	LEAVE_FENCED,
	LEAVE_WAITED,
	LEAVE_DECLARED,
	LEAVE_REPLICA,
	LEAVE_PROOFS
};

/* What its placement becomes, and was. */
struct leave_note {
	enum leave_proof proof; /* LEAVE_NOT: that operation moves nothing */
	node_id from, home;     /* home: of the row, before */
};

/* What is known of the host that it would leave. */
struct leave_evidence {
	bool answers;    /* a member that is heard */
	bool fenced;     /* a fence's command said that it is off, and it was not heard since */
	bool waited_out; /* ha = restart: its permit and its watchdog have surely run out */
	bool declared;   /* a person said that it is dead, and it was not heard since */
};

enum leave_proof leave_judge(const struct leave_evidence *evidence);
const char *leave_proof_name(enum leave_proof proof); /* "asked", "fenced", … */

/* The same by what this node knows: of a host, and all that ran there; of one machine, and nothing else that runs there. */
enum leave_proof leave_proof_of(const struct engine_view *view, node_id host);
enum leave_proof leave_proof_of_vm(const struct engine_view *view, const struct vm_row *row);
/* Is that host surely off, without having been asked? */
bool leave_surely_off(const struct engine_view *view, node_id host);

/* Only the simulator can disable it. */
bool leave_failover_is_disabled(const struct engine_view *view);

/* Does the machine surely not run there, without its host having been asked? */
static inline bool leave_is_sure(enum leave_proof proof)
{
	return proof != LEAVE_NOT && proof != LEAVE_ASKED;
}

/* ---- in an operation's memo: from=, home=, proof= ---- */

bool memo_set_hex(char memo[OPERATION_MEMO_MAX + 1], const char *name, uint64_t id);
uint64_t memo_get_hex(const char *memo, const char *name); /* 0: there is none */

bool leave_write(char memo[OPERATION_MEMO_MAX + 1], const struct leave_note *note);
struct leave_note leave_read(const char *memo);

#endif
