/* The steps of `volume remove` and `volume rename`, on LVM and in folders. */
#include "actions/programs.h"
#include "tests/unit/decisions/fixtures/volume_group.h"

#define LV(name, tags, open)                                                                       \
	"{\"lv_name\":\"" name "\",\"lv_tags\":\"" tags "\",\"lv_device_open\":\"" open "\"}"
#define LVS(rows) "{\"report\":[{\"lv\":[" rows "]}]}"
#define DATA LV("data", "tag-data", "")

/* essaim-files prints the inode and the number of its names last. */
#define VOLUME_FILE "volume 512 0 0 77 1\n"
#define PENDING_FILE "pending 512 0 0 77 1\n"

static const struct verb *const removal = &verb_volume_remove, *const renaming =
								   &verb_volume_rename;

static void start(const struct verb *verb, const char *title)
{
	begin_group(!is("thin"));
	report_group(B, 'a', false);
	add_volume("vms", "data", 0, "tag-file");
	give("volume", title);
	if (verb == renaming)
		give("new", "next");
	assert_true(is_accepted("volume", verb->verb));
	launch();
}

static void the_storage_and_the_other_hosts_are_checked_again(void **state)
{
	FOR_VARIANTS("folder unmounted undeclared unnamed lvm activated")
	{
		start(removal, is("lvm activated") ? "lv/data" : "vms/data");
		set_folder(A, is("unmounted") ? INVENTORY_NONE : INVENTORY_SEEN);
		report_group(B, 'a', is("activated"));
		if (is("undeclared"))
			store_row(REGISTRY_STORAGE, text_bytes("vms"), (struct bytes){0});
		if (is("unnamed"))
			drop_from_memo("storage");
		assert_only_in("unmounted undeclared unnamed",
		               !may_begin(removal, "check the storage"));
		assert_only_in("undeclared unnamed", says("no longer declared"));
		assert_int_equal(check_of(removal, "check the other hosts"),
		                 is("activated") ? STEP_FAILED : STEP_SKIP);
		assert_only_in("lvm activated", may_begin(removal, "remove the volume"));
		assert_only_in("lvm activated", !may_begin(removal, "remove the file"));
	}
}

static void a_logical_volume_must_have_its_tag_and_its_name(void **state)
{
	static const struct {
		const char *report, *refusal;
	} cases[] = {
	    {LVS(DATA), NULL},
	    {LVS(LV("data", "a,tag-data,b", "")), NULL},
	    {LVS(LV("data", "tag-data2,tag-data", "")), NULL},
	    {LVS(LV("data", "tag-data2", "")), "volume forget --missing"},
	    {LVS(LV("data", "my-tag-data", "")), "volume forget --missing"},
	    {LVS(""), "volume forget --missing"},
	    {LVS(LV("root", "tag-data", "")), "lvrename vg root data"},
	    {"no report", "no report"},
	};
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		start(removal, "lv/data");
		assert_int_equal(judge(removal, "find the volume", 0, cases[i].report),
		                 cases[i].refusal == NULL ? STEP_OK : STEP_FAILED);
		assert_true(cases[i].refusal == NULL || says(cases[i].refusal));
	}
}

static void a_logical_volume_in_use_is_refused(void **state)
{
	const char *step = "check that the volume is unused";
	FOR_VARIANTS("unused mounted open no-mount-point fails snapshots thin below-drbd")
	{
		struct drbd_resource resource = side_of("Secondary", "UpToDate", NULL);
		bool open = is("mounted open no-mount-point fails");
		start(removal, "lv/data");
		say(resource.volumes[0].backing, sizeof resource.volumes[0].backing, "/dev/vg/%s",
		    is("below-drbd") ? "data" : "other");
		report_resource(A, resource);
		const char *found = open ? LVS(LV("data", "tag-data", "open")) : LVS(DATA);
		if (is("snapshots thin"))
			found = LVS(DATA "," LV("s1", "", "") "," LV("s2", "", ""));
		assert_int_equal(judge(removal, "find the volume", 0, found), STEP_OK);
		enum step_verdict verdict = check_of(removal, step);
		if (verdict == STEP_OK)
			verdict = judge(removal, step, is("open fails"),
			                is("mounted fails") ? "/mnt\n" : "");
		assert_int_equal(verdict, is("unused thin") ? STEP_SKIP : STEP_FAILED);
		assert_only_in("unused thin", why.cause != CAUSE_IN_USE);
		assert_only_in("mounted", says("mounted at"));
		assert_only_in("snapshots", says("(s1, s2)"));
		assert_only_in("below-drbd", says("essaim drbd show r0"));
	}
}

static void nothing_is_removed_unless_the_memo_names_the_volume(void **state)
{
	FOR_VARIANTS("complete no-place no-name")
	{
		start(removal, "lv/data");
		if (!is("complete"))
			drop_from_memo(is("no-name") ? "name" : "group");
		assert_only_in("complete", builds(removal, "remove the volume"));
		assert_only_in("complete", memmem(built.text, built.text_size, "lv_tags=tag-data",
		                                  sizeof "lv_tags=tag-data") != NULL);
		assert_only_in("complete",
		               judge(removal, "find the volume", 0, LVS(DATA)) == STEP_OK);
		assert_only_in("no-place no-name", says("does not name a volume"));
		start(removal, "vms/data");
		if (!is("complete"))
			drop_from_memo(is("no-name") ? "name" : "path");
		assert_only_in("complete", builds(removal, "remove the file"));
	}
}

static void a_probe_trusts_only_a_complete_answer(void **state)
{
	const char *withdraw = "rename the file for removal";
	const struct {
		const struct verb *verb;
		const char *step, *answer;
		enum step_verdict effect;
	} cases[] = {
	    {removal, "remove the volume", LVS(""), STEP_THERE},
	    {removal, "remove the volume", LVS(DATA), STEP_ABSENT},
	    {removal, "remove the volume", "", STEP_UNCERTAIN},
	    {renaming, "rename the volume", LVS(LV("next", "tag-data", "")), STEP_THERE},
	    {renaming, "rename the volume", LVS(LV("next", "other", "")), STEP_ABSENT},
	    {renaming, "rename the volume", LVS(DATA), STEP_ABSENT},
	    {removal, withdraw, PENDING_FILE, STEP_THERE},
	    {removal, withdraw, PENDING_FILE VOLUME_FILE, STEP_ABSENT},
	    {removal, withdraw, "", STEP_ABSENT},
	    {removal, "remove the file", VOLUME_FILE, STEP_THERE},
	    {removal, "remove the file", PENDING_FILE VOLUME_FILE, STEP_ABSENT},
	    {renaming, "rename the file", VOLUME_FILE, STEP_THERE},
	    {renaming, "rename the file", "volume 512 0 0 78 1\n", STEP_ABSENT},
	    {renaming, "rename the file", "volume 512 0 0 77 2\n", STEP_ABSENT},
	    {renaming, "rename the file", "", STEP_ABSENT},
	};
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		start(cases[i].verb,
		      strstr(cases[i].step, "file") != NULL ? "vms/data" : "lv/data");
		memo_set(op->memo, "inode", "77");
		FOR_VARIANTS("fails killed truncated complete")
		{
			assert_int_equal(
			    probe(cases[i].verb, cases[i].step, is("fails"), cases[i].answer),
			    is("complete") ? cases[i].effect : STEP_UNCERTAIN);
		}
	}
}

static void a_probe_is_uncertain_if_the_memo_is_incomplete(void **state)
{
	FOR_VARIANTS("tag new")
	{
		start(renaming, "lv/data");
		drop_from_memo(is("tag") ? "tag" : "new");
		assert_int_equal(probe(renaming, "rename the volume", 0, LVS("")), STEP_UNCERTAIN);
	}
}

static void forget_is_advised_only_for_a_missing_file(void **state)
{
	FOR_VARIANTS("killed fails missing there")
	{
		int code = is("there") ? FILE_DONE : is("fails") ? FILE_IN_USE : FILE_MISSING;
		start(renaming, "vms/data");
		assert_only_in("there", judge(renaming, "find the volume's file", is("fails"),
		                              is("there") ? VOLUME_FILE : "") == STEP_OK);
		assert_only_in("missing", says("volume forget --missing"));
		start(removal, "vms/data");
		assert_only_in("there",
		               judge(removal, "rename the file for removal", code, "") == STEP_OK);
		assert_only_in("missing", says("volume forget --missing"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_storage_and_the_other_hosts_are_checked_again),
	    cmocka_unit_test(a_logical_volume_must_have_its_tag_and_its_name),
	    cmocka_unit_test(a_logical_volume_in_use_is_refused),
	    cmocka_unit_test(nothing_is_removed_unless_the_memo_names_the_volume),
	    cmocka_unit_test(a_probe_trusts_only_a_complete_answer),
	    cmocka_unit_test(a_probe_is_uncertain_if_the_memo_is_incomplete),
	    cmocka_unit_test(forget_is_advised_only_for_a_missing_file),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
