/* Users' locks: the queue, the notice of a grant, renewal and expiry. */
#include "gossip/ledger/locks.h"
#include "tests/unit/fixtures/ledger_core.h"

static struct command ticket(enum command_kind kind, uint64_t number)
{
	struct command c = command_of(kind);
	c.token = number;
	return c;
}

/* Reads the stored rows. Returns a zeroed row if there is no such ticket. */
static struct lock_row stored(uint64_t number)
{
	const struct lock_row *row;
	locks_loaded(g);
	for (uint32_t i = 0; (row = gossip_lock_at(g, i)) != NULL; i++) {
		if (row->ticket == number)
			return *row;
	}
	return (struct lock_row){0};
}

static void a_ticket_needs_a_legal_name_and_ttl(void **state)
{
	FOR_VARIANTS("right long-name short-ttl long-ttl")
	{
		begin(new_follower());
		struct command c = command_of(COMMAND_LOCK_ACQUIRE);
		c.key = letters((size_t)LOCK_NAME_MAX + is("long-name"));
		c.ttl = is("short-ttl") ? LOCK_TTL_MIN - 1 : LOCK_TTL_MAX + is("long-ttl");
		c.who = text_bytes("anna");
		assert_int_equal(apply(c), is("right") ? LEDGER_DONE : LEDGER_MALFORMED);
		struct lock_row row = stored(1);
		assert_string_equal(row.who, is("right") ? "anna" : "");
	}
}

static void a_client_that_will_not_wait_gets_only_a_free_lock(void **state)
{
	begin(new_follower());
	struct command c = command_of(COMMAND_LOCK_ACQUIRE);
	c.if_version = 0;
	assert_int_equal(apply(c), LEDGER_DONE);
	assert_int_equal(stored(1).fence, last_index);
	c.token++;
	assert_int_equal(apply(c), LEDGER_LOCK_HELD);
	assert_null(gossip_lock_at(g, 1));
}

static void waiters_get_the_lock_in_the_order_of_arrival(void **state)
{
	begin(new_follower());
	for (uint64_t i = 1; i <= 5; i++)
		apply(ticket(COMMAND_LOCK_ACQUIRE, i));
	uint64_t fence = stored(1).fence;
	apply(ticket(COMMAND_LOCK_RELEASE, 5));
	for (uint64_t i = 1; i <= 4; i++) {
		for (uint64_t other = 1; other <= 5; other++)
			assert_int_equal(stored(other).fence, other == i ? fence : 0);
		assert_int_equal(apply(ticket(COMMAND_LOCK_RELEASE, i)), LEDGER_DONE);
		fence = last_index;
	}
	assert_null(gossip_lock_at(g, 0));
}

static void renewal_and_release_need_the_ticket_and_its_name(void **state)
{
	FOR_VARIANTS("right other-ticket other-name")
	{
		begin(new_master());
		ask(command_of(COMMAND_LOCK_ACQUIRE));
		struct command c = ticket(COMMAND_LOCK_RENEW, 1U + is("other-ticket"));
		c.key = is("other-name") ? letters(1) : c.key;
		assert_only_in("right", ask(c) == ANSWER_DONE);
		c.kind = COMMAND_LOCK_RELEASE;
		assert_only_in("right", ask(c) == ANSWER_DONE);
	}
}

static void a_timeout_counts_only_in_the_epoch_that_proposed_it(void **state)
{
	FOR_VARIANTS("own-epoch older-release earlier-epoch")
	{
		begin(new_follower());
		apply(ticket(COMMAND_LOCK_ACQUIRE, 1));
		g->ledger.epoch = 16;
		struct command c = ticket(COMMAND_LOCK_IDLE, 1);
		c.request = (struct request_id){0};
		c.if_version = is("own-epoch") ? 16 : is("earlier-epoch") ? 14 : 0;
		apply(c);
		assert_only_in("own-epoch older-release", stored(1).idle);
		c.kind = COMMAND_LOCK_RELEASE;
		apply(c);
		assert_only_in("earlier-epoch", stored(1).ticket == 1);
	}
}

static void the_master_puts_the_generation_into_lock_entries(void **state)
{
	static const enum command_kind kinds[] = {COMMAND_LOCK_ACQUIRE, COMMAND_LOCK_RELEASE,
	                                          COMMAND_KV_PUT};
	begin(new_master());
	for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
		struct entry entry;
		struct command c;
		ask(command_of(kinds[i]));
		assert_true(gossip_entry(g, a->answer.index, &entry));
		assert_true(
		    command_decode(entry.command.data, entry.command.size, test_arena(), &c));
		assert_int_equal(c.epoch,
		                 kinds[i] == COMMAND_KV_PUT ? 0 : g->durable.generation.number);
	}
}

static void a_grant_is_announced_by_the_master_and_the_waiters_node(void **state)
{
	FOR_VARIANTS("waiter no-slots master bystander")
	{
		begin(is("master") ? new_master() : new_follower());
		struct command c = ticket(COMMAND_LOCK_ACQUIRE, 2);
		c.request = (struct request_id){alone_id(a, is("master bystander") ? 3 : 0), 1, 1};
		apply(ticket(COMMAND_LOCK_ACQUIRE, 1));
		apply(c);
		limit_output();
		apply(ticket(COMMAND_LOCK_RELEASE, 1));
		assert_int_equal(count_effects(EFFECT_CHANGED), is("waiter"));
		assert_int_equal(count_packets(MESSAGE_ANSWER), is("master"));
	}
}

static void only_a_notice_wakes_a_waiter(void **state)
{
	FOR_VARIANTS("notice answer progress")
	{
		begin(new_follower());
		struct answer m = {.request = {g->self, 0, is("progress")},
		                   .code = is("answer") ? ANSWER_DONE : ANSWER_PROGRESS,
		                   .version = 2};
		route_on_answer(g, alone_id(a, 1), &m);
		assert_int_equal(count_effects(EFFECT_CHANGED), is("notice"));
		if (is("notice"))
			assert_int_equal(only_effect(EFFECT_CHANGED)->changed.version, 2);
	}
}

static void an_expiry_is_proposed_once_and_ends_renewals(void **state)
{
	FOR_VARIANTS("at-once delayed")
	{
		begin(new_master());
		ask(ticket(COMMAND_LOCK_ACQUIRE, 1));
		peers_follow(a, 100 * MILLISECOND);
		ask(ticket(COMMAND_LOCK_ACQUIRE, 2));
		uint64_t last = g->log.last + 2; /* Both are recorded as idle first. */
		peers_follow(a, SECOND);
		assert_int_equal(g->log.last, last);
		block_proposals(is("delayed"));
		alone_pass(a, 400 * MILLISECOND);
		block_proposals(false);
		alone_pass(a, 50 * MILLISECOND);
		assert_int_equal(g->log.last, last + 2);
		assert_non_null(gossip_lock_at(g, 1));
		assert_int_equal(ask(ticket(COMMAND_LOCK_RENEW, 1)), ANSWER_REFUSED);
		assert_null(gossip_lock_at(g, 0));
	}
}

static void only_a_master_with_tickets_sets_a_timer(void **state)
{
	FOR_VARIANTS("master follower released")
	{
		begin(is("follower") ? new_follower() : new_master());
		apply(command_of(COMMAND_LOCK_ACQUIRE));
		if (is("released"))
			apply(command_of(COMMAND_LOCK_RELEASE));
		locks_tick(g);
		assert_true(locks_deadline(g) >= g->now.boot + SECOND / 3);
		assert_only_in("master", locks_deadline(g) != NEVER);
	}
}

/* A candidate knows its epoch before it may act. */
static void timers_restart_when_the_new_master_begins_to_act(void **state)
{
	begin(new_master());
	apply(command_of(COMMAND_LOCK_ACQUIRE));
	g->lease.authority_set = false;
	locks_tick(g);
	g->now.boot += SECOND / 2;
	g->now.raw += SECOND / 2;
	g->lease.authority_set = true;
	locks_tick(g);
	assert_int_equal(locks_deadline(g) - g->now.boot, SECOND / 3); /* when it would be idle */
}

static void an_idle_ticket_keeps_its_timer_under_a_new_master(void **state)
{
	FOR_VARIANTS("dead renewed")
	{
		begin(new_master());
		struct command c = command_of(COMMAND_LOCK_ACQUIRE);
		c.ttl = 10 * SECOND;
		ask(c);
		peers_follow(a, 7 * SECOND);
		if (is("renewed")) {
			uint32_t answers = a->answers;
			request(command_of(COMMAND_LOCK_RENEW));
			assert_int_equal(a->answers, answers); /* not before the mark is revoked */
			peers_follow(a, 100 * MILLISECOND);
			assert_int_equal(a->answers, answers + 1);
		}
		g->lease.claim_epoch++;
		locks_tick(g);
		g->lease.claim_epoch--;
		peers_follow(a, 3 * SECOND);
		assert_non_null(gossip_lock_at(g, 0));
		peers_follow(a, SECOND);
		assert_only_in("dead", gossip_lock_at(g, 0) == NULL);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_ticket_needs_a_legal_name_and_ttl),
	    cmocka_unit_test(a_client_that_will_not_wait_gets_only_a_free_lock),
	    cmocka_unit_test(waiters_get_the_lock_in_the_order_of_arrival),
	    cmocka_unit_test(renewal_and_release_need_the_ticket_and_its_name),
	    cmocka_unit_test(a_timeout_counts_only_in_the_epoch_that_proposed_it),
	    cmocka_unit_test(the_master_puts_the_generation_into_lock_entries),
	    cmocka_unit_test(a_grant_is_announced_by_the_master_and_the_waiters_node),
	    cmocka_unit_test(only_a_notice_wakes_a_waiter),
	    cmocka_unit_test(an_expiry_is_proposed_once_and_ends_renewals),
	    cmocka_unit_test(an_idle_ticket_keeps_its_timer_under_a_new_master),
	    cmocka_unit_test(only_a_master_with_tickets_sets_a_timer),
	    cmocka_unit_test(timers_restart_when_the_new_master_begins_to_act),
	};
	return cmocka_run_group_tests(tests, NULL, free_core);
}
