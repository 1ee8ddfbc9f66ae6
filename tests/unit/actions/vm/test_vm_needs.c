/*
 * The description of a machine leaves nothing out silently, from the XML to the wire.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "actions/verbs.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/driver.h"
#include "actions/vm/migration/vm_portable.h"
#include "proto/text/text.h"

static struct vm_seen vm;

static bool no_rows(void *context, enum registry_kind kind, uint32_t *cursor,
                    struct registry_row *out)
{
	return false;
}

static const struct engine_view view = {.next_row = no_rows};

static const char *described(const char *elements)
{
	static char xml[2048], text[2048];
	struct vm_need need;
	say(xml, sizeof xml, "<domain><name>m</name><uuid>U</uuid>%s</domain>", elements);
	vm_needs_written(text_bytes(xml), &vm.needs);
	text[0] = '\0';
	for (uint32_t cursor = 0; vm_needs_next(&vm.needs, &cursor, &need);) {
		say(xml, sizeof xml, "%s %s", vm_need_kind_name(need.kind), need.source);
		say_more(text, sizeof text, xml);
	}
	return text;
}

static bool can_leave(const char *elements)
{
	struct step_why why;
	described(elements);
	return vm_can_leave(&view, &(struct vm_row){0}, &vm, &why);
}

static void state_is_found_wherever_libvirt_keeps_it(void **state)
{
	assert_string_equal(described("<os firmware='efi'/>"),
	                    "UEFI variables " VM_NVRAM_FOLDER "/m_VARS.fd");
	assert_string_equal(described("<os firmware='efi'><nvram>/v</nvram></os>"),
	                    "UEFI variables /v");
	assert_string_equal(
	    described("<os firmware='efi'><nvram type='file'><source file='/v'/></nvram></os>"),
	    "UEFI variables /v");
	assert_string_equal(described("<os firmware='efi'><loader stateless='yes'/></os>"), "");
	assert_string_equal(described("<devices><tpm><backend type='emulator'/></tpm></devices>"),
	                    "TPM state " VM_TPM_FOLDER "/U");
}

static void every_image_of_a_disk_is_listed(void **state)
{
	assert_string_equal(
	    described(
		"<devices><disk><source file='/top'/><backingStore><source dev='/middle'/>"
		"<backingStore><source protocol='rbd' name='p/base'/></backingStore></backingStore>"
		"<mirror><source file='/copy'/></mirror></disk><disk device='cdrom'/></devices>"),
	    "disk /top; disk /middle; network disk rbd:p/base; disk /copy");
}

static void what_is_local_or_unknown_prevents_a_move(void **state)
{
	assert_true(can_leave(
	    "<devices><disk><source protocol='nbd'><host name='nas'/></source></disk></devices>"));
	assert_false(can_leave(
	    "<devices><disk><source protocol='nbd'><host socket='/s'/></source></disk></devices>"));
	assert_false(
	    can_leave("<devices><disk type='vhostuser'><source path='/s'/></disk></devices>"));
	assert_false(can_leave("<devices><disk><source pool='p' volume='v'/></disk></devices>"));
	assert_false(can_leave("<devices><hostdev type='pci'/></devices>"));
	assert_false(can_leave("<devices><tpm><backend type='passthrough'/></tpm></devices>"));
	assert_false(can_leave("<qemu:commandline><qemu:arg value='-drive'/></qemu:commandline>"));
	assert_false(can_leave("<unclosed>"));
}

static void fill(struct vm_needs *needs, int disks)
{
	char path[64];
	*needs = (struct vm_needs){.state = NEEDS_RESOLVED};
	for (int i = 0; i < disks; i++) {
		say(path, sizeof path, "/srv/%050d", i);
		vm_needs_add(needs, &(struct vm_need){NEED_DISK, 0, "vda", path});
	}
}

static enum disk_use use_of_another_file(const struct vm_seen *machine)
{
	const char *reason;
	return disk_use_by(machine, "/srv/other", &reason);
}

static void what_does_not_fit_becomes_unknown(void **state)
{
	char line[DRIVER_LINE_MAX];
	struct vm_seen back;
	fill(&vm.needs, 100);
	assert_int_equal(use_of_another_file(&vm), DISK_USE_UNKNOWN);
	fill(&vm.needs, 50);
	assert_int_equal(use_of_another_file(&vm), DISK_UNUSED);
	assert_true(driver_write(&vm, line, sizeof line) > 0);
	assert_int_equal(driver_read(text_bytes(line), &back), DRIVER_VM);
	assert_memory_equal(&vm.needs, &back.needs, sizeof back.needs);
	assert_true(driver_write(&vm, line, 1000) > 0);
	assert_int_equal(driver_read(text_bytes(line), &back), DRIVER_VM);
	assert_int_equal(use_of_another_file(&back), DISK_USE_UNKNOWN);
}

static void a_full_page_drops_descriptions_before_machines(void **state)
{
	static alignas(16) uint8_t memory[INVENTORY_SCRATCH], value[FACT_VALUE_MAX];
	static struct vm_page page;
	struct arena arena = {memory, sizeof memory, 0};
	for (page.count = 0; page.count < 128; page.count++)
		fill(&page.list[page.count].needs, 20);
	size_t size = vm_page_encode(&page, &arena, value, sizeof value);
	assert_true(vm_page_decode((struct bytes){value, size}, &arena, &page));
	assert_int_equal(page.count, 128);
	assert_int_equal(use_of_another_file(&page.list[0]), DISK_UNUSED);
	assert_int_equal(use_of_another_file(&page.list[127]), DISK_USE_UNKNOWN);
}

static void a_kind_from_a_later_release_is_unknown(void **state)
{
	static const uint8_t packed[] = {200, 0, 0, 'x', 0};
	assert_false(
	    vm_needs_unpack(NEEDS_RESOLVED, (struct bytes){packed, sizeof packed - 1}, &vm.needs));
	assert_true(
	    vm_needs_unpack(NEEDS_RESOLVED, (struct bytes){packed, sizeof packed}, &vm.needs));
	assert_int_equal(use_of_another_file(&vm), DISK_USE_UNKNOWN);
}

/* Open operations and older members refer to them by number. */
static void the_released_steps_of_a_start_stay_in_place(void **state)
{
	static const char hosts[] = "1000000001111111";
	assert_int_equal(verb_vm_start.step_count, strlen(hosts));
	for (uint32_t i = 0; i < verb_vm_start.step_count; i++)
		assert_int_equal(verb_vm_start.steps[i].where, hosts[i] - '0');
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(state_is_found_wherever_libvirt_keeps_it),
	    cmocka_unit_test(every_image_of_a_disk_is_listed),
	    cmocka_unit_test(what_is_local_or_unknown_prevents_a_move),
	    cmocka_unit_test(what_does_not_fit_becomes_unknown),
	    cmocka_unit_test(a_full_page_drops_descriptions_before_machines),
	    cmocka_unit_test(a_kind_from_a_later_release_is_unknown),
	    cmocka_unit_test(the_released_steps_of_a_start_stay_in_place),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
