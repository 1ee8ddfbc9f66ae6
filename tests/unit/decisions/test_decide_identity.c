/* Workflows and jobs follow the guests and volumes that their names meant at first. */
#include "actions/backup/verb_backup.h"
#include "actions/engine/workflow.h"
#include "actions/vm/job_names.h"
#include "actions/vm/vm_preflight.h"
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

static int bind_job(const char *noun, const char *verb, struct job_row *job)
{
	return job_bind_names(view, verb_find(&verbs, noun, verb), job, &why);
}

static void a_job_confirms_only_the_states_of_its_own_guest(void **state)
{
	FOR_VARIANTS("same confirmed replaced both unknown deleted-later namesake-later")
	{
		struct job_row job = {.name = "purge"};
		bool later = is("deleted-later namesake-later");
		begin("");
		keep_disk("essaim-7-0", ONE_UUID);
		arguments_add(&job.arguments, "volume",
		              is("unknown") ? "db"
		              : later       ? "web"
		                            : "old");
		assert_only_in("unknown", bind_job("volume", "confirm", &job) != 0);
		if (is("confirmed replaced"))
			committed(kept_change(&changes, &list, true));
		if (later || is("replaced both"))
			keep_disk("essaim-8-0", is("deleted-later") ? WEB_UUID : OTHER_UUID);
		if (later) {
			say(list.deleted, sizeof list.deleted, "web");
			update_record();
		}
		assert_only_in("same confirmed deleted-later",
		               bind_job("volume", "confirm", &job) == 0);
		assert_only_in("both", says("several deleted machines"));
	}
}

static void a_job_confirms_only_the_old_disks_of_its_own_volume(void **state)
{
	FOR_VARIANTS("same replaced after-upgrade")
	{
		struct job_row job = {.name = "purge"};
		begin("");
		struct volume_row volume = add_volume("vms", "data", 0, "data");
		if (is("after-upgrade"))
			keep_disk("essaim-7-0", "vms/data");
		arguments_add(&job.arguments, "volume", "vms/data");
		assert_int_equal(bind_job("volume", "confirm", &job), 0);
		keep_disk("essaim-7-0", "vms/data");
		list.disks[0].id = disk_id_of(&volume) + is("replaced");
		update_record();
		assert_only_in("replaced", bind_job("volume", "confirm", &job) != 0);
	}
}

static void a_job_detaches_only_its_own_disk(void **state)
{
	static const char *const devices[] = {"vdb", "vms/data"};
	for (size_t i = 0; i < 2; i++) {
		FOR_VARIANTS("same detached replaced")
		{
			struct job_row job = {.name = "evening"};
			begin(DRIVE("vdb", "/vms/data.raw", ""));
			add_volume("vms", "data", 0, "data");
			arguments_add(&job.arguments, "device", devices[i]);
			arguments_add(&job.arguments, "name", "web");
			assert_int_equal(bind_job("vm", "detach", &job), 0);
			if (is("detached"))
				equip(web, "");
			if (is("replaced"))
				add_volume("vms", "data", 0, "newer");
			assert_only_in("replaced", bind_job("vm", "detach", &job) != 0);
		}
	}
}

static void a_job_cannot_revert_to_a_state_that_does_not_exist(void **state)
{
	FOR_VARIANTS("7 8 latest")
	{
		begin("");
		keep_state("essaim-7-0", web, NULL, NULL);
		give("name", "web");
		if (!is("latest"))
			give("to", is("7") ? "7" : "8");
		const struct plan_context request = {.view = view, .arguments = &op->arguments};
		assert_only_in("8", verb_vm_revert.validate(&request, &why) != 0);
	}
}

static void a_revert_by_a_former_name_is_confirmed_with_that_name(void **state)
{
	begin("");
	give("name", "former");
	give("confirm", "former");
	const struct plan_context request = {.view = view, .arguments = &op->arguments};
	assert_int_equal(vm_check_confirmed(&request, web, &why), 0);
}

static void a_uuid_confirms_only_its_own_guest(void **state)
{
	FOR_VARIANTS("own other word")
	{
		begin("");
		give("name", "web");
		give("confirm", is("own") ? WEB_UUID : is("other") ? ONE_UUID : "yes");
		assert_only_in("own", is_accepted("vm", "delete"));
		assert_only_in("other", says("is now another machine"));
		assert_string_equal(preflight.confirm, WEB_UUID);
		struct job_row job = {.name = "later", .arguments = op->arguments};
		assert_only_in("own", bind_job("vm", "delete", &job) == 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_child_follows_its_renamed_guest_and_refuses_a_replaced_one),
	    cmocka_unit_test(a_jobs_exclusion_follows_its_volume),
	    cmocka_unit_test(a_job_confirms_only_the_states_of_its_own_guest),
	    cmocka_unit_test(a_job_confirms_only_the_old_disks_of_its_own_volume),
	    cmocka_unit_test(a_job_detaches_only_its_own_disk),
	    cmocka_unit_test(a_job_cannot_revert_to_a_state_that_does_not_exist),
	    cmocka_unit_test(a_revert_by_a_former_name_is_confirmed_with_that_name),
	    cmocka_unit_test(a_uuid_confirms_only_its_own_guest),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
