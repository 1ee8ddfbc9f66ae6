/* Bugs that seeds in tests/sim/seeds.txt found, and that a play cannot express. */
#include "tests/unit/fixtures/peers.h"
#include "tests/unit/fixtures/variants.h"

/* Renews node 1's grant for a while; its clock is `ahead` of ours. Was any round rejected? */
static bool rejected_within(struct alone *a, duration length, duration ahead)
{
	const struct voter_grant *grant = &a->core->lease.grant;
	for (instant end = a->now.boot + length; a->now.boot < end;) {
		struct envelope e = peer_accept(a, 3, 2);
		alone_pass(a, 100 * MILLISECOND);
		e.accept.echo_voter = elapsed_voter(&a->now, &grant->origin);
		e.accept.echo_received = e.accept.owner_sent = e.accept.echo_voter + ahead;
		alone_forget(a);
		alone_hear(a, 1, &e);
		if (alone_sent(a, 1, MESSAGE_REJECT) > 0)
			return true;
	}
	return false;
}

static void a_false_clock_reading_is_not_held_against_the_master_later(void **state)
{
	struct alone *a = new_follower();
	assert_false(rejected_within(a, 11 * SECOND, 40 * SECOND));
	assert_false(rejected_within(a, 60 * SECOND, 0));
	assert_true(rejected_within(a, 11 * SECOND, -SECOND)); /* The guard still works. */
	alone_free(a);
}

static void a_request_that_is_turned_away_is_repeated_less_and_less_often(void **state)
{
	struct alone *a = new_follower();
	struct command get = {.kind = COMMAND_KV_GET, .key = text_bytes("k")};
	uint32_t requests = 0;
	alone_step(a, &(struct input){.kind = INPUT_REQUEST,
	                              .request = {.command = &get, .patience = 9 * SECOND}});
	for (instant end = a->now.boot + SECOND; a->now.boot < end; alone_pass(a, MILLISECOND)) {
		if (alone_sent(a, 1, MESSAGE_REQUEST) == 0)
			continue;
		struct envelope e = {.kind = MESSAGE_ANSWER};
		e.answer.request = alone_last(a, 1, MESSAGE_REQUEST)->e.request.command.request;
		e.answer.code = ANSWER_NOT_MASTER;
		alone_forget(a);
		alone_hear(a, 1, &e);
		requests++;
	}
	assert_in_range(requests, 4, 10);
	alone_free(a);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_false_clock_reading_is_not_held_against_the_master_later),
	    cmocka_unit_test(a_request_that_is_turned_away_is_repeated_less_and_less_often),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
