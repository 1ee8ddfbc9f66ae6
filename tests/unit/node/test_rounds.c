/* Who looks now and then shares a timer (node/rounds.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/rounds.h"

struct looker {
	uint32_t again_ms, holds_us, looks;
};

static uint32_t look(void *context)
{
	struct looker *l = context;
	l->looks++;
	if (l->holds_us > 0)
		usleep(l->holds_us);
	return l->again_ms;
}

struct bench {
	struct event_base *base;
	struct rounds *rounds;
};

static struct bench begin(void)
{
	struct bench b = {.base = event_base_new()};
	b.rounds = rounds_create(b.base);
	assert_non_null(b.rounds);
	return b;
}

static void end(struct bench *b)
{
	rounds_destroy(b->rounds);
	event_base_free(b->base);
}

/* Apart by a third of a second they would never be looked after in one turn of the loop. */
static void who_joins_later_has_the_same_beat(void **state)
{
	struct bench b = begin();
	struct looker first = {1000, 0, 0}, second = first;
	int together = 0;
	assert_true(rounds_join(b.rounds, 1000, look, &first));
	usleep(300000);
	assert_true(rounds_join(b.rounds, 1000, look, &second));
	for (int turn = 0; turn < 10 && together == 0; turn++) {
		uint32_t had[2] = {first.looks, second.looks};
		event_base_loop(b.base, EVLOOP_ONCE);
		together += first.looks > had[0] && second.looks > had[1];
	}
	assert_int_equal(together, 1);
	end(&b);
}

static void one_that_takes_long_leaves_the_others_the_next_turn(void **state)
{
	struct bench b = begin();
	struct looker slow = {1000, 10000, 0}, other = {1000, 0, 0};
	assert_true(rounds_join(b.rounds, 50, look, &slow));
	assert_true(rounds_join(b.rounds, 50, look, &other));
	while (slow.looks == 0)
		event_base_loop(b.base, EVLOOP_ONCE);
	assert_int_equal(other.looks, 0);
	event_base_loop(b.base, EVLOOP_ONCE);
	assert_int_equal(other.looks, 1);
	end(&b);
}

static void who_wants_no_more_is_forgotten(void **state)
{
	struct bench b = begin();
	struct looker once = {0, 0, 0};
	assert_true(rounds_join(b.rounds, 50, look, &once));
	assert_int_equal(event_base_loop(b.base, 0), 1); /* it ends, as nothing is left to wait for */
	assert_int_equal(once.looks, 1);
	end(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(who_joins_later_has_the_same_beat),
		cmocka_unit_test(one_that_takes_long_leaves_the_others_the_next_turn),
		cmocka_unit_test(who_wants_no_more_is_forgotten),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
