#include "gossip/membership/member.h"
#include "gossip/membership/paths.h"
#include "proto/text/text.h"

/*
 * Sessions: what makes a packet believable. A packet counts if it opens under the pair's key for
 * our present incarnation, its sequence is new under its salt, and its sender's incarnation is not
 * below the one we know.
 */

#define HELLO_GAP (200 * MILLISECOND)   /* between two hellos to one peer */
#define WELCOME_GAP (20 * MILLISECOND)  /* a replayed hello costs us no more than 50 answers a second */
#define ALARM_GAP (60 * SECOND) /* between two alarms about one key */
#define ALIVE_LATELY (3 * SECOND)
#define LOST_REPEATS 16 /* more than the rounds that a master sends during a quarantine */
#define STRAYED_GAP SECOND      /* between two greetings of one member that strayed */

void sessions_init(struct gossip *g, struct carve *memory)
{
	struct sessions *s = carve(memory, sizeof *s);
	struct replay_pool measured;
	replay_pool_init(s == NULL ? &measured : &s->replays, g->membership.capacity, memory);
	g->membership.sessions = s;
}

/* ---- keys ---- */

static bool key_ready(struct gossip *g, struct member *m)
{
	struct session *s = &m->session;
	if (!s->key_ready && !s->key_bad) {
		s->key_ready =
		    pair_key_compute(g->settings.seal, &g->settings.keys, &m->key,
		                     &g->durable.cluster, &g->durable.generation, &s->key);
		s->key_bad = !s->key_ready;
		g->keys_made++;
	}
	return s->key_ready;
}

/* Keys are of one generation; starts, salts and what was seen of them are not. */
void sessions_new_generation(struct gossip *g)
{
	for (uint32_t i = 0; i < g->membership.count; i++) {
		struct session *s = &g->membership.members[i].session;
		s->key_ready = s->key_bad = false;
		exit_notice_outdate(g, &g->membership.members[i]);
		s->challenge = 0;
		s->differs = false;
	}
}

void sessions_start(struct gossip *g)
{
	g->membership.sessions->started = true;
	for (uint32_t i = 0; i < g->membership.count; i++)
		g->membership.members[i].since = g->now.boot;
}

void session_close(struct member *m)
{
	/* the key and the incarnation stay: a removed member is told so under them */
	m->session.parted = false;
	m->session.challenge = 0;
}

/* ---- sealing ---- */

/* A relayed message is bound to another receiver id, so that a relay cannot pass it off as a direct one. */
static node_id bound_receiver(node_id id, const struct way *way)
{
	return way->via == 0 ? id : ~id;
}

static struct bytes seal(struct gossip *g, const struct member *m, const struct way *by,
                         const struct incarnation *receiver, struct bytes plain, uint8_t *out)
{
	struct packet_header header = {.sender = g->self, .unknown_receiver = receiver == NULL};
	memcpy(header.salt, g->settings.salt, SALT_SIZE);
	header.sequence = ++g->membership.sessions->sequence;
	return (struct bytes){out, packet_seal(g->settings.seal, &m->session.key, &header, bound_receiver(m->id, by),
	                                       receiver, plain.data, plain.size, out)};
}

size_t session_seal_notice(struct gossip *g, struct member *m, struct bytes plain, uint8_t *out)
{
	struct packet_header header = {.sender = g->self};
	if (!key_ready(g, m))
		return 0;
	memcpy(header.salt, g->settings.salt, SALT_SIZE);
	header.sequence = EXIT_NOTICE_SEQUENCE + g->membership.sessions->notices.sealed++;
	return packet_seal(g->settings.seal, &m->session.key, &header, m->id, &m->session.incarnation, plain.data,
	                   plain.size, out);
}

static bool emit(struct gossip *g, struct member *m, const struct way *by,
                 enum message_kind kind, const struct incarnation *receiver, const uint8_t *plain,
                 size_t size)
{
	if ((by->to.family == 0 && by->via == 0) || size + PACKET_OVERHEAD > RELAY_SEALED_MAX || !key_ready(g, m))
		return false;
	if (by->via != 0) {
		struct relay message = {m->id, seal(g, m, by, receiver, (struct bytes){plain, size}, g->membership.relays.sealed)};
		relay_send(g, by->via, &message, kind == MESSAGE_ENGINE);
		return true;
	}
	uint8_t *room = effects_room(&g->out, size + PACKET_OVERHEAD, false);
	struct effect *effect = room == NULL ? NULL : effects_add(&g->out, EFFECT_PACKET);
	if (effect == NULL)
		return false;
	effect->packet.to = by->to;
	effect->packet.path = by->path;
	effect->packet.to_node = m->id;
	effect->packet.message = kind;
	effect->packet.bytes = seal(g, m, by, receiver, (struct bytes){plain, size}, room);
	return true;
}

/* For the few messages that do not go through core_send: nothing rides along. */
static bool emit_bare(struct gossip *g, struct member *m, const struct way *by,
                      struct envelope *e, const struct incarnation *receiver, size_t limit)
{
	uint8_t plain[PACKET_PLAIN_MAX];
	e->wire = g->settings.wire_min; /* whoever reads this may be older */
	e->incarnation = g->durable.incarnation.number;
	size_t size = envelope_encode(e, plain, sizeof plain);
	if (size == 0 || size > limit)
		return false;
	return emit(g, m, by, e->kind, receiver, plain, size);
}

/* A start greets only once, and the answer may be lost. It must arrive before the quarantine ends. */
static void repeat_lost_writes(struct gossip *g, struct member *m, const struct way *by)
{
	struct lost_writes *lost = m->dispute == 0 ? NULL : &dispute_of(g, m)->alarms.lost;
	if (lost == NULL || lost->repeats == 0 || lost->incarnation != m->session.incarnation.number)
		return;
	struct envelope e = {.kind = MESSAGE_FAREWELL, .farewell = {FAREWELL_LOST_WRITES, g->self, lost->stored}};
	lost->repeats--;
	emit_bare(g, m, by, &e, &m->session.incarnation, PACKET_PLAIN_MAX);
}

bool session_send(struct gossip *g, node_id to, const struct way *by, enum message_kind kind,
                  const uint8_t *plain, size_t size)
{
	struct member *m = member_find(g, to);
	if (m == NULL || !member_is_active(m) || to == g->self)
		return false;
	if (!m->session.nonce_known) {
		session_hello(g, m);
		return false;
	}
	struct way way = by == NULL ? paths_way(m) : *by;
	if (!emit(g, m, &way, kind, &m->session.incarnation, plain, size))
		return false;
	if (way.via == 0)
		paths_sent(g, m, &way, kind);
	if (kind != MESSAGE_RELAY)
		repeat_lost_writes(g, m, &way);
	return true;
}

/* ---- hello, welcome ---- */

static struct node_limits own_limits(const struct gossip *g)
{
	return (struct node_limits){g->settings.ledger_bytes, g->settings.members_max};
}

/* A ledger that is only in memory ends with the process, so no member may rely on it. */
static bool lacks_stored_ledger(const struct gossip *g)
{
	return !g->settings.membership_only && (g->log.applied == 0 || g->store_failed || g->lease.disk_overdue);
}

static void send_hello(struct gossip *g, struct member *m, const struct way *by, uint64_t challenge)
{
	/* The header of a hello is not read: filled up, it keeps the welcome from being larger. */
	struct envelope e = {.kind = MESSAGE_HELLO, .commit = UINT64_MAX, .summary = UINT64_MAX};
	e.refutation = UINT64_MAX;
	e.hello = (struct hello){g->durable.incarnation, challenge, g->settings.wire_min,
	                         g->settings.wire_max, own_limits(g), g->rollback.loaded_last + 1,
	                         lacks_stored_ledger(g)};
	emit_bare(g, m, by, &e, NULL, PACKET_PLAIN_MAX);
}

static void greet(struct gossip *g, struct member *m, const struct way *by)
{
	struct session *s = &m->session;
	if (s->challenge == 0) /* kept until answered: a slow link's welcome must still match */
		s->challenge = prng_next(&g->prng) | 1;
	send_hello(g, m, by, s->challenge);
}

void session_hello_by(struct gossip *g, struct member *m, const struct way *by)
{
	greet(g, m, by);
}

void session_hello(struct gossip *g, struct member *m)
{
	struct session *s = &m->session;
	if (m->id == g->self || g->durable.incarnation.number == 0)
		return;
	if (s->hello_at != 0 && g->now.boot - s->hello_at < HELLO_GAP)
		return;
	s->hello_at = g->now.boot;
	/* who is not there is looked for everywhere */
	struct way way;
	for (uint32_t i = 0; paths_at(g, m, i, &way); i++)
		greet(g, m, &way);
}

/* ---- who came up elsewhere ---- */

void session_hello_at(struct gossip *g, struct member *m, const struct address *address)
{
	struct way way = {.path = paths_socket_for(g, address), .to = *address};
	greet(g, m, &way);
}

/* Is it lost to us, and not greeted there a moment ago? A removed member must find us to learn of its removal. */
static bool strayed(const struct gossip *g, struct member *m, const struct address *seen)
{
	if (member_is_active(m) && (m->state != UNREACHABLE || paths_has(g, m, seen)))
		return false;
	struct alarms *told = &dispute_of(g, m)->alarms;
	if (told->strayed_at != 0 && g->now.boot - told->strayed_at < STRAYED_GAP)
		return false;
	told->strayed_at = g->now.boot;
	return true;
}

/*
 * What a lost member sends under its own name does not open here: it is sealed for whoever had our
 * address before, or for the key that we had before. It does not know where we are, nor we where it
 * is; so it is greeted where it seems to be. If our key is another by now it cannot open that: so one
 * of the others is asked to greet it as well, each time another one. Whoever forges such packets pays
 * as much for them as we, and more than their victim.
 */
static void greet_strayed(struct gossip *g, struct member *m, const struct way *from)
{
	if (!strayed(g, m, &from->to))
		return;
	if (!member_is_active(m)) {
		greet(g, m, from);
		return;
	}
	core_trace(g, RULE_STRAYED, m->id, 0, 0, 0, 0);
	greet(g, m, from);
	node_id other = member_random(g, m->id);
	struct envelope e = {.kind = MESSAGE_PROBE_REQUEST};
	e.probe_request = (struct probe_request){.target = m->id, .seen = from->to};
	if (other != 0)
		core_send(g, other, &e);
}

void session_strayed_to(struct gossip *g, struct member *m, node_id by, const struct address *seen)
{
	if (!member_is_active(m) || !strayed(g, m, seen))
		return;
	core_trace(g, RULE_STRAYED_TOLD, m->id, by, 0, 0, 0);
	session_hello_at(g, m, seen);
}

static void answer_hello(struct gossip *g, struct member *m, const struct way *from,
                         const struct hello *hello, size_t limit)
{
	struct session *s = &m->session;
	if (s->welcome_at != 0 && g->now.boot - s->welcome_at < WELCOME_GAP)
		return;
	s->welcome_at = g->now.boot;
	struct envelope e = {.kind = MESSAGE_WELCOME, .refutation = g->membership.refutation};
	e.welcome = (struct welcome){g->durable.incarnation, hello->challenge, g->settings.wire_min,
	                             g->settings.wire_max, own_limits(g), g->rollback.loaded_last + 1};
	emit_bare(g, m, from, &e, &hello->incarnation, limit);
}

static void take_hint(struct session *s, const struct packet_header *header,
                      const struct hello *hello)
{
	memcpy(s->hint_salt, header->salt, SALT_SIZE);
	s->hint = hello->incarnation;
	s->hint_wire_min = hello->wire_min;
	s->hint_wire_max = hello->wire_max;
	s->hint_limits = hello->limits;
	s->hint_known = true;
}

/* The nonce that goes with the present salt, if a hello told it; with it, what it speaks. */
static void use_hint(struct gossip *g, struct member *m)
{
	struct session *s = &m->session;
	if (s->nonce_known || !s->hint_known || !s->salt_known)
		return;
	if (memcmp(s->hint_salt, s->salt, SALT_SIZE) != 0 ||
	    s->hint.number != s->incarnation.number)
		return;
	s->incarnation.nonce = s->hint.nonce;
	s->nonce_known = true;
	m->wire_min = s->hint_wire_min;
	m->wire_max = s->hint_wire_max;
	m->limits = s->hint_limits;
	exit_notice_outdate(g, m);
}

static void on_welcome(struct gossip *g, struct member *m, const struct welcome *welcome)
{
	struct session *s = &m->session;
	if (welcome->challenge != s->challenge || s->challenge == 0)
		return;
	if (welcome->incarnation.number != s->incarnation.number)
		return;
	s->challenge = 0;
	s->incarnation.nonce = welcome->incarnation.nonce;
	s->nonce_known = true;
	m->wire_min = welcome->wire_min;
	m->wire_max = welcome->wire_max;
	m->limits = welcome->limits;
	exit_notice_outdate(g, m);
	/* a hello changed nothing at the peer: this lets it hear us */
	struct envelope heard = {.kind = MESSAGE_GOSSIP};
	if (!swarm_large(g))
		probe_contact(g, m);
	else
		core_send(g, m->id, &heard); /* without an answer that would tell us nothing */
}

/* ---- opening ---- */

/* One word to whoever is no peer, at most once a second, under the incarnation it says to have. */
static void tell(struct gossip *g, struct member *m, const struct way *to,
                 const struct incarnation *incarnation, enum farewell_reason reason, uint64_t known)
{
	struct session *s = &m->session;
	if (s->farewell_at != 0 && g->now.boot - s->farewell_at < SECOND)
		return;
	s->farewell_at = g->now.boot;
	struct envelope e = {.kind = MESSAGE_FAREWELL};
	e.farewell = (struct farewell){reason, g->self, known};
	emit_bare(g, m, to, &e, incarnation, PACKET_PLAIN_MAX);
}

/* A removed member is told, under the incarnation it is known or says to have. */
static void tell_removed(struct gossip *g, struct member *m, const struct way *from,
                         const struct incarnation *incarnation)
{
	core_drop(g, DROP_REMOVED);
	if (incarnation->number != 0) /* (one that left may not have heard that its leave was committed) */
		tell(g, m, from, incarnation, FAREWELL_REMOVED, m->successor);
}

static void open_gone(struct gossip *g, struct member *m, const struct way *from,
                      const struct packet_header *header, const struct envelope *e)
{
	static const struct incarnation unknown;
	if (header->unknown_receiver && e->kind == MESSAGE_HELLO)
		tell_removed(g, m, from, &e->hello.incarnation);
	else if (e->kind == MESSAGE_WELCOME) /* It looked for another member at this address, and was greeted. */
		tell_removed(g, m, from, &e->welcome.incarnation);
	else
		tell_removed(g, m, from,
		             m->session.nonce_known ? &m->session.incarnation : &unknown);
}

/* Once a minute: where we know it, and where somebody else speaks under its key. */
static void alarm_clone(struct gossip *g, struct member *m, const struct way *from)
{
	struct alarms *told = &dispute_of(g, m)->alarms;
	core_drop(g, DROP_CLONE);
	if (told->clone_at != 0 && g->now.boot - told->clone_at < ALARM_GAP)
		return;
	told->clone_at = g->now.boot;
	told->clone_address = from->to;
	struct way known = paths_way(m);
	core_trace_ends(g, RULE_CLONE, m->id, &known.to, &from->to);
}

/* An older start that speaks from elsewhere, while the later one is here: two processes. */
static bool alive_elsewhere(const struct gossip *g, const struct member *m, const struct way *from)
{
	return m->state == REACHABLE && g->now.boot - m->heard < ALIVE_LATELY && from->via == 0 &&
	       !paths_has(g, m, &from->to);
}

/* ---- another process with our own key ---- */

void session_send_self(struct gossip *g, const struct way *by, struct bytes plain)
{
	emit(g, member_find(g, g->self), by, MESSAGE_NONE, NULL, plain.data, plain.size);
}

bool session_open_self(struct gossip *g, struct bytes packet, struct packet_header *out_header, uint8_t *out_plain)
{
	struct member *self = member_find(g, g->self);
	size_t size;
	return self != NULL && session_header(packet, false, out_header) && out_header->sender == g->self &&
	       key_ready(g, self) &&
	       packet_open(g->settings.seal, &self->session.key, out_header, g->self, &g->durable.incarnation,
	                   packet.data, packet.size, out_plain, &size);
}

/* ---- the last start of every voter ---- */

void sessions_recall(struct gossip *g)
{
	for (int i = 0; i < VOTERS_MAX; i++) {
		const struct known_peer *known = &g->durable.peers[i];
		struct member *m = known->node == 0 ? NULL : member_find(g, known->node);
		if (m == NULL || m->session.incarnation.number != 0)
			continue;
		m->session.incarnation.number = known->incarnation;
		memcpy(m->session.salt, known->salt, SALT_SIZE);
		m->session.salt_known = true;
	}
}

/* A place for `node`: its own, a free one, or one of a node that is no voter any more. */
static struct known_peer *known_place(struct gossip *g, node_id node)
{
	struct known_peer *free = NULL;
	for (int i = 0; i < VOTERS_MAX; i++) {
		struct known_peer *known = &g->durable.peers[i];
		if (known->node == node)
			return known;
		bool unused_found = free != NULL && free->node == 0; /* A former voter's disk mark is worth keeping. */
		if (!unused_found && config_position(&g->durable.config, known->node) < 0)
			free = known;
	}
	return free;
}

static bool note_start(struct gossip *g, const struct member *m)
{
	struct known_peer *known = known_place(g, m->id);
	if (config_position(&g->durable.config, m->id) < 0 || known == NULL)
		return false;
	if (known->node != m->id)
		*known = (struct known_peer){.node = m->id};
	known->incarnation = m->session.incarnation.number;
	memcpy(known->salt, m->session.salt, SALT_SIZE);
	return true;
}

/* Written with whatever is written next: a voter that is new here has said nothing yet. */
static void remember_start(struct gossip *g, const struct member *m)
{
	if (note_start(g, m))
		persist_durable(g);
}

void session_note_voter(struct gossip *g, node_id voter)
{
	const struct member *m = member_find(g, voter);
	if (m != NULL && m->session.salt_known)
		note_start(g, m);
}

/* The packet of an older start may be a replay. Only the answer to a new challenge proves a second process. */
static void doubt_clone(struct gossip *g, struct member *m, const struct way *from, const struct envelope *e)
{
	struct alarms *told = &dispute_of(g, m)->alarms;
	if (e->kind == MESSAGE_WELCOME && told->clone_challenge != 0 && e->welcome.challenge == told->clone_challenge) {
		told->clone_challenge = 0;
		alarm_clone(g, m, from);
		return;
	}
	core_drop(g, DROP_OLD_INCARNATION);
	if (m->session.farewell_at != 0 && g->now.boot - m->session.farewell_at < SECOND)
		return;
	told->clone_challenge = prng_next(&g->prng) | 1;
	send_hello(g, m, from, told->clone_challenge);
}

/* Tells a new start that its disk lacks entries which an earlier start had stored. It judges that itself. */
static void tell_lost_writes(struct gossip *g, struct member *m, const struct way *from,
                             const struct incarnation *said, uint64_t log_length)
{
	const struct session *s = &m->session;
	uint64_t stored = said->number > s->incarnation.number ? rollback_stored(g, m->id) : s->stored_before;
	if (said->number < s->incarnation.number || log_length == 0 || log_length > stored)
		return;
	dispute_of(g, m)->alarms.lost = (struct lost_writes){said->number, stored, LOST_REPEATS};
	tell(g, m, from, said, FAREWELL_LOST_WRITES, stored);
}

/*
 * A start whose number is not above the last one known, by another process: an old disk, a clone, or
 * only a hello that was very long on its way. It is told under the very incarnation it named: if that
 * process is gone, nobody can open it.
 */
static bool old_self(struct gossip *g, struct member *m, const struct way *from,
                     const struct packet_header *header, const struct envelope *e)
{
	struct session *s = &m->session;
	bool hello = e->kind == MESSAGE_HELLO;
	const struct incarnation *said = hello ? &e->hello.incarnation : &e->welcome.incarnation;
	bool other = s->salt_known && memcmp(s->salt, header->salt, SALT_SIZE) != 0 &&
	             !WEAKENED(g, WEAK_CLONE);
	if (said->number > s->incarnation.number || WEAKENED(g, WEAK_INCARNATION_ORDER) ||
	    (said->number == s->incarnation.number && !other)) {
		/* Only one farewell a second is sent, and an old start needs the one below. */
		tell_lost_writes(g, m, from, said, hello ? e->hello.log_length : e->welcome.log_length);
		return false;
	}
	if (said->number == s->incarnation.number)
		alarm_clone(g, m, from);
	else if (alive_elsewhere(g, m, from))
		doubt_clone(g, m, from, e);
	else
		core_drop(g, DROP_OLD_INCARNATION);
	tell(g, m, from, said, FAREWELL_OLD_SELF, s->incarnation.number);
	return true;
}

/* Do our ranges of wire versions meet, at the cluster's level? If not it is no peer until upgraded. */
static bool versions_meet(struct gossip *g, struct member *m, const struct way *from,
                          const struct incarnation *said, uint32_t wire_min, uint32_t wire_max)
{
	if (wire_min <= g->settings.wire_max && wire_max >= level_of(g) && wire_min <= wire_max)
		return true;
	core_drop(g, DROP_VERSION);
	m->wire_min = wire_min;
	m->wire_max = wire_max;
	bool old = wire_max < level_of(g);
	struct alarms *told = &dispute_of(g, m)->alarms;
	if (old && (told->old_at == 0 || g->now.boot - told->old_at >= ALARM_GAP)) {
		told->old_at = g->now.boot;
		core_trace(g, RULE_WIRE_OLD, m->id, 0, wire_max, level_of(g), 0);
	}
	if (old) /* else it is we who are too old for it: the doctor tells (VERSION_RANGE) */
		tell(g, m, from, said, FAREWELL_WIRE_OLD, level_of(g));
	return false;
}

/*
 * At level 2 only greetings and last words are still written in version 1. A hello of a later version than
 * ours is read too: it says which versions its sender speaks, and versions_meet refuses it.
 */
static bool wire_legal(struct gossip *g, const struct envelope *e)
{
	bool any = e->kind == MESSAGE_HELLO || e->kind == MESSAGE_WELCOME || e->kind == MESSAGE_FAREWELL;
	uint32_t lowest = any ? WIRE_VERSION_MIN : level_of(g);
	uint32_t highest = e->kind == MESSAGE_HELLO ? UINT32_MAX : g->settings.wire_max;
	if (e->wire >= lowest && e->wire <= highest)
		return true;
	core_drop(g, DROP_VERSION);
	return false;
}

static void open_hello(struct gossip *g, struct member *m, const struct way *from,
                       const struct packet_header *header, const struct envelope *e, size_t size)
{
	if (e->kind != MESSAGE_HELLO) {
		core_drop(g, DROP_NOT_HELLO);
		return;
	}
	if (old_self(g, m, from, header, e) ||
	    !versions_meet(g, m, from, &e->hello.incarnation, e->hello.wire_min, e->hello.wire_max))
		return;
	take_hint(&m->session, header, &e->hello);
	use_hint(g, m);
	answer_hello(g, m, from, &e->hello, size);
}

/* A higher incarnation: whatever belonged to the older one is over. */
static void session_restart(struct gossip *g, struct member *m, uint64_t incarnation)
{
	struct session *s = &m->session;
	if (s->incarnation.number != 0)
		core_trace(g, RULE_RESTARTED, m->id, 0, (int64_t)incarnation, 0, 0);
	s->incarnation = (struct incarnation){incarnation, 0};
	s->nonce_known = false;
	s->salt_known = false;
	s->parted = s->exited = false;
	s->differs = s->diverged = s->yields = false;
	s->compared = 0;
	s->marks_sent = 0;
	s->stored_before = rollback_stored(g, m->id);
	paths_forget(g, m); /* it may have come back elsewhere */
}

/*
 * A copy that ran briefly displaces its original, which still has a session with us and therefore sends no hello.
 * Its welcome lets old_self tell it of the later start.
 */
static void greet_displaced(struct gossip *g, struct member *m, const struct way *from)
{
	if (from->via != 0 || g->now.boot - m->heard < ALIVE_LATELY || paths_has(g, m, &from->to))
		return;
	struct alarms *told = &dispute_of(g, m)->alarms;
	if (told->strayed_at != 0 && g->now.boot - told->strayed_at < STRAYED_GAP)
		return;
	told->strayed_at = g->now.boot;
	greet(g, m, from);
}

/* A salt not seen before under this key. False: refused. */
static bool take_salt(struct gossip *g, struct member *m, const struct way *from,
                      const struct packet_header *header, uint64_t incarnation)
{
	struct session *s = &m->session;
	bool lower = incarnation < s->incarnation.number && !WEAKENED(g, WEAK_INCARNATION_ORDER);
	if (lower || incarnation == 0) {
		core_drop(g, DROP_OLD_INCARNATION);
		greet_displaced(g, m, from);
		return false;
	}
	if (incarnation == s->incarnation.number && s->salt_known && !WEAKENED(g, WEAK_CLONE)) {
		alarm_clone(g, m, from);
		return false;
	}
	if (incarnation != s->incarnation.number || s->salt_known)
		session_restart(g, m, incarnation);
	memcpy(s->salt, header->salt, SALT_SIZE);
	s->salt_known = true;
	replay_reset(&g->membership.sessions->replays, &s->replay);
	use_hint(g, m);
	remember_start(g, m);
	return true;
}

/* Fresh: not a replay, not an older incarnation, not a clone. */
static bool take_sequence(struct gossip *g, struct member *m, const struct way *from,
                          const struct packet_header *header, uint64_t incarnation)
{
	struct session *s = &m->session;
	bool same = s->salt_known && memcmp(s->salt, header->salt, SALT_SIZE) == 0;
	if (!same && !take_salt(g, m, from, header, incarnation))
		return false;
	if (incarnation != s->incarnation.number) {
		core_drop(g, DROP_MALFORMED); /* one process start, two incarnations */
		return false;
	}
	struct sessions *sessions = g->membership.sessions;
	sessions->newest = header->sequence > s->replay.top;
	if (sessions->newest)
		s->parted = false;
	replay_mark(&g->membership.sessions->replays, &s->replay, header->sequence);
	sessions->opened = header->sequence;
	sessions->arrived = *from;
	return true;
}

/* Who may be asking, what keys it has; NULL: counted and dropped. Costs one look-up. */
static struct member *find_sender(struct gossip *g, const struct way *from, const struct packet_header *header)
{
	struct member *m = member_find(g, header->sender);
	if (m == NULL)
		greeting_from_stranger(g, header->sender, &from->to);
	if (m == NULL || m->id == g->self || !key_ready(g, m)) {
		core_drop(g, DROP_STRANGER);
		return NULL;
	}
	struct session *s = &m->session;
	if (s->salt_known && !header->unknown_receiver &&
	    memcmp(s->salt, header->salt, SALT_SIZE) == 0 &&
	    replay_seen(&g->membership.sessions->replays, &s->replay, header->sequence) &&
	    !WEAKENED(g, WEAK_REPLAY)) {
		core_drop(g, DROP_REPLAY);
		return NULL;
	}
	return m;
}

/* Opens and decodes. False: counted. */
static bool unseal(struct gossip *g, struct member *m, const struct way *from,
                   const struct packet_header *header, struct bytes packet, struct envelope *e)
{
	/* session_header limits a packet to PACKET_MAX, and the codec a relayed message to RELAY_SEALED_MAX. */
	uint8_t *plain = from->via == 0 ? g->membership.sessions->plain : g->membership.relays.opened;
	size_t size = 0;
	if (!packet_open(g->settings.seal, &m->session.key, header, bound_receiver(g->self, from),
	                 &g->durable.incarnation, packet.data, packet.size, plain, &size)) {
		core_drop(g, DROP_SEAL);
		if (from->via != 0)
			return false; /* There is no address to answer to. */
		generation_unopened(g, m->id, from);
		greet_strayed(g, m, from);
		return false;
	}
	if (!envelope_decode(plain, size, from->via == 0 ? &g->packet_arena : &g->frame_arena, e)) {
		core_drop(g, DROP_MALFORMED);
		return false;
	}
	return wire_legal(g, e);
}

bool session_header(struct bytes sealed, bool relayed, struct packet_header *out)
{
	return packet_header_read(sealed.data, relayed && sealed.size > PACKET_MAX ? PACKET_MAX : sealed.size, out);
}

/* For a node that takes no part in the cluster. NULL: the packet is no member's hello. */
static struct member *open_hello_only(struct gossip *g, const struct way *from, struct bytes packet,
                                      struct envelope *e)
{
	struct packet_header header;
	struct member *m = session_header(packet, false, &header) ? member_find(g, header.sender) : NULL;
	bool hello = m != NULL && header.unknown_receiver && key_ready(g, m) &&
	             unseal(g, m, from, &header, packet, e) && e->kind == MESSAGE_HELLO;
	return hello ? m : NULL;
}

void session_answer_as_copy(struct gossip *g, const struct way *from, struct bytes packet)
{
	struct envelope e;
	struct member *m = open_hello_only(g, from, packet, &e);
	if (m != NULL)
		answer_hello(g, m, from, &e.hello, packet.size - PACKET_OVERHEAD);
}

void session_answer_as_diverged(struct gossip *g, const struct way *from, struct bytes packet)
{
	struct envelope e;
	struct member *m = open_hello_only(g, from, packet, &e);
	if (m == NULL)
		return;
	if (member_is_active(m) && !e.hello.without_ledger)
		g->life.ledger_heard_at = g->now.boot;
	tell(g, m, from, &e.hello.incarnation, FAREWELL_DIFFERS, HISTORY_STOPPED);
}

/* A message that the exit notice overtook must revive neither its sender nor its grant. */
static bool has_exited(const struct member *m, const struct envelope *e)
{
	return m->session.exited && e->incarnation == m->session.incarnation.number;
}

node_id session_open(struct gossip *g, const struct way *from, struct bytes packet,
                     struct envelope *e)
{
	struct packet_header header;
	if (!session_header(packet, from->via != 0, &header)) {
		core_drop(g, DROP_SHORT);
		return 0;
	}
	if (g->durable.incarnation.number == 0 || !g->membership.sessions->started) {
		core_drop(g, DROP_NOT_READY);
		return 0;
	}
	struct member *m = find_sender(g, from, &header);
	if (m == NULL || !unseal(g, m, from, &header, packet, e))
		return 0;
	if (!member_is_active(m) && WEAKENED(g, WEAK_TOMBSTONE))
		member_return(g, m);
	if (!member_is_active(m)) {
		open_gone(g, m, from, &header, e);
		return 0;
	}
	if (header.unknown_receiver) {
		open_hello(g, m, from, &header, e, packet.size - PACKET_OVERHEAD);
		return 0;
	}
	/* Its own hellos may go astray; its answer to ours names its incarnation as well. */
	if (e->kind == MESSAGE_WELCOME &&
	    (old_self(g, m, from, &header, e) ||
	     !versions_meet(g, m, from, &e->welcome.incarnation, e->welcome.wire_min,
	                    e->welcome.wire_max)))
		return 0;
	if (e->kind == MESSAGE_FAREWELL && e->farewell.reason == FAREWELL_WIRE_OLD) {
		level_told(g, m->id, e->farewell.known); /* no peer: not heard, or it would come and go */
		return 0;
	}
	if (e->kind == MESSAGE_FAREWELL && e->farewell.reason == FAREWELL_DIFFERS &&
	    e->farewell.known == HISTORY_STOPPED) {
		/* It is no peer. A rejoin raises its incarnation, so a replay counts for nothing. */
		m->session.diverged |= e->incarnation >= m->session.incarnation.number;
		return 0;
	}
	if (header.sequence >= EXIT_NOTICE_SEQUENCE) {
		membership_items(g, m->id, e); /* It comes from the companion's port, and proves no life. */
		return 0;
	}
	if (has_exited(m, e) || !take_sequence(g, m, from, &header, e->incarnation))
		return 0;
	relay_heard(g, m->id, from->via, e->kind);
	if (from->via == 0)
		paths_heard(g, m, from, g->membership.sessions->newest, e);
	if (!m->session.nonce_known && e->kind != MESSAGE_WELCOME)
		session_hello(g, m);
	if (e->disk_mark.size > 0 && rollback_stored(g, m->id) == 0)
		remember_start(g, m); /* It may have become a voter since it started. */
	member_note_heard(g, m, e);
	membership_items(g, m->id, e);
	if (e->kind == MESSAGE_WELCOME)
		on_welcome(g, m, &e->welcome);
	else if (e->kind != MESSAGE_HELLO)
		return m->id;
	return 0;
}

bool session_heard_frame(struct gossip *g, node_id from, const struct envelope *e)
{
	struct member *m = member_find(g, from);
	if (m == NULL || !member_is_active(m) || from == g->self || !wire_legal(g, e) || has_exited(m, e))
		return false;
	if (e->incarnation < m->session.incarnation.number || e->incarnation == 0) {
		core_drop(g, DROP_OLD_INCARNATION);
		return false;
	}
	if (e->incarnation > m->session.incarnation.number)
		session_restart(g, m, e->incarnation);
	if (!m->session.nonce_known)
		session_hello(g, m);
	g->membership.sessions->opened = 0;
	member_note_heard(g, m, e);
	return true;
}
