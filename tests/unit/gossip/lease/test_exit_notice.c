/* The exit notices that a core prepares. What they do to the lease is tested in tests/plays. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "gossip/membership/member.h"
#include "tests/unit/fixtures/band.h"

static struct band *pair(void)
{
	struct band *b = band_new(2, 2);
	band_run(b, 15 * SECOND);
	return b;
}

static struct exit_notice only_new_notice(struct band *b)
{
	struct exit_notice notice;
	struct exit_notice none;
	assert_true(exit_notice_next(b->nodes[0].core, &notice));
	assert_false(exit_notice_next(b->nodes[0].core, &none));
	return notice;
}

static uint64_t sequence_of(const struct exit_notice *notice)
{
	struct packet_header header;
	assert_true(packet_header_read(notice->packet, notice->size, &header));
	return header.sequence;
}

static uint32_t exits_seen_after(struct band *b, const struct exit_notice *notice)
{
	struct input input = {.kind = INPUT_PACKET};
	input.packet.from = b->nodes[0].settings.address;
	input.packet.bytes = (struct bytes){notice->packet, notice->size};
	band_input(b, 1, &input);
	return b->nodes[1].traces[RULE_EXITED];
}

static void a_restarted_peer_gets_a_notice_with_a_new_nonce(void **state)
{
	struct band *b = pair();
	struct exit_notice first = only_new_notice(b);
	struct exit_notice none;
	band_run(b, 5 * SECOND);
	assert_false(exit_notice_next(b->nodes[0].core, &none));
	band_kill(b, 1);
	assert_true(band_start(b, 1));
	band_run(b, 5 * SECOND);
	struct exit_notice second = only_new_notice(b);
	assert_true(sequence_of(&first) >= EXIT_NOTICE_SEQUENCE);
	assert_true(sequence_of(&second) > sequence_of(&first));
	band_kill(b, 0);
	assert_int_equal(exits_seen_after(b, &first), 0);
	assert_int_equal(exits_seen_after(b, &second), 1);
	assert_int_equal(exits_seen_after(b, &second), 1);
	band_free(b);
}

static void a_notice_needs_the_signature_and_the_nonce_of_its_subject(void **state)
{
	struct band *b = pair();
	only_new_notice(b);
	struct gossip *g = b->nodes[0].core;
	struct item *statement = &g->membership.sessions->notices.statement;
	statement->signature[0] ^= 1;
	exit_notice_outdate(g, member_find(g, band_id(b, 1)));
	struct exit_notice forged = only_new_notice(b);
	assert_int_equal(exits_seen_after(b, &forged), 0);
	statement->verdict.version++;
	item_sign(g, statement);
	exit_notice_outdate(g, member_find(g, band_id(b, 1)));
	struct exit_notice of_a_clone = only_new_notice(b);
	assert_int_equal(exits_seen_after(b, &of_a_clone), 0);
	band_free(b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_restarted_peer_gets_a_notice_with_a_new_nonce),
	    cmocka_unit_test(a_notice_needs_the_signature_and_the_nonce_of_its_subject),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
