/* The invariants of expiry.h, from restic's snapshots to the IDs that are forgotten. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "actions/backup/expiry.h"
#include "proto/text/value.h"

#define GUEST "11111111-1111-4111-8111-111111111111"
#define OWN "owner=a,repository=vault"

static const struct catalog_reader reader = {"a", "vault"};

static bool same_day(int64_t time_ms, struct backup_date *out)
{
	*out = (struct backup_date){2027, 0, 0};
	return true;
}

static json_t *add(json_t *snapshots, const char *id, const char *tags)
{
	json_t *list = json_array();
	for (struct bytes tag; list_next(&tags, &tag);)
		json_array_append_new(list, json_stringn((const char *)tag.data, tag.size));
	json_t *snapshot = json_pack("{s:s, s:s, s:s, s:o}", "id", id, "short_id", id, "hostname",
	                             GUEST, "tags", list);
	json_array_append_new(snapshots, snapshot);
	return snapshot;
}

/* Of two tags with one prefix, the first counts. */
static void add_backup(json_t *snapshots, int time, const char *tags)
{
	char id[BACKUP_ID_SIZE], all[256];
	say(id, sizeof id, "d%d", time);
	say(all, sizeof all, "%s," MANIFEST_TAG ",name=web,data=%s,time=%d", tags, id, time);
	add(snapshots, id, DATA_TAG);
	id[0] = 'm';
	add(snapshots, id, all);
}

static void only_a_backup_of_the_same_group_expires(void **state)
{
	static const struct {
		const char *older, *newer;
		size_t forgotten;
	} cases[] = {
	    {OWN ",disk=vda:1", OWN ",disk=vda:1", 2},
	    {OWN ",disk=vda:1", OWN ",disk=sda:1,disk=vdb:2", 2},
	    {OWN ",disk=vda:1,job=x,without=vdb", OWN ",disk=vda:1,job=x,without=vdb", 2},
	    {OWN "," ADOPTED_TAG, OWN ",disk=vda:1", 2},
	    {OWN ",disk=vda:1,data=d2", OWN ",disk=vda:1", 1},
	    {OWN ",disk=vdb:2," ADOPTED_TAG, OWN ",disk=vda:1", 0},
	    {OWN, OWN ",disk=vda:1", 0},
	    {"disk=vda:1", OWN ",disk=vda:1", 0},
	    {"owner=b," OWN ",disk=vda:1", OWN ",disk=vda:1", 0},
	    {"repository=off," OWN ",disk=vda:1", OWN ",disk=vda:1", 0},
	    {OWN ",disk=vda:1,label=x", OWN ",disk=vda:1", 0},
	    {OWN ",disk=vda:1,job=x", OWN ",disk=vda:1", 0},
	    {OWN ",disk=vda:1,without=vdb", OWN ",disk=vda:1", 0},
	    {OWN ",disk=vda:1", OWN ",disk=vda:1,without=vdb", 0},
	    {OWN ",disk=vda:1,disk=vdb:2", OWN ",disk=vda:1,disk=vdb:3", 0},
	    {OWN ",disk=vda:0", OWN ",disk=vda:0", 0},
	    {OWN ",disk=vda:1", OWN ",disk=vda:1,essaim-doubtful", 0},
	    {OWN ",disk=vda:1,time=3", OWN ",disk=vda:1", 0},
	};
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct expiry expiry = {.date_of = same_day};
		json_t *snapshots = json_array();
		add_backup(snapshots, 1, cases[i].older);
		add_backup(snapshots, 2, cases[i].newer);
		json_t *backups = listing_backups(snapshots, reader);
		assert_int_equal(json_array_size(backups), 2);
		assert_true(retention_parse("1", &expiry.rules));
		expiry_mark(&expiry, backups,
		            json_array_get(backups, strstr(cases[i].older, "time=3") != NULL));
		json_t *ids = expiry_snapshots(backups);
		if (json_array_size(ids) != cases[i].forgotten)
			fail_msg("%zu snapshots go in case %zu", json_array_size(ids), i);
		json_decref(json_pack("[o, o, o]", ids, backups, snapshots));
	}
}

static void a_leftover_goes_only_if_nothing_unknown_may_need_it(void **state)
{
	static const struct {
		const char *other;
		bool changed;
		size_t forgotten;
	} cases[] = {{DATA_TAG "," OWN, false, 2},
	             {DATA_TAG, false, 1},
	             {DATA_TAG ",label=x," OWN, false, 1},
	             {DATA_TAG, true, 0},
	             {"mine", false, 0}};
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		json_t *snapshots = json_array(), *ids = json_array();
		add(snapshots, "d1", DATA_TAG "," OWN);
		json_t *other = add(snapshots, "x", cases[i].other);
		if (cases[i].changed)
			json_object_set_new(other, "original", json_string("y"));
		json_t *strays = listing_strays(snapshots, NULL);
		assert_int_equal(expiry_add_leftovers(strays, "another", reader, ids), 0);
		assert_int_equal(expiry_add_leftovers(strays, GUEST, reader, ids),
		                 2 - cases[i].forgotten);
		assert_int_equal(json_array_size(ids), cases[i].forgotten);
		json_decref(json_pack("[o, o, o]", ids, strays, snapshots));
	}
}

static void a_half_adopted_backup_is_listed_once_and_is_not_ours(void **state)
{
	json_t *snapshots = json_array();
	add_backup(snapshots, 1, OWN);
	json_object_set_new(add(snapshots, "x", MANIFEST_TAG ",name=web,data=d1,time=1"),
	                    "original", json_string("m1"));
	json_t *backups = listing_backups(snapshots, reader);
	assert_int_equal(json_array_size(backups), 1);
	assert_true(json_is_false(json_object_get(json_array_get(backups, 0), "own")));
	json_decref(json_pack("[o, o]", backups, snapshots));
}

static void a_repaired_backup_takes_no_other_ones_place(void **state)
{
	for (size_t has_tree = 0; has_tree < 2; has_tree++) {
		struct expiry expiry = {.date_of = same_day};
		json_t *snapshots = json_array();
		add_backup(snapshots, 2, has_tree ? OWN ",disk=vda:1,tree=a" : OWN ",disk=vda:1");
		json_object_update_new(json_array_get(snapshots, 0),
		                       json_pack("{s:s, s:s}", "original", "d2", "tree", "b"));
		add_backup(snapshots, 1, OWN ",disk=vda:1");
		add_backup(snapshots, 3, OWN ",disk=vda:1");
		json_t *backups = listing_backups(snapshots, reader);
		assert_int_equal(json_array_size(backups), 3 - has_tree);
		assert_true(retention_parse("2", &expiry.rules));
		expiry_mark(&expiry, backups, json_array_get(backups, 0));
		assert_int_equal(expiry.expired, 0);
		json_decref(json_pack("[o, o]", backups, snapshots));
	}
}

static void a_duplicate_of_the_data_goes_with_its_backup_unless_it_was_changed(void **state)
{
	for (size_t changed = 0; changed < 2; changed++) {
		json_t *snapshots = json_array();
		add_backup(snapshots, 1, OWN ",tree=a");
		json_object_set_new(json_array_get(snapshots, 0), "tree", json_string("a"));
		json_object_update_new(
		    add(snapshots, "x", DATA_TAG),
		    json_pack("{s:s, s:s}", "original", "d1", "tree", changed ? "b" : "a"));
		json_t *backups = listing_backups(snapshots, reader),
		       *strays = listing_strays(snapshots, backups);
		assert_int_equal(json_array_size(backups), 1);
		assert_int_equal(json_array_size(strays), changed);
		json_object_set(json_array_get(backups, 0), "expires", json_true());
		json_t *ids = expiry_snapshots(backups);
		assert_int_equal(json_array_size(ids), 3 - changed);
		json_decref(json_pack("[o, o, o, o]", ids, strays, backups, snapshots));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(only_a_backup_of_the_same_group_expires),
	    cmocka_unit_test(a_leftover_goes_only_if_nothing_unknown_may_need_it),
	    cmocka_unit_test(a_half_adopted_backup_is_listed_once_and_is_not_ours),
	    cmocka_unit_test(a_repaired_backup_takes_no_other_ones_place),
	    cmocka_unit_test(a_duplicate_of_the_data_goes_with_its_backup_unless_it_was_changed),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
