/*
 * The ledger's limits: agreed by the members, checked before an entry is proposed, and never fatal.
 */
#include "tests/unit/fixtures/band.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "gossip/ledger/capacity.h"
#include "proto/text/text.h"

#define MIB (1024u * 1024)
#define LARGE 60000

static const char *value_of(size_t size)
{
	static char text[LARGE + 1];
	memset(text, 'x', size);
	text[size] = '\0';
	return text;
}

static const char *key_of(const char *prefix, uint32_t number)
{
	static char text[32];
	snprintf(text, sizeof text, "%s/%07u", prefix, number);
	return text;
}

static struct ledger_use use_at(const struct band *b, uint32_t node)
{
	struct ledger_use use;
	gossip_ledger_use(b->nodes[node].core, &use);
	return use;
}

static struct band *running(uint32_t count, uint32_t voters)
{
	struct band *b = band_new(count, voters);
	band_run(b, 5 * SECOND);
	return b;
}

static void restart_with(struct band *b, uint32_t node, uint32_t ledger_bytes)
{
	band_kill(b, node);
	b->nodes[node].settings.ledger_bytes = ledger_bytes;
	assert_true(band_start(b, node));
	band_run(b, 6 * SECOND);
}

static void submit(struct band *b, uint32_t node, struct command c)
{
	c.if_version = NO_VERSION;
	band_input(b, node,
	           &(struct input){.kind = INPUT_REQUEST,
	                           .request = {.client = 1, .command = &c, .patience = SECOND}});
}

static enum answer_code ask(struct band *b, struct command c)
{
	uint32_t before = b->nodes[0].answers;
	submit(b, 0, c);
	assert_true(b->nodes[0].answers > before || band_wait(b, 0, 2 * SECOND));
	return b->nodes[0].code;
}

static struct command token(uint64_t id)
{
	return (struct command){.kind = COMMAND_TOKEN_CREATE,
	                        .token = id,
	                        .token_uses = 1,
	                        .token_expires_wall = NEVER};
}

static void fill(struct band *b, const char *prefix)
{
	uint32_t number = 0;
	for (size_t size = LARGE; size > 0; size /= 4) {
		while (band_put(b, 0, key_of(prefix, number), value_of(size)) == ANSWER_DONE)
			number++;
		assert_non_null(strstr(b->nodes[0].text, "raise ledger_size"));
	}
}

static void a_full_ledger_takes_what_does_not_grow_and_administration(void **state)
{
	struct band *b = running(3, 3);
	fill(b, "a");
	assert_int_equal(band_put(b, 0, key_of("a", 0), value_of(LARGE)), ANSWER_DONE);
	assert_int_equal(ask(b, token(1)), ANSWER_DONE);
	struct command machine = {.kind = COMMAND_REGISTRY, .change_count = 1};
	machine.changes[0] =
	    (struct row_change){.key = text_bytes("vweb"), .value = text_bytes(value_of(LARGE))};
	assert_true(capacity_admits(b->nodes[band_master(b)].core, &machine, NULL));
	assert_int_equal(band_put(b, 0, "new", "1"), ANSWER_REFUSED);
	assert_int_equal(
	    ask(b, (struct command){.kind = COMMAND_KV_DELETE, .key = text_bytes(key_of("a", 0))}),
	    ANSWER_DONE);
	assert_int_equal(band_put(b, 0, "new", "1"), ANSWER_DONE);
	band_run(b, SECOND / 2);
	assert_int_equal(use_at(b, 1).used_bytes, use_at(b, 2).used_bytes);
	band_free(b);
}

static void an_open_operation_goes_on_when_no_new_one_fits(void **state)
{
	struct band *b = running(1, 1);
	struct gossip *g = b->nodes[0].core;
	struct kv_row row = {.version = 1, .value = text_bytes(value_of(LARGE))};
	for (uint32_t i = 0; g->rows.stored < MIB; i++)
		ledger_put_kv(g, text_bytes(key_of("ro", i)), &row);
	struct command c = {.kind = COMMAND_REGISTRY, .change_count = 1};
	c.changes[0] = (struct row_change){.key = text_bytes("onew"), .value = row.value};
	assert_false(capacity_admits(g, &c, NULL));
	c.changes[0].key = text_bytes(key_of("o", 0));
	assert_true(capacity_admits(g, &c, NULL));
	band_free(b);
}

static void entries_under_way_count(void **state)
{
	struct band *b = running(3, 3);
	uint32_t master = band_master(b);
	for (uint32_t i = 0; i < 16; i++) {
		submit(b, master,
		       (struct command){.kind = COMMAND_KV_PUT,
		                        .key = text_bytes(key_of("a", i)),
		                        .value = text_bytes(value_of(LARGE))});
		if (i % 8 == 7)
			band_run(b, SECOND);
	}
	struct ledger_use use = use_at(b, master);
	assert_in_range(use.used_bytes, use.user_limit_bytes - 2 * LARGE, use.user_limit_bytes);
	band_free(b);
}

static void the_capacity_rises_with_the_last_member_even_if_that_is_away(void **state)
{
	struct band *b = running(3, 3);
	fill(b, "a");
	band_run(b, 2 * SECOND);
	band_kill(b, 2);
	for (uint32_t i = 0; i < 2; i++) {
		b->nodes[i].settings.members_max = 32;
		restart_with(b, i, 4 * MIB);
	}
	assert_int_equal(band_put(b, 0, "more", value_of(LARGE)), ANSWER_REFUSED);
	assert_int_equal(use_at(b, 0).smallest, band_id(b, 2));
	restart_with(b, 2, 2 * MIB);
	assert_int_equal(band_put(b, 0, "more", value_of(LARGE)), ANSWER_DONE);
	for (uint32_t i = 0; i < 3; i++) {
		assert_int_equal(use_at(b, i).capacity_bytes, 2 * MIB);
		assert_int_equal(use_at(b, i).members_max, 16);
	}
	band_free(b);
}

static void a_member_that_is_too_small_stops_alone(void **state)
{
	struct band *b = running(3, 3);
	for (uint32_t i = 0; i < 3; i++)
		restart_with(b, i, 8 * MIB);
	band_kill(b, 2);
	for (uint32_t i = 0; i < 60; i++)
		assert_int_equal(band_put(b, 0, key_of("a", i), value_of(LARGE)), ANSWER_DONE);
	restart_with(b, 2, MIB);
	assert_true(b->nodes[2].stopped);
	assert_int_equal(b->nodes[2].traces[RULE_LEDGER_FULL], 1);
	assert_int_equal(band_put(b, 0, "more", "1"), ANSWER_DONE);
	restart_with(b, 2, 8 * MIB);
	assert_string_equal(band_get(b, 2, "more"), "1");
	band_free(b);
}

/* Applies puts with 32-byte values, without the log and the store, until one is refused. */
static uint32_t small_keys(struct gossip *g, uint32_t from, struct error *out_why)
{
	struct command c = {
	    .kind = COMMAND_KV_PUT, .if_version = NO_VERSION, .judged_wall = g->now.wall};
	c.value = text_bytes(value_of(32));
	for (uint32_t i = from;; i++) {
		c.key = text_bytes(key_of("app", i));
		if (!capacity_admits(g, &c, out_why))
			return i;
		effects_begin(&g->out);
		assert_int_equal(ledger_apply(g, i + 1, &c).outcome, LEDGER_DONE);
		rows_clean(&g->rows);
	}
}

static void the_default_holds_180000_small_keys_once_all_are_upgraded(void **state)
{
	struct error why;
	struct band *b = running(1, 1);
	restart_with(b, 0, 0);
	struct gossip *g = b->nodes[0].core;
	g->level.now = 4;
	uint32_t count = small_keys(g, 0, &why);
	assert_in_range(count, 90000, 98000); /* Release 4 aborts at 98,304 rows. */
	assert_non_null(strstr(why.text, "upgrade every member"));
	g->level.now = 5;
	count = small_keys(g, count, &why);
	assert_in_range(count, 179000, 181000);
	/* A snapshot and a repair of the store can write all rows in the same step. */
	voter_rewrite_store(g);
	voter_rewrite_store(g);
	assert_in_range(g->out.op_count, count, count + 100);
	band_free(b);
}

static void the_token_limit_is_named_before_anything_is_proposed(void **state)
{
	struct band *b = running(1, 1);
	for (uint64_t id = 1; id <= 128; id++)
		assert_int_equal(ask(b, token(id)), ANSWER_DONE);
	uint64_t last = gossip_last(b->nodes[0].core);
	assert_int_equal(ask(b, token(129)), ANSWER_REFUSED);
	assert_non_null(strstr(b->nodes[0].text, "128 tokens"));
	assert_int_equal(gossip_last(b->nodes[0].core), last);
	assert_int_equal(ask(b, (struct command){.kind = COMMAND_TOKEN_REVOKE, .token = 1}),
	                 ANSWER_DONE);
	assert_int_equal(ask(b, token(129)), ANSWER_DONE);
	band_free(b);
}

static void one_entry_can_remove_the_largest_number_of_members(void **state)
{
	static node_id dead[MEMBERS_MAX - 1];
	struct band *b = running(1, 1);
	b->nodes[0].settings.members_max = MEMBERS_MAX;
	restart_with(b, 0, MIB);
	struct gossip *g = b->nodes[0].core;
	for (uint32_t i = 1; i < MEMBERS_MAX; i++) {
		struct member_row row = {
		    .record = {.name = text_bytes("n"), .wire_min = 1, .wire_max = 1},
		    .state = MEMBER_ACTIVE};
		memcpy(row.record.key.bytes, &i, sizeof i);
		dead[i - 1] = node_key_id(&row.record.key);
		ledger_put_member(g, &row);
		rows_clean(&g->rows);
		members_put(g, &row);
	}
	assert_int_equal(members_active(g), MEMBERS_MAX);
	ledger_bury(g, 9, 0, dead, MEMBERS_MAX - 1);
	assert_int_equal(members_active(g), 1);
	assert_non_null(effects_add(&g->out, EFFECT_PERSIST));
	band_free(b);
}

/* The first copy is lost here, but the sender cannot tell that from a delay. */
static void a_refusal_is_not_final_while_a_copy_is_unanswered(void **state)
{
	struct band *b = running(3, 3);
	fill(b, "a");
	uint32_t sender = (band_master(b) + 1) % 3;
	assert_int_equal(band_put(b, sender, "new", "1"), ANSWER_REFUSED);
	band_cut(b, sender, band_master(b));
	submit(b, sender, (struct command){.kind = COMMAND_KV_PUT, .key = text_bytes("new")});
	band_run(b, 50 * MILLISECOND);
	band_heal(b);
	assert_true(band_wait(b, sender, 2 * SECOND));
	assert_int_equal(b->nodes[sender].code, ANSWER_UNKNOWN);
	assert_non_null(strstr(b->nodes[sender].text, "delayed copy"));
	band_free(b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_full_ledger_takes_what_does_not_grow_and_administration),
	    cmocka_unit_test(an_open_operation_goes_on_when_no_new_one_fits),
	    cmocka_unit_test(a_refusal_is_not_final_while_a_copy_is_unanswered),
	    cmocka_unit_test(entries_under_way_count),
	    cmocka_unit_test(the_capacity_rises_with_the_last_member_even_if_that_is_away),
	    cmocka_unit_test(a_member_that_is_too_small_stops_alone),
	    cmocka_unit_test(the_default_holds_180000_small_keys_once_all_are_upgraded),
	    cmocka_unit_test(the_token_limit_is_named_before_anything_is_proposed),
	    cmocka_unit_test(one_entry_can_remove_the_largest_number_of_members),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
