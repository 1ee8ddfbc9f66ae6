/*
 * The record of UEFI variables and TPM state survives a torn write and ignores foreign data.
 */
#include "node/hand/virt/state/state_slots.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

static char filling[STATE_SLOT_SIZE];

static int used_device(void)
{
	int fd = memfd_create("device", 0);
	memset(filling, 'x', sizeof filling);
	for (int slot = 0; slot < 2; slot++)
		assert_int_equal(write(fd, filling, sizeof filling), sizeof filling);
	return fd;
}

static int store(int fd, size_t size)
{
	json_t *record;
	assert_int_equal(state_slots_read(fd, "web", &record), 0);
	record = record == NULL ? json_object() : record;
	json_object_set_new(record, "files", json_stringn(filling, size));
	int error = state_slots_write(fd, "web", record);
	json_decref(record);
	return error;
}

static size_t stored(int fd, const char *uuid)
{
	json_t *record;
	assert_int_equal(state_slots_read(fd, uuid, &record), 0);
	size_t size = json_string_length(json_object_get(record, "files"));
	json_decref(record);
	return size;
}

static void damage_to_any_byte_leaves_the_previous_version(void **state)
{
	int fd = used_device();
	assert_int_equal(store(fd, 1), 0);
	for (off_t at = 0; at < 120; at++) {
		assert_int_equal(store(fd, 30), 0);
		assert_int_equal(stored(fd, "web"), 30);
		assert_int_equal(pwrite(fd, "?", 1, at), 1);
		assert_int_equal(stored(fd, "web"), 1);
	}
	close(fd);
}

static void foreign_data_and_wrong_sizes_are_refused(void **state)
{
	json_t *record;
	int fd = used_device();
	assert_int_equal(stored(fd, "web"), 0);
	assert_int_equal(store(fd, 700000), 0);
	assert_int_equal(store(fd, STATE_SLOT_SIZE), EFBIG);
	assert_int_equal(stored(fd, "web"), 700000);
	assert_int_equal(stored(fd, "db"), 0);
	assert_int_equal(ftruncate(fd, STATE_SLOT_SIZE), 0);
	assert_int_equal(state_slots_read(fd, "web", &record), ENOSPC);
	close(fd);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(damage_to_any_byte_leaves_the_previous_version),
	    cmocka_unit_test(foreign_data_and_wrong_sizes_are_refused),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
