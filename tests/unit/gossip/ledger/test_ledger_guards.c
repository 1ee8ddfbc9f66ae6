/* The ledger's commands, snapshots and requests, with each thing that can be wrong with them. */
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
}

/* Commits the command as node 1's next entry, and returns the outcome. */
static enum outcome commit(struct command c)
{
	static uint8_t bytes[COMMAND_MAX_SIZE];
	struct result result;
	uint64_t index = g->log.last + 1;
	if (c.request.origin == 0)
		c.request = (struct request_id){alone_id(a, 1), 1, index};
	struct entry entry = {
	    index, alone_ballot(a, 5, 1), {bytes, command_encode(&c, bytes, sizeof bytes)}};
	hear(1, (struct envelope){.kind = MESSAGE_ENTRIES,
	                          .entries = {index, g->durable.config, 1, &entry}});
	assert_int_equal(g->log.applied, index);
	assert_log_is_stored(a);
	assert_true(ledger_replied(g, &c.request, &result));
	return result.outcome;
}

static struct command put(void)
{
	return (struct command){.kind = COMMAND_KV_PUT,
	                        .if_version = NO_VERSION,
	                        .key = text_bytes("k"),
	                        .value = text_bytes("v")};
}

static struct command token(uint64_t id, uint32_t uses, instant expires)
{
	return (struct command){.kind = COMMAND_TOKEN_CREATE,
	                        .judged_wall = 100,
	                        .token = id,
	                        .token_uses = uses,
	                        .token_expires_wall = expires};
}

static enum outcome dismiss(enum command_kind kind, uint32_t node)
{
	return commit((struct command){.kind = kind, .subject = alone_id(a, node)});
}

static bool has_key(void)
{
	struct kv_view view;
	return gossip_kv(g, text_bytes("k"), &view);
}

/* ---- commands ---- */

static void a_key_changes_only_at_the_expected_version(void **state)
{
	struct command c = put();
	begin(new_follower());
	c.if_version = 3;
	assert_int_equal(commit(c), LEDGER_VERSION);
	c.if_version = 0;
	assert_int_equal(commit(c), LEDGER_DONE);
	assert_int_equal(commit(c), LEDGER_VERSION);
	c.kind = COMMAND_KV_DELETE;
	c.if_version = 4;
	assert_int_equal(commit(c), LEDGER_DONE);
	assert_false(has_key());
	assert_int_equal(commit(c), LEDGER_NOT_FOUND);
}

static void a_request_is_applied_once_or_reported_as_forgotten(void **state)
{
	FOR_VARIANTS("new repeated dropped earlier-start later-start other-origin")
	{
		struct command c = put();
		struct kv_view view;
		begin(new_follower());
		for (uint64_t i = 0; i < REPLIES_PER_ORIGIN + 2;
		     i++) { /* The two that are dropped came out of order. */
			c.request = (struct request_id){alone_id(a, 1), 2, i < 2 ? 2 - i : i + 1};
			commit(c);
		}
		c.request.origin += is("other-origin");
		c.request.incarnation = 2U + is("later-start") - is("earlier-start");
		c.request.sequence = is("dropped") ? 2 : c.request.sequence + is("new");
		assert_only_in("dropped earlier-start", commit(c) == LEDGER_FORGOTTEN);
		assert_true(gossip_kv(g, c.key, &view));
		assert_only_in("new later-start other-origin", view.version == g->log.applied);
	}
}

static void only_spent_tokens_make_room(void **state)
{
	FOR_VARIANTS("valid revoked used expired")
	{
		struct token_row row;
		begin(new_follower());
		assert_int_equal(commit(token(1, !is("used"), is("expired") ? 100 : 200)),
		                 LEDGER_DONE);
		assert_int_equal(commit(token(1, 1, 200)), LEDGER_FULL);
		assert_only_in("revoked", commit((struct command){
					      .kind = COMMAND_TOKEN_REVOKE,
					      .token = is("revoked") ? 1 : 999}) == LEDGER_DONE);
		for (uint64_t id = 2; id <= 128; id++)
			assert_int_equal(commit(token(id, 1, 200)), LEDGER_DONE);
		assert_true(ledger_token(g, 1, &row));
		assert_only_in("valid", ledger_tokens_full(g, 100));
		assert_only_in("valid", commit(token(129, 1, 200)) == LEDGER_FULL);
		assert_only_in("valid", ledger_token(g, 1, &row));
		assert_true(ledger_token(g, 2, &row));
	}
}

static struct member_record newcomer(void)
{
	struct member_record who = {.key = a->keys[3].public_key,
	                            .name = text_bytes(is("name-taken name-freed member") ? "d"
	                                               : is("member-prefix")              ? "dd"
	                                                                                  : "e"),
	                            .address = {.family = 4, .ip = {127, 0, 2, 9}, .port = 7800},
	                            .wire_min = WIRE_VERSION_MIN,
	                            .wire_max = WIRE_VERSION_MAX - is("old-wire")};
	if (!is("member member-renamed member-prefix left removed"))
		who.key.bytes[is("id-taken") ? NODE_KEY_SIZE - 1 : 0] ^= 1;
	return who;
}

static void a_token_admits_a_node(void **state)
{
	FOR_VARIANTS("right left name-freed member member-renamed member-prefix removed id-taken "
	             "name-taken old-wire full "
	             "unknown used expired revoked")
	{
		struct token_row row;
		begin(new_follower());
		if (is("left name-freed removed id-taken"))
			dismiss(is("removed") ? COMMAND_MEMBER_REMOVE : COMMAND_MEMBER_LEAVE, 3);
		commit(token(1, is("used") ? 0 : 2, is("expired") ? 100 : 200));
		if (is("revoked"))
			dismiss(COMMAND_MEMBER_REMOVE, 3);
		g->ledger.members = is("full") ? MEMBERS_MAX : g->ledger.members;
		enum outcome outcome = commit((struct command){.kind = COMMAND_TOKEN_REDEEM,
		                                               .judged_wall = 100,
		                                               .token = 1U + is("unknown"),
		                                               .member = newcomer()});
		assert_only_in("right left name-freed member", outcome == LEDGER_DONE);
		assert_only_in("right left name-freed",
		               ledger_token(g, 1, &row) && row.uses_left == 1);
		assert_only_in("member-renamed member-prefix id-taken", outcome == LEDGER_ID_TAKEN);
		assert_only_in("unknown", outcome == LEDGER_TOKEN_UNKNOWN);
	}
}

static void members_leave_but_never_the_last(void **state)
{
	struct token_row row;
	begin(new_follower());
	commit(token(1, 1, 200));
	assert_int_equal(commit((struct command){.kind = COMMAND_MEMBER_LEAVE, .subject = 7}),
	                 LEDGER_MEMBER_UNKNOWN);
	assert_int_equal(dismiss(COMMAND_MEMBER_LEAVE, 3), LEDGER_DONE);
	assert_true(ledger_token(g, 1, &row) && !row.revoked);
	assert_int_equal(dismiss(COMMAND_MEMBER_REMOVE, 2), LEDGER_DONE);
	assert_int_equal(dismiss(COMMAND_MEMBER_REMOVE, 2), LEDGER_DONE);
	assert_int_equal(dismiss(COMMAND_MEMBER_LEAVE, 2), LEDGER_KEY_REMOVED);
	assert_int_equal(dismiss(COMMAND_MEMBER_LEAVE, 1), LEDGER_DONE);
	struct command c = {.kind = COMMAND_MEMBER_REMOVE, .subject = alone_id(a, 3)};
	assert_int_equal(ledger_apply(g, 20, &c).outcome, LEDGER_DONE);
	c.subject = g->self;
	assert_int_equal(ledger_apply(g, 21, &c).outcome, LEDGER_LAST_NODE);
}

static void a_member_is_renamed(void **state)
{
	FOR_VARIANTS("right unchanged taken illegal stranger left")
	{
		begin(new_follower());
		if (is("left"))
			dismiss(COMMAND_MEMBER_LEAVE, 3);
		const char *name = is("unchanged") ? "d"
		                   : is("taken")   ? "b"
		                   : is("illegal") ? "-"
		                                   : "new";
		struct command c = {.kind = COMMAND_MEMBER_RENAME,
		                    .subject = alone_id(a, 3) + is("stranger"),
		                    .key = text_bytes(name)};
		assert_only_in("right unchanged", commit(c) == LEDGER_DONE);
		alone_pass(a, SECOND);
		assert_rows_are_stored(a);
		assert_true(alone_restart(a));
		assert_string_equal(gossip_name(a->core, alone_id(a, 3)),
		                    is("right") ? "new" : "d");
	}
}

static void a_claim_counts_only_with_a_higher_epoch(void **state)
{
	begin(new_follower());
	commit((struct command){.kind = COMMAND_CLAIM, .epoch = 1, .owner = alone_owner(a, 2)});
	assert_int_equal(g->ledger.claimant.node, alone_id(a, 1));
	assert_int_equal(g->durable.epoch_seen, 1);
	g->durable.epoch_seen = 9;
	commit((struct command){.kind = COMMAND_CLAIM, .epoch = 2, .owner = alone_owner(a, 2)});
	assert_int_equal(g->ledger.claimant.node, alone_id(a, 2));
	assert_int_equal(g->durable.epoch_seen, 9);
}

static void checkpoints_bound_the_stored_log(void **state)
{
	static const uint8_t large[60000];
	FOR_VARIANTS("many large")
	{
		struct command c = put();
		begin(new_follower());
		c.if_version = 1; /* It is refused, so that no row grows. */
		c.value = (struct bytes){large, is("large") ? sizeof large : 1};
		for (int i = 0; i < 3; i++)
			commit(c);
		assert_int_equal(a->first, 2);
		for (int i = 0; i < (is("large") ? 3 : 520); i++)
			commit(c);
		assert_in_range(a->last - a->first, 0, is("large") ? 1 : 256);
		assert_only_in("many", g->log.first > 2);
	}
}

/* ---- catching up ---- */

static void entries_are_learned(void **state)
{
	FOR_VARIANTS("right overlapping gap uncommitted at-master lower-label")
	{
		begin(is("at-master") ? new_master() : new_follower());
		struct envelope accept = peer_accept(a, 3, 4);
		accept.accept.ballot.counter = 6;
		if (is("lower-label gap"))
			hear(1, accept);
		struct accept m = peer_accept(a, 3U + is("gap") - is("overlapping"), 4).accept;
		hear(2, (struct envelope){.kind = MESSAGE_ENTRIES,
		                          .entries = {is("uncommitted") ? 2 : 4, g->durable.config,
		                                      m.entry_count, m.entries}});
		assert_only_in("right overlapping lower-label", g->log.applied == 4);
		assert_only_in("lower-label gap", log_ballot(&g->log, g->log.last).counter == 6);
		assert_log_is_stored(a);
	}
}

static void a_burst_of_equal_fetches_is_answered_once(void **state)
{
	FOR_VARIANTS("same later other-member other-index up-to-date")
	{
		begin(new_follower());
		commit(put());
		hear(2, (struct envelope){.kind = MESSAGE_FETCH, .fetch = {.applied = 1}});
		alone_pass(a, is("later") * 150 * MILLISECOND);
		hear(2U + is("other-member"),
		     (struct envelope){
			 .kind = MESSAGE_FETCH,
			 .fetch = {.applied = is("up-to-date") ? 3 : 1U + is("other-index")}});
		assert_int_equal(alone_sent(a, ALONE_MAX, MESSAGE_ENTRIES),
		                 is("same up-to-date") ? 1 : 2);
	}
}

static void a_snapshot_is_served_from_where_its_reader_is(void **state)
{
	FOR_VARIANTS("continued first other-index beyond-end")
	{
		begin(new_follower());
		ledger_pin_snapshot(g);
		commit(put());
		struct fetch m = {0, is("first") ? 0 : 2U - is("other-index"),
		                  is("beyond-end") ? 1000000 : 10};
		hear(2, (struct envelope){.kind = MESSAGE_FETCH, .fetch = m});
		const struct snapshot *served = &alone_last(a, 2, MESSAGE_SNAPSHOT)->e.snapshot;
		assert_int_equal(served->index, is("continued") ? 2 : 3);
		assert_int_equal(served->offset, is("continued") ? 10 : 0);
		assert_int_equal(served->offset + served->chunk.size, served->total);
	}
}

static void a_snapshot_is_installed_whole_or_not_at_all(void **state)
{
	struct alone *source = new_follower();
	ledger_pin_snapshot(source->core);
	const struct ledger *l = &source->core->ledger;
	FOR_VARIANTS(
	    "right longer-log old other-index other-sender other-offset other-total truncated")
	{
		begin(new_follower());
		commit(put());
		alone_pass(a, SECOND);
		if (is("longer-log"))
			hear(1, peer_accept(a, 4, 7));
		struct snapshot m = {.index = is("old") ? 3 : 5,
		                     .config = g->durable.config,
		                     .epoch = 1,
		                     .total = l->snapshot_size - is("truncated"),
		                     .chunk = {l->snapshot, 10}};
		hear(1, (struct envelope){.kind = MESSAGE_SNAPSHOT, .snapshot = m});
		m.chunk = (struct bytes){l->snapshot + 10, m.total - 10};
		m.offset = 10U - is("other-offset");
		m.index += is("other-index");
		m.total += is("other-total");
		hear(1U + is("other-sender"),
		     (struct envelope){.kind = MESSAGE_SNAPSHOT, .snapshot = m});
		assert_only_in("right longer-log", !has_key());
		assert_only_in("right longer-log", g->log.commit == 5);
		assert_only_in("longer-log", g->log.last == 7);
		assert_rows_are_stored(a);
	}
	alone_free(source);
}

/* ---- requests ---- */

static void a_member_cannot_request_what_only_the_master_writes(void **state)
{
	static const enum command_kind kinds[] = {COMMAND_CLAIM,        COMMAND_NOOP,
	                                          COMMAND_LEVEL,        COMMAND_SEIZED,
	                                          COMMAND_REGISTRY,     COMMAND_MEMBER_ADDRESSES,
	                                          COMMAND_MEMBER_REKEY, COMMAND_KV_PUT,
	                                          COMMAND_KV_DELETE,    COMMAND_KV_GET};
	struct request m = {.command = put()};
	begin(new_master());
	m.command.request.origin = alone_id(a, 1);
	route_on_request(g, alone_id(a, 2), &m);
	assert_int_equal(g->dropped[DROP_MALFORMED], 1);
	m.command.key.size = 0;
	for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
		m.command.kind = kinds[i];
		route_on_request(g, alone_id(a, 1), &m);
		assert_int_equal(g->dropped[DROP_MALFORMED], i + 2);
	}
}

static void a_repeated_request_enters_the_log_once(void **state)
{
	FOR_VARIANTS("in-flight applied other-origin other-start other-sequence")
	{
		struct envelope e = {.kind = MESSAGE_REQUEST, .request = {put(), SECOND}};
		begin(new_master());
		e.request.command.request = (struct request_id){alone_id(a, 1), 1, 1};
		hear(1, e);
		if (is("applied"))
			peers_follow(a, 0);
		uint64_t last = g->log.last;
		uint32_t from = 1U + is("other-origin");
		e.request.command.request = (struct request_id){
		    alone_id(a, from), 1U + is("other-start"), 1U + is("other-sequence")};
		hear(from, e);
		assert_only_in("in-flight applied", g->log.last == last);
		assert_only_in("applied", alone_sent(a, ALONE_MAX, MESSAGE_ANSWER) == 1);
	}
}

static struct answer request(struct command c)
{
	alone_step(a, &(struct input){.kind = INPUT_REQUEST,
	                              .request = {.client = 7, .command = &c, .patience = SECOND}});
	return (struct answer){
	    .request = {g->self, g->durable.incarnation.number, g->route.sequence}};
}

static void an_answer_reaches_its_user(void **state)
{
	FOR_VARIANTS("right other-abandoned abandoned other-origin other-start other-sequence busy "
	             "not-master progress")
	{
		begin(new_follower());
		struct answer m = request(put());
		if (is("abandoned other-abandoned"))
			route_abandon(g, is("abandoned") ? 7 : 8);
		m.request.origin += is("other-origin");
		m.request.incarnation += is("other-start");
		m.request.sequence += is("other-sequence");
		m.code = is("busy")         ? ANSWER_BUSY
		         : is("not-master") ? ANSWER_NOT_MASTER
		         : is("progress")   ? ANSWER_PROGRESS
		                            : ANSWER_DONE;
		hear(1, (struct envelope){.kind = MESSAGE_ANSWER, .answer = m});
		assert_only_in("right other-abandoned", a->answers == 1);
		alone_pass(a, 30 * MILLISECOND);
		assert_only_in("busy not-master", alone_sent(a, 1, MESSAGE_REQUEST) == 2);
		alone_pass(a, SECOND);
		assert_only_in("right other-abandoned abandoned",
		               !strstr(a->text, "no answer from a master"));
	}
}

static void a_refusal_is_final_only_if_no_copy_can_commit(void **state)
{
	FOR_VARIANTS("single resent moved resent-logged moved-logged resent-read moved-read "
	             "resent-engine moved-engine resent-transfer")
	{
		struct command c = put();
		begin(new_follower());
		c.kind = is("resent-read moved-read")       ? COMMAND_KV_GET
		         : is("resent-engine moved-engine") ? COMMAND_ENGINE
		         : is("resent-transfer")            ? COMMAND_MASTER_TRANSFER
		                                            : c.kind;
		struct answer m = request(c);
		if (is("moved moved-logged moved-read moved-engine"))
			g->lease.grant.owner = g->ledger.claimant = alone_owner(a, 2);
		alone_pass(a, !is("single") * 450 * MILLISECOND);
		m.code = ANSWER_REFUSED;
		m.index = is("resent-logged moved-logged") ? 3 : 0;
		hear(1, (struct envelope){.kind = MESSAGE_ANSWER, .answer = m});
		assert_only_in("resent", a->answers == 0);
		alone_pass(a, 600 * MILLISECOND);
		assert_int_equal(a->answer.code,
		                 is("resent moved") ? ANSWER_UNKNOWN : ANSWER_REFUSED);
		assert_only_in("resent", strstr(a->text, "delayed copy"));
	}
}

static void a_node_that_cannot_take_a_request_says_why(void **state)
{
	FOR_VARIANTS("starting joining left full")
	{
		begin(new_follower());
		for (int i = 0; is("full") && i < PENDING_MAX; i++)
			request(put());
		g->standing = is("starting")  ? STANDING_STARTING
		              : is("joining") ? STANDING_JOINING
		              : is("left")    ? STANDING_LEFT
		                              : g->standing;
		request(put());
		assert_int_equal(a->answer.code,
		                 is("starting joining") ? ANSWER_NO_MASTER : ANSWER_REFUSED);
		assert_only_in("full", strstr(a->text, "too many"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_key_changes_only_at_the_expected_version),
	    cmocka_unit_test(a_request_is_applied_once_or_reported_as_forgotten),
	    cmocka_unit_test(only_spent_tokens_make_room),
	    cmocka_unit_test(a_token_admits_a_node),
	    cmocka_unit_test(members_leave_but_never_the_last),
	    cmocka_unit_test(a_member_is_renamed),
	    cmocka_unit_test(a_claim_counts_only_with_a_higher_epoch),
	    cmocka_unit_test(checkpoints_bound_the_stored_log),
	    cmocka_unit_test(entries_are_learned),
	    cmocka_unit_test(a_burst_of_equal_fetches_is_answered_once),
	    cmocka_unit_test(a_snapshot_is_served_from_where_its_reader_is),
	    cmocka_unit_test(a_snapshot_is_installed_whole_or_not_at_all),
	    cmocka_unit_test(a_member_cannot_request_what_only_the_master_writes),
	    cmocka_unit_test(a_repeated_request_enters_the_log_once),
	    cmocka_unit_test(an_answer_reaches_its_user),
	    cmocka_unit_test(a_refusal_is_final_only_if_no_copy_can_commit),
	    cmocka_unit_test(a_node_that_cannot_take_a_request_says_why),
	};
	int failed = cmocka_run_group_tests(tests, NULL, NULL);
	alone_free(a);
	a = NULL;
	return failed;
}
