/* What the coupling tells the engine of the core's effects, and the core of the engine's. */
#include <stdlib.h>

#include "actions/coupling/coupling_inside.h"
#include "tests/unit/decisions/fixtures/world.h"

static struct engine_input in;
static struct wish wish;
static struct told *taken;

static void happen(struct effect effect)
{
	coupling_effect(coupling, &w.now, &effect);
}

/* Takes the next input out of the queue. Returns its kind; -1: there is none; -2: it is dropped. */
static int told(void)
{
	free(taken);
	taken = STAILQ_FIRST(&coupling->queue);
	if (taken == NULL)
		return -1;
	STAILQ_REMOVE_HEAD(&coupling->queue, link);
	return told_fill(coupling, taken, &in) ? (int)in.kind : -2;
}

static bool next_wish(void)
{
	return coupling_next(coupling, &w.now, &wish);
}

static void start(void)
{
	happen((struct effect){.kind = EFFECT_ROWS});
	while (next_wish())
		continue;
}

static void begin(node_id master)
{
	new_world();
	w.status.master = master;
	start();
}

/* ---- effects of the core ---- */

static void the_engine_is_told_nothing_before_the_rows_are_loaded(void **state)
{
	new_world();
	w.status.master = A;
	coupling_tick(coupling);
	assert_false(next_wish());
	assert_int_equal(coupling_deadline(coupling, &w.now), NEVER);
	assert_int_equal(told(), ENGINE_TICK);
	assert_int_equal(told(), -1);
	for (int round = 0; round < 2; round++) {
		happen((struct effect){.kind = EFFECT_ROWS});
		assert_int_equal(told(), ENGINE_ROW);
		assert_true(round > 0 || told() == ENGINE_START);
		assert_int_equal(told(), -1);
	}
}

static void only_changes_of_members_are_told(void **state)
{
	static const enum rule rules[] = {RULE_FACT_CHANGED, RULE_REACHABLE,   RULE_UNREACHABLE,
	                                  RULE_MEMBER_ADDED, RULE_MEMBER_LEFT, RULE_MEMBER_REMOVED};
	begin(B);
	for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
		happen((struct effect){EFFECT_TRACE, .trace = {.rule = rules[i]}});
		assert_int_equal(told(), i == 0 ? -1 : ENGINE_MEMBER);
		happen((struct effect){EFFECT_PERMIT, .trace = {.rule = rules[i]}});
		assert_int_equal(told(), -1);
	}
	happen((struct effect){EFFECT_ENGINE_MESSAGE, .engine_message = {.tunnel = true}});
	assert_int_equal(told(), -1);
}

static void damaged_input_is_dropped(void **state)
{
	struct registry_row row;
	begin(B);
	happen((struct effect){.kind = EFFECT_ROW});
	assert_int_equal(told(), -2);
	happen((struct effect){EFFECT_ENGINE, .engine = {.bytes = text_bytes("damaged")}});
	assert_int_equal(told(), -2);
	assert_false(coupling_load(coupling, text_bytes("damaged")));
	store_row(REGISTRY_OPERATION, text_bytes("x"), text_bytes("damaged"));
	assert_false(view->next_row(coupling, REGISTRY_OPERATION, &(uint32_t){0}, &row));
	assert_false(view->row(coupling, REGISTRY_OPERATION, text_bytes("x"), &row));
	static const uint8_t name[REGISTRY_NAME_MAX + 1];
	assert_false(view->row(coupling, REGISTRY_HOST, (struct bytes){name, sizeof name}, &row));
	happen((struct effect){EFFECT_ROW, .row = {.key = text_bytes("ogone")}});
	assert_true(told() == ENGINE_ROW && in.row.deleted);
}

static void a_node_whose_disk_went_back_takes_orders_only_with_a_current_ledger(void **state)
{
	FOR_VARIANTS("current no-master unheard behind catching-up relay-heard sound")
	{
		new_world();
		store_operation(operation("start", NULL));
		struct operation_row *last = operation("stop", NULL);
		uint64_t number = last->number += 10;
		store_operation(last);
		store_operation(operation("reset", NULL));
		w.status.rolled_back = !is("sound");
		w.status.master = is("no-master") ? 0 : B;
		w.status.relay = is("relay-heard no-master") ? C : 0;
		w.members[B].commit = is("unheard relay-heard sound") ? 0 : w.status.applied;
		w.members[B].commit += is("behind") ? 100 : 0;
		w.caught_up = !is("catching-up");
		start();
		happen((struct effect){.kind = EFFECT_ENGINE_MESSAGE});
		assert_only_in("current relay-heard sound", told() != -1);
		assert_only_in("current relay-heard", rollback_journal_lost(coupling, number));
		last = operation("pause", NULL);
		last->number = number + 1;
		store_operation(last);
		next_wish();
		assert_false(rollback_journal_lost(coupling, number + 1));
	}
}

/* ---- proposals ---- */

static bool propose(uint64_t number, const struct verb_changes *changes)
{
	struct engine_effect effect = {DO_PROPOSE, .propose = {number, {1, changes->count}}};
	memcpy(effect.propose.transaction.changes, changes->list, sizeof changes->list);
	return effect_wish(coupling, &effect, &wish);
}

static void propose_row(uint64_t number, const struct vm_row *row, bool deleted)
{
	static struct verb_changes changes;
	changes.count = changes.used = 0;
	assert_true(vm_change(&changes, row, deleted, REGISTRY_ANY) && propose(number, &changes));
}

static void answer(uint64_t number, enum answer_code code)
{
	happen((struct effect){EFFECT_PROPOSED,
	                       .proposed = {number, code, is("conflict"), is("full"), 0, ""}});
}

static void a_refusal_keeps_its_cause(void **state)
{
	FOR_VARIANTS("conflict full other")
	{
		begin(A);
		struct vm_row *web = machine("web", B);
		propose_row(1, web, false);
		propose_row(2, web, true);
		answer(3, ANSWER_DONE);
		answer(2, ANSWER_REFUSED);
		assert_true(told() == ENGINE_PROPOSED && in.proposed.number == 2);
		assert_only_in("conflict", in.proposed.result == PROPOSAL_CONFLICT);
		assert_only_in("full", in.proposed.result == PROPOSAL_FULL);
	}
}

static void a_busy_ledger_is_asked_again_unless_a_machine_would_move(void **state)
{
	FOR_VARIANTS("moves stays new removed")
	{
		begin(A);
		struct vm_row *web = machine("web", B);
		web->node = is("stays") ? B : C;
		if (is("new"))
			web->name[0] = 'x';
		propose_row(1, web, is("removed"));
		answer(1, ANSWER_BUSY);
		assert_only_in("moves",
		               told() == ENGINE_PROPOSED && in.proposed.result == PROPOSAL_REFUSED);
		assert_false(next_wish());
		assert_only_in("moves", coupling_deadline(coupling, &w.now) !=
		                            w.now.boot + 20 * MILLISECOND);
		advance(20 * MILLISECOND);
		assert_only_in("moves", !next_wish());
	}
}

static void a_repeated_proposal_has_its_own_rows(void **state)
{
	begin(A);
	propose_row(1, machine("web", B), false);
	propose_row(2, machine("other", C), false);
	answer(1, ANSWER_BUSY);
	advance(20 * MILLISECOND);
	assert_true(next_wish());
	struct bytes row = wish.input->propose.command->changes[0].value;
	assert_non_null(memmem(row.data, row.size, "/vms/web", 8));
}

static void proposals_are_repeated_one_at_a_time(void **state)
{
	begin(A);
	struct vm_row *web = machine("web", B);
	for (uint64_t number = 1; number <= 4; number++)
		propose_row(number, web, false);
	answer(2, ANSWER_BUSY);
	answer(3, ANSWER_BUSY);
	for (uint64_t number = 2; number <= 3; number++) {
		advance(20 * MILLISECOND);
		assert_true(next_wish() && wish.input->propose.number == number);
		assert_memory_equal(wish.input->propose.command->changes[0].key.data, "mweb", 4);
		assert_false(next_wish());
	}
	assert_int_equal(coupling->again_at, NEVER);
}

static void open_proposals_end_with_the_mastership(void **state)
{
	FOR_VARIANTS("same lost new-epoch")
	{
		begin(A);
		propose_row(1, machine("web", B), false);
		w.status.master = is("lost") ? B : A;
		w.status.epoch += is("new-epoch");
		happen((struct effect){.kind = EFFECT_ENGINE});
		assert_only_in("lost new-epoch",
		               told() == ENGINE_PROPOSED && in.proposed.result == PROPOSAL_UNKNOWN);
		assert_only_in("lost new-epoch", told() == ENGINE_MASTERSHIP &&
		                                     in.mastership.epoch == w.status.epoch);
	}
	begin(B);
	w.status.epoch++;
	happen((struct effect){.kind = EFFECT_ENGINE});
	assert_true(told() == ENGINE_MASTERSHIP && in.mastership.epoch == 2 &&
	            !in.mastership.master);
}

static void a_transaction_that_the_ledger_cannot_take_is_refused(void **state)
{
	static struct verb_changes changes;
	static const uint8_t value[ROW_CHANGES_BYTES_MAX];
	FOR_VARIANTS("fits large-value no-room-for-value no-room-for-key")
	{
		begin(A);
		size_t first = is("large-value") ? VALUE_MAX_SIZE + 1 : VALUE_MAX_SIZE;
		size_t left = ROW_CHANGES_BYTES_MAX - VALUE_MAX_SIZE;
		size_t second = is("no-room-for-value") ? left : left - 100;
		changes.count = is("no-room-for-key") ? 3 : 2 - is("large-value");
		for (uint32_t i = 0; i < changes.count; i++)
			changes.list[i] =
			    (struct registry_change){{REGISTRY_BLOB, text_bytes("x"),
			                              .bytes = {value, i == 0 ? first : second}},
			                             .deleted = i == 2};
		assert_only_in("fits", propose(1, &changes));
		assert_only_in("fits", told() != ENGINE_PROPOSED ||
		                           in.proposed.result != PROPOSAL_TOO_LARGE);
	}
}

/* ---- other effects of the engine ---- */

static void journal(uint64_t number)
{
	const struct engine_effect drop = {DO_JOURNAL, .journal = {.number = number, .drop = true}};
	assert_true(effect_wish(coupling, &drop, &wish) && wish.input->journal.value.size == 0);
}

static void a_record_is_durable_with_the_transaction_that_holds_it(void **state)
{
	begin(B);
	journal(1);
	happen((struct effect){EFFECT_PERSIST, .persist = {.number = 10}});
	journal(2);
	happen((struct effect){EFFECT_PERSIST, .persist = {.number = 11}});
	journal(3);
	happen((struct effect){EFFECT_PERMIT, .persist = {.number = 11}});
	for (uint64_t number = 1; number <= 2; number++) {
		coupling_persisted(coupling, 9 + number, false);
		assert_true(told() == ENGINE_JOURNALED && in.journaled.number == number);
		assert_int_equal(told(), -1);
	}
}

static void answers_and_messages_reach_whom_they_are_for(void **state)
{
	static struct engine_answer last;
	static struct engine_message message = {ENGINE_MESSAGE_REPORT,
	                                        .report = {.progress = {OPERATION_RUNNING}}};
	const struct engine_effect answers = {DO_ANSWER, .answer = &last};
	begin(B);
	assert_false(effect_wish(coupling, &answers, &wish));
	last.request.origin = C;
	assert_true(effect_wish(coupling, &answers, &wish));
	assert_int_equal(wish.input->engine_answer.code, ANSWER_DONE);
	last.result = ENGINE_NOT_MASTER;
	assert_true(effect_wish(coupling, &answers, &wish));
	assert_int_equal(wish.input->engine_answer.code, ANSWER_NOT_MASTER);
	assert_true(
	    effect_wish(coupling, &(struct engine_effect){DO_SEND, .send = {C, &message}}, &wish));
	assert_int_equal(told(), -1);
	assert_false(
	    effect_wish(coupling, &(struct engine_effect){DO_SEND, .send = {A, &message}}, &wish));
	assert_true(told() == ENGINE_MESSAGE && in.message.from == A);
	static const enum engine_effect_kind own[] = {DO_RUN, DO_KILL, DO_TRACE};
	for (size_t i = 0; i < 3; i++)
		assert_true(effect_wish(coupling, &(struct engine_effect){.kind = own[i]}, &wish));
}

/* ---- the view ---- */

static void members_can_be_read_in_any_order(void **state)
{
	static const uint32_t positions[] = {2, 1, 1, 3, 0, 2};
	struct engine_member member;
	new_world();
	w.members[A].state = REACHABILITY_UNKNOWN;
	w.members[C].state = SUSPECT;
	for (size_t i = 0; i < sizeof positions / sizeof positions[0]; i++) {
		assert_true(view->member(coupling, positions[i], &member));
		assert_int_equal(member.id, A + positions[i]);
		assert_int_equal(member.state, member.id == C ? SUSPECT : REACHABLE);
	}
	assert_false(view->member(coupling, 4, &member));
	w.members[B].state = GONE_LEFT;
	assert_true(view->member(coupling, 1, &member) && member.id == C);
}

static bool has_hooks(void *context, const char *noun, const char *verb, bool after)
{
	return after;
}

static void hooks_and_the_guard_are_optional(void **state)
{
	new_world();
	assert_false(view->hooked(coupling, "vm", "start", true));
	coupling->settings.hooked = has_hooks;
	assert_true(view->hooked(coupling, "vm", "start", true));
	assert_false(view->hooked(coupling, "vm", "start", false));
	coupling->settings.guarded = NULL;
	assert_false(view->guarded(coupling, NULL, &why));
}

static void the_master_carries_rows_over_to_a_new_key(void **state)
{
	FOR_VARIANTS("right follower seen-before no-new-key no-row")
	{
		new_world();
		machine("web", is("no-row") ? B : GONE);
		w.status.master = is("follower") ? B : A;
		w.members[GONE].successor = is("no-new-key") ? 0 : C;
		uint64_t clean = is("seen-before") ? w.status.applied : 0;
		assert_only_in("right", coupling_carries(coupling, &w.now, &clean));
		assert_only_in("seen-before no-row", clean == w.status.applied);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_engine_is_told_nothing_before_the_rows_are_loaded),
	    cmocka_unit_test(only_changes_of_members_are_told),
	    cmocka_unit_test(damaged_input_is_dropped),
	    cmocka_unit_test(a_node_whose_disk_went_back_takes_orders_only_with_a_current_ledger),
	    cmocka_unit_test(a_refusal_keeps_its_cause),
	    cmocka_unit_test(a_busy_ledger_is_asked_again_unless_a_machine_would_move),
	    cmocka_unit_test(a_repeated_proposal_has_its_own_rows),
	    cmocka_unit_test(proposals_are_repeated_one_at_a_time),
	    cmocka_unit_test(open_proposals_end_with_the_mastership),
	    cmocka_unit_test(a_transaction_that_the_ledger_cannot_take_is_refused),
	    cmocka_unit_test(a_record_is_durable_with_the_transaction_that_holds_it),
	    cmocka_unit_test(answers_and_messages_reach_whom_they_are_for),
	    cmocka_unit_test(members_can_be_read_in_any_order),
	    cmocka_unit_test(hooks_and_the_guard_are_optional),
	    cmocka_unit_test(the_master_carries_rows_over_to_a_new_key),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
