/*
 * The filter of a live copy, between a model of QEMU's NBD client and a model of a thin disk.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "node/hand/copy/nbd_filter.h"

#include <cmocka.h>

enum { WRITE = 1, TRIM = 4, WRITE_ZEROES = 6 };
enum { SECTOR = 512, BLOCK = 65536, DISK = 16 * BLOCK };

static struct nbd_export export;
static uint8_t wanted[DISK], stored[DISK], message[32 + DISK];
static bool allocated[DISK / BLOCK];

static void put(uint8_t *at, size_t size, uint64_t number)
{
	for (; size > 0; number >>= 8)
		at[--size] = (uint8_t)number;
}

static uint64_t get(const uint8_t *at, size_t size)
{
	uint64_t number = 0;
	for (size_t i = 0; i < size; i++)
		number = number << 8 | at[i];
	return number;
}

static struct bytes pass(struct nbd_filter *filter, size_t size)
{
	int fd = memfd_create("message", 0);
	assert_int_equal(pwrite(fd, message, size, 0), size);
	struct bytes out = nbd_filter_read(filter, fd);
	assert_int_equal(lseek(fd, 0, SEEK_CUR), size);
	close(fd);
	return out;
}

static void new_disk(void)
{
	export = (struct nbd_export){.name = "drive-a", .size_bytes = DISK};
	memset(wanted, 0, sizeof wanted);
	memset(stored, 0, sizeof stored);
	memset(allocated, 0, sizeof allocated);
}

static struct nbd_filter connect_to(char letter)
{
	static const char go[] = "IHAVEOPT\0\0\0\7\0\0\0\15\0\0\0\7drive-a\0";
	struct nbd_filter filter = {.exports = &export, .export_count = 1};
	assert_int_equal(pass(&filter, 4).size, 4);
	memcpy(message, go, sizeof go);
	message[sizeof go - 3] = (uint8_t)letter;
	assert_int_equal(pass(&filter, sizeof go).size, sizeof go);
	return filter;
}

static void serve(struct bytes request, size_t header)
{
	uint64_t type = get(request.data + 6, 2), offset = get(request.data + 16, 8),
		 length = get(request.data + 24, header - 24);
	assert_int_equal(get(request.data + 8, 8), 4711);
	assert_int_equal(request.size, header + (type == WRITE ? length : 0));
	assert_int_equal(get(request.data + 4, 2), type == WRITE && header == 32 ? 32 : 0);
	assert_in_range(length, 1, DISK - offset);
	if (type == WRITE)
		memcpy(stored + offset, request.data + header, length);
	else if (type == WRITE_ZEROES)
		memset(stored + offset, 0, length);
	else
		assert_int_equal(type, TRIM);
	for (uint64_t at = offset; type != TRIM && at < offset + length; at += SECTOR)
		allocated[at / BLOCK] = true;
}

/* Zeros, except for the last byte of a WRITE. */
static void send_request(struct nbd_filter *filter, size_t header, unsigned type, size_t offset,
                         size_t length, uint8_t last)
{
	put(message, 4, header == 32 ? 0x21e41c71 : 0x25609513);
	put(message + 4, 2, type == WRITE && header == 32 ? 32 : 0);
	put(message + 6, 2, type);
	put(message + 8, 8, 4711);
	put(message + 16, 8, offset);
	put(message + 24, header - 24, length);
	memset(wanted + offset, 0, length);
	wanted[offset + length - 1] = type == WRITE ? last : 0;
	memcpy(message + header, wanted + offset, length);
	serve(pass(filter, header + (type == WRITE ? length : 0)), header);
	assert_int_equal(memcmp(stored, wanted, DISK), 0);
}

static unsigned blocks_allocated(void)
{
	unsigned count = 0;
	for (size_t i = 0; i < DISK / BLOCK; i++)
		count += allocated[i];
	return count;
}

static void zeros_take_no_space(void **state)
{
	for (size_t header = 28; header <= 32; header += 4) {
		new_disk();
		struct nbd_filter filter = connect_to('a');
		send_request(&filter, header, WRITE_ZEROES, 0, DISK, 0);
		send_request(&filter, header, WRITE, 0, DISK, 0);
		assert_int_equal(blocks_allocated(), 0);
		send_request(&filter, header, WRITE, (size_t)3 * BLOCK, BLOCK, 1);
		send_request(&filter, header, WRITE, 0, DISK, 0);
		assert_int_equal(blocks_allocated(), 1);
		nbd_filter_free(&filter);
	}
}

static size_t draw(uint64_t *seed, size_t limit)
{
	*seed = *seed * 6364136223846793005U + 1442695040888963407U;
	return (size_t)(*seed >> 33) % limit;
}

static void the_disk_always_has_what_was_sent(void **state)
{
	for (uint64_t run = 0; run < 40; run++) {
		uint64_t seed = run;
		new_disk();
		struct nbd_filter filter = connect_to('a');
		for (int i = 0; i < 30; i++) {
			size_t sectors = 1 + draw(&seed, 400);
			size_t offset = draw(&seed, DISK / SECTOR - sectors + 1) * SECTOR;
			size_t kind = draw(&seed, 3);
			send_request(&filter, run % 2 ? 32 : 28, kind == 0 ? WRITE_ZEROES : WRITE,
			             offset, sectors * SECTOR, kind == 1);
		}
		nbd_filter_free(&filter);
	}
}

static void another_export_gets_all_zeros(void **state)
{
	new_disk();
	memset(stored, 0xff, sizeof stored);
	struct nbd_filter filter = connect_to('b');
	send_request(&filter, 28, WRITE_ZEROES, 0, DISK, 0);
	nbd_filter_free(&filter);
}

static void two_connections_overwrite_each_other(void **state)
{
	new_disk();
	struct nbd_filter first = connect_to('a'), second = connect_to('a');
	send_request(&second, 28, WRITE, 0, BLOCK, 1);
	send_request(&first, 28, WRITE_ZEROES, 0, BLOCK, 0);
	nbd_filter_free(&first);
	nbd_filter_free(&second);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(zeros_take_no_space),
	    cmocka_unit_test(the_disk_always_has_what_was_sent),
	    cmocka_unit_test(another_export_gets_all_zeros),
	    cmocka_unit_test(two_connections_overwrite_each_other),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
