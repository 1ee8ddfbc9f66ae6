/*
 * The names of VLANs' bridges, and the verdicts on a host's uplinks.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "actions/vm/network/uplinks.h"

#define PICK(array) ((array)[(size_t)rand_r(&seed) % (sizeof(array) / sizeof((array)[0]))])

static void stored_names_keep_their_meaning(void **state)
{
	static const struct {
		const char *uplink, *id, *bridge;
	} rows[] = {{"br0", "20", "v20--br0"},
	            {"br--lan0", "4094", "v4094--br--lan0"},
	            {"enp129s0f1np1", "4094", "v4094--_dc33cfb"}};
	char name[LINK_NAME_SIZE];
	struct step_why why;
	struct vlan vlan, read;
	for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
		assert_true(vlan_from_options(rows[i].uplink, rows[i].id, &vlan, &why));
		assert_string_equal(vlan_link_name(&vlan, VLAN_BRIDGE, name), rows[i].bridge);
		assert_true(vlan_of_bridge(name, &read) && read.id == vlan.id);
		assert_true(vlan_has_uplink(&read, rows[i].uplink));
		assert_false(vlan_has_uplink(&read, "enp129s0f1np0"));
	}
}

static void other_names_are_ordinary_bridges(void **state)
{
	static const char *const names[] = {"",         "vmbr0v20",      "v20-br0",   "v--br0",
	                                    "v20--",    "v0--br0",       "v020--br0", "v4095--br0",
	                                    "t20--br0", "v2--ninechars", "v2--a b"};
	struct vlan vlan;
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
		assert_false(vlan_of_bridge(names[i], &vlan));
}

static void a_report_gives_the_verdict_of_its_host(void **state)
{
	static const char *const names[] = {"br0",    "br01",    "enp129s0f1np1",
	                                    "eth0.2", "v2--br0", "u1--br01"};
	static const enum link_kind kinds[] = {LINK_BRIDGE, LINK_ETHERNET, LINK_VLAN, LINK_VETH};
	static const uint32_t numbers[] = {0, 0, 1, 2, 3};
	char report[VM_HOST_BRIDGES_MAX + 1];
	struct host_link list[sizeof names / sizeof names[0]];
	const struct host_links links = {list, sizeof list / sizeof list[0]};
	struct step_why why;
	unsigned seed = 1, verdicts[2] = {0};
	for (unsigned round = 0; round < 5000; round++) {
		for (uint32_t i = 0; i < links.count; i++) {
			list[i] = (struct host_link){.index = i + 1, .kind = PICK(kinds)};
			list[i].master = PICK(numbers);
			list[i].parent = PICK(numbers);
			list[i].vlan_id = PICK(numbers);
			list[i].ours = PICK(numbers) == 1;
			list[i].up = PICK(numbers) != 1;
			say(list[i].name, sizeof list[i].name, "%s", names[i]);
		}
		uplinks_report(&links, report);
		struct vlan vlan = vlan_on(PICK(names), 1 + round % 2);
		bool can = vlan_can_be_built(&links, &vlan, &why);
		assert_int_equal(uplinks_report_allows(report, &vlan), can);
		verdicts[can]++;
	}
	assert_true(verdicts[false] > 500 && verdicts[true] > 500);
}

static void a_full_report_hides_no_obstacle(void **state)
{
	char report[VM_HOST_BRIDGES_MAX + 1];
	struct host_link list[200] = {
	    {.name = "eth0", .kind = LINK_ETHERNET, .index = 1, .up = true},
	    {.name = "br0", .kind = LINK_BRIDGE, .index = 2, .up = true}};
	const struct host_links links = {list, sizeof list / sizeof list[0]};
	for (uint32_t i = 2; i < links.count; i++)
		list[i] = (struct host_link){
		    .kind = LINK_VLAN, .index = i + 1, .parent = 1, .vlan_id = i};
	uplinks_report(&links, report);
	assert_string_equal(report, " br0 ");
}

static void each_break_on_the_way_to_the_uplink_is_seen(void **state)
{
	enum { CARD, UPLINK, BRIDGE, TRUNK, PORT, GUEST, COUNT };
	struct host_link list[COUNT] = {
	    {.name = "eth0", .kind = LINK_ETHERNET, .master = UPLINK + 1},
	    {.name = "br0", .kind = LINK_BRIDGE, .filters = true},
	    {.name = "v20--br0", .kind = LINK_BRIDGE, .ours = true},
	    {.name = "t20--br0", .kind = LINK_VETH, .ours = true, .master = BRIDGE + 1},
	    {.name = "u20--br0", .kind = LINK_VETH, .ours = true, .master = UPLINK + 1},
	    {.name = "vnet0", .kind = LINK_TAP, .master = BRIDGE + 1}};
	const struct host_links links = {list, COUNT};
	struct vlan vlan;
	uint32_t index = 0;
	for (uint32_t i = 0; i < COUNT; i++) {
		list[i].index = i + 1;
		list[i].up = true;
		list[i].membership = VLAN_TAGGED;
	}
	assert_false(vlan_next_in_use(&(struct host_links){list, GUEST}, &index, &vlan));
	assert_true(vlan_next_in_use(&links, &index, &vlan) && vlan.id == 20);
	assert_false(vlan_next_in_use(&links, &index, &vlan));
	for (uint32_t i = 0; i < GUEST; i++) {
		const struct host_link whole = list[i];
		list[i].up = false;
		assert_int_equal(vlan_is_connected(&links, &vlan), i == CARD);
		list[i] = whole;
		list[i].master = 0;
		assert_int_equal(vlan_is_connected(&links, &vlan), i != TRUNK && i != PORT);
		list[i] = whole;
		list[i].membership = VLAN_ABSENT;
		assert_int_equal(vlan_is_connected(&links, &vlan), whole.kind == LINK_BRIDGE);
		list[i] = whole;
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(stored_names_keep_their_meaning),
	    cmocka_unit_test(other_names_are_ordinary_bridges),
	    cmocka_unit_test(a_report_gives_the_verdict_of_its_host),
	    cmocka_unit_test(each_break_on_the_way_to_the_uplink_is_seen),
	    cmocka_unit_test(a_full_report_hides_no_obstacle),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
