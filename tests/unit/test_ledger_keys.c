/* What watchers learn about keys, and how keys with a TTL expire. */
#include "gossip/ledger/expiry.h"
#include "tests/unit/ledger_core.h"

#define NEXT_SCAN (10 * MILLISECOND)

static void watchers_get_a_change_or_learn_that_they_missed_it(void **state)
{
	FOR_VARIANTS("right no-bytes no-slots")
	{
		begin(new_follower());
		struct command c = command_of(COMMAND_KV_PUT);
		c.request = (struct request_id){alone_id(a, 2), 1, 1};
		limit_output();
		assert_int_equal(apply(c), LEDGER_DONE);
		if (is("right")) {
			const struct effect *effect = only_effect(EFFECT_CHANGED);
			assert_true(bytes_are(effect->changed.key, "k"));
			assert_true(bytes_are(effect->changed.value, "a=b\n"));
			assert_int_equal(effect->changed.node, c.request.origin);
		}
		alone_pass(a, MILLISECOND);
		assert_int_equal(count_effects(EFFECT_ROWS), !is("right"));
	}
}

static void a_ttl_must_be_within_its_limits(void **state)
{
	FOR_VARIANTS("shortest longest too-short too-long overflow")
	{
		begin(new_follower());
		struct command c = command_of(COMMAND_KV_PUT_TTL);
		c.ttl = is("longest too-long") ? KEY_TTL_MAX + is("too-long")
		                               : KEY_TTL_MIN - is("too-short");
		c.judged_wall = is("overflow") ? NEVER - 1 : 100;
		assert_int_equal(apply(c), is("shortest longest") ? LEDGER_DONE : LEDGER_MALFORMED);
		assert_int_equal(gossip_kv_expiry(g, c.key),
		                 is("shortest longest") ? 100 + c.ttl : 0);
	}
}

static void a_plain_put_or_a_delete_removes_the_ttl(void **state)
{
	FOR_VARIANTS("put delete")
	{
		begin(new_follower());
		apply(command_of(COMMAND_KV_PUT_TTL));
		apply(command_of(is("put") ? COMMAND_KV_PUT : COMMAND_KV_DELETE));
		assert_int_equal(gossip_kv_expiry(g, text_bytes("k")), 0);
	}
}

/* Advances the wall clock and the other clocks, and returns the number of entries proposed. */
static uint64_t proposed_after(duration wall, duration elapsed)
{
	uint64_t last = g->log.last;
	a->now.wall += wall - elapsed;
	alone_pass(a, elapsed);
	return g->log.last - last;
}

static void the_master_deletes_each_key_once_at_its_expiry(void **state)
{
	struct kv_row row;
	begin(new_master());
	struct command later = command_of(COMMAND_KV_PUT_TTL);
	later.key = text_bytes("later");
	later.ttl = 2 * SECOND;
	ask(command_of(COMMAND_KV_PUT_TTL));
	ask(later);
	assert_int_equal(proposed_after(SECOND - 1, 1), 0);
	assert_int_equal(proposed_after(1, 1), 1);
	assert_int_equal(proposed_after(NEXT_SCAN, NEXT_SCAN), 0);
	peers_follow(a, 0);
	assert_false(ledger_kv(g, text_bytes("k"), &row));
	assert_true(ledger_kv(g, later.key, &row));
	assert_int_equal(proposed_after(SECOND, 1), 0); /* Scans keep a minimum distance. */
	assert_int_equal(proposed_after(NEXT_SCAN, NEXT_SCAN), 1);
}

static void a_put_that_precedes_the_delete_wins(void **state)
{
	struct kv_row row;
	begin(new_master());
	ask(command_of(COMMAND_KV_PUT_TTL));
	request(command_of(COMMAND_KV_PUT));
	assert_int_equal(proposed_after(SECOND, 1), 1);
	peers_follow(a, 0);
	assert_int_equal(g->log.applied, g->log.last);
	assert_true(ledger_kv(g, text_bytes("k"), &row));
}

static void only_a_master_expires_keys_and_only_those_that_exist(void **state)
{
	FOR_VARIANTS("right earlier-delete-lost no-key follower")
	{
		begin(is("follower") ? new_follower() : new_master());
		apply(command_of(COMMAND_KV_PUT_TTL));
		if (is("no-key"))
			rows_delete(&g->rows, text_bytes("kk"));
		if (is("earlier-delete-lost"))
			g->ledger.expiry.proposed = g->log.last + 1;
		assert_int_equal(proposed_after(SECOND, 1), is("right earlier-delete-lost"));
		assert_only_in("follower", g->ledger.expiry.scan_at <= g->now.boot);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(watchers_get_a_change_or_learn_that_they_missed_it),
	    cmocka_unit_test(a_ttl_must_be_within_its_limits),
	    cmocka_unit_test(a_plain_put_or_a_delete_removes_the_ttl),
	    cmocka_unit_test(the_master_deletes_each_key_once_at_its_expiry),
	    cmocka_unit_test(a_put_that_precedes_the_delete_wins),
	    cmocka_unit_test(only_a_master_expires_keys_and_only_those_that_exist),
	};
	return cmocka_run_group_tests(tests, NULL, free_core);
}
