/* Sessions, one-time links, TOTP codes and rate limits, with a clock that the test sets. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "node/access/sessions.h"
#include "node/access/totp.h"
#include "proto/crypto/seal.h"
#include "proto/rate_limit.h"

#define HOUR (3600 * SECOND)

/* Two nodes, and the ledger's row. */
static struct web_sessions a, b;
static struct session_list row;
static uint8_t value[SESSION_ROW_MAX], file[SESSION_FILE_MAX];
static size_t value_size;

static int reset(void **state)
{
	memset(&a, 0, sizeof a);
	memset(&b, 0, sizeof b);
	value_size = 0;
	return 0;
}

static uint64_t open_as(struct web_sessions *s, enum session_state kind, int user)
{
	char secret[SECRET_TEXT_SIZE];
	struct web_session terms = {.state = kind, .role = ACCOUNT_ADMIN};
	snprintf(terms.who, sizeof terms.who, "user %d", user);
	return sessions_open(s, &terms, 0, secret);
}

static bool live(struct web_sessions *s, uint64_t number, instant now)
{
	return session_is_live(sessions_get(s, number), now);
}

/* Merges the row, and writes it if the node has a change. */
static bool write_once(struct web_sessions *s, instant now)
{
	assert_true(session_list_decode((struct bytes){value, value_size}, now, &row));
	sessions_merge(s, &row, s->version + 1);
	assert_true(session_list_decode((struct bytes){value, value_size}, now, &row));
	if (!sessions_update_row(s, &row, now, 0) && !sessions_add_to_row(s, &row, now))
		return false;
	value_size = session_list_encode(&row, now, value, sizeof value);
	return true;
}

static void settle(struct web_sessions *s, instant now)
{
	for (int writes = 1; write_once(s, now); writes++)
		assert_in_range(writes, 1, 2);
}

static void a_session_expires_with_the_first_count_and_a_link_stays_local(void **state)
{
	uint64_t link = open_as(&a, SESSION_LINK, 0), login = open_as(&a, SESSION_OPEN, 0);
	assert_true(live(&a, link, LINK_LIFE - 1));
	assert_false(live(&a, link, LINK_LIFE));
	settle(&a, HOUR);
	settle(&b, 100 * HOUR);
	settle(&b, 105 * HOUR);
	assert_null(sessions_get(&b, link));
	assert_true(live(&b, login, 111 * HOUR - 1));
	assert_false(live(&b, login, 111 * HOUR));
	struct hash near = sessions_get(&b, login)->secret;
	near.bytes[HASH_SIZE - 1] ^= 1;
	assert_null(sessions_find(&b, &near));
	settle(&a, SESSION_LIFE);
	settle(&b, 106 * HOUR);
	assert_null(sessions_get(&b, login));
}

static void a_logout_wins_against_a_write_whose_result_was_not_seen(void **state)
{
	uint64_t first = open_as(&a, SESSION_OPEN, 0), second = open_as(&a, SESSION_OPEN, 0);
	write_once(&a, 0);
	settle(&b, 0);
	sessions_close(&b, first);
	sessions_close(&a, second);
	settle(&b, 0);
	settle(&a, 0);
	settle(&b, 0);
	assert_false(live(&a, first, 0) || live(&b, first, 0));
	assert_false(live(&a, second, 0) || live(&b, second, 0));
}

static void logging_all_out_reaches_sessions_that_the_node_did_not_know(void **state)
{
	uint64_t shared = open_as(&b, SESSION_OPEN, 0);
	settle(&b, 0);
	uint64_t local = open_as(&b, SESSION_OPEN, 0), link = open_as(&b, SESSION_LINK, 0);
	sessions_close_all(&a, 7);
	uint64_t later = open_as(&a, SESSION_OPEN, 0);
	settle(&a, 0);
	settle(&b, 0);
	assert_false(live(&b, shared, 0) || live(&b, local, 0) || live(&b, link, 0));
	assert_true(live(&b, later, 0));
}

static void one_user_cannot_displace_the_sessions_of_others(void **state)
{
	uint64_t first = open_as(&a, SESSION_OPEN, -1), busy[SESSIONS_MAX + 1];
	for (int i = SESSIONS_MAX; i >= 0; i--) {
		busy[i] = open_as(&a, SESSION_OPEN, -2);
		if (i % 5 == 0)
			settle(&a, 0);
	}
	assert_true(live(&a, first, 0));
	assert_false(live(&a, busy[SESSIONS_PER_ACCOUNT], 0));
	sessions_close(&a, busy[0]);
	open_as(&a, SESSION_OPEN, -2);
	settle(&a, 0);
	assert_true(live(&a, busy[SESSIONS_PER_ACCOUNT - 1], 0));
	for (int i = 0; i < SESSIONS_MAX; i++)
		busy[i] = open_as(&a, SESSION_OPEN, i);
	settle(&a, 0);
	assert_true(live(&a, busy[0], 0));
	assert_false(live(&a, first, 0));
}

static void a_restart_gives_a_session_no_new_time(void **state)
{
	static const struct {
		uint64_t boot_id;
		instant boot, wall, left;
	} starts[] = {{1, 3, 900, 9}, {2, 1, 104, 7}, {2, 1, 5, 11}, {2, 1, 111, 0}};
	uint64_t login = open_as(&a, SESSION_OPEN, 0), link = open_as(&a, SESSION_LINK, 0);
	struct now now = {.boot = HOUR, .wall = 100 * HOUR};
	struct bytes saved = {file, session_file_encode(&a, &now, 1, file, sizeof file)};
	for (size_t i = 0; i < sizeof starts / sizeof starts[0]; i++) {
		now = (struct now){.boot = starts[i].boot * HOUR, .wall = starts[i].wall * HOUR};
		assert_true(session_file_decode(saved, &now, starts[i].boot_id, &b));
		assert_int_equal(sessions_get(&b, login)->expires - now.boot,
		                 starts[i].left * HOUR);
		assert_null(sessions_get(&b, link));
	}
}

static void the_largest_lists_fit_the_row_and_the_file(void **state)
{
	const struct now now = {0};
	struct web_session one = {{{1}},         SESSION_LIFE, SESSION_OPEN,
	                          ACCOUNT_ADMIN, "",           {"", UINT64_MAX, -1}};
	memset(one.who, 'x', sizeof one.who - 1);
	memset(one.account.key, 'x', sizeof one.account.key - 1);
	while (a.local.count < SESSIONS_MAX)
		a.local.sessions[a.local.count++] = one;
	for (uint64_t id = 1; id <= ACCOUNTS_MAX + 1; id++)
		session_list_note_code(&a.local,
		                       &(struct code_use){id, UINT64_MAX, UINT64_MAX, UINT32_MAX});
	a.shared = a.local;
	value_size = session_list_encode(&a.local, 0, value, sizeof value);
	assert_true(session_list_decode((struct bytes){value, value_size}, 0, &row));
	assert_int_equal(row.count + row.code_count, SESSIONS_MAX + ACCOUNTS_MAX);
	struct bytes saved = {file, session_file_encode(&a, &now, 1, file, sizeof file)};
	assert_true(session_file_decode(saved, &now, 1, &b));
}

/* The secret, the time and the code are a test vector of RFC 6238. */
static void a_code_works_once_and_within_one_step(void **state)
{
	const instant time = 1111111109 * SECOND;
	struct totp totp = {.id = 1};
	assert_true(totp_secret_parse("GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ", totp.secret));
	for (int steps = -2; steps <= 2; steps++) {
		struct code_use use = {.failures = 1};
		bool near = steps >= -1 && steps <= 1;
		assert_int_equal(totp_check(&totp, " 081 804", time + 30 * SECOND * steps, &use),
		                 near ? TOTP_RIGHT : TOTP_SKEWED);
		assert_int_equal(use.failures, near ? 0 : 2);
		assert_int_equal(totp_check(&totp, "081804", time, &use),
		                 near ? TOTP_USED : TOTP_RIGHT);
	}
	struct code_use use = sessions_code_use(&a, &totp, 5);
	assert_int_equal(totp_check(&totp, "07081804", time, &use), TOTP_MALFORMED);
	for (int i = 0; i < TOTP_FAILURES_MAX; i++)
		assert_int_equal(totp_check(&totp, "081805", time, &use), TOTP_WRONG);
	session_list_note_code(&a.local, &use);
	settle(&a, 0);
	settle(&b, 0);
	use = sessions_code_use(&b, &totp, 5);
	assert_int_equal(totp_check(&totp, "081804", time, &use), TOTP_LOCKED);
	use = sessions_code_use(&b, &totp, 6);
	assert_int_equal(totp_check(&totp, "081804", time, &use), TOTP_RIGHT);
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
	    cmocka_unit_test_setup(a_session_expires_with_the_first_count_and_a_link_stays_local,
	                           reset),
	    cmocka_unit_test_setup(a_logout_wins_against_a_write_whose_result_was_not_seen, reset),
	    cmocka_unit_test_setup(logging_all_out_reaches_sessions_that_the_node_did_not_know,
	                           reset),
	    cmocka_unit_test_setup(one_user_cannot_displace_the_sessions_of_others, reset),
	    cmocka_unit_test_setup(a_restart_gives_a_session_no_new_time, reset),
	    cmocka_unit_test_setup(the_largest_lists_fit_the_row_and_the_file, reset),
	    cmocka_unit_test_setup(a_code_works_once_and_within_one_step, reset),
	    cmocka_unit_test(a_burst_is_followed_by_one_use_per_interval),
	};
	return seal_start() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
