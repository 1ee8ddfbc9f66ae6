/* The audit of writes: a record with each, none without, and never more than its room. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/fixtures/alone.h"
#include "proto/text/text.h"

static _Alignas(16) uint8_t memory[WRITE_PAGE_ARENA];

/* The newest record of that ring; NULL: there is none. */
static const struct write_row *newest(struct alone *a, enum write_ring ring)
{
	static struct write_page page;
	struct arena arena = {memory, sizeof memory, 0};
	if (!gossip_writes_at(a->core, ring, 0, &arena, &page))
		return NULL;
	return &page.rows[page.count - 1];
}

static uint32_t count(struct alone *a, enum write_ring ring)
{
	struct write_page page;
	struct arena arena = {memory, sizeof memory, 0};
	uint32_t sum = 0;
	for (uint32_t i = 0; gossip_writes_at(a->core, ring, i, &arena, &page); i++)
		sum += page.count;
	return sum;
}

static void assert_bytes(struct bytes found, const char *wanted)
{
	assert_int_equal(found.size, strlen(wanted));
	assert_memory_equal(found.data, wanted, found.size);
}

static struct alone *master(void)
{
	struct alone *a = alone_new(3, 1, NULL);
	alone_pass(a, 20 * SECOND);
	assert_true(alone_acts(a));
	return a;
}

static void ask(struct alone *a, const struct command *c)
{
	struct input input = {.kind = INPUT_REQUEST};
	a->answers = 0;
	input.request.client = 1;
	input.request.command = c;
	input.request.patience = SECOND;
	alone_step(a, &input);
	for (int i = 0; i < 100 && a->answers == 0; i++)
		alone_pass(a, 10 * MILLISECOND);
	assert_int_equal(a->answers, 1);
}

static struct command put(const char *key, const char *value)
{
	return (struct command){.kind = COMMAND_KV_PUT, .if_version = NO_VERSION, .key = text_bytes(key),
		.value = text_bytes(value), .who = text_bytes("uid 1000")};
}

static void a_write_is_recorded_with_who_asked_where_when_and_in_which_epoch(void **state)
{
	struct alone *a = master();
	struct command c = put("greeting", "hello");
	instant before = a->now.wall;
	ask(a, &c);
	assert_int_equal(a->answer.code, ANSWER_DONE);
	const struct write_row *w = newest(a, WRITES_OF_KEYS);
	assert_non_null(w);
	assert_int_equal(w->kind, COMMAND_KV_PUT);
	assert_int_equal(w->index, a->answer.index);
	assert_int_equal(w->epoch, a->answer.epoch);
	assert_int_equal(w->outcome, 0);
	assert_int_equal(w->from, alone_id(a, 0));
	assert_true(w->wall >= before && w->wall <= a->now.wall);
	assert_bytes(w->who, "uid 1000");
	assert_bytes(w->key, "greeting");
	assert_null(newest(a, WRITES_OF_CLUSTER));
	alone_free(a);
}

static void a_write_that_the_ledger_refused_is_recorded_with_the_reason(void **state)
{
	struct alone *a = master();
	struct command c = put("greeting", "hello");
	c.if_version = 4711;
	ask(a, &c);
	assert_int_equal(a->answer.code, ANSWER_REFUSED);
	assert_string_equal(gossip_refusal(newest(a, WRITES_OF_KEYS)->outcome), a->text);
	alone_free(a);
}

static void what_members_are_told_to_do_stands_apart_from_keys(void **state)
{
	struct alone *a = master();
	struct command set = {.kind = COMMAND_SETTING_PUT, .if_version = NO_VERSION, .key = text_bytes("voters"),
		.value = text_bytes("3"), .who = text_bytes("root")};
	struct command removed = {.kind = COMMAND_MEMBER_REMOVE, .subject = alone_id(a, 2),
		.who = text_bytes("root")};
	ask(a, &set);
	assert_bytes(newest(a, WRITES_OF_CLUSTER)->key, "voters");
	ask(a, &removed);
	assert_int_equal(newest(a, WRITES_OF_CLUSTER)->kind, COMMAND_MEMBER_REMOVE);
	assert_int_equal(newest(a, WRITES_OF_CLUSTER)->subject, alone_id(a, 2));
	assert_int_equal(count(a, WRITES_OF_CLUSTER), 2);
	assert_int_equal(count(a, WRITES_OF_KEYS), 0);
	alone_free(a);
}

static void neither_values_nor_secrets_are_in_it(void **state)
{
	struct alone *a = master();
	struct command c = put("greeting", "a value that nobody may find");
	struct command token = {.kind = COMMAND_TOKEN_CREATE, .token = 5, .token_uses = 1,
		.token_expires_wall = INT64_MAX, .who = text_bytes("root")};
	memset(token.token_hash.bytes, 'S', HASH_SIZE);
	ask(a, &c);
	ask(a, &token);
	struct bytes key, value;
	uint32_t pages = 0;
	for (uint32_t cursor = 0; rows_next(&a->core->rows, &cursor, &key, &value);) {
		if (key.data[0] != 'w' || key.size != 3)
			continue;
		pages++;
		assert_null(memmem(value.data, value.size, "nobody", 6));
		assert_null(memmem(value.data, value.size, "SSSS", 4));
	}
	assert_int_equal(pages, 2);
	assert_int_equal(newest(a, WRITES_OF_CLUSTER)->token, 5);
	alone_free(a);
}

/* As if the log were long: entries straight to the rows. */
static struct result apply(struct alone *a, uint64_t index, uint64_t sequence, struct command c)
{
	c.request = (struct request_id){alone_id(a, 1), 1, sequence};
	return ledger_apply(a->core, index, &c);
}

static void a_request_that_comes_twice_is_recorded_once(void **state)
{
	struct alone *a = master();
	apply(a, 100, 1, put("k", "v"));
	apply(a, 101, 1, put("k", "v"));
	assert_int_equal(count(a, WRITES_OF_KEYS), 1);
	assert_int_equal(newest(a, WRITES_OF_KEYS)->index, 100);
	assert_int_equal(newest(a, WRITES_OF_KEYS)->from, alone_id(a, 1));
	alone_free(a);
}

static void a_ring_keeps_the_last_ones_within_its_room(void **state)
{
	struct alone *a = master();
	char key[KEY_MAX_SIZE + 1] = "";
	char who[WHO_MAX_SIZE + 1] = "";
	struct command set = {.kind = COMMAND_SETTING_PUT, .if_version = NO_VERSION, .key = text_bytes("voters"),
		.value = text_bytes("3"), .who = text_bytes("root")};
	memset(key, 'k', KEY_MAX_SIZE);
	memset(who, 'w', WHO_MAX_SIZE);
	apply(a, 100, 1, set);
	struct command c = put(key, "");
	c.who = text_bytes(who);
	apply(a, 101, 2, c);
	uint32_t before = a->core->rows.live;
	for (uint64_t i = 0; i < 3 * WRITES_KEPT + 5; i++) {
		apply(a, UINT64_MAX / 2 + i, 3 + i, c);
		assert_true(count(a, WRITES_OF_KEYS) >= (i + 2 < WRITES_KEPT ? i + 2 : WRITES_KEPT));
		assert_int_equal(newest(a, WRITES_OF_KEYS)->index, UINT64_MAX / 2 + i);
	}
	assert_true(a->core->rows.live - before < WRITES_ROOM / 2);
	assert_int_equal(count(a, WRITES_OF_CLUSTER), 1);
	alone_free(a);
}

static void below_its_level_nothing_is_recorded(void **state)
{
	struct alone *a = master();
	a->core->level.now = 3;
	apply(a, 100, 1, put("k", "v"));
	assert_int_equal(count(a, WRITES_OF_KEYS), 0);
	a->core->level.now = 4;
	apply(a, 101, 2, put("k", "v"));
	assert_int_equal(count(a, WRITES_OF_KEYS), 1);
	alone_free(a);
}

static void it_outlives_the_process(void **state)
{
	struct alone *a = master();
	struct command c = put("greeting", "hello");
	for (int i = 0; i < WRITES_PER_PAGE + 1; i++)
		ask(a, &c);
	alone_pass(a, 2 * SECOND); /* a checkpoint */
	assert_true(alone_restart(a));
	alone_pass(a, 20 * SECOND);
	assert_int_equal(count(a, WRITES_OF_KEYS), WRITES_PER_PAGE + 1);
	ask(a, &c);
	assert_int_equal(count(a, WRITES_OF_KEYS), WRITES_PER_PAGE + 2);
	alone_free(a);
}

static void a_lease_is_recorded_only_if_somebody_had_it_handed_over(void **state)
{
	struct alone *a = master();
	uint64_t epoch = a->core->ledger.epoch;
	struct command claim = {.kind = COMMAND_CLAIM, .epoch = epoch + 1, .if_version = NO_VERSION,
		.owner = alone_owner(a, 1)};
	ledger_apply(a->core, 100, &claim);
	assert_int_equal(count(a, WRITES_OF_CLUSTER), 0);
	claim.who = text_bytes("root");
	claim.subject = alone_id(a, 2);
	ledger_apply(a->core, 101, &claim); /* of a ballot that lost */
	assert_int_equal(count(a, WRITES_OF_CLUSTER), 0);
	claim.epoch = epoch + 2;
	ledger_apply(a->core, 102, &claim);
	const struct write_row *w = newest(a, WRITES_OF_CLUSTER);
	assert_non_null(w);
	assert_int_equal(w->kind, COMMAND_CLAIM);
	assert_int_equal(w->epoch, epoch + 2);
	assert_int_equal(w->subject, alone_id(a, 1));
	assert_int_equal(w->from, alone_id(a, 2));
	alone_free(a);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_write_is_recorded_with_who_asked_where_when_and_in_which_epoch),
		cmocka_unit_test(a_write_that_the_ledger_refused_is_recorded_with_the_reason),
		cmocka_unit_test(what_members_are_told_to_do_stands_apart_from_keys),
		cmocka_unit_test(neither_values_nor_secrets_are_in_it),
		cmocka_unit_test(a_request_that_comes_twice_is_recorded_once),
		cmocka_unit_test(a_ring_keeps_the_last_ones_within_its_room),
		cmocka_unit_test(below_its_level_nothing_is_recorded),
		cmocka_unit_test(it_outlives_the_process),
		cmocka_unit_test(a_lease_is_recorded_only_if_somebody_had_it_handed_over),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
