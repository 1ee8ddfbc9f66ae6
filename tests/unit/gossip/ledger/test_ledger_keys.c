/* What watchers learn about keys, and how keys with a TTL expire. */
#include "gossip/ledger/expiry.h"
#include "proto/records/kv_txn.h"
#include "tests/unit/fixtures/ledger_core.h"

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

static bool exists(const char *key)
{
	struct kv_row row;
	return ledger_kv(g, text_bytes(key), &row);
}

static void the_time_of_day_does_not_expire_a_key(void **state)
{
	begin(new_master());
	struct command c = command_of(COMMAND_KV_PUT_TTL);
	c.ttl = 3 * SECOND;
	ask(c);
	a->now.wall += 7200 * SECOND;
	peers_follow(a, 2900 * MILLISECOND);
	assert_true(exists("k"));
	a->now.wall -= 14400 * SECOND;
	peers_follow(a, 400 * MILLISECOND);
	assert_false(exists("k"));
}

static void a_put_or_refresh_that_precedes_the_expiry_wins(void **state)
{
	FOR_VARIANTS("put refresh nothing")
	{
		begin(new_follower());
		struct command c = command_of(COMMAND_KV_PUT_TTL);
		c.key_clock = 1;
		apply(c);
		c.key_clock += SECOND;
		c.kind = is("put") ? COMMAND_KV_PUT : COMMAND_KV_REFRESH;
		if (!is("nothing"))
			assert_int_equal(apply(c), LEDGER_DONE);
		c.kind = COMMAND_KV_EXPIRE;
		apply(c);
		assert_only_in("nothing", !exists("k"));
	}
}

static void a_new_master_waits_for_refreshes(void **state)
{
	begin(new_master());
	struct command c = command_of(COMMAND_KV_PUT_TTL);
	c.key_clock = 1;
	apply(c);
	g->ledger.expiry.clock = 60 * SECOND;
	g->ledger.expiry.acts_since = 0;
	peers_follow(a, 800 * MILLISECOND);
	assert_true(exists("k"));
	peers_follow(a, SECOND);
	assert_false(exists("k"));
}

static void the_key_clock_is_recorded_while_a_ttl_runs(void **state)
{
	begin(new_master());
	struct command c = command_of(COMMAND_KV_PUT_TTL);
	c.ttl = 70 * SECOND;
	ask(c);
	peers_follow(a, 65 * SECOND);
	g->ledger.expiry = (struct expiry){0}; /* as after a restart */
	peers_follow(a, 5 * SECOND);
	assert_true(exists("k"));
	peers_follow(a, 7 * SECOND);
	assert_false(exists("k"));
}

/* Whatever its bytes are, a transaction that is not done changes no key. */
static void a_damaged_transaction_is_whole_or_nothing(void **state)
{
	static uint8_t good[VALUE_MAX_SIZE];
	size_t size = 0;
	kv_txn_add(&(struct kv_operation){KV_PUT, text_bytes("k"), text_bytes("v"), NO_VERSION, 0},
	           good, &size);
	kv_txn_add(&(struct kv_operation){KV_CHECK, text_bytes("none"), {0}, 0, 0}, good, &size);
	begin(new_follower());
	for (size_t i = 0; i < size * 256; i++) {
		uint8_t *bytes = memcpy(test_malloc(size), good, size);
		struct command c = command_of(COMMAND_KV_TXN);
		bytes[i / 256] = (uint8_t)i;
		c.value = (struct bytes){bytes, size};
		rows_delete(&g->rows, text_bytes("knone")); /* A damaged check can be a put. */
		rows_clean(&g->rows);
		effects_begin(&g->out);
		enum outcome outcome = apply(c);
		assert_true(outcome == LEDGER_DONE || g->rows.dirty_count == 0);
		assert_true(outcome == LEDGER_DONE || memcmp(bytes, good, size) != 0);
		test_free(bytes);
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

/* A master that has been one for a while, in a cluster with a member of release 0.1.0. */
static void begin_before_the_upgrade(void)
{
	begin(new_master());
	peers_follow(a, 2 * SECOND);
	g->level = (struct level){.now = 5, .look_at = NEVER};
	g->ledger.expiry.clock = 0;
}

static void a_wrong_clock_deletes_no_upgraded_or_restored_key(void **state)
{
	FOR_VARIANTS("upgraded restored old-backup")
	{
		begin_before_the_upgrade();
		struct command c = command_of(is("upgraded") ? COMMAND_KV_PUT_TTL : COMMAND_KV_PUT);
		c.ttl = 3 * SECOND;
		apply(c);
		peers_follow(a, SECOND);
		if (is("restored")) /* It was refreshed long after it was written. */
			assert_true(expiry_restore(g, c.key, c.judged_wall + 900 * SECOND, c.ttl));
		if (is("old-backup"))
			assert_true(expiry_restore(g, c.key, c.judged_wall + c.ttl, 0));
		g->level.now = 6;
		a->now.wall += 7200 * SECOND;
		peers_follow(a, 2 * SECOND);
		assert_in_range(gossip_kv_ttl_left(g, c.key), SECOND, 1300 * MILLISECOND);
		peers_follow(a, 900 * MILLISECOND);
		assert_true(exists("k"));
		a->now.wall -= 14400 * SECOND;
		peers_follow(a, 600 * MILLISECOND);
		assert_false(exists("k"));
		assert_int_equal(gossip_kv_ttl_left(g, c.key), 0);
	}
}

/* Before the upgrade, keys expire by the time of day. */
static void the_master_deletes_each_key_once_at_its_expiry(void **state)
{
	begin_before_the_upgrade();
	struct command later = command_of(COMMAND_KV_PUT_TTL);
	later.key = text_bytes("later");
	later.ttl = 2 * SECOND;
	apply(command_of(COMMAND_KV_PUT_TTL));
	apply(later);
	assert_int_equal(proposed_after(SECOND - 1, 1), 0);
	assert_int_equal(proposed_after(1, 1), 1);
	assert_int_equal(proposed_after(NEXT_SCAN, NEXT_SCAN), 0);
	peers_follow(a, 0);
	assert_false(exists("k"));
	assert_true(exists("later"));
	assert_int_equal(proposed_after(SECOND, 1), 0); /* Scans keep a minimum distance. */
	assert_int_equal(proposed_after(NEXT_SCAN, NEXT_SCAN), 1);
}

static void only_a_master_expires_keys_and_only_those_that_exist(void **state)
{
	FOR_VARIANTS("right earlier-delete-lost no-key follower")
	{
		if (is("follower"))
			begin(new_follower());
		else
			begin_before_the_upgrade();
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
	    cmocka_unit_test(a_wrong_clock_deletes_no_upgraded_or_restored_key),
	    cmocka_unit_test(the_master_deletes_each_key_once_at_its_expiry),
	    cmocka_unit_test(the_time_of_day_does_not_expire_a_key),
	    cmocka_unit_test(a_put_or_refresh_that_precedes_the_expiry_wins),
	    cmocka_unit_test(a_new_master_waits_for_refreshes),
	    cmocka_unit_test(the_key_clock_is_recorded_while_a_ttl_runs),
	    cmocka_unit_test(a_damaged_transaction_is_whole_or_nothing),
	    cmocka_unit_test(only_a_master_expires_keys_and_only_those_that_exist),
	};
	return cmocka_run_group_tests(tests, NULL, free_core);
}
