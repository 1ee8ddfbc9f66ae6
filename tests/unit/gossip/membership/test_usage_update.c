/* Which changes of a host's usage a large cluster hears of, and how soon. */
#include "node/observe/usage_update.h"
#include "tests/unit/fixtures/variants.h"

#define READ_EVERY_S 30
#define DAY_S 86400

static const struct usage_fact calm = {.load_percent = 75, .memory_percent = 40};

static void bursts_of_load_are_never_published(void **state)
{
	for (uint32_t burst_s = READ_EVERY_S; burst_s < LOAD_LASTS_S; burst_s += READ_EVERY_S) {
		static const uint32_t loads[] = {1000, 0, 200, 75};
		struct usage_update u = {.published = calm};
		struct usage_fact reading = calm;
		for (uint32_t now_s = 0; now_s < DAY_S; now_s += READ_EVERY_S) {
			reading.load_percent = loads[now_s / burst_s % 4];
			assert_false(usage_update_due(&u, &reading, now_s, true));
		}
	}
}

static void every_lasting_change_is_published_and_urgent_ones_first(void **state)
{
	FOR_VARIANTS("same unknown memory root data memory-step busy idle load-step lag store rss")
	{
		struct usage_update u = {.published = calm};
		struct usage_fact reading = calm;
		reading.unknown = is("unknown");
		reading.memory_percent -= 10U * is("memory") + 5U * is("memory-step");
		reading.root_percent = 10U * is("root");
		reading.data_percent = 10U * is("data");
		reading.load_percent += 125U * is("busy") + 25U * is("load-step");
		reading.load_percent -= 75U * is("idle");
		reading.lag_ms = 2000U * is("lag");
		reading.store_ms = 2000U * is("store");
		reading.rss_mib = 64U * is("rss");
		assert_only_in("unknown memory root data",
		               usage_update_due(&u, &reading, DAY_S, false));
		assert_only_in("unknown memory root data busy idle",
		               usage_update_due(&u, &reading, DAY_S + LOAD_LASTS_S, false));
		assert_only_in("same", !usage_update_due(&u, &reading, DAY_S + LOAD_LASTS_S, true));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(bursts_of_load_are_never_published),
	    cmocka_unit_test(every_lasting_change_is_published_and_urgent_ones_first),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
