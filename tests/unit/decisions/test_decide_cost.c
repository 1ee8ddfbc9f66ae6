/* How much of the ledger a plan parses and searches. A slow plan costs the master its lease. */
#include <stdlib.h>

#include "actions/engine/preflight.h"
#include "actions/storage/decode_cache.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/history/release_filter.h"
#include "tests/unit/decisions/fixtures/deletion.h"

static size_t allocations, searches, records_read;
static const struct engine_view *real_view;

/* Parsing JSON allocates memory. */
static void *counting_malloc(size_t size)
{
	allocations++;
	return malloc(size);
}

static bool counting_next_row(void *context, enum registry_kind kind, uint32_t *cursor,
                              struct registry_row *out)
{
	searches += *cursor == 0;
	records_read += kind == REGISTRY_KEPT;
	return real_view->next_row(context, kind, cursor, out);
}

static void count_confirmation(void)
{
	struct engine_view counting = *view;
	counting.next_row = counting_next_row;
	real_view = view;
	view = &counting;
	allocations = searches = records_read = 0;
	bool accepted = is_accepted("volume", "confirm");
	view = real_view;
	assert_true(accepted);
}

/* Another guest has kept a disk, and 'web' has that many states. Those are in no cache yet. */
static void begin_history(int states, const char *snapshot)
{
	static uint64_t seconds;
	char tag[VOLUME_TAG_MAX + 1];
	begin(DISK("/vms/web.raw"));
	add_volume("vms", "web", 0, "tag-web");
	keep_disk("essaim-7-0", OTHER_UUID);
	if (is("undeclared untagged"))
		list.disks[0].from = (struct disk_end){.path = "/srv/old"};
	if (!is("untagged"))
		say(list.disks[0].from.tag, VOLUME_TAG_MAX, "tag-old");
	update_record();
	give("volume", "7");
	count_confirmation();
	for (int i = 0; i < states; i++) {
		say(tag, sizeof tag, "essaim-%d-0", 100 + i);
		keep_state(tag, web, NULL, NULL);
		say(list.snapshot, sizeof list.snapshot, "%s", snapshot);
		list.kept_at_seconds = ++seconds;
		update_record();
	}
	count_confirmation();
}

static void a_plan_decodes_no_snapshot_of_other_guests(void **state)
{
	FOR_VARIANTS("on-storage undeclared untagged")
	{
		begin_history(0, "nightly");
		size_t expected = allocations;
		begin_history(20, "nightly");
		assert_int_equal(allocations, expected);
	}
}

static void a_record_is_parsed_once(void **state)
{
	FOR_VARIANTS("on-storage undeclared untagged")
	{
		begin_history(0, "");
		size_t expected = allocations;
		begin_history(20, "");
		count_confirmation();
		assert_int_equal(allocations, expected);
	}
}

static void more_states_need_no_more_searches(void **state)
{
	FOR_VARIANTS("on-storage undeclared untagged")
	{
		begin_history(0, "");
		size_t few = searches;
		begin_history(20, "");
		assert_int_equal(searches, few);
	}
}

static size_t hourly, weekly;

static size_t count_about(const struct engine_view *of, const char *text)
{
	size_t count = 0;
	for (uint32_t cursor = 0; kept_next_about(of, &cursor, KEPT_TEXTS(text), &list);)
		count++;
	return count;
}

static int search_twice(const struct plan_context *context, struct operation_plan *out,
                        struct step_why *reason)
{
	for (int round = 0; round < 2; round++) {
		assert_int_equal(count_about(context->view, "hourly"), hourly);
		records_read = 0;
		assert_int_equal(count_about(context->view, "weekly"), weekly);
	}
	assert_int_equal(records_read, weekly + 1);
	return 0;
}

/* The last plan has more matches than a search remembers. */
static void a_plan_does_not_repeat_its_searches(void **state)
{
	static const struct verb verb = {.noun = "kept", .verb = "search", .plan = search_twice};
	static const struct engine_request request = {.noun = "kept", .verb = "search"};
	static struct operation_plan result;
	static struct preflight checks;
	const struct verb_table table = {(const struct verb *const[]){&verb}, 1};
	begin("");
	struct engine_view counting = *view;
	const struct preflight_call call = {&table, &counting, &request, 0, &result};
	counting.next_row = counting_next_row;
	real_view = view;
	for (int i = 1; i <= 1400; i++) {
		char tag[VOLUME_TAG_MAX + 1];
		say(tag, sizeof tag, "essaim-%d-0", i);
		keep_state(tag, web, NULL, NULL);
		say(list.snapshot, sizeof list.snapshot, "%s", i % 4 == 0 ? "weekly" : "hourly");
		update_record();
		weekly += i % 4 == 0;
		hourly += i % 4 != 0;
		if (i < 10 || i == 1400)
			assert_int_equal(preflight_plan(&checks, &call, &why), 0);
	}
}

static void one_search_lists_a_batch_of_history(void **state)
{
	char tag[VOLUME_TAG_MAX + 1];
	for (int states = KEPT_BATCH - 1; states <= KEPT_BATCH + 2; states++) {
		begin("");
		for (int i = 0; i < states; i++) {
			say(tag, sizeof tag, "essaim-%d-0", 1 + i * 37 % states);
			keep_disk(tag, WEB_UUID);
		}
		struct engine_view counting = *view;
		struct kept_order order = kept_of_guest(WEB_UUID);
		counting.next_row = counting_next_row;
		real_view = view;
		searches = 0;
		for (int number = 1; number <= states; number++) {
			assert_true(kept_next_in_order(&counting, &order, &list));
			assert_int_equal(kept_operation(&list), number);
		}
		assert_false(kept_next_in_order(&counting, &order, &list));
		assert_int_equal(searches, 1 + states / KEPT_BATCH);
	}
}

static void a_definition_is_parsed_once(void **state)
{
	static struct vm_needs parsed, cached;
	struct bytes xml = text_bytes("<domain><devices>" DISK("/vms/once") "</devices></domain>");
	allocations = 0;
	vm_needs_written(xml, &parsed);
	size_t stored = allocations;
	vm_needs_written(xml, &cached);
	assert_true(stored > 0 && allocations == stored && cached.size > 0);
	assert_memory_equal(&parsed, &cached, sizeof parsed);
}

static void a_full_cache_starts_again(void **state)
{
	static struct decode_cache cache;
	static char value[DECODE_CACHE_BYTES / 3];
	const struct bytes first = {(const uint8_t *)"a\0a", 3},
			   second = {(const uint8_t *)"a\0b", 3};
	decode_cache_put(&cache, first, value, sizeof value);
	assert_false(decode_cache_get(&cache, second, value));
	decode_cache_put(&cache, second, value, sizeof value);
	assert_true(decode_cache_get(&cache, first, value));
	decode_cache_put(&cache, text_bytes("third"), value, sizeof value);
	assert_false(decode_cache_get(&cache, first, value));
	assert_true(decode_cache_get(&cache, text_bytes("third"), value));
}

static void a_filter_with_too_many_tags_selects_everything(void **state)
{
	const struct disk_release release = {
	    .count = 1, .disks = {{.path = "/mount/web.raw", .storage = "", .tag = ""}}};
	const struct state_disk needed = {.end = {.volume = "other", .tag = "tag-other"}};
	begin("");
	for (node_id node = 1; node <= FILTER_TAGS_MAX + 2; node++) {
		add_volume("vms", "web", node, "tag-web");
		const struct release_filter *filter = release_filter_of(view, &release);
		assert_string_equal(filter->texts[1], node > FILTER_TAGS_MAX ? "" : "tag-web");
		assert_int_equal(release_filter_matches(filter, &needed, release.disks),
		                 node > FILTER_TAGS_MAX);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_plan_decodes_no_snapshot_of_other_guests),
	    cmocka_unit_test(a_record_is_parsed_once),
	    cmocka_unit_test(more_states_need_no_more_searches),
	    cmocka_unit_test(a_plan_does_not_repeat_its_searches),
	    cmocka_unit_test(one_search_lists_a_batch_of_history),
	    cmocka_unit_test(a_definition_is_parsed_once),
	    cmocka_unit_test(a_full_cache_starts_again),
	    cmocka_unit_test(a_filter_with_too_many_tags_selects_everything),
	};
	json_set_alloc_funcs(counting_malloc, free);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
