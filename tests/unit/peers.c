#include "tests/unit/peers.h"

#define ENTRIES_MAX 8
#define STEP (50 * MILLISECOND)

struct envelope peer_accept(struct alone *a, uint64_t first, uint64_t last)
{
	static struct entry entries[ENTRIES_MAX];
	static uint8_t bytes[ENTRIES_MAX][256];
	struct accept m = {.ballot = alone_ballot(a, 5, 1),
	                   .owner = alone_owner(a, 1),
	                   .round = a->core->lease.grant.round + 1,
	                   .claim_index = 2,
	                   .commit = 2,
	                   .config_version = 1,
	                   .first_index = first,
	                   .entries = entries};
	assert(last < ENTRIES_MAX);
	for (uint64_t i = first; i <= last; i++) {
		struct command c = claim_of(a->core, &m.owner, &m.ballot, 1);
		if (i > 2)
			c = (struct command){.kind = COMMAND_NOOP,
			                     .judged_wall = (instant)i,
			                     .if_version = NO_VERSION};
		entries[m.entry_count++] = (struct entry){
		    i, m.ballot, {bytes[i], command_encode(&c, bytes[i], sizeof bytes[i])}};
	}
	return (struct envelope){.kind = MESSAGE_ACCEPT, .accept = m};
}

struct envelope peer_promise(const struct alone *a)
{
	return (struct envelope){.kind = MESSAGE_PROMISE,
	                         .promise = {.ballot = a->core->lease.ballot,
	                                     .config = a->core->durable.config,
	                                     .commit = 1}};
}

struct envelope peer_accepted(const struct alone *a)
{
	const struct gossip *g = a->core;
	return (struct envelope){.kind = MESSAGE_ACCEPTED,
	                         .accepted = {.ballot = g->lease.ballot,
	                                      .round = g->lease.round_number,
	                                      .config_ballot = g->durable.config.ballot,
	                                      .config_version = g->durable.config.version,
	                                      .match = g->log.last,
	                                      .commit = 1}};
}

void peers_follow(struct alone *a, duration length)
{
	for (duration passed = 0; passed <= length; passed += STEP) {
		alone_pass(a, passed > 0 ? STEP : 0);
		for (uint32_t peer = 1; peer <= 2; peer++) {
			struct envelope e = peer_accepted(a);
			alone_hear(a, peer, &e);
		}
		alone_forget(a);
	}
}

struct alone *new_follower(void)
{
	struct alone *a = alone_new(4, 3, NULL);
	struct envelope e = peer_accept(a, 2, 2);
	alone_hear(a, 1, &e);
	alone_forget(a);
	assert(a->core->log.applied == 2 && a->core->lease.phase == PHASE_IDLE);
	return a;
}

struct alone *new_candidate(void)
{
	struct alone *a = alone_new(4, 3, NULL);
	for (int i = 0; i < 100 && a->core->lease.phase != PHASE_PREPARING; i++)
		alone_pass(a, MILLISECOND);
	alone_forget(a);
	assert(a->core->lease.phase == PHASE_PREPARING);
	return a;
}

struct alone *new_master(void)
{
	struct alone *a = new_candidate();
	struct envelope e = peer_promise(a);
	alone_hear(a, 1, &e);
	peers_follow(a, STEP);
	assert(alone_acts(a));
	return a;
}
