/*
 * Virtual machines in words: libvirt's XML is understood or refused with a reason, and what is told of a machine,
 * on a driver's line, on a page and in a row, is read back as it was.
 */
#include "actions/vm/driver.h"
#include "actions/programs.h"
#include "proto/text/text.h"
#include "actions/vm/definition/vm_definition.h"
#include "actions/vm/definition/vm_resize.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static uint8_t value[FACT_VALUE_MAX];
static _Alignas(16) uint8_t memory[INVENTORY_SCRATCH];
static struct arena arena = {memory, sizeof memory, 0};
static struct vm_definition read;

/* As `virsh dumpxml` prints it, shortened; and what people write into it. */
static const char web[] =
	"<?xml version='1.0'?>\n<!-- <name>no</name> -->\n"
	"<domain type='kvm' id='3' xmlns:qemu=\"http://libvirt.org/schemas/domain/qemu/1.0\">\n"
	"  <name>web</name>\n  <uuid>4dea22b3-1d52-d8f3-2516-782e98ab3fa0</uuid>\n"
	"  <metadata><x:a xmlns:x='y'><name>inner</name></x:a></metadata>\n"
	"  <memory unit='MiB'>96</memory>\n  <currentMemory unit='KiB'>1</currentMemory>\n  <vcpu placement='static'>2</vcpu>\n"
	"  <devices>\n"
	"    <disk type='file' device='disk'><driver name='qemu' type='raw'/><source file='/srv/a &amp; b.raw' index='1'/>\n"
	"      <backingStore type='file'><source file='/srv/below.raw'/></backingStore><target dev='vda' bus='virtio'/></disk>\n"
	"    <disk type='file' device='cdrom'><target dev='sda'/><readonly/></disk>\n"
	"    <disk type='block' device='disk'><source dev='/dev/vg0/web'/><target dev='vdb'/></disk>\n"
	"    <interface type='bridge'><source bridge='br0'/></interface>\n"
	"    <interface type='bridge'><source bridge='br0'/></interface>\n"
	"    <interface type='network'><source network='default'/></interface>\n"
	"  </devices>\n</domain>\n";

static const char *understand(const char *xml)
{
	return vm_definition_read(text_bytes(xml), &read);
}

static void a_definition_says_who_it_is_and_what_it_takes(void **state)
{
	char text[VM_UUID_TEXT];
	assert_null(understand(web));
	assert_string_equal(read.vm.name, "web");
	assert_true(read.has_uuid && !read.too_long);
	vm_uuid_text(&read.vm.uuid, text);
	assert_string_equal(text, "4dea22b3-1d52-d8f3-2516-782e98ab3fa0");
	assert_int_equal(read.vm.memory, 96u << 20);
	assert_int_equal(read.vm.cpus, 2);
	assert_int_equal(read.disk_count, 3);
	assert_string_equal(read.vm.disks[0].source, "/srv/a & b.raw");
	assert_string_equal(read.vm.disks[0].target, "vda");
	assert_true(read.vm.disks[1].removable && read.vm.disks[1].source[0] == '\0');
	assert_string_equal(read.vm.disks[2].source, "/dev/vg0/web");
	assert_int_equal(read.vm.bridge_count, 1);
	assert_string_equal(read.vm.bridges[0], "br0");
}

static void only_the_whole_mark_makes_a_uuid_a_containers(void **state)
{
	struct vm_uuid uuid = {{1, 2, 3}};
	assert_false(vm_is_container(&uuid));
	vm_uuid_mark_container(&uuid);
	assert_true(vm_is_container(&uuid));
	assert_true(vm_names_container("4292f9ec-b9e0-8079-84db-d8d36c786331")); /* Ledgers store this form. */
	assert_false(vm_names_container("4292f9ec-b9e0-4079-84db-d8d36c786331"));
	assert_false(vm_names_container("4292f9ec-b9e0-8079-84db-d8d36c786332"));
	assert_false(vm_names_container("lxc1"));
}

static void one_without_a_uuid_gets_one_where_libvirt_reads_it(void **state)
{
	static const char bare[] = "<domain type='qemu'><name>a</name><memory>1024</memory></domain>";
	struct operation_row making = {.id = {1, 2, 3}, .number = 4};
	struct vm_uuid uuid;
	char out[400];
	assert_null(understand(bare));
	assert_false(read.has_uuid);
	assert_int_equal(read.vm.memory, 1024 * 1024); /* KiB, if nothing is said */
	vm_uuid_make(&making, &uuid);
	size_t size = vm_definition_whole(text_bytes(bare), &read, &uuid, out, sizeof out);
	assert_true(size > sizeof bare);
	assert_null(vm_definition_read((struct bytes){(uint8_t *)out, size}, &read));
	assert_true(read.has_uuid && vm_uuid_equal(&read.vm.uuid, &uuid));
	assert_int_equal(vm_definition_whole(text_bytes(bare), &read, &uuid, out, 20), 0);
	assert_null(understand(web));
	assert_int_equal(vm_definition_whole(text_bytes(web), &read, &uuid, (char *)value, sizeof value), strlen(web));
	assert_memory_equal(value, web, strlen(web));
}

static void a_definition_gets_another_name_and_nothing_else_of_it_changes(void **state)
{
	char out[4096];
	size_t size = vm_definition_renamed(text_bytes(web), "shop-2", out, sizeof out);
	const char *at = strstr(web, "<name>web</name>");
	assert_int_equal(size, strlen(web) + 3);
	assert_memory_equal(out, web, (size_t)(at - web));
	assert_memory_equal(out + (at - web), "<name>shop-2</name>", 19);
	assert_memory_equal(out + (at - web) + 19, at + 16, strlen(at + 16));
	assert_int_equal(vm_definition_renamed(text_bytes(web), "shop-2", out, size - 1), 0);
	assert_int_equal(vm_definition_renamed(text_bytes("<domain><uuid/></domain>"), "a", out, sizeof out), 0);
	assert_int_equal(vm_definition_renamed(text_bytes("<domain><name/></domain>"), "a", out, sizeof out), 0);
	assert_int_equal(vm_definition_renamed(text_bytes("<domain><name>a"), "b", out, sizeof out), 0);
	assert_int_equal(vm_definition_renamed(text_bytes("<domain><name>a</name><name>b</name></domain>"), "c", out, sizeof out), 0);
}

/* What libvirt 9 prints of a machine; `sizes` is its memory, `vcpu` its processors. */
static size_t printed(char *out, size_t room, const char *sizes, const char *vcpu, const char *more)
{
	return (size_t)snprintf(out, room, "<domain type='kvm'>\n  <name>web</name>\n%s  %s\n%s  <on_reboot>restart</on_reboot>\n</domain>\n", sizes, vcpu, more);
}

#define MEMORY(all, current) "  <memory unit='KiB'>" all "</memory>\n  <currentMemory unit='KiB'>" current "</currentMemory>\n"
#define CPUS(count) "<vcpu placement='static' cpuset='0-3'>" count "</vcpu>"

static void memory_and_processors_are_changed_and_nothing_else(void **state)
{
	static const char topology[] = "  <cpu><topology sockets='1' dies='1' cores='2' threads='2'/></cpu>\n";
	char before[1000], after[1000], out[1000];
	size_t size, length = printed(before, sizeof before, MEMORY("1048576", "1048576"), CPUS("1"), "");
	struct bytes xml = {(const uint8_t *)before, length};
	length = printed(after, sizeof after, MEMORY("2097152", "2097152"), CPUS("12"), "");
	assert_null(vm_resize(xml, 2ull << 30, 12, out, sizeof out, &size));
	assert_int_equal(size, length);
	assert_memory_equal(out, after, size);
	assert_non_null(vm_resize(xml, 2ull << 30, 12, out, size - 1, &size));
	length = printed(after, sizeof after, MEMORY("1048576", "1048576"), CPUS("3"), "");
	assert_null(vm_resize(xml, 0, 3, out, sizeof out, &size));
	assert_true(size == length && memcmp(out, after, size) == 0);
	length = printed(after, sizeof after, MEMORY("1025", "1025"), CPUS("1"), "");
	assert_null(vm_resize(xml, (1 << 20) + 1, 0, out, sizeof out, &size)); /* no less than was asked for */
	assert_true(size == length && memcmp(out, after, size) == 0);
	xml.size = printed(before, sizeof before, "  <memory unit='KiB'>1024</memory>\n", CPUS("1"), topology);
	length = printed(after, sizeof after, "  <memory unit='KiB'>4096</memory>\n", CPUS("4"), topology);
	assert_null(vm_resize(xml, 4 << 20, 4, out, sizeof out, &size)); /* as many as its topology makes */
	assert_true(size == length && memcmp(out, after, size) == 0);
	static const unsigned shapes[][4] = {{12, 2, 3, 2}, {6, 2, 3, 1}, {5, 1, 5, 1}}; /* CPUs, sockets, cores, threads */
	xml.size = printed(before, sizeof before, "", CPUS("8"), "<cpu><topology sockets='2' dies='2' cores='1' threads='2'/></cpu>");
	for (size_t i = 0; i < sizeof shapes / sizeof shapes[0]; i++) {
		snprintf(after, sizeof after, "<cpu><topology sockets='%u' cores='%u' threads='%u'/></cpu>", shapes[i][1], shapes[i][2], shapes[i][3]);
		assert_null(vm_resize(xml, 0, shapes[i][0], out, sizeof out, &size));
		assert_non_null(memmem(out, size, after, strlen(after)));
	}
}

static void what_one_number_cannot_say_is_refused(void **state)
{
	static const char plain[] = MEMORY("1048576", "1048576"), one[] = CPUS("1");
	static const struct {
		const char *memory, *vcpu, *more;
		const char *against_memory, *against_cpus; /* a word of the reason; NULL: it is done */
	} cases[] = {
		{MEMORY("1048576", "524288"), one, "", "(currentMemory)", NULL},
		{"  <maxMemory slots='4' unit='KiB'>9000000</maxMemory>\n" MEMORY("1048576", "1048576"), one, "", "(maxMemory)", NULL},
		{plain, one, "  <cpu><numa><cell id='0' cpus='0' memory='1048576' unit='KiB'/></numa></cpu>\n", "NUMA", "NUMA"},
		{plain, one, "  <devices><memory model='dimm'/></devices>\n", "memory devices", NULL},
		{plain, "<vcpu placement='static' current='1'>4</vcpu>", "", NULL, "(vcpu current)"},
		{plain, one, "  <vcpus><vcpu id='0' enabled='yes'/></vcpus>\n", NULL, "(vcpus)"},
		{"  <memory unit='MiB'>1024</memory>\n", one, "", "usual form", NULL},
		{"", "", "", "value to change", "value to change"},
		{"<memory>1</memory><memory>2</memory>", "<vcpu>1</vcpu><vcpu>2</vcpu>", "", "usual form", "usual form"},
	};
	char xml[1000], out[1000];
	size_t size;
	for (size_t i = 0; i < 2 * sizeof cases / sizeof cases[0]; i++) {
		const char *wanted = i % 2 == 0 ? cases[i / 2].against_memory : cases[i / 2].against_cpus;
		struct bytes in = {(const uint8_t *)xml, printed(xml, sizeof xml, cases[i / 2].memory, cases[i / 2].vcpu, cases[i / 2].more)};
		const char *wrong = vm_resize(in, i % 2 == 0 ? 2ull << 30 : 0, i % 2, out, sizeof out, &size);
		if (i % 2 == 1 && wrong == NULL) /* not the number that it has */
			wrong = vm_resize(in, 0, 2, out, sizeof out, &size);
		if ((wrong == NULL) != (wanted == NULL) || (wanted != NULL && strstr(wrong, wanted) == NULL))
			fail_msg("case %zu: %s", i / 2, wrong == NULL ? "it is done" : wrong);
	}
	assert_non_null(vm_resize(text_bytes("<domain><memory>1"), 1 << 20, 0, out, sizeof out, &size));
}

static void tags_are_words_with_commas_between(void **state)
{
	static const char *const good[] = {"", "prod", "prod,web-1,a.b"}, *const bad[] = {",", "a,", ",a", "a,,b", "a b", "a;b", "a\n"};
	for (size_t i = 0; i < sizeof good / sizeof good[0]; i++)
		assert_true(vm_tags_legal(good[i]));
	for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
		assert_false(vm_tags_legal(bad[i]));
}

static void what_is_no_definition_is_refused_with_a_reason(void **state)
{
	static const char *const bad[] = {
		"", "web", "<domain>", "<domain></domian>", "<domain a></domain>", "<domain a=b></domain>", "<domain/><domain/>",
		"<!DOCTYPE d [<!ENTITY a 'b'>]><domain/>", "<domain>&a;</domain>", "<domain><!-- </domain>", "<network><name>a</name></network>",
		"<domain a='b", "<domain><a></domain></a>", "</domain>", "<", "<domain", "<domain>&#x;&#</domain>", "<domain>\xff</domain>", "<domain/>x",
	};
	for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
		if (understand(bad[i]) == NULL)
			fail_msg("'%s' is taken", bad[i]);
	}
	char deep[8192] = "";
	for (int i = 0; i < 2100; i++)
		strcat(deep, "<a>");
	assert_string_equal(understand(deep), "its XML elements are nested too deeply");
	strcpy(deep + 3 * 2048, "<b/>"); /* stopped in one that ends at once */
	assert_string_equal(understand(deep), "its XML elements are nested too deeply");
	for (size_t size = 0; size < strlen(web) - 1; size++) /* what was cut off is no whole */
		assert_non_null(vm_definition_read((struct bytes){(const uint8_t *)web, size}, &read));
}

static struct vm_seen machine(uint32_t number)
{
	struct vm_seen vm = read.vm;
	snprintf(vm.name, sizeof vm.name, "vm\"\\%u", number);
	for (uint32_t i = 0; i < VM_UUID_SIZE; i++)
		vm.uuid.bytes[i] = (uint8_t)(number >> (i % 2 * 8));
	vm.state = number % VM_STATES;
	vm.persistent = number % 2;
	vm.autostart = number % 3 == 0;
	return vm;
}

static void a_driver_s_line_reads_back(void **state)
{
	char line[DRIVER_LINE_MAX];
	struct vm_seen back;
	assert_null(understand(web));
	for (uint32_t i = 0; i < 12; i++) {
		struct vm_seen vm = machine(i);
		assert_true(driver_write(&vm, line, sizeof line) > 0);
		assert_int_equal(driver_read(text_bytes(line), &back), DRIVER_VM);
		assert_memory_equal(&vm, &back, sizeof vm);
	}
	assert_int_equal(driver_write(&back, line, 40), 0);
	assert_int_equal(driver_read(text_bytes("{}"), &back), DRIVER_NONE);
	assert_int_equal(driver_read(text_bytes(""), &back), DRIVER_GARBLED);
	assert_int_equal(driver_read(text_bytes("[]"), &back), DRIVER_GARBLED);
	assert_int_equal(driver_read(text_bytes("{\"uuid\": \"x\"}"), &back), DRIVER_GARBLED);
}

static void five_hundred_fit_their_pages_and_read_back(void **state)
{
	static struct vm_seen list[VMS_MAX];
	static struct vm_page page, back;
	uint32_t pages = vm_pages_for(VMS_MAX, 0), total = 0;
	assert_null(understand(web));
	for (uint32_t i = 0; i < VMS_MAX; i++)
		list[i] = machine(i);
	assert_int_equal(pages, VM_PAGES_MAX);
	for (uint32_t i = 0; i < pages; i++) {
		memset(&page, 0, sizeof page);
		memset(&back, 0, sizeof back);
		vm_page_take(list, VMS_MAX, pages, i, &page);
		size_t size = vm_page_encode(&page, &arena, value, sizeof value);
		assert_true(size > 0 && vm_page_decode((struct bytes){value, size}, &arena, &back));
		assert_memory_equal(&page, &back, sizeof page);
		total += page.count;
	}
	assert_int_equal(total, VMS_MAX);
	struct vm_head head = {.state = INVENTORY_UNKNOWN, .since_wall = 7, .page_count = 2, .vm_count = 70, .bridges = " br0 br1 "}, head_back;
	size_t size = vm_head_encode(&head, value, sizeof value);
	assert_true(vm_head_decode((struct bytes){value, size}, &arena, &head_back));
	assert_true(head_back.state == INVENTORY_UNKNOWN && head_back.since_wall == 7 && head_back.page_count == 2);
	assert_int_equal(head_back.vm_count, 70);
	assert_string_equal(head_back.bridges, " br0 br1 ");
}

static void a_row_keeps_the_definition_whole(void **state)
{
	static uint8_t text[VM_DEFINITION_MAX + 1], packed[VM_ROW_MAX];
	struct vm_row row = {.name = "web", .node = 7, .autostart = true, .order = 12, .tags = "a,b", .restart = true, .armed = 7, .operation = 9, .definition = {text, VM_DEFINITION_MAX}};
	struct vm_row back;
	struct arena small = {memory, VM_ROW_ARENA, 0};
	memset(text, 'x', sizeof text);
	size_t size = vm_row_encode(&row, packed, sizeof packed);
	assert_true(size > 0 && vm_row_decode((struct bytes){packed, size}, &small, &back));
	assert_string_equal(back.name, "web");
	assert_true(back.autostart && back.node == 7 && back.operation == 9 && back.order == 12);
	assert_string_equal(back.tags, "a,b");
	assert_true(vm_armed(&back));
	back.node = 8; /* placed elsewhere: that host has to say so itself */
	assert_false(vm_armed(&back));
	assert_int_equal(back.definition.size, VM_DEFINITION_MAX);
	assert_memory_equal(back.definition.data, text, VM_DEFINITION_MAX);
	row.definition.size++;
	size = vm_row_encode(&row, value, sizeof value);
	assert_false(vm_row_decode((struct bytes){value, size}, &arena, &back));
	row.definition.size = 1;
	strcpy(row.name, "a/b");
	size = vm_row_encode(&row, value, sizeof value);
	assert_false(vm_row_decode((struct bytes){value, size}, &arena, &back));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_definition_says_who_it_is_and_what_it_takes),
		cmocka_unit_test(only_the_whole_mark_makes_a_uuid_a_containers),
		cmocka_unit_test(one_without_a_uuid_gets_one_where_libvirt_reads_it),
		cmocka_unit_test(a_definition_gets_another_name_and_nothing_else_of_it_changes),
		cmocka_unit_test(memory_and_processors_are_changed_and_nothing_else),
		cmocka_unit_test(what_one_number_cannot_say_is_refused),
		cmocka_unit_test(tags_are_words_with_commas_between),
		cmocka_unit_test(what_is_no_definition_is_refused_with_a_reason),
		cmocka_unit_test(a_driver_s_line_reads_back),
		cmocka_unit_test(five_hundred_fit_their_pages_and_read_back),
		cmocka_unit_test(a_row_keeps_the_definition_whole),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
