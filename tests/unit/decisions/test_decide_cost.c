/* How much of the ledger a plan parses and searches. A slow plan costs the master its lease. */
#include <stdlib.h>

#include "actions/storage/decode_cache.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/history/release_filter.h"
#include "tests/unit/decisions/fixtures/deletion.h"

static size_t allocations, searches;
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
	return real_view->next_row(context, kind, cursor, out);
}

static void count_confirmation(void)
{
	struct engine_view counting = *view;
	counting.next_row = counting_next_row;
	real_view = view;
	view = &counting;
	allocations = searches = 0;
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
	    cmocka_unit_test(a_definition_is_parsed_once),
	    cmocka_unit_test(a_full_cache_starts_again),
	    cmocka_unit_test(a_filter_with_too_many_tags_selects_everything),
	};
	json_set_alloc_funcs(counting_malloc, free);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
