/* The agreed capacity, and which writes a full ledger refuses (docs/limits.md). */
#include "gossip/ledger/capacity.h"
#include "gossip/ledger/locks.h"
#include "gossip/tags.h"
#include "tests/unit/fixtures/ledger_core.h"

#define MIB (1024U * 1024)

/* The limit at which a write is refused. */
enum limit { USER_SHARE, CAPACITY, OVERDRAFT, UNLIMITED };

static struct error why;

static bool admits(struct command c)
{
	return capacity_admits(g, &c, &why);
}

static struct ledger_use use(void)
{
	struct ledger_use out;
	gossip_ledger_use(g, &out);
	return out;
}

static enum limit limit_of(struct command c)
{
	const uint32_t limits[] = {use().user_limit_bytes, 16 * MIB, 16 * MIB + MIB / 2};
	uint32_t stored = g->rows.stored;
	enum limit limit = USER_SHARE;
	assert_true(admits(c));
	for (; limit < UNLIMITED; limit++) {
		g->rows.stored = limits[limit] + 1;
		if (!admits(c))
			break;
	}
	g->rows.stored = stored;
	return limit;
}

static void each_kind_of_write_has_its_limit(void **state)
{
	static const struct {
		enum command_kind kind;
		enum limit limit;
	} cases[] = {
	    {COMMAND_KV_PUT, USER_SHARE},      {COMMAND_KV_PUT_TTL, USER_SHARE},
	    {COMMAND_MEMBER_TAGS, CAPACITY},   {COMMAND_LOCK_ACQUIRE, CAPACITY},
	    {COMMAND_TOKEN_CREATE, OVERDRAFT}, {COMMAND_TOKEN_REDEEM, OVERDRAFT},
	    {COMMAND_MEMBER_REKEY, OVERDRAFT}, {COMMAND_KV_DELETE, UNLIMITED},
	    {COMMAND_LOCK_RELEASE, UNLIMITED}, {COMMAND_MEMBER_REMOVE, UNLIMITED},
	    {COMMAND_SETTING_PUT, UNLIMITED},
	};
	begin(new_follower());
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
		assert_int_equal(limit_of(command_of(cases[i].kind)), cases[i].limit);
}

static void a_key_that_does_not_grow_may_use_the_overdraft(void **state)
{
	begin(new_follower());
	struct command c = command_of(COMMAND_KV_PUT);
	apply(c);
	assert_int_equal(limit_of(c), OVERDRAFT);
	c.kind = COMMAND_KV_PUT_TTL;
	assert_int_equal(limit_of(c), USER_SHARE);
	apply(c);
	assert_int_equal(limit_of(c), OVERDRAFT);
	c.value = letters(c.value.size + 1);
	assert_int_equal(limit_of(c), USER_SHARE);
	assert_int_equal(limit_of(command_of(COMMAND_KV_DELETE)), UNLIMITED);
}

static void a_transaction_that_removes_rows_may_exceed_the_capacity(void **state)
{
	struct command c = {.kind = COMMAND_REGISTRY,
	                    .epoch = 1,
	                    .change_count = 2,
	                    .changes = {{.key = text_bytes("j1")}, {.key = text_bytes("j2")}}};
	begin(new_follower());
	assert_int_equal(apply(c), LEDGER_DONE);
	assert_int_equal(limit_of(c), CAPACITY);
	c.changes[0].removed = true;
	assert_int_equal(limit_of(c), OVERDRAFT);
	c.changes[1].removed = true;
	assert_int_equal(limit_of(c), UNLIMITED);
}

static void a_full_ledger_refuses_locks_and_tags_until_a_key_is_deleted(void **state)
{
	FOR_VARIANTS("lock tag")
	{
		begin(new_master());
		g->settings.ledger_bytes = MIB;
		struct command filler = command_of(COMMAND_KV_PUT);
		struct command c =
		    command_of(is("lock") ? COMMAND_LOCK_ACQUIRE : COMMAND_MEMBER_TAGS);
		c.token = 2;
		assert_int_equal(ask(command_of(COMMAND_LOCK_ACQUIRE)), ANSWER_DONE);
		filler.value = letters(VALUE_MAX_SIZE);
		for (size_t i = 1; g->rows.stored < MIB; i++) {
			filler.key = letters(i);
			apply(filler);
		}
		uint64_t last = g->log.last;
		assert_int_equal(ask(c), ANSWER_REFUSED);
		assert_non_null(strstr(a->text, "the ledger is full"));
		assert_int_equal(a->answer.cause, CAUSE_LEDGER_FULL);
		assert_non_null(strstr(a->text, "raise ledger_size"));
		assert_int_equal(g->log.last, last);
		assert_null(gossip_lock_at(g, 1));
		assert_int_equal(gossip_tags(g, c.subject).size, 0);

		assert_int_equal(ask(command_of(COMMAND_LOCK_RENEW)), ANSWER_DONE);
		assert_int_equal(ask(command_of(COMMAND_LOCK_RELEASE)), ANSWER_DONE);
		filler.kind = COMMAND_KV_DELETE;
		filler.value.size = 0;
		assert_int_equal(ask(filler), ANSWER_DONE);
		assert_int_equal(ask(c), ANSWER_DONE);
		assert_only_in("lock", gossip_lock_at(g, 0) != NULL);
		assert_only_in("tag", gossip_tags(g, c.subject).size > 0);
	}
}

static void the_limits_of_members_and_tokens_do_not_affect_keys(void **state)
{
	begin(new_follower());
	struct command c = command_of(COMMAND_TOKEN_CREATE);
	for (; c.token <= 128; c.token++)
		apply(c);
	peer(1)->limits.members_max = 4;
	assert_false(admits(c));
	assert_false(admits(command_of(COMMAND_TOKEN_REDEEM)));
	assert_true(admits(command_of(COMMAND_KV_PUT)));
}

static void older_releases_get_no_overdraft_and_a_limit_of_rows(void **state)
{
	struct command operation = {
	    .kind = COMMAND_REGISTRY, .change_count = 1, .changes = {{.key = text_bytes("o1")}}};
	begin(new_follower());
	apply(command_of(COMMAND_KV_PUT));
	g->level.now = 4;
	assert_int_equal(limit_of(command_of(COMMAND_TOKEN_CREATE)), CAPACITY);
	for (g->rows.stored = use().user_limit_bytes; admits(operation);)
		g->rows.stored += MIB / 16;
	assert_true(admits(command_of(COMMAND_TOKEN_CREATE)));
	g->rows.count = 2 * use().user_limit_rows;
	assert_false(admits(command_of(COMMAND_TOKEN_CREATE)));
	assert_true(admits(command_of(COMMAND_KV_PUT)));
}

static void the_smallest_active_member_sets_the_capacity(void **state)
{
	FOR_VARIANTS("smaller equal left below-use")
	{
		begin(new_follower());
		peer(1)->limits.ledger_bytes = is("equal") ? 16 * MIB : 2 * MIB;
		peer(1)->standing = is("left") ? MEMBER_LEFT : MEMBER_ACTIVE;
		g->rows.stored = 2 * MIB + is("below-use");
		assert_int_equal(use().capacity_bytes, is("smaller") ? 2 * MIB : 16 * MIB);
		assert_int_equal(use().smallest, is("smaller") ? alone_id(a, 1) : 0);
		g->rows.stored = use().capacity_bytes;
		assert_false(admits(command_of(COMMAND_KV_PUT)));
		assert_only_in("smaller", strstr(why.text, "smallest: ") != NULL);
		assert_only_in("smaller", strstr(why.text, "smallest: b") != NULL);
	}
}

static bool commits_capacity(void)
{
	uint64_t last = g->log.last;
	peers_follow(a, 0);
	return g->log.commit > last;
}

static void the_master_commits_a_capacity_that_matters_once(void **state)
{
	FOR_VARIANTS("equal much-used smaller larger fewer-members too-soon old-level after-offer")
	{
		begin(new_master());
		if (!is("equal much-used fewer-members"))
			peer(1)->limits.ledger_bytes = is("larger") ? 32 * MIB : 2 * MIB;
		peer(1)->limits.members_max = is("fewer-members") ? 8 : 16;
		g->rows.stored += is("much-used") * MIB;
		g->level.now = is("old-level") ? 4 : WIRE_VERSION_MAX;
		g->level.look_at = NEVER;
		g->ledger.capacity_at = g->now.boot + is("too-soon");
		if (is("after-offer")) {
			block_proposals(true);
			assert_false(commits_capacity());
			block_proposals(false);
		}
		assert_only_in("equal too-soon old-level", !commits_capacity());
		g->ledger.capacity_at = g->now.boot;
		assert_only_in("too-soon", commits_capacity());
	}
}

static void the_capacity_rises_with_the_last_member_even_in_the_overdraft(void **state)
{
	begin(new_master());
	peer(1)->limits.ledger_bytes = MIB;
	g->ledger.capacity_at = g->now.boot;
	assert_true(commits_capacity());
	g->rows.stored = MIB + MIB / 2;
	for (uint32_t node = 1; node <= 3; node++) {
		assert_int_equal(use().capacity_bytes, MIB);
		peer(node)->limits.ledger_bytes = MIB + MIB / 4;
	}
	assert_int_equal(use().capacity_bytes, MIB + MIB / 4);
}

static void a_full_ledger_allows_the_removal_of_tags(void **state)
{
	begin(new_follower());
	struct command c = command_of(COMMAND_MEMBER_TAGS);
	c.value = text_bytes("a\n");
	assert_int_equal(limit_of(c), UNLIMITED);
	c.value = text_bytes("a\nb=c\n");
	assert_int_equal(limit_of(c), CAPACITY);
	c.value = text_bytes("?=c\n");
	assert_int_equal(limit_of(c), CAPACITY);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(each_kind_of_write_has_its_limit),
	    cmocka_unit_test(a_key_that_does_not_grow_may_use_the_overdraft),
	    cmocka_unit_test(a_transaction_that_removes_rows_may_exceed_the_capacity),
	    cmocka_unit_test(a_full_ledger_refuses_locks_and_tags_until_a_key_is_deleted),
	    cmocka_unit_test(the_limits_of_members_and_tokens_do_not_affect_keys),
	    cmocka_unit_test(older_releases_get_no_overdraft_and_a_limit_of_rows),
	    cmocka_unit_test(the_smallest_active_member_sets_the_capacity),
	    cmocka_unit_test(the_master_commits_a_capacity_that_matters_once),
	    cmocka_unit_test(the_capacity_rises_with_the_last_member_even_in_the_overdraft),
	    cmocka_unit_test(a_full_ledger_allows_the_removal_of_tags),
	};
	return cmocka_run_group_tests(tests, NULL, free_core);
}
