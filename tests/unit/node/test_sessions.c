/* Sessions, one-time links and rate limits, with a clock that the test sets. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "node/access/sessions.h"
#include "proto/crypto/seal.h"
#include "proto/rate_limit.h"

static void a_secret_works_only_for_its_kind_and_its_time(void **state)
{
	static struct sessions s;
	const struct caller caller = {.role = ACCESS_ADMIN, .who = "user ops"};
	char link[SECRET_TEXT_SIZE], login[SECRET_TEXT_SIZE];
	sessions_open(&s, SESSION_LINK, &caller, SECOND, link);
	uint64_t number = sessions_open(&s, SESSION_LOGIN, &caller, SECOND, login)->session;
	assert_null(sessions_find(&s, SESSION_LOGIN, link, SECOND));
	assert_null(sessions_find(&s, SESSION_LOGIN, "", SECOND));
	assert_non_null(sessions_find(&s, SESSION_LINK, link, LINK_LIFE));
	assert_null(sessions_find(&s, SESSION_LINK, link, SECOND + LINK_LIFE));
	assert_non_null(sessions_find(&s, SESSION_LOGIN, login, SESSION_LIFE));
	assert_null(sessions_find(&s, SESSION_LOGIN, login, SECOND + SESSION_LIFE));
	assert_true(sessions_has(&s, number, SESSION_LIFE));
	assert_false(sessions_has(&s, number, SECOND + SESSION_LIFE));
}

static void one_user_cannot_displace_the_sessions_of_others(void **state)
{
	static struct sessions s;
	struct caller caller = {.role = ACCESS_VIEWER, .who = "user ops"};
	char secret[SECRET_TEXT_SIZE];
	uint64_t first = sessions_open(&s, SESSION_LOGIN, &caller, SECOND, secret)->session,
		 last = 0;
	snprintf(caller.who, sizeof caller.who, "user busy");
	for (int i = 0; i < 2 * SESSIONS_MAX; i++)
		last = sessions_open(&s, SESSION_LOGIN, &caller, SECOND, secret)->session;
	assert_true(sessions_has(&s, first, SECOND));
	assert_true(sessions_has(&s, last - SESSIONS_PER_ACCOUNT + 1, SECOND));
	assert_false(sessions_has(&s, last - SESSIONS_PER_ACCOUNT, SECOND));
	for (int i = 0; i < SESSIONS_MAX; i++) {
		snprintf(caller.who, sizeof caller.who, "user %d", i);
		last = sessions_open(&s, SESSION_LOGIN, &caller, SECOND, secret)->session;
	}
	assert_true(sessions_has(&s, last - SESSIONS_MAX + 1, SECOND));
	assert_false(sessions_has(&s, first, SECOND));
}

static void a_burst_is_followed_by_one_use_per_interval(void **state)
{
	static struct rate_limit limit = {.burst = 3, .interval = 10 * SECOND, .seed = 1};
	for (int i = 0; i < 3; i++)
		assert_int_equal(rate_limit_take(&limit, "a", SECOND), 0);
	assert_int_equal(rate_limit_take(&limit, "a", 2 * SECOND), 9 * SECOND);
	assert_int_equal(rate_limit_take(&limit, "b", 2 * SECOND), 0);
	assert_int_equal(rate_limit_take(&limit, "a", 11 * SECOND), 0);
	assert_int_equal(rate_limit_take(&limit, "a", 11 * SECOND), 10 * SECOND);
	rate_limit_refund(&limit, "a");
	assert_int_equal(rate_limit_take(&limit, "a", 11 * SECOND), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_secret_works_only_for_its_kind_and_its_time),
	    cmocka_unit_test(one_user_cannot_displace_the_sessions_of_others),
	    cmocka_unit_test(a_burst_is_followed_by_one_use_per_interval),
	};
	return seal_start() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
