/*
 * A lost message must not look like an empty answer, which can mean "no machine uses this volume".
 */
#include "node/net/tunnel_inside.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "node/rounds.h"

enum loss { NOTHING, LAST_PIECE, QUESTION };

static void told(struct body *body, uint64_t loss, struct tunnel *tunnel, struct bytes said,
                 const char *why)
{
	function_called();
	assert_int_equal(why[0] == '\0', loss == NOTHING);
}

/* The node asks itself, and the test takes the question out of the queue. */
static void ask(struct tunnels *tunnels, enum loss loss)
{
	node_id self = node_key_id(&tunnels->body->keys.public_key);
	assert_true(tunnel_ask(tunnels, self, (const char *const[]){"users"}, 1, told, loss));
	struct piece *question = STAILQ_FIRST(&tunnels->queue);
	STAILQ_INIT(&tunnels->queue);
	free(question);
	struct tunnel_message end = {
	    .number = tunnels->last, .step = TUNNEL_CLOSED, .order = loss == LAST_PIECE ? 2 : 1};
	if (loss == QUESTION)
		tunnel_say(TAILQ_FIRST(&tunnels->list), TUNNEL_TAKEN, (struct bytes){NULL, 0});
	else
		tunnels_put(tunnels, self, &end);
	expect_function_call(told);
	event_base_loop(tunnels->body->base, EVLOOP_NONBLOCK);
}

static void only_a_complete_answer_succeeds(void **state)
{
	static struct body body;
	body.base = event_base_new();
	body.rounds = rounds_create(body.base);
	struct tunnels *tunnels = tunnels_create(&body);
	rounds_destroy(body.rounds); /* no timeouts */
	ask(tunnels, NOTHING);
	ask(tunnels, LAST_PIECE);
	ask(tunnels, QUESTION);
	tunnels_destroy(tunnels);
	event_base_free(body.base);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(only_a_complete_answer_succeeds)};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
