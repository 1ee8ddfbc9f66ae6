#include "node/observe/findings_told.h"

#include <stdlib.h>
#include <string.h>

#include "proto/codec/codec.h"
#include "proto/text/text.h"

/* Of each of our findings: how many others tell it. */
struct hearing {
	const struct diagnosis *found;
	uint32_t tellers[DIAGNOSIS_MAX];
};

/* The first number of these is a place or a reason, and not a measurement. */
static bool number_identifies(const struct finding *f)
{
	return f->code == DOCTOR_DRBD_BAD_SECTOR || f->code == DOCTOR_VM_UNPROTECTED || f->code == DOCTOR_VM_DOWN;
}

bool finding_is_same(const struct finding *a, const struct finding *b)
{
	return a->code == b->code && a->about == b->about && strcmp(a->detail, b->detail) == 0 &&
	       (!number_identifies(a) || a->numbers[0] == b->numbers[0]);
}

static bool told_before(const struct findings_fact *told, const struct finding *f)
{
	for (uint32_t i = 0; i < told->count; i++) {
		if (finding_is_same(&told->list[i], f))
			return true;
	}
	return false;
}

static void hear(struct hearing *h, const struct findings_fact *said)
{
	for (uint32_t i = 0; i < h->found->count; i++)
		h->tellers[i] += told_before(said, &h->found->list[i]);
}

/* What those say who are there now. */
static void hear_all(const struct gossip *g, const struct now *now, struct hearing *h)
{
	struct findings_fact *said = malloc(sizeof *said);
	uint8_t *memory = malloc(ARENA_PACKET_SIZE);
	struct arena arena = {memory, ARENA_PACKET_SIZE, 0};
	struct fact_view fact;
	struct member_view owner;
	for (uint32_t i = 0; said != NULL && memory != NULL && gossip_fact_at(g, now, i, &fact); i++) {
		if (bytes_are(fact.key, FACT_KEY_FINDINGS) && fact.value.data != NULL &&
		    gossip_member(g, now, fact.owner, &owner) && !owner.self && owner.state == REACHABLE &&
		    findings_fact_decode(fact.value, &arena, said))
			hear(h, said);
	}
	free(memory);
	free(said);
}

/* Of so many, FINDINGS_ENOUGH and one on the average; for each finding others. */
static bool drawn(node_id self, const struct finding *f, uint32_t members)
{
	uint64_t x = (self ^ f->about ^ (uint64_t)f->code << 32) * 0x9e3779b97f4a7c15u;
	return (x >> 32) % members <= FINDINGS_ENOUGH;
}

bool findings_tell(const struct gossip *g, const struct now *now, const struct diagnosis *found, bool large,
                   struct findings_fact *told)
{
	struct status_view status;
	struct findings_fact fresh = {0};
	struct hearing h = {.found = found};
	bool left_out = false;
	gossip_status(g, now, &status);
	if (large && found->count > 0)
		hear_all(g, now, &h);
	for (uint32_t i = 0; i < found->count; i++) {
		const struct finding *f = &found->list[i];
		bool new = now->wall - f->since_wall < FINDINGS_LOOK / 2;
		bool known = h.tellers[i] >= FINDINGS_ENOUGH;
		bool wait = known || (new && !drawn(status.self, f, status.members_total));
		if (large && wait && f->about != status.self && !told_before(told, f))
			left_out = true;
		else if (fresh.count < FACT_FINDINGS_MAX)
			fresh.list[fresh.count++] = *f;
		else
			fresh.more++;
	}
	*told = fresh;
	return left_out;
}
