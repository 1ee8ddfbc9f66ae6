/*
 * Relayed messages: of any size, and protected from the member that carries them.
 */
#include "tests/unit/fixtures/band.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "proto/text/text.h"

enum { SENDER, RELAY, RECEIVER };

static const char secret[] = "typed into a console";

static struct band *cut_band(void)
{
	struct band *b = band_new(3, 3);
	band_run(b, 5 * SECOND);
	band_cut(b, SENDER, RECEIVER);
	band_run(b, 6 * SECOND);
	assert_int_equal(gossip_relay(b->nodes[SENDER].core, band_id(b, RECEIVER)),
	                 band_id(b, RELAY));
	return b;
}

static const struct effect *step_for(struct band *b, uint32_t node, const struct input *input,
                                     enum effect_kind kind)
{
	struct now now = band_now(b);
	struct effects effects = gossip_step(b->nodes[node].core, &now, input);
	for (uint32_t i = 0; i < effects.count; i++) {
		if (effects.list[i].kind == kind)
			return &effects.list[i];
	}
	return NULL;
}

/* What the sender hands to the relay for one message to the receiver's engine. */
static struct envelope wrapped_secret(struct band *b)
{
	static alignas(16) uint8_t memory[ARENA_PACKET_SIZE];
	struct arena arena = {memory, sizeof memory, 0};
	struct input send = {
	    .kind = INPUT_ENGINE_SEND,
	    .engine_send = {.to = band_id(b, RECEIVER), .bytes = text_bytes(secret)}};
	const struct effect *sent = step_for(b, SENDER, &send, EFFECT_FRAME);
	struct envelope e = {0};
	assert_true(sent != NULL &&
	            envelope_decode(sent->frame.bytes.data, sent->frame.bytes.size, &arena, &e));
	assert_int_equal(e.kind, MESSAGE_RELAY);
	return e;
}

/* The sender that the receiver's engine is told; 0 if it is told nothing. */
static node_id deliver(struct band *b, struct envelope e)
{
	uint8_t frame[PACKET_MAX];
	struct input input = {.kind = INPUT_FRAME,
	                      .frame = {.stream = 1, .from = band_id(b, RELAY)}};
	input.frame.bytes = (struct bytes){frame, envelope_encode(&e, frame, sizeof frame)};
	const struct effect *got = step_for(b, RECEIVER, &input, EFFECT_ENGINE_MESSAGE);
	return got == NULL ? 0 : got->engine_message.from;
}

static void only_the_unchanged_message_is_taken_and_only_once(void **state)
{
	struct band *b = cut_band();
	struct envelope e = wrapped_secret(b);
	uint8_t copy[PACKET_MAX];
	for (size_t i = 0; i < e.relay.sealed.size; i++) {
		struct envelope changed = e;
		memcpy(copy, e.relay.sealed.data, e.relay.sealed.size);
		copy[i] ^= 1;
		changed.relay.sealed.data = copy;
		assert_int_equal(deliver(b, changed), 0);
		changed.relay.sealed.size = i;
		assert_int_equal(deliver(b, changed), 0);
	}
	struct input as_packet = {
	    .kind = INPUT_PACKET,
	    .packet = {.from = b->nodes[RELAY].settings.address, .bytes = e.relay.sealed}};
	assert_null(step_for(b, RECEIVER, &as_packet, EFFECT_ENGINE_MESSAGE));
	assert_int_equal(deliver(b, e), band_id(b, SENDER));
	assert_int_equal(deliver(b, e), 0);
	band_free(b);
}

static void a_message_does_not_outlive_a_restart_of_its_receiver(void **state)
{
	struct band *b = cut_band();
	struct envelope e = wrapped_secret(b);
	band_kill(b, RECEIVER);
	assert_true(band_start(b, RECEIVER));
	band_run(b, 8 * SECOND);
	assert_int_equal(deliver(b, e), 0);
	assert_int_equal(deliver(b, wrapped_secret(b)), band_id(b, SENDER));
	band_free(b);
}

static void the_largest_value_is_relayed(void **state)
{
	static char value[VALUE_MAX_SIZE + 1];
	memset(value, 'x', VALUE_MAX_SIZE);
	struct band *b = band_new(3, 3);
	band_run(b, 5 * SECOND);
	uint32_t master = band_master(b);
	uint32_t far = (master + 1) % 3;
	band_cut(b, master, far);
	assert_int_equal(band_put(b, far, "large", value), ANSWER_DONE);
	assert_int_equal(band_master(b), master);
	assert_int_equal(b->overlaps, 0);
	band_free(b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(only_the_unchanged_message_is_taken_and_only_once),
	    cmocka_unit_test(a_message_does_not_outlive_a_restart_of_its_receiver),
	    cmocka_unit_test(the_largest_value_is_relayed),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
