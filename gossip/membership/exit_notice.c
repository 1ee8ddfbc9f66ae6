#include "gossip/membership/exit_notice.h"

#include "gossip/membership/member.h"

/* An older member ignores the notice, and would wait in vain for the others' accusations. */
#define NOTICE_LEVEL 5

void exit_notice_outdate(struct gossip *g, struct member *m)
{
	struct exit_notices *notices = &g->membership.sessions->notices;
	m->session.notice_current = false;
	if (member_slot(g, m) < notices->cursor)
		notices->cursor = member_slot(g, m);
}

/* A signature is valid in one generation. */
static const struct item *signed_statement(struct gossip *g)
{
	struct exit_notices *notices = &g->membership.sessions->notices;
	if (notices->generation == g->durable.generation.number)
		return &notices->statement;
	notices->generation = g->durable.generation.number;
	notices->statement =
	    (struct item){.kind = ITEM_VERDICT,
	                  .verdict = {.subject = g->self,
	                              .subject_incarnation = g->durable.incarnation.number,
	                              .subject_refutation = UINT64_MAX,
	                              .version = g->durable.incarnation.nonce}};
	item_sign(g, &notices->statement);
	return &notices->statement;
}

static void prepare(struct gossip *g, struct member *m, struct exit_notice *out)
{
	*out = (struct exit_notice){
	    .slot = member_slot(g, m), .peer = m->id, .to = m->address, .path = m->path};
	if (!member_is_active(m) || m->address.family == 0)
		return;
	uint8_t plain[EXIT_NOTICE_MAX - PACKET_OVERHEAD];
	struct envelope e = {.kind = MESSAGE_GOSSIP,
	                     .wire = level_spoken(g, m->id),
	                     .incarnation = g->durable.incarnation.number,
	                     .items = signed_statement(g),
	                     .item_count = 1};
	size_t size = envelope_encode(&e, plain, sizeof plain);
	assert(size > 0);
	out->size = (uint32_t)session_seal_notice(g, m, (struct bytes){plain, size}, out->packet);
}

bool exit_notice_next(struct gossip *g, struct exit_notice *out)
{
	struct exit_notices *notices = &g->membership.sessions->notices;
	if (!life_member(g) || level_of(g) < NOTICE_LEVEL)
		return false;
	while (notices->cursor < g->membership.count) {
		struct member *m = &g->membership.members[notices->cursor++];
		if (m->session.notice_current || !m->session.nonce_known)
			continue;
		m->session.notice_current = true;
		prepare(g, m, out);
		return true;
	}
	return false;
}

bool exit_notice_applies(const struct member *m, const struct item *item)
{
	const struct session *s = &m->session;
	return item->kind == ITEM_VERDICT && !s->exited && s->nonce_known &&
	       item->incarnation == s->incarnation.number &&
	       item->verdict.version == s->incarnation.nonce;
}

void exit_notice_take(struct gossip *g, struct member *m)
{
	suspicion_drop(g, m);
	m->session.exited = true;
	m->session.parted = true;
	core_trace(g, RULE_EXITED, m->id, 0, 0, 0, 0);
	if (m->state !=
	    UNREACHABLE) /* Programs wait for this event. The host is the one accuser. */
		core_trace(g, RULE_UNREACHABLE, m->id, m->id, 1, g->now.boot - m->heard, 0);
	member_set_state(g, m, UNREACHABLE);
	voter_on_exit(g, &(struct owner){m->id, m->session.incarnation});
}
