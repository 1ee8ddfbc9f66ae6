/*
 * Which backups --keep keeps, and which locations a repository may have.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <time.h>

#include <cmocka.h>

#include "actions/backup/repository.h"
#include "actions/backup/retention.h"

#define HOUR ((time_t)3600)
#define DAY (24 * HOUR)
#define NOON ((time_t)1799236800) /* of Wednesday, 6 January 2027 */

/* One letter for each backup, the newest first: K is kept. */
static const char *decide(const char *rules, time_t step, size_t count)
{
	static char letters[64];
	struct retention retention;
	assert_true(retention_parse(rules, &retention));
	for (size_t i = 0; i < count; i++) {
		time_t when = NOON - (time_t)i * step;
		struct tm date;
		gmtime_r(&when, &date);
		struct backup_date day = {date.tm_year + 1900, date.tm_mon, date.tm_yday};
		letters[i] = retention_keeps(&retention, day) ? 'K' : '.';
	}
	letters[count] = '\0';
	return letters;
}

static void each_period_keeps_its_newest(void **state)
{
	assert_string_equal(decide("2", HOUR, 4), "KK..");
	assert_string_equal(decide("3d", 8 * HOUR, 9), "K.K..K...");
	assert_string_equal(decide("3w", DAY, 18), "K..K......K......."); /* Weeks end on Sunday. */
	assert_string_equal(decide("2m", DAY, 9), "K.....K..");
	assert_string_equal(decide("5y", 200 * DAY, 5), "KKK.K");
	assert_string_equal(decide("2w,2,1m", DAY, 6), "KK.K..");
}

static void days_without_a_backup_do_not_count(void **state)
{
	assert_string_equal(decide("3d", 40 * DAY, 4), "KKK.");
}

static void malformed_rules_are_refused(void **state)
{
	const char *const wrong[] = {"",      "0",  "0d",    "d",     "7d,",
	                             "7d,3d", "7h", "7days", "10000", "-1"};
	struct retention retention;
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
		assert_false(retention_parse(wrong[i], &retention));
}

static bool accepts(const char *location, const char *s3_key)
{
	struct repository repository;
	json_t *record = json_pack("{s:s, s:s, s:s, s:s, s:s}", "name", "vault", "password", "x",
	                           "location", location, "s3_key", s3_key, "s3_password", s3_key);
	bool accepted = repository_read(record, &repository) == NULL;
	json_decref(record);
	return accepted;
}

static void a_location_has_no_secret_and_runs_no_program(void **state)
{
	assert_true(accepts("/mnt/a:b@c", "") && accepts("sftp:me@host:/a:b@c", "") &&
	            accepts("sftp://me@host:2222//a", "") && accepts("s3:http://host:9/b", "key"));
	assert_false(accepts("backup", "") || accepts("rclone:a:b", "") || accepts("/a\nb", "") ||
	             accepts("sftp://me:secret@host/a", "") || accepts("sftp:-v:/a", "") ||
	             accepts("s3:http://a:b@host/b", "key") || accepts("s3:host/b", "") ||
	             accepts("/mnt", "key"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(each_period_keeps_its_newest),
	    cmocka_unit_test(days_without_a_backup_do_not_count),
	    cmocka_unit_test(malformed_rules_are_refused),
	    cmocka_unit_test(a_location_has_no_secret_and_runs_no_program),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
