#include "gossip/cluster/rollback.h"

#include "gossip/membership/member.h"

#define MARK_REPEATS 3 /* packets that carry one mark to one peer */

enum mark_word { MARK_START, MARK_NONCE, MARK_INDEX, MARK_ADDRESS, MARK_WORDS };

static const struct incarnation any_start;

/* ---- this node's marks ---- */

/* The key is independent of the generation, which a restored disk may have missed. */
static bool key_ready(struct gossip *g)
{
	struct rollback *r = &g->rollback;
	if (!r->key_ready)
		r->key_ready = pair_key_compute(g->settings.seal, &g->settings.keys,
		                                &g->settings.keys.public_key, &g->durable.cluster,
		                                &(struct generation){0}, &r->key);
	return r->key_ready;
}

static uint64_t address_tag(const struct gossip *g)
{
	const struct address *a = &g->settings.address;
	struct hash hash;
	hash_bytes(g->settings.seal, a->ip, a->family == 4 ? 4 : sizeof a->ip, &hash);
	return row_number(hash.bytes) ^ a->port;
}

/* The index is also the packet's sequence number, so peers can read it, and no nonce is used twice.
 */
static void seal_mark(struct gossip *g)
{
	struct rollback *r = &g->rollback;
	const struct incarnation *own = &g->durable.incarnation;
	uint64_t words[MARK_WORDS] = {own->number, own->nonce, r->stored, address_tag(g)};
	uint8_t plain[sizeof words];
	struct packet_header header = {.sender = g->self, .sequence = r->stored};
	memcpy(header.salt, g->settings.salt, SALT_SIZE);
	for (size_t i = 0; i < MARK_WORDS; i++)
		row_put_number(plain + i * sizeof words[0], words[i]);
	packet_seal(g->settings.seal, &r->key, &header, g->self, &any_start, plain, sizeof plain,
	            r->mark);
	r->marked = r->stored;
	r->serial++;
}

/* A master acknowledges nothing, so its notice of a commit tells the voters what it has stored. */
static bool carries_mark(const struct envelope *e)
{
	return (e->kind == MESSAGE_PROBE && e->probe.padding == 0) || e->kind == MESSAGE_ACK ||
	       (e->kind == MESSAGE_ACCEPT && e->accept.entry_count == 0);
}

void rollback_attach(struct gossip *g, node_id to, struct envelope *e)
{
	struct rollback *r = &g->rollback;
	struct member *m = member_find(g, to);
	e->disk_mark = (struct bytes){0};
	if (!carries_mark(e) || m == NULL || !g->settings.copy_check || r->stored == 0 ||
	    config_position(&g->durable.config, g->self) < 0 || !key_ready(g))
		return;
	if (r->marked != r->stored)
		seal_mark(g);
	if (m->session.mark_serial != r->serial)
		m->session.marks_sent = 0;
	m->session.mark_serial = r->serial;
	if (m->session.marks_sent == MARK_REPEATS)
		return;
	m->session.marks_sent++;
	e->disk_mark = (struct bytes){r->mark, sizeof r->mark};
}

void rollback_start(struct gossip *g)
{
	struct durable *d = &g->durable;
	if (!d->old_self)
		d->starts[d->incarnation.number % PAST_STARTS] =
		    (struct past_start){d->incarnation, g->rollback.loaded_last};
}

void rollback_tick(struct gossip *g)
{
	struct rollback *r = &g->rollback;
	const struct voter_grant *grant = &g->lease.grant;
	r->has_voted |= grant->live && g->durable.config.voter_count > 1 &&
	                g->log.applied > r->loaded_last &&
	                ballot_equal(&grant->ballot, &g->ledger.applied_ballot);
	if (g->store_failed || g->persisted_number < r->pending_persist)
		return;
	r->stored = g->entry_number <= g->persisted_number ? g->log.commit : r->pending;
	r->pending = g->log.commit;
	r->pending_persist = g->entry_number;
}

/* ---- evidence against this node ---- */

/* A node that knows other members goes on without a vote. One that knows none can only stop. */
static void found_old(struct gossip *g, uint64_t index)
{
	if (g->rollback.has_voted || g->durable.old_self || g->life.stop_persist != 0 ||
	    WEAKENED(g, WEAK_OLD_SELF))
		return;
	core_trace(g, RULE_DISK_IS_OLD, g->self, 0, (int64_t)index, 0, 0);
	g->durable.old_self = true;
	lease_mute_for_ever(g);
	life_end(g, members_active(g) == 1 ? STANDING_ROLLED_BACK : STANDING_STOPPED);
}

void rollback_told(struct gossip *g, uint64_t stored)
{
	if (stored > g->rollback.loaded_last && !WEAKENED(g, WEAK_LOST_WRITES))
		found_old(g, stored);
}

static bool contradicts_disk(const struct gossip *g, const uint64_t mark[MARK_WORDS])
{
	const struct incarnation *own = &g->durable.incarnation;
	const struct past_start *past = &g->durable.starts[mark[MARK_START] % PAST_STARTS];
	if (mark[MARK_START] >= own->number)
		return mark[MARK_NONCE] != own->nonce;
	return past->incarnation.number == mark[MARK_START] &&
	       (past->incarnation.nonce != mark[MARK_NONCE] || past->last < mark[MARK_INDEX]);
}

bool rollback_receive(struct gossip *g, const struct input *input)
{
	struct bytes packet = input->packet.bytes;
	struct packet_header header;
	uint64_t mark[MARK_WORDS];
	uint8_t plain[sizeof mark];
	size_t size = 0;
	if (packet.size != DISK_MARK_SIZE || !life_member(g) ||
	    !packet_header_read(packet.data, packet.size, &header) || header.sender != g->self ||
	    !key_ready(g) ||
	    !packet_open(g->settings.seal, &g->rollback.key, &header, g->self, &any_start,
	                 packet.data, packet.size, plain, &size))
		return false;
	for (size_t i = 0; i < MARK_WORDS; i++)
		mark[i] = row_number(plain + i * sizeof mark[0]);
	if (mark[MARK_ADDRESS] == address_tag(g) && contradicts_disk(g, mark) &&
	    !WEAKENED(g, WEAK_DISK_MARK))
		found_old(g, mark[MARK_INDEX]);
	return true;
}

/* ---- the disks of others; these records reach the store with its next write ---- */

static struct known_peer *known(struct gossip *g, node_id id)
{
	for (struct known_peer *p = g->durable.peers; p < g->durable.peers + VOTERS_MAX; p++) {
		if (p->node == id)
			return p;
	}
	return NULL;
}

void rollback_acknowledged(struct gossip *g, node_id voter, uint64_t index)
{
	const struct member *m = member_find(g, voter);
	if (voter == g->self || m == NULL)
		return;
	session_note_voter(g, voter);
	struct known_peer *p = known(g, voter);
	/* Under an older start, the index would be held against the present one after our restart.
	 */
	if (p != NULL && p->incarnation == m->session.incarnation.number && index > p->stored)
		p->stored = index;
}

uint64_t rollback_stored(struct gossip *g, node_id voter)
{
	const struct known_peer *p = known(g, voter);
	return p == NULL ? 0 : p->stored;
}

void rollback_note(struct gossip *g, node_id from, const struct envelope *e)
{
	struct packet_header header;
	if (e->disk_mark.size != DISK_MARK_SIZE ||
	    !packet_header_read(e->disk_mark.data, DISK_MARK_SIZE, &header))
		return;
	struct known_peer *p = known(g, from);
	if (p == NULL)
		return;
	memcpy(p->disk_mark, e->disk_mark.data, DISK_MARK_SIZE);
	/* The notice that brings the mark also brings the commit index that covers it. */
	uint64_t commit = e->kind == MESSAGE_ACCEPT ? g->log.last : g->log.commit;
	if (header.sequence <= commit && !member_differs(g, from))
		rollback_acknowledged(g, from, header.sequence);
}

void rollback_show(struct gossip *g, node_id lost)
{
	const struct known_peer *p = known(g, lost);
	struct way way;
	if (p == NULL || row_number(p->disk_mark) != lost || !member_way(g, lost, &way))
		return;
	uint8_t *room = effects_room(&g->out, DISK_MARK_SIZE, false);
	struct effect *effect = room == NULL ? NULL : effects_add(&g->out, EFFECT_PACKET);
	if (effect == NULL)
		return;
	memcpy(room, p->disk_mark, DISK_MARK_SIZE);
	effect->packet.to = way.to;
	effect->packet.path = way.path;
	effect->packet.to_node = lost;
	effect->packet.bytes = (struct bytes){room, DISK_MARK_SIZE};
}
