/* Which comparisons of clocks are told again: those that have left what was told of them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "node/observe/observe_peers.h"

/* Of node 2: what was told, or is measured now. */
static struct clock_fact of(duration offset, duration error)
{
	return (struct clock_fact){.peer_count = 1, .peers = {{2, offset, error}}};
}

static void what_is_within_the_interval_that_was_told_is_no_news(void **state)
{
	struct clock_fact told = of(10 * MILLISECOND, 4 * MILLISECOND);
	for (duration d = 6; d <= 14; d++) {
		struct clock_fact fresh = of(d * MILLISECOND, 4 * MILLISECOND);
		assert_false(peers_differ(&told, &fresh));
		assert_int_equal(peers_moved(&told, &fresh), 0);
	}
}

static void an_offset_that_has_left_it_is_news_and_has_moved_by_what_exceeds_both_errors(void **state)
{
	struct clock_fact told = of(10 * MILLISECOND, 4 * MILLISECOND);
	struct clock_fact ahead = of(15 * MILLISECOND, 4 * MILLISECOND), behind = of(-3 * SECOND, 4 * MILLISECOND);
	assert_true(peers_differ(&told, &ahead));
	assert_int_equal(peers_moved(&told, &ahead), 0);
	assert_true(peers_differ(&told, &behind));
	assert_int_equal(peers_moved(&told, &behind), 3002 * MILLISECOND);
}

static void a_much_sharper_bound_is_news(void **state)
{
	struct clock_fact told = of(0, 64 * MILLISECOND);
	struct clock_fact fresh = of(0, 8 * MILLISECOND);
	assert_false(peers_differ(&told, &fresh));
	fresh = of(0, 4 * MILLISECOND);
	assert_true(peers_differ(&told, &fresh));
	assert_int_equal(peers_moved(&told, &fresh), 0);
}

static void a_peer_that_was_not_told_of_is_news_while_there_is_room(void **state)
{
	struct clock_fact told = of(0, MILLISECOND), fresh = of(0, MILLISECOND);
	fresh.peers[0].node = 3;
	assert_true(peers_differ(&told, &fresh));
	assert_int_equal(peers_moved(&told, &fresh), 0);
	told.peer_count = FACT_PEERS_MAX;
	assert_false(peers_differ(&told, &fresh));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_within_the_interval_that_was_told_is_no_news),
		cmocka_unit_test(an_offset_that_has_left_it_is_news_and_has_moved_by_what_exceeds_both_errors),
		cmocka_unit_test(a_much_sharper_bound_is_news),
		cmocka_unit_test(a_peer_that_was_not_told_of_is_news_while_there_is_room),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
