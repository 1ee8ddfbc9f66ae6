/*
 * What every storage driver must provide, and the manual's table of capabilities.
 * usage: test_drivers docs/storage.md [--rewrite]
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "actions/storage/drivers/driver.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "proto/text/text.h"

#define FOR_TYPES(row)                                                                             \
	for (struct storage_row row = first; (row).type < STORAGE_TYPES;                           \
	     (row).type++) /* NOLINT(bugprone-macro-parentheses) */
#define TABLE_START "| Capability |"

static const struct storage_row first = {
    .type = STORAGE_DIR, .name = "vm", .path = "/srv/vm", .group = "vg", .pool = "tank"};
static char manual[65536], expected[sizeof manual];

static void print_line(FILE *out, unsigned capability, const char *meaning)
{
	const char *separator = "";
	fprintf(out, "| `%s` | ", storage_capability_name(capability));
	FOR_TYPES(row)
	{
		if (!storage_has(&row, capability))
			continue;
		fprintf(out, "%s`%s`", separator, storage_type_name(row.type));
		separator = ", ";
	}
	fprintf(out, " | %s |\n", meaning);
}

/* Prints the manual with a new table, and closes the stream. */
static bool print_manual(FILE *out)
{
	const char *start = strstr(manual, TABLE_START);
	const char *end = start == NULL ? NULL : strstr(start, "\n\n");
	if (out == NULL || end == NULL)
		return false;
	fprintf(out, "%.*s" TABLE_START " Types | Meaning |\n|---|---|---|\n",
	        (int)(start - manual), manual);
#define PRINT(bit, symbol, name, meaning) print_line(out, CAPABILITY_##symbol, meaning);
	STORAGE_CAPABILITIES(PRINT)
	fputs(end + 1, out);
	return fclose(out) == 0;
}

static void the_manual_has_the_table_of_the_drivers(void **state)
{
	if (strcmp(manual, expected) != 0)
		fail_msg("the table is out of date: run this test with --rewrite");
}

static void a_driver_has_what_its_capabilities_need(void **state)
{
	FOR_TYPES(row)
	{
		const struct storage_driver *driver = storage_driver(&row);
		assert_true(storage_has(&row, CAPABILITY_LOCAL | CAPABILITY_SHARED));
		assert_int_equal(storage_has(&row, CAPABILITY_FILES), storage_has_path(row.type));
		assert_int_equal(storage_has(&row, CAPABILITY_LOGICAL),
		                 storage_has_group(row.type));
		assert_int_equal(storage_has(&row, CAPABILITY_VOLUMES), driver->steps != NULL);
		assert_int_equal(storage_has(&row, CAPABILITY_REPLICATED_VOLUMES),
		                 driver->see == NULL);
		assert_int_equal(driver->source_option != NULL, storage_has_source(row.type));
		assert_int_equal(driver->probe != NULL, driver->probe_subject != NULL);
	}
	assert_false(storage_has(&(struct storage_row){0}, ~0U));
}

static void a_volume_leads_to_its_source_and_back(void **state)
{
	static const char *const sources[] = {[DISK_FILE] = "/srv/vm/a-b.raw",
	                                      [DISK_LVM] = "/dev/vg/a-b",
	                                      [DISK_DEVICE] = "/dev/essaim/vm/a-b",
	                                      [DISK_POOLED] = "/dev/zvol/tank/a-b"};
	char source[DISK_PATH_SIZE], title[DISK_TITLE_MAX + 1];
	FOR_TYPES(row)
	{
		const struct storage_row neighbour = {.type = row.type,
		                                      .name = "vm-2",
		                                      .path = "/srv/vm-2",
		                                      .group = "vg-2",
		                                      .pool = "tank-2"};
		assert_true(storage_volume_path(&neighbour, "a-b", source, sizeof source));
		assert_false(disk_lies_on(&row, source));
		assert_true(storage_volume_path(&row, "a-b", source, sizeof source));
		assert_string_equal(source, storage_has(&row, CAPABILITY_NETWORK)
		                                ? "rbd:tank/a-b"
		                                : sources[storage_driver(&row)->disk_kind]);
		assert_true(disk_title(&row, source, title));
		assert_string_equal(title, "vm/a-b");
		assert_false(storage_volume_path(&row, "a-b", source, strlen(source)));
	}
}

static void a_source_that_is_no_path_is_locked_and_found_in_use(void **state)
{
	static struct vm_seen vm;
	struct lock_list of_guest = {0}, of_volume = {0};
	const char *reason;
	vm_needs_written(
	    text_bytes(
		"<domain><devices><disk type='network'><source protocol='rbd' name='vms/web'/>"
		"<target dev='vda'/></disk></devices></domain>"),
	    &vm.needs);
	assert_int_equal(disk_use_by(&vm, "rbd:vms/web", &reason), DISK_USED);
	assert_int_equal(disk_use_by(&vm, "rbd:vms/web-2", &reason), DISK_UNUSED);
	assert_true(disks_lock(NULL, &vm, 1, &of_guest) && disk_lock("rbd:vms/web", 0, &of_volume));
	assert_memory_equal(&of_guest, &of_volume, sizeof of_guest);
}

int main(int count, char **words)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_manual_has_the_table_of_the_drivers),
	    cmocka_unit_test(a_driver_has_what_its_capabilities_need),
	    cmocka_unit_test(a_volume_leads_to_its_source_and_back),
	    cmocka_unit_test(a_source_that_is_no_path_is_locked_and_found_in_use),
	};
	FILE *in = count > 1 ? fopen(words[1], "re") : NULL;
	if (in == NULL)
		return 2;
	size_t size = fread(manual, 1, sizeof manual - 1, in);
	fclose(in);
	if (size == sizeof manual - 1 || !print_manual(fmemopen(expected, sizeof expected, "w")))
		return 2;
	if (count > 2 && strcmp(words[2], "--rewrite") == 0)
		return !print_manual(fopen(words[1], "we"));
	return cmocka_run_group_tests(tests, NULL, NULL);
}
