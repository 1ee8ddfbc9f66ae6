/* The work of the master when a host with many guests on DRBD dies. It must keep its lease
 * meanwhile. */
#include "actions/drbd/drbd_rows.h"
#include "tests/unit/decisions/fixtures/daemon.h"

#define GUESTS 200

static size_t decodes;

/* The linker's --wrap prescribes these symbols. */
bool real_decode(struct bytes in, struct drbd_row *out) __asm__("__real_drbd_row_decode");
bool counting_decode(struct bytes in, struct drbd_row *out) __asm__("__wrap_drbd_row_decode");

bool counting_decode(struct bytes in, struct drbd_row *out)
{
	decodes++;
	return real_decode(in, out);
}

/* B's guests each have a volume, and their copies on A are outdated. */
static void add_guests(uint32_t count)
{
	char disk[256];
	new_world();
	struct drbd_row resource = mirror(machine("web", B), DRBD_PER_DISK);
	resource.copies[0].outdated = true;
	for (resource.minor = 1; resource.minor < count; resource.minor++) {
		say(resource.name, sizeof resource.name, "r%u", resource.minor);
		say(resource.volume, sizeof resource.volume, "guest%u", resource.minor);
		store_resource(&resource);
		say(disk, sizeof disk, DISK("/dev/essaim/mirror/%s"), resource.volume);
		equip(machine(resource.volume, B), disk);
	}
}

static size_t decodes_per_guest(uint32_t count)
{
	add_guests(count);
	w.status.master = A;
	w.members[B].state = UNREACHABLE;
	w.permit_wait[B] = 0;
	start_daemon((struct ha_settings){0});
	decodes = 0;
	pass(1);
	assert_int_equal(status_of(stored("guest1")), VM_STATUS_NO_TARGET);
	return decodes / count;
}

static void a_guest_costs_no_decoding_of_other_resources(void **state)
{
	size_t among_few = decodes_per_guest(10);
	assert_in_range(decodes_per_guest(GUESTS), 1, 2 * among_few);
}

static void a_path_names_exactly_one_resource(void **state)
{
	static const char *const others[] = {"",
	                                     "guest1",
	                                     "/dev/essaim/mirror/",
	                                     "/dev/essaim/mirror/guest",
	                                     "/dev/essaim/other/guest1",
	                                     "/dev/vg0/guest1",
	                                     "/dev/drbd",
	                                     "/dev/drbd012"};
	struct drbd_row found;
	add_guests(20);
	assert_true(drbd_of_path(view, "/dev/essaim/mirror/guest12", &found, NULL) &&
	            found.minor == 12);
	assert_true(drbd_of_path(view, "/dev/drbd13", &found, NULL) && found.minor == 13);
	for (size_t i = 0; i < sizeof others / sizeof *others; i++)
		assert_false(drbd_of_path(view, others[i], &found, NULL));
}

static void a_reused_resource_name_does_not_mislead(void **state)
{
	struct drbd_row resource, found;
	add_guests(3);
	assert_true(drbd_of_volume(view, "mirror", "guest1", &resource, NULL));
	found = resource;
	say(found.volume, sizeof found.volume, "other");
	store_resource(&found);
	assert_false(drbd_of_volume(view, "mirror", "guest1", &found, NULL));
	say(resource.name, sizeof resource.name, "r9");
	store_resource(&resource);
	assert_true(drbd_of_volume(view, "mirror", "guest1", &found, NULL));
	assert_string_equal(found.name, "r9");
	struct engine_view without_search = *view;
	without_search.next_row = NULL;
	assert_true(drbd_of_volume(&without_search, "mirror", "guest1", &found, NULL));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_guest_costs_no_decoding_of_other_resources),
	    cmocka_unit_test(a_path_names_exactly_one_resource),
	    cmocka_unit_test(a_reused_resource_name_does_not_mislead),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
