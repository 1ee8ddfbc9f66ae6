/* The guards of `volume remove` and `volume rename` on a storage of type drbd. */
#include "actions/drbd/verb_drbd.h"
#include "tests/unit/decisions/fixtures/deletion.h"

static const struct verb *const removal = &verb_drbd_volume_remove, *const renaming =
									&verb_drbd_volume_rename;
static struct drbd_row resource;

/* The volume mirror/disk has copies on A and B. The variants describe the second one. */
static void begin_mirror(void)
{
	begin("");
	resource = mirror(web, DRBD_PER_DISK);
	if (!is("used"))
		equip(web, "");
	guest(A, web, VM_OFF);
	add_volume("mirror", "disk", 0, "tag-disk");
	resource.size = MIB;
	for (int side = 0; side < 2; side++)
		say(resource.copies[side].tag, sizeof resource.copies[side].tag, "tag-disk");
	resource.phase = is("building")                    ? DRBD_BUILDING
	                 : is("removing removing-missing") ? DRBD_REMOVING
	                                                   : DRBD_READY;
	resource.copies[1].outdated = resource.copies[1].missing = is("missing removing-missing");
	resource.copies[1].node = is("left left-old-cluster") ? GONE : B;
	store_resource(&resource);
	if (is("left-old-cluster"))
		w.status.level = DRBD_DEGRADED_LEVEL - 1;
	set_libvirt(B, INVENTORY_NONE); /* Only its copy makes B necessary. */
	if (is("silent dead split-dead"))
		silence(B, !is("silent"));
	if (is("split split-dead")) {
		struct drbd_resource side = side_of("Secondary", "UpToDate", NULL);
		report_resource(B, side);
		side.peers[0].said = DRBD_SAID_SPLIT_BRAIN;
		report_resource(A, side);
	}
}

static bool starts(const struct verb *verb)
{
	give("volume", "mirror/disk");
	if (verb == renaming)
		give("new", "next");
	bool accepted = is_accepted("volume", verb->verb);
	launch();
	return accepted;
}

static void replace_resource(void)
{
	committed(drbd_change(&changes, &resource, true, REGISTRY_ANY));
	resource.name[1]++;
	store_resource(&resource);
}

static void both_copies_take_part_unless_one_is_known_to_be_gone(void **state)
{
	const struct {
		const struct verb *verb;
		const char *both, *one;
	} cases[] = {
	    {removal, "fine removing removing-missing",
	     "dead split-dead missing left left-old-cluster"},
	    {renaming, "fine", "dead split-dead missing left"},
	};
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		FOR_VARIANTS("fine used no-resource building removing removing-missing silent dead "
		             "missing left left-old-cluster split split-dead")
		{
			begin_mirror();
			if (is("no-resource")) {
				say(resource.volume, sizeof resource.volume, "other");
				store_resource(&resource);
			}
			bool accepted = starts(cases[i].verb);
			assert_only_in(cases[i].both, accepted && plan.targets[1] == B);
			assert_only_in(cases[i].both, announces("both DRBD copies"));
			assert_only_in(cases[i].one, accepted && plan.targets[1] != B);
			assert_true(!accepted || plan.targets[0] == A);
			assert_only_in("silent", says("essaim node declare-dead b"));
			assert_only_in("split", says("essaim drbd recover"));
		}
	}
}

static void a_resource_is_marked_for_removal_only_after_the_commit(void **state)
{
	FOR_VARIANTS("committed early no-resource")
	{
		begin_mirror();
		assert_true(starts(removal));
		if (!is("early"))
			step_commit(context());
		if (is("no-resource"))
			replace_resource();
		assert_only_in("committed early",
		               committed(removal->leg_rows(context(), &changes, &why)));
		assert_true(end_as(removal, OPERATION_FAILED) && has_volume("mirror", "disk", 0));
		assert_only_in("early", !says("repeat the command"));
		assert_true(drbd_next(view, &(uint32_t){0}, &resource, NULL));
		assert_only_in("committed", resource.phase == DRBD_REMOVING);
	}
}

static void the_volume_and_its_resource_change_together(void **state)
{
	for (int renames = 0; renames < 2; renames++) {
		FOR_VARIANTS("done undone no-resource no-volume")
		{
			const struct verb *verb = renames ? renaming : removal;
			begin_mirror();
			assert_true(starts(verb));
			if (is("no-resource"))
				replace_resource();
			if (is("no-volume"))
				drop_volume("mirror", "disk", 0);
			assert_only_in("done undone", finish(verb));
			assert_only_in("done undone", why.text[0] == '\0');
			assert_only_in("undone no-resource", has_volume("mirror", "disk", 0));
			assert_only_in("done",
			               drbd_named(view, "mirror/disk", &resource, &why) != 0);
			assert_only_in(renames ? "done" : "",
			               has_volume("mirror", "next", 0) &&
			                   drbd_named(view, "mirror/next", &resource, &why) == 0);
		}
	}
}

static void a_link_is_not_renamed_without_a_new_name(void **state)
{
	begin_mirror();
	assert_true(starts(renaming) && builds(renaming, "rename its link"));
	drop_from_memo("new");
	assert_false(builds(renaming, "rename its link"));
}

static void the_copy_of_a_dead_member_stays_recorded(void **state)
{
	FOR_VARIANTS("dead missing left fine")
	{
		begin_mirror();
		assert_true(starts(removal) && finish(removal));
		assert_false(has_volume("mirror", "disk", 0));
		assert_only_in("dead", drbd_find(view, "r0", &resource, NULL));
		assert_only_in("dead", has_volume("mirror", resource.volume, 0) &&
		                           resource.copies[0].missing &&
		                           !resource.copies[1].missing);
	}
}

static void a_leftover_copy_on_a_third_member_is_reported(void **state)
{
	for (node_id node = B; node <= GONE; node++) {
		begin_mirror();
		resource.retired = (struct drbd_copy){
		    .node = node, .address = "10.0.0.3", .backing = "/dev/vg/old", .tag = "t"};
		store_resource(&resource);
		assert_true(starts(removal) && finish(removal));
		assert_int_equal(says("lvremove /dev/vg/old"), node != B && node != GONE);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(both_copies_take_part_unless_one_is_known_to_be_gone),
	    cmocka_unit_test(a_resource_is_marked_for_removal_only_after_the_commit),
	    cmocka_unit_test(the_volume_and_its_resource_change_together),
	    cmocka_unit_test(a_link_is_not_renamed_without_a_new_name),
	    cmocka_unit_test(the_copy_of_a_dead_member_stays_recorded),
	    cmocka_unit_test(a_leftover_copy_on_a_third_member_is_reported),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
