/* Entries that add, change and remove users and API tokens. */
#include <stdio.h>

#include "gossip/ledger/capacity.h"
#include "gossip/settings.h"
#include "proto/records/session.h"
#include "tests/unit/fixtures/ledger_core.h"

static enum outcome change(enum command_kind kind, const char *key, uint64_t version)
{
	struct command c = command_of(kind);
	c.key = text_bytes(key);
	c.if_version = version;
	return apply(c);
}

static void a_change_needs_the_version_that_it_was_made_from(void **state)
{
	struct kv_view row;
	begin(new_follower());
	assert_int_equal(change(COMMAND_ACCOUNT_SET, "uops", 0), LEDGER_ACCOUNT_UNKNOWN);
	assert_int_equal(change(COMMAND_ACCOUNT_ADD, "uops", 0), LEDGER_DONE);
	uint64_t first = last_index;
	assert_int_equal(change(COMMAND_ACCOUNT_ADD, "uops", 0), LEDGER_ACCOUNT_EXISTS);
	assert_int_equal(change(COMMAND_ACCOUNT_ADD, "tops", 0), LEDGER_DONE);
	assert_int_equal(change(COMMAND_ACCOUNT_SET, "uops", first), LEDGER_DONE);
	assert_int_equal(change(COMMAND_ACCOUNT_SET, "uops", first), LEDGER_ACCOUNT_CHANGED);
	assert_int_equal(change(COMMAND_ACCOUNT_REMOVE, "uops", first), LEDGER_DONE);
	assert_false(gossip_registry(g, text_bytes("uops"), &row));
	assert_true(gossip_registry(g, text_bytes("tops"), &row));
	assert_int_equal(change(COMMAND_ACCOUNT_SET, "uops", first), LEDGER_ACCOUNT_UNKNOWN);
}

static void no_other_row_can_be_written(void **state)
{
	static const char *const keys[] = {"", "u", "mweb", "u12345678901234567890123456"};
	begin(new_follower());
	for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++)
		assert_int_equal(change(COMMAND_ACCOUNT_ADD, keys[i], 0), LEDGER_MALFORMED);
	g->level.now = 5;
	assert_false(level_allows(g, COMMAND_ACCOUNT_ADD));
}

static void their_number_is_limited(void **state)
{
	char key[16];
	begin(new_follower());
	for (int i = 0; i < ACCOUNTS_MAX; i++) {
		snprintf(key, sizeof key, "%c%d", i % 2 == 0 ? 'u' : 't', i);
		effects_begin(&g->out);
		assert_int_equal(change(COMMAND_ACCOUNT_ADD, key, 0), LEDGER_DONE);
	}
	assert_int_equal(change(COMMAND_ACCOUNT_ADD, "umore", 0), LEDGER_ACCOUNTS_FULL);
	assert_int_equal(change(COMMAND_ACCOUNT_ADD, SESSIONS_KEY, 0), LEDGER_DONE);
	assert_int_equal(change(COMMAND_ACCOUNT_REMOVE, "t1", 0), LEDGER_DONE);
	assert_int_equal(change(COMMAND_ACCOUNT_ADD, "umore", 0), LEDGER_DONE);
}

static void the_largest_account_fits_its_row(void **state)
{
	uint8_t value[ACCOUNT_ROW_MAX];
	struct account read, account = {.role = ACCOUNT_OPERATOR,
	                                .created_wall = -1,
	                                .expires_wall = -1,
	                                .password = {UINT32_MAX, UINT32_MAX, {1}, {{2}}},
	                                .token = {{3}},
	                                .totp = {1, {4}, UINT64_MAX}};
	memset(account.tag, 'x', ACCOUNT_TAG_MAX);
	assert_true(account_decode(
	    (struct bytes){value, account_encode(&account, value, sizeof value)}, &read));
	assert_string_equal(read.tag, account.tag);
	assert_memory_equal(&read.password, &account.password, sizeof read.password);
	assert_int_equal(read.token.bytes[0], 3);
	assert_int_equal(read.totp.secret[0], 4);
}

static void sessions_and_the_totp_setting_need_their_level(void **state)
{
	struct error why;
	struct command set = {.key = text_bytes("admin-totp"), .value = text_bytes("required")};
	begin(new_follower());
	assert_int_equal(settings_check(g, &set, &why), 0);
	assert_true(setting_check(SETTING_ADMIN_TOTP, text_bytes("1h"), &why) < 0);
	g->level.now = LOGIN_LEVEL - 1;
	assert_true(settings_check(g, &set, &why) < 0);
	assert_int_equal(change(COMMAND_ACCOUNT_ADD, SESSIONS_KEY, 0), LEDGER_MALFORMED);
}

static void a_full_ledger_takes_a_logout_but_no_session(void **state)
{
	struct error why;
	struct ledger_use use;
	begin(new_follower());
	struct command c = command_of(COMMAND_ACCOUNT_ADD);
	c.key = text_bytes(SESSIONS_KEY);
	c.value = letters(1000);
	assert_int_equal(apply(c), LEDGER_DONE);
	gossip_ledger_use(g, &use);
	g->rows.stored = use.capacity_bytes;
	c.kind = COMMAND_ACCOUNT_SET;
	c.value.size += SESSION_ROW_SLACK;
	assert_true(capacity_admits(g, &c, &why));
	c.value.size++;
	assert_false(capacity_admits(g, &c, &why));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_change_needs_the_version_that_it_was_made_from),
	    cmocka_unit_test(no_other_row_can_be_written),
	    cmocka_unit_test(their_number_is_limited),
	    cmocka_unit_test(the_largest_account_fits_its_row),
	    cmocka_unit_test(sessions_and_the_totp_setting_need_their_level),
	    cmocka_unit_test(a_full_ledger_takes_a_logout_but_no_session),
	};
	return cmocka_run_group_tests(tests, NULL, free_core);
}
