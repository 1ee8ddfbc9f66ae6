/* When a host asks for a permit, how long the permit lasts, and how long the master waits. */
#include "gossip/settings.h"
#include "tests/unit/fixtures/lease_calls.h"

static struct permit_view view(void)
{
	struct permit_view permit;
	gossip_permit(g, &a->now, &permit);
	return permit;
}

/* Asks node 1, and returns the answer that it would give. */
static struct permit ask(void)
{
	permits_wanted(g, true);
	tick_after(0);
	return (struct permit){.nonce = last_sent(1, MESSAGE_PERMIT_ASK)->permit_ask.nonce,
	                       .epoch = 1};
}

static void set(const char *name, const char *value)
{
	settings_apply(g, g->log.applied,
	               &(struct command){.key = text_bytes(name), .value = text_bytes(value)});
}

static void wait_as_master(duration time)
{
	advance(time);
	l->authority = deadline_in(&a->now, g->durable.config.lease);
}

static duration wait_for(uint32_t node)
{
	return gossip_permit_wait(g, &a->now, id(node));
}

static void a_host_asks_every_second_while_it_wants_a_permit(void **state)
{
	begin(new_follower());
	ask();
	permits_wanted(g, true);
	assert_int_equal(permits_deadline(g), a->now.boot + SECOND);
	permits_wanted(g, false);
	assert_int_equal(permits_deadline(g), NEVER);
}

static void a_host_asks_only_a_master_that_it_can_rely_on(void **state)
{
	FOR_VARIANTS("right no-master old-level frozen")
	{
		begin(new_follower());
		l->grant.live = !is("no-master");
		g->level.now = is("old-level") ? 3 : 4;
		g->durable.consent_to = is("frozen") ? id(2) : 0;
		permits_wanted(g, true);
		permits_tick(g);
		assert_only_in("right", g->permits.asked > 0);
	}
}

static void two_unanswered_requests_start_a_check_of_the_link(void **state)
{
	begin(new_follower());
	permits_wanted(g, true);
	for (int unanswered = 0; unanswered <= 2; unanswered++) {
		advance(SECOND);
		voter_exclude(g);
		permits_tick(g);
		assert_int_equal(g->membership.relays.count, unanswered == 2);
	}
}

static void a_host_that_has_just_booted_takes_no_unrequested_permit(void **state)
{
	begin(new_follower());
	g->now = a->now = (struct now){SECOND, SECOND, 0};
	permits_wanted(g, true);
	permits_on_permit(g, &(struct permit){.nonce = g->settings.nonce, .epoch = 1});
	assert_false(view().live);
}

static void a_host_follows_the_times_and_the_index_in_the_permit(void **state)
{
	FOR_VARIANTS("default short ahead")
	{
		begin(new_follower());
		struct permit m = ask();
		m.lasts_s = is("short") ? 12 : 0;
		m.watchdog_s = is("short") ? 5 : 0;
		m.index = g->log.applied + is("ahead");
		permits_on_permit(g, &m);
		assert_int_equal(view().until.boot - a->now.boot,
		                 is("short") ? 12 * SECOND : PERMIT_LASTS);
		assert_int_equal(view().watchdog, is("short") ? 5 * SECOND : PERMIT_WATCHDOG);
		assert_only_in("ahead", !view().known);
	}
}

static void the_start_and_the_loss_of_a_permit_are_logged_once(void **state)
{
	FOR_VARIANTS("wanted unwanted")
	{
		begin(new_follower());
		struct permit m = ask();
		for (int i = 0; i < 2; i++) {
			advance(0);
			permits_on_permit(g, &m);
			assert_int_equal(traced(RULE_PERMIT), i == 0);
		}
		permits_wanted(g, is("wanted"));
		advance(PERMIT_LASTS - 1);
		permits_tick(g);
		assert_int_equal(permits_deadline(g), a->now.boot + 1);
		for (int i = 0; i < 2; i++) {
			advance(1);
			permits_tick(g);
			assert_int_equal(traced(RULE_PERMIT_OVER), i == 0 && is("wanted"));
		}
		advance(-SECOND); /* An older reading of the clock does not revive it. */
		assert_false(view().live);
	}
}

static void a_permit_names_only_times_that_differ_from_the_defaults(void **state)
{
	FOR_VARIANTS("default short")
	{
		begin(new_master());
		set("ha-permit", is("short") ? "13s" : "30s");
		hear(3, (struct envelope){.kind = MESSAGE_PERMIT_ASK, .permit_ask = {1}});
		const struct permit *m = &last_sent(3, MESSAGE_PERMIT)->permit;
		assert_int_equal(m->lasts_s, is("short") ? 13 : 0);
		assert_int_equal(m->watchdog_s, is("short") ? 6 : 0);
	}
}

static void only_an_acting_master_keeps_track_of_hosts(void **state)
{
	FOR_VARIANTS("asks armed asks-follower armed-at-follower stranger-asks")
	{
		begin(is("asks-follower armed-at-follower") ? new_follower() : new_master());
		uint8_t key[9];
		if (is("armed armed-at-follower"))
			permits_armed(g, row_key_id(key, 'h', id(3)));
		else
			permits_on_ask(g, id(3) + is("stranger-asks"),
			               &(struct permit_ask){.nonce = 1});
		assert_only_in("asks armed", traced(RULE_PERMIT_GIVEN));
	}
}

static void a_permit_restarts_the_wait_for_others_only_if_the_table_overflows(void **state)
{
	FOR_VARIANTS("room full-known-host full-new-host")
	{
		begin(new_master());
		uint8_t key[9];
		permits_on_ask(g, id(1), &(struct permit_ask){.nonce = 1});
		permits_on_ask(g, id(2), &(struct permit_ask){.nonce = 1});
		for (node_id host = 2; !is("room") && host < g->settings.members_max; host++)
			permits_armed(g, row_key_id(key, 'h', host));
		wait_as_master(SECOND);
		uint32_t host = is("full-known-host") ? 2 : 3;
		permits_on_ask(g, id(host), &(struct permit_ask){.nonce = 2});
		assert_int_equal(wait_for(host), permits_wait(g));
		assert_int_equal(wait_for(1), permits_wait(g) - !is("full-new-host") * SECOND);
	}
}

static void the_wait_covers_longer_permits_that_may_still_be_valid(void **state)
{
	FOR_VARIANTS("none setting seizure earlier-master")
	{
		begin(new_master());
		duration longest = permits_wait(g);
		set("ha-permit", "10s");
		wait_as_master(is("setting") ? 0 : longest);
		g->durable.generation.number += is("seizure");
		if (is("earlier-master"))
			g->permits.over = deadline_in(&a->now, longest);
		permits_tick(g);
		permits_on_ask(g, id(3), &(struct permit_ask){.nonce = 1});
		assert_true(permits_wait(g) < longest);
		assert_int_equal(wait_for(3), is("none") ? permits_wait(g) : longest);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_host_asks_every_second_while_it_wants_a_permit),
	    cmocka_unit_test(a_host_asks_only_a_master_that_it_can_rely_on),
	    cmocka_unit_test(two_unanswered_requests_start_a_check_of_the_link),
	    cmocka_unit_test(a_host_that_has_just_booted_takes_no_unrequested_permit),
	    cmocka_unit_test(a_host_follows_the_times_and_the_index_in_the_permit),
	    cmocka_unit_test(the_start_and_the_loss_of_a_permit_are_logged_once),
	    cmocka_unit_test(a_permit_names_only_times_that_differ_from_the_defaults),
	    cmocka_unit_test(only_an_acting_master_keeps_track_of_hosts),
	    cmocka_unit_test(a_permit_restarts_the_wait_for_others_only_if_the_table_overflows),
	    cmocka_unit_test(the_wait_covers_longer_permits_that_may_still_be_valid),
	};
	return cmocka_run_group_tests(tests, NULL, free_core);
}
