/*
 * The limits of locks, and what survives a restart. The simulator checks exclusion under faults.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "gossip/ledger/locks.h"
#include "proto/text/text.h"
#include "tests/unit/fixtures/band.h"

static struct band *cluster(void)
{
	struct band *b = band_new(3, 3);
	band_run(b, 8 * SECOND);
	return b;
}

static struct command lock_command(enum command_kind kind, const char *name, uint64_t ticket)
{
	return (struct command){.kind = kind,
	                        .key = text_bytes(name),
	                        .token = ticket,
	                        .ttl = LOCK_TTL_DEFAULT,
	                        .if_version = NO_VERSION};
}

static enum answer_code ask(struct band *b, enum command_kind kind, uint64_t ticket)
{
	struct command c = lock_command(kind, "job", ticket);
	uint32_t answers = b->nodes[1].answers;
	band_input(b, 1,
	           &(struct input){.kind = INPUT_REQUEST,
	                           .request = {.command = &c, .patience = 10 * SECOND}});
	assert_true(b->nodes[1].answers > answers || band_wait(b, 1, 11 * SECOND));
	return b->nodes[1].code;
}

static void a_restart_of_all_nodes_gives_each_ticket_a_whole_ttl(void **state)
{
	struct band *b = cluster();
	assert_int_equal(ask(b, COMMAND_LOCK_ACQUIRE, 1), ANSWER_DONE);
	assert_int_equal(ask(b, COMMAND_LOCK_ACQUIRE, 2), ANSWER_DONE);
	band_run(b, 4 * SECOND);
	for (uint32_t i = 0; i < 3; i++) {
		band_kill(b, i);
		assert_true(band_start(b, i));
	}
	while (band_master(b) == BAND_MAX)
		band_run(b, 10 * MILLISECOND);
	band_run(b, LOCK_TTL_DEFAULT);
	assert_non_null(gossip_lock_at(b->nodes[2].core, 1));
	assert_int_equal(ask(b, COMMAND_LOCK_RENEW, 2), ANSWER_DONE);
	band_run(b, SECOND);
	assert_int_equal(ask(b, COMMAND_LOCK_RENEW, 1), ANSWER_REFUSED);
	assert_int_equal(gossip_lock_at(b->nodes[2].core, 0)->ticket, 2);
	assert_int_not_equal(gossip_lock_at(b->nodes[2].core, 0)->fence, 0);
	band_free(b);
}

static enum outcome queue(struct gossip *g, const char *name, uint64_t ticket)
{
	struct command c = lock_command(COMMAND_LOCK_ACQUIRE, name, ticket);
	return locks_apply(g, ticket, &c);
}

static void assert_names_limit(enum outcome outcome, int limit)
{
	char text[32];
	snprintf(text, sizeof text, "limit of %d ", limit);
	assert_non_null(strstr(outcome_text(outcome), text));
}

static void a_full_queue_or_table_is_refused_with_its_limit(void **state)
{
	struct band *b = cluster();
	struct gossip *g = b->nodes[0].core;
	uint64_t ticket = 1;
	for (; ticket <= LOCK_WAITERS_MAX + 1; ticket++)
		assert_int_equal(queue(g, "job", ticket), LEDGER_DONE);
	assert_names_limit(queue(g, "job", ticket), LOCK_WAITERS_MAX);
	assert_int_equal(queue(g, "other", 1), LEDGER_MALFORMED);
	assert_int_equal(queue(g, "", ticket), LEDGER_MALFORMED);
	for (; ticket <= LOCK_TICKETS_MAX; ticket++) {
		char name[LOCK_NAME_MAX + 1];
		snprintf(name, sizeof name, "%0*d", LOCK_NAME_MAX, (int)ticket);
		assert_int_equal(queue(g, name, ticket), LEDGER_DONE);
	}
	locks_loaded(g);
	assert_names_limit(queue(g, "other", ticket), LOCK_TICKETS_MAX);
	band_free(b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_restart_of_all_nodes_gives_each_ticket_a_whole_ttl),
	    cmocka_unit_test(a_full_queue_or_table_is_refused_with_its_limit),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
