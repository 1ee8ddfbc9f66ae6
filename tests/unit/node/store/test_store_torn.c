/*
 * What a power cut, a torn write and a damaged place do to the store's file, on real SQLite files.
 *
 * A list of transactions is written, and after each the files are kept as they then were. From these
 * are made the files that a machine may find after a power cut: of what was not yet synced any part
 * may be there, and the rest be anything. Opened by the real code each must hold exactly the first so
 * many transactions, with all that had ended; where that cannot be, it must be refused.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/store/data_folder.h"
#include "node/store/store_file.h"

#define SECTOR 4096
#define WAL_HEADER 32
#define WAL_FRAME (24 + 4096)
#define TRANSACTIONS 12
#define REFUSED (-1)

struct image {
	uint8_t *data;
	size_t size;
};

/* The two files as they were when the transaction of that number had ended. */
struct moment {
	struct image db, wal;
};

struct fixture {
	char folder[64];
	struct moment after[TRANSACTIONS + 1];
	struct image index; /* SQLite's -shm, as it was after the last */
	uint32_t opened;
	struct error error; /* why the last one was refused */
};

/* ---- files ---- */

static struct image read_file(const struct fixture *f, const char *name)
{
	char path[FOLDER_PATH_SIZE];
	data_folder_path(f->folder, name, path);
	struct image out = {NULL, 0};
	FILE *in = fopen(path, "r");
	if (in == NULL)
		return out;
	assert_int_equal(fseek(in, 0, SEEK_END), 0);
	out.size = (size_t)ftell(in);
	rewind(in);
	out.data = malloc(out.size + 1);
	assert_non_null(out.data);
	assert_int_equal(fread(out.data, 1, out.size, in), out.size);
	fclose(in);
	return out;
}

static void write_file(const struct fixture *f, const char *name, struct image image)
{
	char path[FOLDER_PATH_SIZE];
	data_folder_path(f->folder, name, path);
	FILE *out = fopen(path, "w");
	assert_non_null(out);
	assert_int_equal(fwrite(image.data, 1, image.size, out), image.size);
	fclose(out);
}

static struct image copy_image(struct image from)
{
	struct image out = {malloc(from.size + 1), from.size};
	assert_non_null(out.data);
	memcpy(out.data, from.data, from.size);
	return out;
}

static bool same_image(struct image a, struct image b)
{
	return a.size == b.size && memcmp(a.data, b.data, a.size) == 0;
}

/* ---- writing the list ---- */

/* Every transaction changes every table, so that a part of one shows; `size`: of the larger row. */
static void write_transaction(struct store_file *file, uint32_t number, size_t size)
{
	static char value[200000];
	char text[16];
	assert_true(size < sizeof value);
	memset(value, 'a' + (int)(number % 26), size);
	snprintf(text, sizeof text, "%u", number);
	struct bytes said = {(uint8_t *)text, strlen(text)};
	struct store_op ops[] = {
		{.kind = STORE_ROW, .key = {(const uint8_t *)"first", 5}, .value = said},
		{.kind = STORE_ENTRY, .index = number, .value = said},
		{.kind = STORE_ROW, .key = {(const uint8_t *)"large", 5}, .value = {(uint8_t *)value, size}},
		{.kind = STORE_DURABLE, .value = said},
	};
	assert_true(store_file_begin(file));
	for (size_t i = 0; i < sizeof ops / sizeof ops[0]; i++)
		assert_true(store_file_apply(file, &ops[i]));
	assert_true(store_file_commit(file));
}

static void keep_moment(struct fixture *f, uint32_t number)
{
	f->after[number] = (struct moment){read_file(f, "store.db"), read_file(f, "store.db-wal")};
}

/* `before` transactions of `size` are written first, and not kept: they make the log begin anew. */
static void write_list(struct fixture *f, uint32_t before, size_t size)
{
	struct store_file file;
	if (store_file_open(f->folder, &file, &f->error) < 0)
		fail_msg("%s", f->error.text);
	for (uint32_t n = 1; n <= before; n++)
		write_transaction(&file, n, size);
	keep_moment(f, 0);
	for (uint32_t n = 1; n <= TRANSACTIONS; n++) {
		write_transaction(&file, before + n, 5000);
		keep_moment(f, n);
	}
	f->index = read_file(f, "store.db-shm");
	store_file_close(&file);
}

/* ---- reading what is left ---- */

struct found {
	long record, first, entries;
	char large;
};

static long number_in(struct bytes text)
{
	char digits[16] = "";
	assert_true(text.size < sizeof digits);
	memcpy(digits, text.data, text.size);
	return strtol(digits, NULL, 10);
}

static bool found_record(void *context, struct bytes record)
{
	struct found *found = context;
	found->record = number_in(record);
	return true;
}

static bool found_row(void *context, struct bytes key, struct bytes value)
{
	struct found *found = context;
	if (key.data[0] == 'f') {
		found->first = number_in(value);
		return true;
	}
	found->large = (char)value.data[0];
	for (size_t i = 0; i < value.size; i++)
		assert_int_equal(value.data[i], found->large);
	return true;
}

static bool found_entry(void *context, uint64_t index, const struct ballot *ballot,
                        struct bytes command)
{
	struct found *found = context;
	assert_int_equal(index, ++found->entries);
	assert_int_equal(number_in(command), index);
	return true;
}

/* Opens these files as a start does. The number of transactions in them, or REFUSED. */
static long open_files(struct fixture *f, struct image db, struct image wal)
{
	write_file(f, "store.db", db);
	write_file(f, "store.db-wal", wal);
	if (f->opened++ % 2) /* another boot's index means nothing; every other time it is lost */
		write_file(f, "store.db-shm", f->index);
	struct store_file file;
	f->error.text[0] = '\0';
	if (store_file_open(f->folder, &file, &f->error) < 0) {
		struct image left = read_file(f, "store.db-wal");
		assert_true(same_image(left, wal)); /* as it was, for whoever wants to save it */
		free(left.data);
		data_folder_wipe(f->folder, &(struct error){""});
		return REFUSED;
	}
	struct found found = {0};
	struct store_reader reader = {&found, found_record, found_row, found_entry, NULL};
	if (store_file_load(&file, &reader, &f->error) < 0)
		fail_msg("%s", f->error.text);
	store_file_close(&file);
	assert_int_equal(found.first, found.record);
	assert_int_equal(found.entries, found.record);
	assert_int_equal(found.large, found.record ? 'a' + found.record % 26 : 0);
	return found.record;
}

/* ---- tests ---- */

static int set_up(void **state)
{
	struct fixture *f = calloc(1, sizeof *f);
	assert_non_null(f);
	/* In memory if there is such a place: what a real disk would do is done to the files below. */
	const char *place = access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp";
	snprintf(f->folder, sizeof f->folder, "%s/essaim-torn-XXXXXX", place);
	assert_non_null(mkdtemp(f->folder));
	*state = f;
	return 0;
}

static int tear_down(void **state)
{
	struct fixture *f = *state;
	struct error error;
	data_folder_wipe(f->folder, &error);
	assert_int_equal(rmdir(f->folder), 0);
	for (uint32_t i = 0; i <= TRANSACTIONS; i++) {
		free(f->after[i].db.data);
		free(f->after[i].wal.data);
	}
	free(f->index.data);
	free(f);
	return 0;
}

static void a_log_cut_anywhere_holds_all_that_had_ended_before_the_cut(void **state)
{
	struct fixture *f = *state;
	write_list(f, 0, 0);
	const struct moment *last = &f->after[TRANSACTIONS];
	uint32_t ended = 0;
	for (size_t cut = f->after[0].wal.size; cut < last->wal.size; cut += 509) {
		while (f->after[ended + 1].wal.size <= cut)
			ended++;
		long found = open_files(f, last->db, (struct image){last->wal.data, cut});
		assert_in_range(found, ended, ended + 1);
	}
	assert_int_equal(ended, TRANSACTIONS - 1);
	assert_int_equal(open_files(f, last->db, last->wal), TRANSACTIONS);
}

/* A sector that was being written when the power failed: `now` may be kept, old, zero or damaged. */
static void tear_sector(struct image now, size_t at, struct image old, uint32_t *dice)
{
	size_t size = now.size - at < SECTOR ? now.size - at : SECTOR;
	*dice = *dice * 1103515245 + 12345;
	switch (*dice >> 16 & 3) {
	case 0:
		memset(now.data + at, 0, size);
		return;
	case 1:
		now.data[at + (*dice >> 18) % size] ^= 0x10;
		return;
	case 2:
		for (size_t i = at; i < at + size; i++)
			now.data[i] = i < old.size ? old.data[i] : 0;
	}
}

/* Where the first sector begins that was written between the two. */
static size_t first_written(struct image old, struct image now)
{
	size_t same = 0;
	while (same < old.size && same < now.size && old.data[same] == now.data[same])
		same++;
	return same / SECTOR * SECTOR;
}

/*
 * The power fails while the transaction after `ended` others is written. The log's first sector is written
 * only when the log begins anew: torn then, it looks like a lost log, and is refused. True if it began so.
 */
static bool tear_transaction(struct fixture *f, const struct moment *before, long ended, uint32_t *dice)
{
	const struct moment *after = before + 1;
	size_t begin = first_written(before->wal, after->wal);
	struct image wal = copy_image(after->wal);
	for (size_t at = begin; at < wal.size; at += SECTOR)
		tear_sector(wal, at, before->wal, dice);
	long found = open_files(f, before->db, wal);
	free(wal.data);
	if (found != REFUSED)
		assert_in_range(found, ended, ended + 1);
	else if (begin > 0)
		fail_msg("%s", f->error.text);
	return begin == 0;
}

static void a_torn_write_leaves_what_had_ended(void **state)
{
	struct fixture *f = *state;
	uint32_t dice = 1;
	write_list(f, 0, 0);
	for (long n = 0; n < TRANSACTIONS; n++)
		for (int i = 0; i < 12; i++)
			tear_transaction(f, &f->after[n], n, &dice);
}

/* A thousand pages are in the log: they go to the database's own file, and the log begins anew. */
static void a_torn_checkpoint_and_a_log_begun_anew_lose_nothing(void **state)
{
	struct fixture *f = *state;
	uint32_t dice = 1, before = 19, begun = 0, moved = 0;
	write_list(f, before, 190000);
	for (uint32_t n = 0; n < TRANSACTIONS; n++) {
		const struct moment *old = &f->after[n], *now = old + 1;
		for (int i = 0; i < 12; i++)
			begun += tear_transaction(f, old, before + n, &dice);
		if (same_image(old->db, now->db))
			continue;
		moved++;
		struct image db = copy_image(now->db);
		for (size_t at = first_written(old->db, now->db); at < db.size; at += SECTOR)
			tear_sector(db, at, old->db, &dice);
		assert_int_equal(open_files(f, db, now->wal), before + n + 1);
		free(db.data);
	}
	assert_int_equal(begun, 12);
	assert_int_equal(moved, 1);
}

static void a_place_damaged_later_is_refused_and_not_forgotten(void **state)
{
	struct fixture *f = *state;
	write_list(f, 0, 0);
	const struct moment *last = &f->after[TRANSACTIONS];
	size_t ended = f->after[TRANSACTIONS - 1].wal.size;
	for (size_t at = 3; at < ended - WAL_FRAME; at += 2039) {
		struct image wal = copy_image(last->wal);
		wal.data[at] ^= 1;
		assert_int_equal(open_files(f, last->db, wal), REFUSED);
		assert_non_null(strstr(f->error.text, "is corrupt ("));
		free(wal.data);
	}
}

static long open_with_start_zeroed(struct fixture *f, const struct moment *m, size_t size)
{
	struct image wal = copy_image(m->wal);
	memset(wal.data, 0, size);
	long found = open_files(f, m->db, wal);
	free(wal.data);
	return found;
}

static void a_torn_header_is_accepted_only_after_a_complete_checkpoint(void **state)
{
	struct fixture *f = *state;
	uint32_t before = 19, accepted = 0;
	write_list(f, before, 190000);
	for (uint32_t n = 1; n <= TRANSACTIONS; n++) {
		const struct moment *now = &f->after[n];
		bool checkpointed = !same_image(f->after[n - 1].db, now->db);
		long expected = checkpointed ? (long)(before + n) : REFUSED;
		assert_int_equal(open_with_start_zeroed(f, now, 512), expected);
		assert_int_equal(open_with_start_zeroed(f, now, SECTOR), expected);
		/* This much damage could hide a whole round of new transactions. */
		assert_int_equal(open_with_start_zeroed(f, now, 32 * SECTOR), REFUSED);
		accepted += checkpointed;
	}
	assert_int_equal(accepted, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_log_cut_anywhere_holds_all_that_had_ended_before_the_cut),
		TEST(a_torn_write_leaves_what_had_ended),
		TEST(a_torn_checkpoint_and_a_log_begun_anew_lose_nothing),
		TEST(a_torn_header_is_accepted_only_after_a_complete_checkpoint),
		TEST(a_place_damaged_later_is_refused_and_not_forgotten),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
