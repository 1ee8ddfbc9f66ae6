/* Each message of the lease and of permits, once as it should be and once for each thing that can
 * be wrong. */
#include "gossip/membership/member.h"
#include "tests/unit/fixtures/peers.h"
#include "tests/unit/fixtures/stored_state.h"

static struct alone *a;
static struct gossip *g;

static void begin(struct alone *core)
{
	if (a != NULL)
		alone_free(a);
	a = core;
	g = core->core;
}

static void hear(uint32_t from, struct envelope e)
{
	alone_hear(a, from, &e);
	if (!g->store_failed)
		assert_log_is_stored(a);
}

static bool sent(enum message_kind kind)
{
	return alone_sent(a, ALONE_MAX, kind) > 0;
}

/* The states of a voter that several messages must respect. */
static void set_voter_state(void)
{
	if (is("mute"))
		lease_mute_for_ever(g);
	if (is("expired"))
		g->lease.grant.live = false;
	g->lease.candidate_at = NEVER;
	g->store_failed = is("store-failed");
	g->lease.disk_overdue = is("disk-overdue");
}

static void ask(struct command command)
{
	command.if_version = NO_VERSION;
	alone_step(a, &(struct input){.kind = INPUT_REQUEST,
	                              .request = {.command = &command, .patience = 9 * SECOND}});
}

static void put(void)
{
	ask((struct command){
	    .kind = COMMAND_KV_PUT, .key = text_bytes("k"), .value = text_bytes("v")});
}

/* ---- the voter ---- */

static void prepare_is_promised(void **state)
{
	FOR_VARIANTS("right newer-config mute store-failed other-owner low-ballot old-config "
	             "not-a-voter lagging")
	{
		begin(new_follower());
		g->lease.grant.live = false;
		set_voter_state();
		struct prepare m = {.ballot = alone_ballot(a, is("low-ballot") ? 4 : 6, 2),
		                    .owner = alone_owner(a, is("other-owner") ? 3 : 2),
		                    .config = g->durable.config,
		                    .commit = is("lagging") ? 0 : 2};
		m.config.version =
		    m.config.version + is("newer-config not-a-voter") - is("old-config");
		for (uint32_t i = 0; is("not-a-voter") && i < 3; i++)
			m.config.voters[i] = alone_id(a, i + 1);
		hear(2, (struct envelope){.kind = MESSAGE_PREPARE, .prepare = m});
		assert_only_in("right newer-config", sent(MESSAGE_PROMISE));
		assert_only_in("right newer-config", g->durable.promised.counter != 5);
		assert_only_in("low-ballot old-config lagging", sent(MESSAGE_REJECT));
	}
}

static void a_promise_that_was_overtaken_is_not_sent(void **state)
{
	begin(alone_new(4, 3, NULL));
	a->hold = true;
	for (uint32_t peer = 1; peer <= 2; peer++)
		hear(peer, (struct envelope){.kind = MESSAGE_PREPARE,
		                             .prepare = {.ballot = alone_ballot(a, 5 + peer, peer),
		                                         .owner = alone_owner(a, peer),
		                                         .config = g->durable.config,
		                                         .commit = 1}});
	alone_report(a);
	assert_int_equal(alone_sent(a, 1, MESSAGE_PROMISE), 0);
	assert_int_equal(alone_sent(a, 2, MESSAGE_PROMISE), 1);
}

static void accept_is_stored_and_answered(void **state)
{
	FOR_VARIANTS("right new-config gap mute store-failed other-sender restarted-owner "
	             "low-ballot released "
	             "unknown-config mislabelled-config old-config")
	{
		begin(new_follower());
		set_voter_state();
		struct envelope e = peer_accept(a, 3 + is("gap"), 4);
		e.accept.commit = 4;
		e.accept.owner.incarnation.number += is("restarted-owner");
		e.accept.ballot.counter -= is("low-ballot");
		e.accept.has_config = is("new-config mislabelled-config old-config");
		e.accept.config = g->durable.config;
		e.accept.config_version =
		    is("old-config") ? 0 : 1U + is("new-config unknown-config mislabelled-config");
		e.accept.config.version = e.accept.config_version + is("mislabelled-config");
		if (is("released"))
			g->lease.grant.released = e.accept.ballot;
		hear(is("other-sender") ? 2 : 1, e);
		assert_only_in("right new-config gap", sent(MESSAGE_ACCEPTED));
		assert_only_in("right new-config store-failed", g->log.commit > 2);
		assert_only_in("new-config", g->durable.config.version != 1);
	}
}

static void only_entries_of_older_ballots_beyond_the_claim_are_cut(void **state)
{
	FOR_VARIANTS("right same-ballot claim-missing no-entries")
	{
		begin(new_follower());
		hear(1, peer_accept(a, 3, 5));
		g->lease.match = 2; /* as after a restart */
		struct envelope e = peer_accept(a, 3, is("no-entries") ? 2 : 3);
		e.accept.ballot.counter += !is("same-ballot");
		e.accept.claim_index = is("claim-missing") ? 6 : 2;
		hear(1, e);
		assert_int_equal(g->log.last, is("right") ? 3 : 5);
	}
}

static void a_grant_never_ends_earlier_than_promised(void **state)
{
	begin(new_follower());
	struct deadline promised = g->lease.grant.excluded_until;
	config_times(&g->durable.config, PROFILE_LAN);
	hear(1, peer_accept(a, 3, 2));
	assert_memory_equal(&g->lease.grant.excluded_until, &promised, sizeof promised);
	assert_int_equal(g->durable.lease_max, 1500 * MILLISECOND);
	g->durable.config.lease = 2 * SECOND;
	hear(1, peer_accept(a, 3, 2));
	assert_int_equal(g->durable.lease_max, 2 * SECOND);
}

static void release_ends_the_grant(void **state)
{
	FOR_VARIANTS("right mute expired other-sender restarted-owner other-ballot")
	{
		begin(new_follower());
		set_voter_state();
		struct release m = {alone_owner(a, 1), alone_ballot(a, 5 + is("other-ballot"), 1)};
		m.owner.incarnation.number += is("restarted-owner");
		hear(is("other-sender") ? 2 : 1,
		     (struct envelope){.kind = MESSAGE_RELEASE, .release = m});
		assert_only_in("right", g->lease.grant.released.counter != 0);
	}
}

static void a_failed_store_is_written_anew(void **state)
{
	begin(new_follower());
	hear(1, peer_accept(a, 3, 6));
	a->failing = true;
	struct envelope e = peer_accept(a, 3, 4);
	e.accept.ballot.counter++;
	e.accept.commit = 3;
	hear(1, e);
	uint8_t key[9];
	rows_delete(&g->rows, row_key_id(key, 'm', alone_id(a, 3)));
	rows_put(&g->rows, text_bytes("xlost"), text_bytes("v"), true);
	rows_clean(&g->rows); /* as a checkpoint whose write failed */
	assert_false(lease_votes(g, &a->now));
	a->failing = false;
	g->lease.disk_check_at = a->now.boot;
	alone_pass(a, MILLISECOND);
	assert_true(lease_votes(g, &a->now));
	assert_rows_are_stored(a);
}

static void views_name_the_master_only_while_its_grant_lives(void **state)
{
	FOR_VARIANTS("right mute expired late other-owner store-failed disk-overdue not-a-voter")
	{
		begin(new_follower());
		set_voter_state();
		struct now now = a->now;
		now.boot += is("late mute not-a-voter") * 2 * SECOND;
		now.raw += is("late mute not-a-voter") * 2 * SECOND;
		g->lease.grant.owner.incarnation.number += is("other-owner");
		g->durable.config.voters[0] += is("not-a-voter");
		assert_only_in("expired late other-owner", lease_master(g, &now) == 0);
		assert_only_in("expired late mute not-a-voter", lease_left(g, &now) == 0);
		assert_only_in("right expired late other-owner", lease_votes(g, &now));
		member_find(g, alone_id(a, 1))->state = UNREACHABLE;
		assert_only_in("right store-failed disk-overdue", lease_master(g, &now) != 0);
	}
}

/* ---- the candidate ---- */

static void only_a_fit_voter_stands(void **state)
{
	FOR_VARIANTS("right mute granted too-early disk-overdue sick witness not-a-voter alone")
	{
		begin(new_follower());
		set_voter_state();
		g->lease.grant.live = is("granted");
		g->lease.candidate_at = a->now.boot + is("too-early") * SECOND;
		g->membership.health = is("sick") ? HEALTH_FIT + 2 : 0;
		g->durable.config.witnesses = is("witness");
		g->durable.config.voters[0] += is("not-a-voter");
		member_find(g, alone_id(a, 1))->state = UNREACHABLE;
		member_find(g, alone_id(a, 2))->state = is("alone") ? UNREACHABLE : REACHABLE;
		alone_pass(a, MILLISECOND);
		assert_only_in("right", g->lease.ballot.counter == 6);
	}
}

static void promise_counts(void **state)
{
	FOR_VARIANTS("right own-grant entries other-ballot not-a-voter other-grant newer-config "
	             "gap abandoned")
	{
		begin(new_candidate());
		struct envelope e = peer_promise(a);
		e.promise.ballot.counter += is("other-ballot");
		e.promise.config.version += is("newer-config");
		if (is("own-grant other-grant"))
			e.promise.grant.owner = alone_owner(a, is("own-grant") ? 0 : 2);
		e.promise.entries = peer_accept(a, 2 + is("gap"), 3).accept.entries;
		e.promise.entry_count = is("entries gap");
		if (is("abandoned"))
			master_abandon(g);
		hear(is("not-a-voter") ? 3 : 1, e);
		assert_only_in("right own-grant entries", g->lease.phase == PHASE_CLAIMING);
		assert_only_in("newer-config gap abandoned", g->lease.phase == PHASE_IDLE);
		assert_only_in("entries", g->lease.claim_epoch == 2);
	}
}

static void reject_ends_a_candidacy(void **state)
{
	FOR_VARIANTS(
	    "promised other-ballot one-grant two-grants ending-grants grant-of-member newer-config")
	{
		begin(new_candidate());
		struct envelope e = {
		    .kind = MESSAGE_REJECT,
		    .reject = {.ballot = g->lease.ballot,
		               .reason =
		                   is("promised other-ballot") ? REJECT_PROMISED : REJECT_GRANT,
		               .config = g->durable.config,
		               .grant = {.owner = alone_owner(a, 1),
		                         .left = is("ending-grants") ? MILLISECOND : SECOND}}};
		e.reject.ballot.counter += is("other-ballot");
		e.reject.config.version += is("newer-config");
		hear(1, e);
		if (is("two-grants ending-grants grant-of-member"))
			hear(is("grant-of-member") ? 3 : 2, e);
		assert_only_in("promised two-grants newer-config", g->lease.phase == PHASE_IDLE);
	}
}

/* ---- the master ---- */

static void accepted_renews_and_commits(void **state)
{
	FOR_VARIANTS("right other-ballot not-a-voter beyond-log round-zero other-round "
	             "other-config old-round-config "
	             "late abandoned lacks-entry")
	{
		begin(new_master());
		alone_pass(a, MILLISECOND);
		put();
		struct round *round = &g->lease.rounds[g->lease.round_number % ROUNDS_MAX];
		struct envelope e = peer_accepted(a);
		instant authority = g->lease.authority.boot;
		e.accepted.ballot.counter += is("other-ballot");
		e.accepted.match = e.accepted.match + is("beyond-log") - is("lacks-entry");
		e.accepted.round =
		    is("round-zero") ? 0 : e.accepted.round + (is("other-round") ? ROUNDS_MAX : 0);
		e.accepted.config_version += is("other-config");
		round->config_version -= is("old-round-config");
		round->deadline.raw -= is("late") * 2 * SECOND;
		if (is("abandoned"))
			master_abandon(g);
		hear(is("not-a-voter") ? 3 : 1, e);
		assert_only_in("right lacks-entry", g->lease.authority.boot > authority);
		assert_only_in("other-ballot not-a-voter beyond-log abandoned lacks-entry",
		               g->log.commit < g->log.last);
	}
}

static void a_claim_makes_a_master(void **state)
{
	FOR_VARIANTS("right idle no-authority late not-applied other-epoch other-claimant")
	{
		begin(new_master());
		g->lease.phase = is("idle") ? PHASE_IDLE : PHASE_CLAIMING;
		assert_false(alone_acts(a));
		g->lease.authority_set = !is("no-authority");
		g->lease.authority.raw -= is("late") * 2 * SECOND;
		g->lease.claim_index = g->log.applied + is("not-applied");
		g->ledger.epoch += is("other-epoch");
		g->ledger.claimant.incarnation.number += is("other-claimant");
		master_activate(g);
		assert_only_in("right", g->lease.phase == PHASE_MASTER);
	}
}

static void reject_makes_a_master_stand_again_or_stop(void **state)
{
	FOR_VARIANTS("promised learner other-ballot not-a-voter too-soon offering slow "
	             "newer-config same-config")
	{
		begin(new_master());
		struct reject m = {.ballot = g->lease.ballot,
		                   .reason = is("newer-config same-config") ? REJECT_CONFIG
		                             : is("slow")                   ? REJECT_SLOW
		                                                            : REJECT_PROMISED,
		                   .promised = alone_ballot(a, 9, 2),
		                   .config = g->durable.config};
		m.ballot.counter += is("other-ballot");
		m.config.version += is("newer-config slow");
		g->lease.outbid_at = a->now.boot + is("too-soon");
		if (is("offering"))
			assert_true(hand_over_offer(g, 0));
		if (is("learner")) {
			g->voters.training = alone_id(a, 3);
			master_follow(g);
			g->lease.followers[1].knows_config = true;
		}
		hear(is("not-a-voter learner") ? 3 : 1,
		     (struct envelope){.kind = MESSAGE_REJECT, .reject = m});
		assert_only_in("promised learner newer-config", !alone_acts(a));
		assert_only_in("promised learner", g->lease.ballot.counter == 10);
		assert_only_in("same-config", !g->lease.followers[1].knows_config);
	}
}

static void a_master_bounds_what_is_uncommitted(void **state)
{
	static const uint8_t large[60000];
	FOR_VARIANTS("small large")
	{
		begin(new_master());
		struct command c = {.kind = COMMAND_KV_PUT,
		                    .key = text_bytes("k"),
		                    .value = {large, is("large") ? sizeof large : 1}};
		uint64_t round = g->lease.round_number;
		uint32_t taken = 0;
		while (taken < 300 && master_propose(g, &c) != 0)
			taken++;
		assert_int_equal(taken, is("large") ? 9 : 192);
		/* From the third on, entries wait for the round under way. */
		assert_int_equal(g->lease.round_number, round + 2);
	}
}

/* ---- hand-over ---- */

static struct envelope offer(void)
{
	return (struct envelope){.kind = MESSAGE_OFFER, .offer = {alone_ballot(a, 5, 1), 2}};
}

static void offer_is_taken(void **state)
{
	FOR_VARIANTS("right mute expired disk-overdue other-sender other-grant other-match-ballot "
	             "short-match longer-log "
	             "unwritten twice")
	{
		begin(new_follower());
		struct envelope e = offer();
		a->hold = is("unwritten");
		if (is("longer-log unwritten"))
			hear(1, peer_accept(a, 3, 3));
		if (is("twice"))
			hear(1, e);
		alone_forget(a);
		set_voter_state();
		e.offer.last_index += is("unwritten");
		g->lease.grant.ballot.counter += is("other-grant");
		g->lease.match_ballot.counter += is("other-match-ballot");
		g->lease.match -= is("short-match longer-log");
		hear(is("other-sender") ? 2 : 1, e);
		assert_only_in("right", sent(MESSAGE_READY));
		assert_only_in("disk-overdue", sent(MESSAGE_REJECT));
	}
}

static struct transfer transfer_to(uint32_t node, uint64_t last_index)
{
	static uint8_t claim[256];
	struct transfer m = {.ballot = alone_ballot(a, 5, 1),
	                     .from = alone_owner(a, 1),
	                     .successor = alone_ballot(a, 5, 1),
	                     .owner = alone_owner(a, node),
	                     .last_index = last_index,
	                     .round = 1,
	                     .config_version = 1,
	                     .commit = 2};
	m.successor.hop++;
	struct command c = claim_of(g, &m.owner, &m.successor, 2);
	m.claim = (struct bytes){claim, command_encode(&c, claim, sizeof claim)};
	return m;
}

static struct envelope signed_by(uint32_t node, struct transfer m)
{
	uint8_t statement[STATEMENT_MAX];
	struct hash hash;
	hash_bytes(SEAL_QUICK, m.claim.data, m.claim.size, &hash);
	size_t size =
	    transfer_statement(&g->durable.cluster, &g->durable.generation, &m, &hash, statement);
	statement_sign(SEAL_QUICK, &a->keys[node], statement, size, m.signature);
	return (struct envelope){.kind = MESSAGE_TRANSFER, .transfer = m};
}

static void transfer_moves_the_grant(void **state)
{
	FOR_VARIANTS("right expired from-successor learned mute store-failed third-sender released "
	             "other-config "
	             "low-ballot other-owner other-grant short-log other-match-ballot forged")
	{
		begin(new_follower());
		hear(1, peer_accept(a, 3, 3));
		set_voter_state();
		struct transfer m = transfer_to(2, 3U + is("short-log") - is("learned"));
		m.config_version += is("other-config");
		m.successor.counter -= is("low-ballot");
		m.from.incarnation.number += is("other-owner");
		g->lease.grant.ballot.counter += is("other-grant");
		g->lease.match_ballot.counter += is("other-match-ballot learned");
		if (is("released"))
			g->lease.grant.released = m.successor;
		for (uint32_t times = 1; times <= 2; times++) {
			hear(1U + is("from-successor") + 2U * is("third-sender"),
			     signed_by(1U + is("forged"), m));
			assert_only_in("right expired from-successor learned",
			               g->lease.grant.owner.node == m.owner.node);
			assert_only_in("right expired from-successor learned",
			               alone_sent(a, 2, MESSAGE_ACCEPTED) == times);
		}
	}
}

static void only_the_awaited_transfer_is_claimed(void **state)
{
	FOR_VARIANTS("right abandoned other-successor other-offer earlier-start")
	{
		begin(new_follower());
		hear(1, offer());
		struct transfer m = transfer_to(0, 2);
		m.successor.hop += is("other-successor");
		m.ballot.counter += is("other-offer");
		m.owner.incarnation.number -= is("earlier-start");
		if (is("abandoned"))
			master_abandon(g);
		candidate_on_transfer(g, &m);
		assert_only_in("right", g->lease.phase == PHASE_CLAIMING);
		alone_pass(a, 25 * MILLISECOND);
		assert_int_equal(alone_sent(a, ALONE_MAX, MESSAGE_TRANSFER), is("right") ? 2 : 0);
	}
}

static void the_lease_is_offered(void **state)
{
	FOR_VARIANTS("right abandoned twice self not-a-voter witness lagging suspect uncommitted")
	{
		begin(new_master());
		if (is("abandoned"))
			master_abandon(g);
		if (is("twice"))
			hand_over_offer(g, alone_id(a, 2));
		g->durable.config.witnesses = is("witness") ? 2 : 0;
		g->lease.followers[1].match -= is("lagging");
		g->log.commit -= is("uncommitted");
		member_find(g, alone_id(a, 1))->state = is("suspect") ? SUSPECT : REACHABLE;
		assert_only_in("right", hand_over_offer(g, alone_id(a, is("self")          ? 0
		                                                       : is("not-a-voter") ? 3
		                                                                           : 1)));
	}
}

static void ready_ends_the_mastership(void **state)
{
	FOR_VARIANTS("right not-offered other-owner other-ballot other-successor too-late")
	{
		begin(new_master());
		assert_true(hand_over_offer(g, alone_id(a, 1U + is("not-offered"))));
		put();
		assert_int_equal(g->log.last, g->log.commit);
		struct ready m = {g->lease.ballot, g->lease.ballot,
		                  alone_owner(a, 1U + is("other-owner"))};
		m.ballot.counter += is("other-ballot");
		m.successor.hop += 1U + is("other-successor");
		peers_follow(a, is("too-late") * 200 * MILLISECOND);
		hear(1, (struct envelope){.kind = MESSAGE_READY, .ready = m});
		assert_only_in("right", sent(MESSAGE_TRANSFER));
		assert_only_in("right", !alone_acts(a));
	}
}

static void a_refused_hand_over_names_its_reason(void **state)
{
	FOR_VARIANTS("anybody silent unfit stranger not-a-voter witness unreachable not-answering")
	{
		begin(new_master());
		g->durable.config.witnesses = is("witness") ? 2 : 0;
		g->lease.followers[1].answered_at -= is("not-answering") * 2 * SECOND;
		member_find(g, alone_id(a, 1))->state = is("unreachable") ? UNREACHABLE : REACHABLE;
		node_id to = alone_id(a, is("not-a-voter") ? 3 : 1) + is("stranger");
		ask((struct command){.kind = COMMAND_MASTER_TRANSFER,
		                     .subject = is("anybody") ? 0 : to});
		hand_over_on_unfit(g, alone_id(a, is("unfit") ? 1 : 2));
		peers_follow(a, 200 * MILLISECOND);
		assert_only_in("anybody", g->hand_over.offered_to == alone_id(a, 2));
		assert_only_in("anybody silent", a->answers == 0);
		peers_follow(a, 200 * MILLISECOND);
		assert_only_in("silent", a->answers == 0);
		peers_follow(a, is("silent") * 2 * SECOND);
		assert_int_equal(a->answer.code, ANSWER_REFUSED);
		assert_only_in("anybody", strstr(a->text, "no other voter was ready"));
		assert_only_in("silent", strstr(a->text, "did not confirm"));
		assert_only_in("unfit", strstr(a->text, "not fit"));
		assert_only_in("stranger", strstr(a->text, "no such member"));
		assert_only_in("not-a-voter", strstr(a->text, "not a voter"));
		assert_only_in("witness", strstr(a->text, "witness"));
		assert_only_in("unreachable", strstr(a->text, "is unreachable"));
		assert_only_in("not-answering", strstr(a->text, "has not answered"));
	}
}

/* ---- changes of the configuration ---- */

static void a_change_waits_for_a_certificate_under_the_own_ballot(void **state)
{
	begin(new_master());
	assert_false(voters_ready(g));
	assert_true(ballot_equal(&g->durable.config.ballot, &g->lease.ballot));
	assert_false(voters_ready(g));
}

static void each_time_of_the_lease_changes_in_the_safe_order(void **state)
{
	FOR_VARIANTS(
	    "same name lease short-exclusion short-quarantine long-exclusion long-quarantine")
	{
		struct config goal = {0};
		config_times(&goal, PROFILE_DEFAULT);
		struct config now = goal;
		struct config next = goal;
		bool waits = false;
		now.profile = is("name") ? PROFILE_LAN : PROFILE_DEFAULT;
		now.lease -= is("lease short-exclusion short-quarantine");
		now.exclusion += is("long-exclusion short-quarantine") - is("short-exclusion");
		now.quarantine += is("long-quarantine") - is("short-quarantine");
		assert_only_in("same", !terms_next(&now, PROFILE_DEFAULT, &next, &waits));
		assert_only_in("long-exclusion long-quarantine", waits);
		assert_only_in("short-exclusion short-quarantine", next.lease != goal.lease);
		assert_only_in("short-quarantine", next.exclusion != goal.exclusion);
		assert_int_equal(next.quarantine, goal.quarantine);
		assert_int_equal(next.profile, PROFILE_DEFAULT);
	}
}

/* ---- permits ---- */

static void only_an_acting_master_gives_permits(void **state)
{
	FOR_VARIANTS("right abandoned lapsed stranger")
	{
		begin(new_master());
		if (is("abandoned"))
			master_abandon(g);
		g->lease.authority.raw -= is("lapsed") * 2 * SECOND;
		node_id host = alone_id(a, 3) + is("stranger");
		permits_on_ask(g, host, &(struct permit_ask){.nonce = 1});
		assert_only_in("right", g->permits.count > 0);
		assert_only_in("right", gossip_permit_wait(g, &a->now, host) != NEVER);
	}
}

static void a_permit_is_taken(void **state)
{
	FOR_VARIANTS("right other-nonce late old-epoch unwanted")
	{
		begin(new_follower());
		alone_step(a, &(struct input){.kind = INPUT_PERMITS, .permits = {true}});
		struct permit m = {.nonce =
		                       alone_last(a, 1, MESSAGE_PERMIT_ASK)->e.permit_ask.nonce +
		                       is("other-nonce"),
		                   .epoch = !is("old-epoch")};
		g->now.raw += is("late") * PERMIT_LASTS;
		g->permits.wanted = !is("unwanted");
		permits_on_permit(g, &m);
		assert_only_in("right", g->permits.live);
		struct permit_view view;
		gossip_permit(g, &(struct now){a->now.boot + PERMIT_LASTS, a->now.raw, 0}, &view);
		assert_false(view.live);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(prepare_is_promised),
	    cmocka_unit_test(a_promise_that_was_overtaken_is_not_sent),
	    cmocka_unit_test(accept_is_stored_and_answered),
	    cmocka_unit_test(only_entries_of_older_ballots_beyond_the_claim_are_cut),
	    cmocka_unit_test(a_grant_never_ends_earlier_than_promised),
	    cmocka_unit_test(release_ends_the_grant),
	    cmocka_unit_test(a_failed_store_is_written_anew),
	    cmocka_unit_test(views_name_the_master_only_while_its_grant_lives),
	    cmocka_unit_test(only_a_fit_voter_stands),
	    cmocka_unit_test(promise_counts),
	    cmocka_unit_test(reject_ends_a_candidacy),
	    cmocka_unit_test(accepted_renews_and_commits),
	    cmocka_unit_test(a_claim_makes_a_master),
	    cmocka_unit_test(reject_makes_a_master_stand_again_or_stop),
	    cmocka_unit_test(a_master_bounds_what_is_uncommitted),
	    cmocka_unit_test(offer_is_taken),
	    cmocka_unit_test(transfer_moves_the_grant),
	    cmocka_unit_test(only_the_awaited_transfer_is_claimed),
	    cmocka_unit_test(the_lease_is_offered),
	    cmocka_unit_test(ready_ends_the_mastership),
	    cmocka_unit_test(a_refused_hand_over_names_its_reason),
	    cmocka_unit_test(a_change_waits_for_a_certificate_under_the_own_ballot),
	    cmocka_unit_test(each_time_of_the_lease_changes_in_the_safe_order),
	    cmocka_unit_test(only_an_acting_master_gives_permits),
	    cmocka_unit_test(a_permit_is_taken),
	};
	int failed = cmocka_run_group_tests(tests, NULL, NULL);
	alone_free(a);
	a = NULL;
	return failed;
}
