/* Whose link a node looks at first. The members, the timer and the knocking are the test's own. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "node/body.h"
#include "node/net/knock.h"
#include "node/observe/observe_links.h"
#include "node/rounds.h"

#define MEMBERS 7

static uint32_t self, unreachable; /* ids from 1 on; 0: nobody */
static node_id knocked_at;
static round_look *look;
static void *look_context;

bool gossip_member_at(const struct gossip *g, const struct now *now, uint32_t index, struct member_view *out)
{
	if (index >= MEMBERS)
		return false;
	*out = (struct member_view){.id = index + 1, .self = index + 1 == self, .state = index + 1 == unreachable ? UNREACHABLE : REACHABLE};
	return true;
}

bool gossip_member(const struct gossip *g, const struct now *now, node_id node, struct member_view *out)
{
	return gossip_member_at(g, now, (uint32_t)node - 1, out);
}

void gossip_status(const struct gossip *g, const struct now *now, struct status_view *out)
{
	*out = (struct status_view){.standing = STANDING_MEMBER};
}

void body_step(struct body *body, const struct input *input)
{
}

bool knock_ask(struct body *body, const struct knock_question *question, knock_done *done, void *context)
{
	knocked_at = question->node;
	return true;
}

bool rounds_join(struct rounds *r, uint32_t first_ms, round_look *asked, void *context)
{
	look = asked;
	look_context = context;
	return true;
}

static node_id first_of(uint32_t node)
{
	static struct body body;
	struct link_watch *w = link_watch_create(&body);
	self = node;
	knocked_at = 0;
	look(look_context);
	link_watch_destroy(w);
	return knocked_at;
}

/* All began with the first of their list: after a common start it was knocked at by everybody at once. */
static void each_begins_with_who_follows_it(void **state)
{
	unreachable = 0;
	for (uint32_t node = 1; node <= MEMBERS; node++)
		assert_int_equal(first_of(node), node % MEMBERS + 1);
}

static void who_is_unreachable_is_passed_over(void **state)
{
	unreachable = 4;
	assert_int_equal(first_of(3), 5);
	unreachable = 1;
	assert_int_equal(first_of(MEMBERS), 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_begins_with_who_follows_it),
		cmocka_unit_test(who_is_unreachable_is_passed_over),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
