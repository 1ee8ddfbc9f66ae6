/*
 * Two machines write to one disk if they call it by any of its names, and on two nodes only if it is shared.
 */
#include "actions/vm/definition/vm_disks.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "proto/text/arguments.h"

/* ---- a ledger with a shared group and a shared folder ---- */

static const struct storage_row storages[] = {
	{.name = "san", .type = STORAGE_LVM, .shared = true, .group = "vg-a"},
	{.name = "nas", .type = STORAGE_DIR, .shared = true, .path = "/srv/nas"},
};

static bool next_row(void *context, enum registry_kind kind, uint32_t *cursor, struct registry_row *out)
{
	static uint8_t value[4096];
	if (kind != REGISTRY_STORAGE || *cursor >= 2)
		return false;
	const struct storage_row *row = &storages[(*cursor)++];
	*out = (struct registry_row){.kind = kind, .bytes = {value, storage_row_encode(row, value, sizeof value)}};
	assert_true(out->bytes.size > 0);
	return true;
}

static const struct engine_view view = {.next_row = next_row};

static struct vm_seen with(const char *source, bool removable)
{
	struct vm_seen vm = {.disk_count = 1, .disks = {{.target = "vda", .removable = removable}}};
	snprintf(vm.disks[0].source, sizeof vm.disks[0].source, "%s", source);
	return vm;
}

static bool meet(const char *one, const char *other, bool here)
{
	struct vm_seen a = with(one, false), b = with(other, false);
	bool forth = disk_in_common(&view, &a, &b, here) != NULL;
	assert_true(forth == (disk_in_common(&view, &b, &a, here) != NULL));
	return forth;
}

static void a_volume_is_one_disk_by_each_of_its_names(void **state)
{
	assert_true(meet("/dev/vg0/web", "/dev/mapper/vg0-web", true));
	assert_true(meet("/dev/vg-a/my-web", "/dev/mapper/vg--a-my--web", true));
	assert_false(meet("/dev/vg0/web", "/dev/mapper/vg0-shop", true));
	assert_false(meet("/dev/vg/a-b", "/dev/mapper/vg-a-b", true));
	assert_true(meet("/srv/web.raw", "/srv/web.raw", true));
	assert_false(meet("", "", true));
}

static void on_two_nodes_only_what_is_shared_is_one_disk(void **state)
{
	assert_false(meet("/srv/web.raw", "/srv/web.raw", false));
	assert_false(meet("/dev/vg0/web", "/dev/vg0/web", false));
	assert_true(meet("/srv/nas/web.raw", "/srv/nas/web.raw", false));
	assert_true(meet("/dev/vg-a/web", "/dev/mapper/vg--a-web", false));
	assert_false(disk_is_shared(&view, "/dev/mapper/vg-a")); /* of the group "vg" */
	assert_false(disk_is_shared(&view, "/dev/mapper/vg--a--b-web"));
}

static void a_disk_is_called_by_its_storage(void **state)
{
	char title[DISK_TITLE_MAX + 1];
	assert_true(disk_title(&storages[1], "/srv/nas/web.raw", title));
	assert_string_equal(title, "nas/web");
	assert_true(disk_title(&storages[1], "/srv/nas/old/web.raw", title));
	assert_string_equal(title, "nas");
	assert_true(disk_title(&storages[1], "/srv/nas/web.qcow2", title));
	assert_string_equal(title, "nas");
	assert_true(disk_title(&storages[0], "/dev/vg-a/web", title));
	assert_string_equal(title, "san/web");
	assert_true(disk_title(&storages[0], "/dev/mapper/vg--a-web", title)); /* nobody undoes the doubled '-' */
	assert_string_equal(title, "san");
	assert_false(disk_title(&storages[0], "/srv/nas/web.raw", title));
	assert_false(disk_title(&storages[1], "", title));
}

static void what_is_only_read_is_nobody_s(void **state)
{
	struct vm_seen disk = with("/srv/cd.iso", false), drive = with("/srv/cd.iso", true);
	struct lock_list locks = {0};
	assert_null(disk_in_common(&view, &disk, &drive, true));
	assert_null(disk_in_common(&view, &drive, &disk, true));
	assert_true(disks_lock(&view, &drive, 1, &locks));
	assert_int_equal(locks.size, 0);
}

static bool lock_is_the_same(const char *one, node_id on, const char *other, node_id other_on)
{
	struct vm_seen a = with(one, false), b = with(other, false);
	struct lock_list locks[2] = {{0}, {0}};
	assert_true(disks_lock(&view, &a, on, &locks[0]) && disks_lock(&view, &b, other_on, &locks[1]));
	assert_true(locks[0].size > 0 && locks_legal(&locks[0]));
	return locks[0].size == locks[1].size && memcmp(locks[0].text, locks[1].text, locks[0].size) == 0;
}

static void a_disk_has_one_lock_wherever_it_is_the_same(void **state)
{
	assert_true(lock_is_the_same("/dev/vg-a/web", 1, "/dev/mapper/vg--a-web", 2));
	assert_true(lock_is_the_same("/srv/web.raw", 1, "/srv/web.raw", 1));
	assert_false(lock_is_the_same("/srv/web.raw", 1, "/srv/web.raw", 2));
	assert_false(lock_is_the_same("/srv/web.raw", 1, "/srv/old/web.raw", 1));
}

static void a_machine_s_disks_and_names_have_room_among_the_locks(void **state)
{
	struct vm_seen vm = {.disk_count = VM_LISTED_DISKS_MAX};
	struct lock_list locks = {0};
	char name[VM_NAME_MAX + 4];
	for (int i = 0; i < VM_LISTED_DISKS_MAX; i++)
		snprintf(vm.disks[i].source, sizeof vm.disks[i].source, "/srv/%0*d.raw", 240, i);
	snprintf(name, sizeof name, "vm %0*d", VM_NAME_MAX, 7);
	assert_true(locks_add(&locks, false, name) && locks_add(&locks, false, "11111111-1111-4111-8111-111111111111"));
	assert_true(disks_lock(&view, &vm, 1, &locks));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_volume_is_one_disk_by_each_of_its_names),
		cmocka_unit_test(on_two_nodes_only_what_is_shared_is_one_disk),
		cmocka_unit_test(a_disk_is_called_by_its_storage),
		cmocka_unit_test(what_is_only_read_is_nobody_s),
		cmocka_unit_test(a_disk_has_one_lock_wherever_it_is_the_same),
		cmocka_unit_test(a_machine_s_disks_and_names_have_room_among_the_locks),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
