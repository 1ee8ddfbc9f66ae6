/* The guards of `vm confirm`, `volume confirm` and expiry. */
#include "tests/unit/decisions/fixtures/deletion.h"

static void a_kept_disk_stays_while_a_guest_has_it_or_misses_it(void **state)
{
	FOR_VARIANTS("reported missed replaced")
	{
		begin("");
		keep_disk("essaim-7-0", ONE_UUID);
		stranger(B, is("reported") ? "/vms/old.kept-7-0" : "/vms/old");
		truth[B].identity = is("missed") ? "" : NULL;
		give("volume", "7");
		assert_only_in("replaced", is_accepted("volume", "confirm"));
	}
}

static void the_name_of_two_deleted_guests_is_refused_with_the_choices(void **state)
{
	FOR_VARIANTS("one-guest two-guests by-number")
	{
		begin("");
		keep_disk("essaim-7-0", ONE_UUID);
		keep_disk("essaim-8-0", is("one-guest") ? ONE_UUID : OTHER_UUID);
		give("volume", is("by-number") ? "8" : "old");
		bool accepted = is_accepted("volume", "confirm");
		assert_only_in("two-guests", !accepted && says("confirm 7") && says("confirm 8"));
		assert_only_in("one-guest", accepted && strstr(plan.told, "kept-7") != NULL);
	}
}

static void so_is_the_name_of_two_volumes(void **state)
{
	FOR_VARIANTS("one-volume two-volumes")
	{
		begin("");
		for (uint64_t i = 0; i < 2; i++) {
			keep_disk(i == 0 ? "essaim-7-0" : "essaim-8-0", "vms/data");
			list.disks[0].id = is("one-volume") ? 5 : 5 + i;
			committed(kept_change(&changes, &list, false));
		}
		give("volume", "vms/data");
		assert_only_in("one-volume", is_accepted("volume", "confirm"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_kept_disk_stays_while_a_guest_has_it_or_misses_it),
	    cmocka_unit_test(the_name_of_two_deleted_guests_is_refused_with_the_choices),
	    cmocka_unit_test(so_is_the_name_of_two_volumes),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
