/*
 * Of a large swarm not everybody tells what everybody finds.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "node/observe/findings_told.h"
#include "tests/unit/fixtures/swarm.h"
#include "proto/text/text.h"

#define MEMBERS 40

/* What each finds: the cluster has no master; `self` has a slow disk. */
static struct diagnosis found_at(const struct swarm *s, uint32_t node, instant since)
{
	struct diagnosis d = {.count = 2};
	d.list[0] = (struct finding){.code = DOCTOR_NO_MASTER, .severity = SEVERITY_ERROR, .since_wall = since};
	d.list[1] = (struct finding){.code = DOCTOR_DISK_SLOW, .severity = SEVERITY_WARNING, .since_wall = since};
	d.list[1].about = swarm_id(s, node);
	return d;
}

static void publish(struct swarm *s, uint32_t node, const struct findings_fact *told)
{
	uint8_t value[FACT_VALUE_ROOM];
	struct input input = {.kind = INPUT_PUBLISH};
	input.publish.key = text_bytes(FACT_KEY_FINDINGS);
	input.publish.value = (struct bytes){value, findings_fact_encode(told, value, sizeof value)};
	swarm_input(s, node, &input);
}

static bool tells_of(const struct findings_fact *told, uint32_t code)
{
	for (uint32_t i = 0; i < told->count; i++) {
		if (told->list[i].code == code)
			return true;
	}
	return false;
}

/* All look once, one after the other; returns how many tell that there is no master. */
static uint32_t look(struct swarm *s, instant since, bool large, struct findings_fact told[MEMBERS])
{
	uint32_t tellers = 0;
	for (uint32_t i = 0; i < MEMBERS; i++) {
		struct now now = swarm_now(s);
		struct diagnosis found = found_at(s, i, since);
		bool left_out = findings_tell(s->nodes[i].core, &now, &found, large, &told[i]);
		publish(s, i, &told[i]);
		assert_true(tells_of(&told[i], DOCTOR_DISK_SLOW)); /* nobody else can */
		assert_int_equal(left_out, !tells_of(&told[i], DOCTOR_NO_MASTER));
		tellers += !left_out;
		swarm_run(s, FINDINGS_LOOK / MEMBERS);
	}
	return tellers;
}

static void what_all_find_is_told_by_a_few_and_until_it_is_over(void **state)
{
	struct findings_fact told[MEMBERS] = {0};
	struct swarm *s = swarm_new(MEMBERS, SEAL_QUICK);
	swarm_run(s, 5 * SECOND);
	instant since = swarm_now(s).wall;
	look(s, since, true, told);
	uint32_t tellers = look(s, since, true, told);
	assert_in_range(tellers, FINDINGS_ENOUGH, MEMBERS / 4);
	assert_int_equal(look(s, since, true, told), tellers);
	swarm_free(s);
}

static void in_a_small_swarm_everybody_tells_all(void **state)
{
	struct findings_fact told[MEMBERS] = {0};
	struct swarm *s = swarm_new(MEMBERS, SEAL_QUICK);
	swarm_run(s, 5 * SECOND);
	assert_int_equal(look(s, swarm_now(s).wall, false, told), MEMBERS);
	swarm_free(s);
}

static void what_one_alone_finds_of_others_is_told_at_its_second_look(void **state)
{
	struct findings_fact told = {0};
	struct swarm *s = swarm_new(MEMBERS, SEAL_QUICK);
	swarm_run(s, 5 * SECOND);
	struct diagnosis found = found_at(s, 7, swarm_now(s).wall);
	swarm_run(s, FINDINGS_LOOK);
	struct now now = swarm_now(s);
	assert_false(findings_tell(s->nodes[7].core, &now, &found, true, &told));
	assert_true(tells_of(&told, DOCTOR_NO_MASTER));
	swarm_free(s);
}

static void a_new_reason_is_news_but_a_new_measurement_is_not(void **state)
{
	static const enum doctor_code codes[] = {DOCTOR_DISK_SLOW, DOCTOR_VM_UNPROTECTED, DOCTOR_VM_DOWN};
	for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
		const struct finding before = {.code = codes[i], .numbers = {1}}, after = {.code = codes[i], .numbers = {2}};
		assert_int_equal(finding_is_same(&before, &after), codes[i] == DOCTOR_DISK_SLOW);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(what_all_find_is_told_by_a_few_and_until_it_is_over),
	    cmocka_unit_test(a_new_reason_is_news_but_a_new_measurement_is_not),
	    cmocka_unit_test(in_a_small_swarm_everybody_tells_all),
	    cmocka_unit_test(what_one_alone_finds_of_others_is_told_at_its_second_look),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
