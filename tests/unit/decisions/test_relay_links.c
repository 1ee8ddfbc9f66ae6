/* When a link is doubted, relayed and forgotten; exit notices; and facts that cannot wait. */
#include "gossip/membership/exit_notice.h"
#include "gossip/membership/relay.h"
#include "tests/unit/fixtures/ledger_core.h"

#define TURN (250 * MILLISECOND)

static struct relays *relays;

static node_id id(uint32_t node)
{
	return alone_id(a, node);
}

static void begin_doubting(void)
{
	begin(new_follower());
	relays = &g->membership.relays;
	relays->count = 0;
	relays->heard_at = g->now.boot;
	relay_doubt(g, id(3), 0);
}

/* Takes one turn, and returns the number of packets through a relay. */
static uint32_t turn(void)
{
	g->now.boot += TURN;
	effects_begin(&g->out);
	relays_tick(g, 0);
	return count_packets(MESSAGE_RELAY);
}

static void begin_relayed(void)
{
	begin_doubting();
	for (int i = 0; i < 4; i++)
		turn();
	relay_heard(g, id(3), id(1), MESSAGE_WELCOME);
	assert_int_equal(relay_via(g, id(3)), id(1));
}

static void only_a_link_to_another_member_is_doubted(void **state)
{
	FOR_VARIANTS("right old-level relays-off self stranger")
	{
		begin_doubting();
		g->level.now = is("old-level") ? 4 : g->level.now;
		g->settings.relays_off = is("relays-off");
		relay_doubt(g, is("stranger") ? STRANGER : id(is("self") ? 0 : 2), id(1));
		assert_only_in("right", relays->count == 2);
		relay_doubt(g, id(2), 0);
		assert_only_in("right", relays->count == 2 && relays->links[1].hint == id(1));
	}
}

static void a_relay_is_used_after_a_round_trip_and_two_direct_probes(void **state)
{
	begin_doubting();
	for (int i = 0; i < 3; i++)
		assert_int_equal(turn(), 0);
	relay_heard(g, id(3), id(1), MESSAGE_ACK);
	assert_int_not_equal(turn(), 0);
	relay_heard(g, id(3), id(1), MESSAGE_GOSSIP);
	assert_int_equal(relay_via(g, id(3)), 0);
	relay_heard(g, id(3), id(1), MESSAGE_WELCOME);
	relay_heard(g, id(3), id(2), MESSAGE_ACK);
	assert_int_equal(relay_via(g, id(3)), id(1));
	assert_int_equal(count_traces(RULE_RELAYED), 0);
	relay_heard(g, id(3), id(1), MESSAGE_ACK);
	relay_heard(g, id(3), id(1), MESSAGE_ACK);
	assert_int_equal(count_traces(RULE_RELAYED), 1);
}

static void a_direct_answer_ends_the_relay(void **state)
{
	FOR_VARIANTS("reported unreported")
	{
		begin_relayed();
		if (is("reported"))
			relay_heard(g, id(3), id(1), MESSAGE_ACK);
		assert_true(relay_heard_directly(g, peer(3)) < g->now.boot - TURN);
		assert_int_equal(relay_heard_directly(g, peer(2)), peer(2)->heard);
		relay_heard(g, id(3), 0, MESSAGE_GOSSIP);
		assert_int_equal(relay_heard_directly(g, peer(3)), g->now.boot);
		assert_int_equal(relay_via(g, id(3)), id(1));
		relay_heard(g, id(3), 0, MESSAGE_ACK);
		assert_int_equal(relays->count, 0);
		assert_only_in("reported", count_traces(RULE_RELAY_OVER) == 1);
	}
}

static void a_route_is_given_up_when_it_falls_silent(void **state)
{
	FOR_VARIANTS("answers silent relay-lost")
	{
		begin_relayed();
		peer(1)->state = is("relay-lost") ? UNREACHABLE : REACHABLE;
		for (int i = 0; i < (is("relay-lost") ? 1 : 9); i++) {
			relay_heard(g, id(3), id(1), is("answers") ? MESSAGE_ACK : MESSAGE_GOSSIP);
			turn();
		}
		assert_only_in("answers", relay_via(g, id(3)) != 0);
	}
}

static void a_working_route_gets_one_probe_and_no_search(void **state)
{
	begin_relayed();
	turn();
	assert_int_equal(turn(), 1);
	assert_int_equal(g->out.list[0].packet.to_node, id(1));
}

static void a_node_that_hears_nobody_tries_no_relay(void **state)
{
	begin_doubting();
	g->now.boot += 2 * SECOND;
	for (int i = 0; i < 12; i++)
		assert_true(turn() == 0 && g->out.count == 0 && relays->count == 1);
	turn();
	assert_int_equal(relays->count, 0);
	relay_doubt(g, id(3), 0);
	peer(3)->standing = MEMBER_REMOVED;
	turn();
	assert_int_equal(relays->count, 0);
}

static void a_lost_master_is_doubted_after_a_second(void **state)
{
	FOR_VARIANTS("lost found first-look")
	{
		begin_doubting();
		relays->count = 0;
		relays->doubt_master_at = 0;
		if (!is("first-look"))
			relays_tick(g, id(1));
		g->now.boot += SECOND - 1;
		relays_tick(g, is("found") ? 0 : id(1));
		assert_int_equal(relays->count, 0);
		g->now.boot += 1;
		relays_tick(g, id(1));
		assert_only_in("lost", relays->count == 1);
	}
}

static void a_message_crosses_one_relay_and_only_from_its_sender(void **state)
{
	FOR_VARIANTS("right short other-sender unreachable relayed self")
	{
		uint8_t sealed[PACKET_OVERHEAD + 8];
		begin_relayed();
		core_send(g, id(2), &(struct envelope){.kind = MESSAGE_GOSSIP});
		memcpy(sealed, g->out.list[g->out.count - 1].packet.bytes.data, PACKET_OVERHEAD);
		effects_begin(&g->out);
		peer(2)->state = is("unreachable") ? UNREACHABLE : REACHABLE;
		struct relay message = {.to = id(is("relayed") ? 3 : 2),
		                        .sealed = {sealed, is("short") ? 4 : sizeof sealed}};
		message.to = is("self") ? g->self : message.to;
		relay_forward(g, &message, is("other-sender") ? id(1) : g->self, false);
		assert_only_in("right", count_packets(MESSAGE_RELAY) == 1);
		assert_only_in("short other-sender", g->dropped[DROP_MALFORMED] == 1);
	}
}

/* ---- exit notices ---- */

static uint32_t new_notices(void)
{
	uint32_t count = 0;
	for (struct exit_notice notice; exit_notice_next(g, &notice);)
		count += notice.size > 0;
	return count;
}

static void a_notice_is_prepared_once_for_each_peer_that_can_read_it(void **state)
{
	FOR_VARIANTS("right old-level stopped no-session removed no-address")
	{
		begin(new_follower());
		g->level.now = is("old-level") ? 4 : g->level.now;
		g->standing = is("stopped") ? STANDING_STOPPED : g->standing;
		peer(2)->session.nonce_known = !is("no-session");
		peer(2)->standing = is("removed") ? MEMBER_REMOVED : MEMBER_ACTIVE;
		peer(2)->address.family = is("no-address") ? 0 : peer(2)->address.family;
		assert_int_equal(new_notices(), is("old-level stopped") ? 0 : 2 + is("right"));
		exit_notice_outdate(g, peer(1));
		exit_notice_outdate(g, peer(3));
		assert_int_equal(new_notices(), is("old-level stopped") ? 0 : 2);
	}
}

static void a_notice_applies_once_and_to_one_incarnation(void **state)
{
	FOR_VARIANTS("right accusation exited no-session older other-nonce")
	{
		begin(new_follower());
		struct session *session = &peer(2)->session;
		struct item item = {
		    .kind = is("accusation") ? ITEM_ACCUSATION : ITEM_VERDICT,
		    .incarnation = session->incarnation.number - is("older"),
		    .verdict = {.version = session->incarnation.nonce + is("other-nonce")}};
		session->exited = is("exited");
		session->nonce_known = !is("no-session");
		assert_only_in("right", exit_notice_applies(peer(2), &item));
	}
	FOR_VARIANTS("reachable unreachable")
	{
		begin(new_follower());
		peer(2)->state = is("reachable") ? REACHABLE : UNREACHABLE;
		exit_notice_take(g, peer(2));
		assert_only_in("reachable", count_traces(RULE_UNREACHABLE) == 1);
	}
}

/* ---- urgent facts ---- */

static void an_urgent_change_goes_to_every_peer_of_a_small_cluster(void **state)
{
	FOR_VARIANTS("right unchanged large")
	{
		begin(new_follower());
		g->settings.always_large = is("large");
		facts_publish(g, text_bytes("checks"),
		              text_bytes(is("unchanged") ? "-web\n" : "+web\n"));
		facts_publish_urgent(g, text_bytes("checks"), text_bytes("-web\n"));
		assert_int_equal(count_packets(MESSAGE_GOSSIP), is("right") ? 3 : 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(only_a_link_to_another_member_is_doubted),
	    cmocka_unit_test(a_relay_is_used_after_a_round_trip_and_two_direct_probes),
	    cmocka_unit_test(a_direct_answer_ends_the_relay),
	    cmocka_unit_test(a_route_is_given_up_when_it_falls_silent),
	    cmocka_unit_test(a_working_route_gets_one_probe_and_no_search),
	    cmocka_unit_test(a_node_that_hears_nobody_tries_no_relay),
	    cmocka_unit_test(a_lost_master_is_doubted_after_a_second),
	    cmocka_unit_test(a_message_crosses_one_relay_and_only_from_its_sender),
	    cmocka_unit_test(a_notice_is_prepared_once_for_each_peer_that_can_read_it),
	    cmocka_unit_test(a_notice_applies_once_and_to_one_incarnation),
	    cmocka_unit_test(an_urgent_change_goes_to_every_peer_of_a_small_cluster),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
