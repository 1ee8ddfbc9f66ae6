#include "actions/vm/migration/vm_leave.h"

#include <string.h>

#include "proto/text/arguments.h"
#include "actions/engine/engine_weaken.h"
#include "actions/vm/ha/host_rows.h"
#include "proto/text/text.h"

enum leave_proof leave_judge(const struct leave_evidence *e)
{
	if (e->answers)
		return LEAVE_ASKED;
	if (e->fenced)
		return LEAVE_FENCED;
	if (e->waited_out)
		return LEAVE_WAITED;
	return e->declared ? LEAVE_DECLARED : LEAVE_NOT;
}

const char *leave_proof_name(enum leave_proof proof)
{
	static const char *const names[LEAVE_PROOFS] = {"not", "asked", "fenced", "waited", "declared", "replica"};
	return proof < LEAVE_PROOFS ? names[proof] : "?";
}

static struct leave_evidence evidence_of(const struct engine_view *view, node_id host)
{
	struct engine_member member;
	struct leave_evidence evidence = {0};
	struct host_row row;
	host_find(view, host, &row, NULL);
	evidence.answers = view_member_by_id(view, view_known_as(view, host), &member) && (member.state == REACHABLE || member.state == SUSPECT);
	evidence.fenced = row.fenced;
	evidence.declared = row.dead;
	if (VIEW_WEAKENED(view, ENGINE_WEAK_PERMIT_FENCE_ISSUE) && row.dead)
		evidence.answers = false;
	return evidence;
}

enum leave_proof leave_proof_of(const struct engine_view *view, node_id host)
{
	struct leave_evidence evidence = evidence_of(view, host);
	return leave_judge(&evidence);
}

enum leave_proof leave_proof_of_vm(const struct engine_view *view, const struct vm_row *row)
{
	struct leave_evidence evidence = evidence_of(view, row->node);
	bool armed = vm_armed(row) || VIEW_WEAKENED(view, ENGINE_WEAK_PERMIT_UNARMED);
	evidence.waited_out = armed && view->permit_wait != NULL && view->permit_wait(view->context, row->node) == 0;
	if (evidence.waited_out) /* other members may reach it, but this master has not heard it for a whole permit */
		evidence.answers = false;
	return leave_judge(&evidence);
}

bool leave_surely_off(const struct engine_view *view, node_id host)
{
	return leave_is_sure(leave_proof_of(view, host));
}

bool leave_failover_is_disabled(const struct engine_view *view)
{
	return VIEW_WEAKENED(view, ENGINE_WEAK_HA_FAILOVER);
}

/* ---- the memo ---- */

bool memo_set_hex(char memo[OPERATION_MEMO_MAX + 1], const char *name, uint64_t id)
{
	char text[17];
	node_id_format(id, text);
	return memo_set(memo, name, text);
}

uint64_t memo_get_hex(const char *memo, const char *name)
{
	char text[17];
	node_id id;
	return memo_get(memo, name, text, sizeof text) && node_id_parse(text, &id) ? id : 0;
}

bool leave_write(char memo[OPERATION_MEMO_MAX + 1], const struct leave_note *note)
{
	return memo_set_hex(memo, "from", note->from) && (note->home == 0 || memo_set_hex(memo, "home", note->home)) &&
	       memo_set(memo, "proof", leave_proof_name(note->proof));
}

struct leave_note leave_read(const char *memo)
{
	struct leave_note note = {.from = memo_get_hex(memo, "from"), .home = memo_get_hex(memo, "home")};
	char name[16];
	bool noted = note.from != 0 && memo_get(memo, "proof", name, sizeof name);
	for (enum leave_proof proof = LEAVE_ASKED; noted && proof < LEAVE_PROOFS; proof++) {
		if (strcmp(name, leave_proof_name(proof)) == 0)
			note.proof = proof;
	}
	return note;
}
