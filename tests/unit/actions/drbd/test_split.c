/* Attributing changed blocks to volumes, and the decisions about a split brain. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "actions/drbd/split_plan.h"
#include "node/hand/drbd/disk_layout.h"
#include "proto/text/text.h"

#define MIB (UINT64_C(1) << 20)
#define BLOCK ((size_t)4096)
#define DATA_SIZE (32 * MIB)
#define SEGMENT(number, start, extent)                                                             \
	"segment" #number " {\nstart_extent = " #start "\nextent_count = 1\t# 4 Megabytes\n\n"     \
	"type = \"striped\"\nstripe_count = 1\t# linear\n\nstripes = [\n\"pv0\", " #extent         \
	"\n]\n}\n"

enum { WEB, DB, METADATA, UNALLOCATED };

/* With the partition at 3 MiB, extent N starts at 4 * (N + 1) MiB. */
/* clang-format off */
static const char group_text[] =
	"vg {\nextent_size = 8192\nphysical_volumes {\npv0 {\npe_start = 2048\n}\n}\n"
	"logical_volumes {\nweb {\nid = \"A\"\n" SEGMENT(1, 0, 2) SEGMENT(2, 1, 0) "}\n"
	"db {\nid = \"B\"\n" SEGMENT(1, 0, 1) "}\n}\n}\ndescription = \"x {\"\n";
/* clang-format on */

static struct disk_layout layout;
static struct {
	uint8_t bitmap[BLOCK], log[BLOCK], super[BLOCK];
} tail;
static struct split_report a, b;
static const struct split_pair pair = {"r0", {"a", "b"}, {&a, &b}};
static struct step_why why;

static bool read_tail(void *context, uint64_t offset, size_t size, void *out)
{
	assert_in_range(offset, DATA_SIZE, DATA_SIZE + sizeof tail - size);
	memcpy(out, (uint8_t *)&tail + (offset - DATA_SIZE), size);
	return true;
}

static void put(uint8_t *at, int64_t value)
{
	for (int i = 0; i < 4; i++)
		at[i] = (uint8_t)((uint64_t)value >> (24 - 8 * i));
}

static bool parse_with(const char *old, const char *new)
{
	char text[2 * sizeof group_text];
	const char *at = strstr(group_text, old);
	say(text, sizeof text, "%.*s%s%s", (int)(at - group_text), group_text, new,
	    at + strlen(old));
	layout_free(&layout);
	return layout_parse_group(&layout, text, 3 * MIB, DATA_SIZE);
}

static int begin(void **state)
{
	memset(&tail, 0, sizeof tail);
	put(tail.super + 60, 0x8374026c);
	put(tail.super + 68, -8);
	put(tail.super + 76, -16);
	put(tail.super + 80, BLOCK);
	put(tail.log, 0x69cb65a2);
	memset(tail.log + 164, 0xff, BLOCK - 164);
	assert_true(parse_with("", ""));
	a = layout.report;
	say(a.disk, sizeof a.disk, "UpToDate");
	say(a.backing, sizeof a.backing, "/dev/vg0/r0");
	a.history_count = 1;
	a.generation = (struct drbd_generation){true, 0xa1, 0x11, {0}};
	b = a;
	b.generation = (struct drbd_generation){true, 0xb0, 0x10, {0}};
	return 0;
}

/* One letter for each part: no, possibly, yes. */
static const char *changes(uint64_t counted_blocks)
{
	static char letters[UNALLOCATED + 2];
	const struct disk_source disk = {read_tail, NULL, DATA_SIZE + sizeof tail, DATA_SIZE};
	assert_true(parse_with("", ""));
	layout.report.changed_bytes = counted_blocks * BLOCK;
	layout_mark_changes(&layout, &disk, true);
	for (int i = 0; i <= UNALLOCATED; i++)
		letters[i] = "npy"[layout.report.parts[i].change];
	return letters;
}

static void every_changed_block_belongs_to_one_part(void **state)
{
	static const char *const by_extent[] = {"nnyn", "ynnn", "nynn", "ynnn",
	                                        "nnny", "nnny", "nnny", "nnny"};
	for (size_t block = 0; block < DATA_SIZE / BLOCK; block++) {
		tail.bitmap[block / 8] = (uint8_t)(1 << block % 8);
		assert_string_equal(changes(1), by_extent[block / 1024]);
		assert_true(layout.report.exact);
		tail.bitmap[block / 8] = 0;
	}
	assert_int_equal(layout.report.parts[UNALLOCATED].size, 4 * MIB);
	assert_int_equal(layout.ranges[0].offset, 12 * MIB);
}

static void what_the_bitmap_lacks_is_never_called_unchanged(void **state)
{
	assert_string_equal(changes(1), "pppp");
	put(tail.log + 164, 2);
	assert_string_equal(changes(1), "npnn");
	assert_false(layout.report.exact);
	put(tail.super + 60, 0x8374026d); /* DRBD 9 */
	assert_string_equal(changes(1), "pppp");
}

static void only_plain_volumes_are_mapped(void **state)
{
	assert_false(parse_with("striped", "thin"));
	assert_false(parse_with("stripe_count = 1", "stripe_count = 2"));
	assert_false(parse_with("pv0 {", "pv1 {\n}\npv0 {"));
	assert_false(parse_with("\"pv0\", 2", "\"pv0\", 7"));
	assert_false(parse_with("\"pv0\", 0", "\"other\", 0"));
	assert_false(parse_with("start_extent = 1", "start_extent = 2"));
	assert_false(parse_with("db {", "_metadata {"));
	assert_string_equal(layout.report.group, "vg");
}

static void a_report_is_read_only_if_it_is_whole(void **state)
{
	char text[1024];
	assert_true(split_report_write_line(&a, text, sizeof text));
	for (size_t size = 0; size < strlen(text); size++)
		assert_false(split_report_read((struct bytes){(uint8_t *)text, size}, &b));
	assert_true(split_report_read(text_bytes(text), &b));
	assert_int_equal(b.parts[DB].identity, a.parts[DB].identity);
	assert_false(split_report_write(&a, text, 50));
}

static void only_a_split_brain_is_repaired(void **state)
{
	assert_true(split_confirmed(&pair, &why));
	b.generation.bitmap = 0x20;
	assert_false(split_confirmed(&pair, &why));
	assert_non_null(strstr(why.text, "unrelated"));
	b.generation.current = 0x10;
	assert_false(split_confirmed(&pair, &why));
	say(b.disk, sizeof b.disk, "Inconsistent");
	assert_false(split_confirmed(&pair, &why));
	assert_non_null(strstr(why.text, "on 'b' is Inconsistent"));
}

static void the_suggestion_follows_the_evidence_in_order(void **state)
{
	struct split_evidence evidence[2] = {0};
	a.changed_bytes = b.changed_bytes = BLOCK;
	assert_int_equal(split_suggest(&pair, evidence, &why), -1);
	a.changed_bytes *= 2;
	assert_int_equal(split_suggest(&pair, evidence, &why), 0);
	evidence[1].running_machines = 1;
	assert_int_equal(split_suggest(&pair, evidence, &why), 1);
	evidence[1].outdated = true;
	assert_int_equal(split_suggest(&pair, evidence, &why), 0);
	a.changed_bytes = 0;
	assert_int_equal(split_suggest(&pair, evidence, &why), 1);
}

/* The fate of b's volume db; -1: the merge is refused. */
static int fate_with(const char *picks)
{
	enum split_fate fates[SPLIT_PARTS_MAX];
	return split_merge(&pair, 0, picks, SPLIT_POSSIBLY, fates, &why) ? (int)fates[DB] : -1;
}

static void a_merge_leaves_each_conflict_to_the_user(void **state)
{
	assert_int_equal(fate_with(NULL), FATE_DISCARD);
	a.parts[WEB].change = b.parts[DB].change = SPLIT_CHANGED;
	assert_int_equal(fate_with(NULL), FATE_WRITE_BACK);
	assert_int_equal(fate_with("db=a"), FATE_WRITE_BACK);
	a.parts[DB].change = SPLIT_POSSIBLY;
	assert_int_equal(fate_with("web=b"), -1);
	assert_int_equal(fate_with("web=b,db=a"), FATE_DISCARD);
	assert_int_equal(fate_with("db=b"), FATE_REPLACE);
	a.parts[DB].identity += 2; /* resized */
	assert_int_equal(fate_with("db=b"), -1);
	assert_int_equal(fate_with("db=a"), FATE_DISCARD);
	b.generation.bitmap = 0x20; /* Without a common parent, b may have changed web too. */
	assert_int_equal(fate_with("db=a"), -1);
	assert_false(split_picks_legal("db=a,db=b", pair.nodes, &why));
	assert_false(split_picks_legal("db=c", pair.nodes, &why));
	assert_false(split_picks_legal("db", pair.nodes, &why));
	assert_true(split_picks_known(&pair, "web=b,db=a", &why));
	assert_false(split_picks_known(&pair, "db=a,wbe=b", &why));
}

static void the_side_with_newer_metadata_survives_a_merge(void **state)
{
	assert_int_equal(split_merge_survivor(&pair, 0, &why), 0);
	b.history[b.history_count++] = b.history[0];
	b.history[0] = 7;
	assert_int_equal(split_merge_survivor(&pair, 0, &why), 1);
	a.history[a.history_count++] = a.history[0];
	a.history[0] = 8;
	assert_int_equal(split_merge_survivor(&pair, 0, &why), -1);
	assert_non_null(strstr(why.text, "both sides changed the LVM metadata"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup(every_changed_block_belongs_to_one_part, begin),
	    cmocka_unit_test_setup(what_the_bitmap_lacks_is_never_called_unchanged, begin),
	    cmocka_unit_test_setup(only_plain_volumes_are_mapped, begin),
	    cmocka_unit_test_setup(a_report_is_read_only_if_it_is_whole, begin),
	    cmocka_unit_test_setup(only_a_split_brain_is_repaired, begin),
	    cmocka_unit_test_setup(the_suggestion_follows_the_evidence_in_order, begin),
	    cmocka_unit_test_setup(a_merge_leaves_each_conflict_to_the_user, begin),
	    cmocka_unit_test_setup(the_side_with_newer_metadata_survives_a_merge, begin),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
