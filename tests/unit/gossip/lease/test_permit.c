/* Who may run machines that are started elsewhere when their host dies, and when that is surely over. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "tests/unit/fixtures/alone.h"
#include "tests/unit/fixtures/band.h"
#include "proto/text/text.h"

/* ---- the host ---- */

/* Node 1 is master; node 0 hears it. */
static void be_master(struct durable *d)
{
	d->applied_epoch = 7;
}

static struct alone *host(void)
{
	struct alone *a = alone_new(3, 3, be_master);
	alone_pass(a, 4 * SECOND);
	struct owner master = alone_owner(a, 1);
	a->core->ledger.claimant = master;
	a->core->lease.grant.live = true;
	a->core->lease.grant.owner = master;
	a->core->lease.grant.excluded_until = deadline_in(&a->now, 1000 * SECOND);
	alone_forget(a);
	return a;
}

static void want(struct alone *a, bool wanted)
{
	struct input input = {.kind = INPUT_PERMITS, .permits = {wanted}};
	alone_step(a, &input);
}

static bool live(const struct alone *a)
{
	struct permit_view p;
	gossip_permit(a->core, &a->now, &p);
	return p.live;
}

static void permit(struct alone *a, uint64_t nonce, uint64_t epoch, uint64_t index)
{
	struct envelope e = {.kind = MESSAGE_PERMIT, .permit = {nonce, epoch, index, 0, 0}};
	alone_hear(a, 1, &e);
}

static uint64_t asked(const struct alone *a)
{
	const struct sent *last = alone_last(a, 1, MESSAGE_PERMIT_ASK);
	assert_non_null(last);
	return last->e.permit_ask.nonce;
}

static void a_host_without_such_machines_says_nothing(void **state)
{
	struct alone *a = host();
	alone_pass(a, 60 * SECOND);
	assert_int_equal(alone_sent(a, ALONE_MAX, MESSAGE_PERMIT_ASK), 0);
	alone_free(a);
}

static void a_permit_lasts_from_its_ask_not_from_its_receipt(void **state)
{
	struct alone *a = host();
	want(a, true);
	uint64_t nonce = asked(a);
	instant at = a->now.boot;
	alone_pass(a, 900 * MILLISECOND);
	permit(a, nonce, 7, 0);
	assert_true(live(a));
	struct permit_view p;
	gossip_permit(a->core, &a->now, &p);
	assert_int_equal(p.until.boot, at + PERMIT_LASTS);
	struct now end = a->now;
	end.raw += at + PERMIT_LASTS - end.boot; /* the faster of its clocks counts */
	gossip_permit(a->core, &end, &p);
	assert_false(p.live);
	alone_free(a);
}

static void only_the_open_ask_is_answered_and_only_by_a_present_epoch(void **state)
{
	struct alone *a = host();
	want(a, true);
	uint64_t first = asked(a);
	alone_pass(a, 1100 * MILLISECOND);
	uint64_t second = asked(a);
	assert_true(first != second);
	permit(a, first, 7, 0);
	assert_false(live(a));
	permit(a, second, 6, 0);
	assert_false(live(a));
	permit(a, second, 7, 0);
	assert_true(live(a));
	alone_free(a);
}

static void a_host_that_has_not_applied_what_its_master_had_may_start_nothing(void **state)
{
	struct alone *a = host();
	struct permit_view p;
	want(a, true);
	permit(a, asked(a), 7, gossip_applied(a->core) + 1);
	gossip_permit(a->core, &a->now, &p);
	assert_true(p.live);
	assert_false(p.known);
	alone_free(a);
}

/* ---- a master and its hosts ---- */

static void band_want(struct band *b, uint32_t node, bool wanted)
{
	band_input(b, node, &(struct input){.kind = INPUT_PERMITS, .permits = {wanted}});
}

static bool band_live(const struct band *b, uint32_t node)
{
	struct now now = band_now(b);
	struct permit_view p;
	gossip_permit(b->nodes[node].core, &now, &p);
	return p.live;
}

static duration wait_of(const struct band *b, uint32_t host)
{
	struct now now = band_now(b);
	return gossip_permit_wait(b->nodes[band_master(b)].core, &now, band_id(b, host));
}

/* A host that is not the master. */
static struct band *three(uint32_t *out_host)
{
	struct band *b = band_new(3, 3);
	band_run(b, 10 * SECOND);
	assert_true(band_master(b) < 3);
	*out_host = (band_master(b) + 1) % 3;
	return b;
}

static void hosts_and_the_master_itself_are_permitted_for_as_long_as_they_ask(void **state)
{
	uint32_t host;
	struct band *b = three(&host);
	band_want(b, host, true);
	band_want(b, band_master(b), true);
	for (int i = 0; i < 100; i++) {
		band_run(b, SECOND);
		assert_true(band_live(b, host));
		assert_true(band_live(b, band_master(b)));
		assert_true(wait_of(b, host) > PERMIT_LASTS);
	}
	band_free(b);
}

static void when_a_host_is_cut_off_its_permit_ends_before_the_wait_for_it(void **state)
{
	uint32_t host;
	struct band *b = three(&host);
	band_want(b, host, true);
	band_run(b, 60 * SECOND);
	for (uint32_t i = 0; i < 3; i++) {
		if (i != host)
			band_cut(b, host, i);
	}
	duration most = permits_wait(b->nodes[0].core);
	while (band_live(b, host))
		band_run(b, 100 * MILLISECOND);
	/* a clock that is as slow as may be, and a watchdog's time, still lie before the end */
	assert_true(wait_of(b, host) >= PERMIT_WATCHDOG + PERMIT_LASTS / 50);
	assert_true(wait_of(b, host) <= most - PERMIT_LASTS + PERMIT_LASTS / 6 + SECOND);
	band_run(b, wait_of(b, host) + 10 * MILLISECOND);
	assert_int_equal(wait_of(b, host), 0);
	band_free(b);
}

static void a_new_master_counts_silence_only_from_when_it_is_active(void **state)
{
	uint32_t host;
	struct band *b = three(&host);
	uint32_t old = band_master(b);
	band_run(b, permits_wait(b->nodes[0].core));
	assert_int_equal(wait_of(b, host), 0);
	band_kill(b, old);
	while (band_master(b) == BAND_MAX)
		band_run(b, 10 * MILLISECOND);
	assert_true(wait_of(b, old) > PERMIT_LASTS + PERMIT_WATCHDOG);
	band_free(b);
}

static void silence_begins_anew_when_it_is_committed_that_the_host_is_armed(void **state)
{
	uint32_t host;
	struct band *b = three(&host);
	band_run(b, permits_wait(b->nodes[0].core));
	assert_int_equal(wait_of(b, host), 0);
	uint8_t key[9] = {'h'};
	for (int i = 0; i < 8; i++)
		key[1 + i] = (uint8_t)(band_id(b, host) >> (56 - 8 * i));
	struct gossip *master = b->nodes[band_master(b)].core;
	struct command c = {.kind = COMMAND_REGISTRY, .epoch = gossip_epoch(master), .if_version = NO_VERSION, .change_count = 1};
	c.changes[0] = (struct row_change){.key = {key, sizeof key}, .value = text_bytes("armed"), .if_version = NO_VERSION};
	struct input input = {.kind = INPUT_PROPOSE};
	input.propose.command = &c;
	band_input(b, band_master(b), &input);
	band_run(b, SECOND);
	assert_true(wait_of(b, host) > PERMIT_LASTS + PERMIT_WATCHDOG - SECOND);
	band_free(b);
}

static void waiting_proves_nothing_of_who_is_no_member(void **state)
{
	uint32_t host;
	struct band *b = three(&host);
	struct now now = band_now(b);
	assert_int_equal(gossip_permit_wait(b->nodes[band_master(b)].core, &now, 12345), NEVER);
	assert_int_equal(gossip_permit_wait(b->nodes[host].core, &now, band_id(b, host)), NEVER); /* no master */
	band_free(b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_host_without_such_machines_says_nothing),
		cmocka_unit_test(a_permit_lasts_from_its_ask_not_from_its_receipt),
		cmocka_unit_test(only_the_open_ask_is_answered_and_only_by_a_present_epoch),
		cmocka_unit_test(a_host_that_has_not_applied_what_its_master_had_may_start_nothing),
		cmocka_unit_test(hosts_and_the_master_itself_are_permitted_for_as_long_as_they_ask),
		cmocka_unit_test(when_a_host_is_cut_off_its_permit_ends_before_the_wait_for_it),
		cmocka_unit_test(a_new_master_counts_silence_only_from_when_it_is_active),
		cmocka_unit_test(silence_begins_anew_when_it_is_committed_that_the_host_is_armed),
		cmocka_unit_test(waiting_proves_nothing_of_who_is_no_member),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
