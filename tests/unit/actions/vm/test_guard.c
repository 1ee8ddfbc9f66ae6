/* When a watchdog is petted, and when the machines behind it are switched off. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "actions/vm/ha/guard.h"

static struct now at(duration d)
{
	return (struct now){.boot = 100 * SECOND + d, .raw = 50 * SECOND + d};
}

static struct guard permitted_for(duration d)
{
	struct guard g = {0};
	struct now now = at(0);
	struct deadline until = deadline_in(&now, d);
	guard_permit(&g, &now, &until);
	return g;
}

static enum guard_act next(struct guard *g, duration d)
{
	struct now now = at(d);
	return guard_next(g, &now);
}

static void it_is_petted_each_second_and_never_after_the_permit(void **state)
{
	struct guard g = permitted_for(3500 * MILLISECOND);
	int petted = 0;
	for (duration d = 0; d < 20 * SECOND; d += 10 * MILLISECOND) {
		enum guard_act act = next(&g, d);
		petted += act == GUARD_PET;
		assert_true(act != GUARD_PET || d < 3500 * MILLISECOND);
		assert_int_equal(act == GUARD_HALT, d == 3500 * MILLISECOND);
	}
	assert_int_equal(petted, 4);
}

static void the_faster_clock_ends_the_permit(void **state)
{
	struct guard g = permitted_for(3 * SECOND);
	struct now now = at(SECOND);
	now.boot += 2 * SECOND; /* a suspend */
	assert_int_equal(guard_next(&g, &now), GUARD_HALT);
}

static void only_when_all_are_off_it_is_stopped_and_until_then_they_are_switched_off_again(void **state)
{
	struct guard g = permitted_for(SECOND);
	struct now now = at(SECOND);
	assert_int_equal(next(&g, SECOND), GUARD_HALT);
	guard_halted(&g, &now, false);
	assert_int_equal(next(&g, SECOND), GUARD_REST);
	assert_int_equal(next(&g, 2 * SECOND), GUARD_HALT);
	guard_halted(&g, &now, true);
	assert_int_equal(next(&g, 2 * SECOND), GUARD_DISARM);
	assert_int_equal(next(&g, 3 * SECOND), GUARD_REST);
	now = at(3 * SECOND);
	assert_int_equal(guard_due(&g, &now), NEVER);
}

static void a_permit_that_comes_back_in_time_is_petted_for_and_an_old_halt_does_not_stop_the_watchdog(void **state)
{
	struct guard g = permitted_for(SECOND);
	struct now now = at(2 * SECOND);
	struct deadline until = deadline_in(&now, 30 * SECOND);
	assert_int_equal(next(&g, SECOND), GUARD_HALT);
	guard_permit(&g, &now, &until);
	assert_int_equal(next(&g, 2 * SECOND), GUARD_PET);
	guard_halted(&g, &now, true);
	assert_int_equal(next(&g, 2 * SECOND), GUARD_REST);
	assert_int_equal(next(&g, 3 * SECOND), GUARD_PET);
}

static void it_wants_to_be_asked_again_when_there_is_something_to_do(void **state)
{
	struct guard g = permitted_for(3500 * MILLISECOND);
	for (duration d = 0; d < 3500 * MILLISECOND;) {
		struct now now = at(d);
		assert_int_equal(guard_next(&g, &now), GUARD_PET);
		assert_true(guard_due(&g, &now) > now.boot);
		d = guard_due(&g, &now) - at(0).boot;
	}
	assert_int_equal(next(&g, 3500 * MILLISECOND), GUARD_HALT);
}

static void a_death_that_closes_the_device_never_delays_the_reset_beyond_the_masters_wait(void **state)
{
	struct guard g = permitted_for(PERMIT_LASTS);
	for (duration d = 0; d < PERMIT_LASTS; d += 100 * MILLISECOND) {
		struct now now = at(d);
		/* The process pets, hangs, and is killed just before the watchdog would fire. */
		duration last_petted = guard_keeps_open(&g, &now) ? d + PERMIT_WATCHDOG : d;
		assert_true(last_petted <= PERMIT_LASTS);
		assert_true(guard_keeps_open(&g, &now) || d > PERMIT_LASTS / 2); /* each close is a line in the kernel's log */
	}
}

static void a_device_whose_timeout_cannot_be_lowered_still_resets_in_time(void **state)
{
	for (duration timeout = 4 * SECOND; timeout <= PERMIT_WATCHDOG; timeout += SECOND) {
		struct guard g = permitted_for(10 * SECOND);
		duration reset_at = 0;
		guard_watchdog(&g, 4 * SECOND, timeout);
		for (duration d = 0; d < 10 * SECOND; d += 100 * MILLISECOND) {
			struct now now = at(d);
			if (next(&g, d) == GUARD_PET)
				reset_at = d + (guard_keeps_open(&g, &now) ? 2 : 1) * timeout;
			assert_true(reset_at > d && reset_at <= 14 * SECOND);
		}
		assert_int_equal(next(&g, 10 * SECOND), GUARD_HALT);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_device_whose_timeout_cannot_be_lowered_still_resets_in_time),
		cmocka_unit_test(it_is_petted_each_second_and_never_after_the_permit),
		cmocka_unit_test(the_faster_clock_ends_the_permit),
		cmocka_unit_test(only_when_all_are_off_it_is_stopped_and_until_then_they_are_switched_off_again),
		cmocka_unit_test(a_permit_that_comes_back_in_time_is_petted_for_and_an_old_halt_does_not_stop_the_watchdog),
		cmocka_unit_test(it_wants_to_be_asked_again_when_there_is_something_to_do),
		cmocka_unit_test(a_death_that_closes_the_device_never_delays_the_reset_beyond_the_masters_wait),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
