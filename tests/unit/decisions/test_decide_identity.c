/* Workflows and jobs follow the guests and volumes that their names meant at first. */
#include "actions/backup/verb_backup.h"
#include "actions/engine/workflow.h"
#include "actions/vm/job_names.h"
#include "tests/unit/decisions/fixtures/deletion.h"

static void a_child_follows_its_renamed_guest_and_refuses_a_replaced_one(void **state)
{
	FOR_VARIANTS("unchanged renamed replaced")
	{
		begin("");
		give("name", "web");
		give("disk", "1M@vms");
		assert_true(is_accepted("vm", "attach"));
		json_t *all = json_loadb((const char *)plan.blob, plan.blob_size, 0, NULL);
		const json_t *children = json_object_get(all, "children"),
			     *attach = json_array_get(children, 1);
		if (!is("unchanged"))
			machine("web", A);
		if (is("renamed")) {
			say(web->name, sizeof web->name, "www");
			store(web);
		}
		assert_true(workflow_follow_guest(view, json_array_get(children, 0)));
		assert_only_in("replaced", !workflow_follow_guest(view, attach));
		assert_string_equal(backup_text(json_object_get(attach, "arguments"), "name"),
		                    is("renamed") ? "www" : "web");
		json_decref(all);
	}
}

static void a_jobs_exclusion_follows_its_volume(void **state)
{
	FOR_VARIANTS("unchanged moved replaced")
	{
		struct job_row job = {.name = "nightly"};
		begin(DRIVE("vdb", "/vms/swap.raw", ""));
		add_volume("vms", "swap", 0, "tag-swap");
		arguments_add(&job.arguments, "name", "web");
		arguments_add(&job.arguments, "exclude", "vdb");
		assert_int_equal(job_bind_names(view, &verb_backup_run, &job, &why), 0);
		if (is("moved"))
			equip(web, DRIVE("vdb", "/vms/data", "") DRIVE("vdc", "/vms/swap.raw", ""));
		if (is("replaced"))
			add_volume("vms", "swap", 0, "newer");
		assert_int_equal(job_bind_names(view, &verb_backup_run, &job, &why), 0);
		const char *excluded = arguments_get(&job.arguments, "exclude");
		if (is("replaced"))
			assert_null(excluded);
		else
			assert_string_equal(excluded, is("moved") ? "vdc" : "vdb");
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_child_follows_its_renamed_guest_and_refuses_a_replaced_one),
	    cmocka_unit_test(a_jobs_exclusion_follows_its_volume),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
