/*
 * Virtual machines: any bytes as libvirt's XML, as a driver's line, as a page and as a row are refused, or say what
 * reads back to the same.
 */
#include "actions/vm/network/vlan.h"
#include "tests/fuzz/fuzz.h"

#include "actions/vm/definition/disk_rewrite.h"
#include "actions/vm/driver.h"
#include "actions/vm/definition/vm_definition.h"
#include "actions/vm/definition/qcow2_header.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/definition/vm_resize.h"

#include <assert.h>
#include <string.h>

static _Alignas(16) uint8_t memory[INVENTORY_SCRATCH], scratch_memory[INVENTORY_SCRATCH];
static uint8_t packed[FACT_VALUE_MAX];
static struct arena arena = {memory, sizeof memory, 0}, scratch = {scratch_memory, sizeof scratch_memory, 0};

static void try_line(const struct vm_seen *vm)
{
	char line[DRIVER_LINE_MAX];
	struct vm_seen back;
	size_t size = driver_write(vm, line, sizeof line);
	enum driver_answer answer = driver_read((struct bytes){(uint8_t *)line, size}, &back);
	/* bytes that are no UTF-8 are told by nobody */
	assert(size == 0 || answer == DRIVER_GARBLED || (answer == DRIVER_VM && strcmp(vm->name, back.name) == 0));
}

static void try_rewrite(struct bytes in, const struct vm_disk *disk)
{
	static struct vm_definition again;
	static char out[FACT_VALUE_MAX];
	struct disk_changes changes;
	disk_labels_parse(disk->source, &changes);
	changes = (struct disk_changes){1, {{.path = in.size % 2 ? "/a'<&" : NULL}}};
	memcpy(changes.list[0].label, disk->target, sizeof disk->target);
	size_t size = disk_rewrite(in, &changes, out, sizeof out);
	/* The result is UTF-8, whatever the input declares. */
	assert(size == 0 || strstr(out, "encoding") != NULL || vm_definition_read((struct bytes){(uint8_t *)out, size}, &again) == NULL);
}

static void try_definition(struct bytes in)
{
	static struct vm_definition read, again;
	static char whole[FACT_VALUE_MAX];
	static const struct vm_uuid uuid = {{1, 2, 3}};
	if (vm_definition_read(in, &read) != NULL)
		return;
	assert(read.vm.disk_count <= VM_LISTED_DISKS_MAX && read.vm.bridge_count <= VM_BRIDGES_MAX && read.inside <= in.size);
	read.vm.memory &= INT64_MAX;
	try_line(&read.vm);
	try_rewrite(in, &read.vm.disks[0]);
	size_t renamed = vm_definition_renamed(in, "other", whole, sizeof whole);
	assert(renamed == 0 || vm_definition_read((struct bytes){(uint8_t *)whole, renamed}, &again) == NULL);
	assert(renamed == 0 || strcmp(again.vm.name, "other") == 0);
	size_t resized;
	if (vm_resize(in, 3 << 20, 5, whole, sizeof whole, &resized) == NULL)
		assert(vm_definition_read((struct bytes){(uint8_t *)whole, resized}, &again) == NULL && again.vm.memory == 3 << 20 && again.vm.cpus == 5);
	size_t size = vm_definition_whole(in, &read, &uuid, whole, sizeof whole);
	if (size == 0 || read.vm.name[0] == '\0') /* without a name it is refused before */
		return;
	assert(vm_definition_read((struct bytes){(uint8_t *)whole, size}, &again) == NULL);
	assert(strcmp(again.vm.name, read.vm.name) == 0);
}

static void try_page(struct bytes in)
{
	static struct vm_page page, back;
	struct vm_head head;
	vm_head_decode(in, &arena, &head);
	if (!vm_page_decode(in, &arena, &page))
		return;
	size_t size = vm_page_encode(&page, &scratch, packed, sizeof packed);
	assert(size == 0 || (vm_page_decode((struct bytes){packed, size}, &arena, &back) && back.count <= page.count));
}

static void try_row(struct bytes in)
{
	struct vm_row row;
	if (vm_row_decode(in, &arena, &row))
		assert(vm_row_encode(&row, packed, sizeof packed) > 0);
}

static void try_needs(struct bytes in)
{
	static struct vm_seen vm;
	static struct vm_needs back;
	struct qcow2_header header;
	vm_needs_written(in, &vm.needs);
	assert(vm_needs_unpack(vm.needs.state, (struct bytes){(uint8_t *)vm.needs.packed, vm.needs.size}, &back));
	try_line(&vm);
	if (vm_needs_unpack(NEEDS_RESOLVED, in, &vm.needs))
		try_line(&vm);
	if (qcow2_header_read(in, &header) == QCOW2_READ)
		assert(strlen(header.backing_file) <= in.size && strlen(header.data_file) <= in.size);
}

static void try_vlan(struct bytes in)
{
	char name[4 * LINK_NAME_SIZE] = "";
	struct vlan vlan;
	if (in.size > 0 && in.size < sizeof name)
		memcpy(name, in.data, in.size);
	if (vlan_of_bridge(name, &vlan))
		assert(vlan.id >= 1 && vlan.id <= VLAN_ID_MAX && strlen(name) <= VM_BRIDGE_MAX && vm_name_legal(name));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bytes in = {data, size};
	struct vm_seen vm;
	try_definition(in);
	if (driver_read(in, &vm) == DRIVER_VM)
		try_line(&vm);
	try_page(in);
	try_row(in);
	try_needs(in);
	try_vlan(in);
	return 0;
}
