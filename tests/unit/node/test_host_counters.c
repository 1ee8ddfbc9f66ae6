/*
 * A host's usage, from files that stand in for /proc.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/observe/host_counters.h"

#define UNKNOWN (-1)

static struct host_link stacked[] = {
    {.name = "eth1", .index = 2, .kind = LINK_ETHERNET, .master = 4},
    {.name = "eth10", .index = 3, .kind = LINK_ETHERNET, .master = 4},
    {.name = "bond0", .index = 4, .kind = LINK_ETHERNET, .master = 5},
    {.name = "br0", .index = 5, .kind = LINK_BRIDGE},
    {.name = "vnet0", .index = 6, .kind = LINK_TAP, .master = 5},
};
static const struct host_links all = {stacked, 5}, one_card = {stacked + 1, 4};

static void write_file(const char *name, const char *text)
{
	FILE *out = fopen(name, "we");
	assert_non_null(out);
	fputs(text, out);
	fclose(out);
}

/* Each link has received `bytes`, and sent twice as many. */
static struct host_counters reading(const struct host_links *links, int second, const char *stat,
                                    long long bytes)
{
	char folder[] = "/tmp/essaim-proc-XXXXXX", traffic[1024];
	assert_true(mkdtemp(folder) != NULL && chdir(folder) == 0 && mkdir("net", 0700) == 0);
	for (size_t i = 0, used = 0; i < all.count; i++)
		used += (size_t)snprintf(traffic + used, sizeof traffic - used,
		                         "%6s:%lld 1 0 0 0 0 0 0 %lld 1 0 0 0 0 0 0\n",
		                         stacked[i].name, bytes, 2 * bytes);
	write_file("net/dev", traffic);
	write_file("stat", stat);
	write_file("loadavg", "21.00 3.00 1.00 2/300 77\n");
	write_file("meminfo", "MemTotal: 1000 kB\nMemFree: 10 kB\nMemAvailable: 630 kB\n");
	struct host_counters counters = host_counters_read(folder, links, second * SECOND);
	const char *const made[] = {"net/dev", "net", "stat", "loadavg", "meminfo", folder};
	for (size_t i = 0; i < sizeof made / sizeof made[0]; i++)
		assert_int_equal(remove(made[i]), 0);
	return counters;
}

static long long figure(struct host_counters before, struct host_counters now, const char *key)
{
	json_t *usage = host_counters_usage(&before, &now), *value = json_object_get(usage, key);
	long long number = value == NULL ? UNKNOWN : (long long)json_real_value(value);
	json_decref(usage);
	return number;
}

static void nothing_is_rounded_or_counted_twice(void **state)
{
	struct host_counters a = reading(&all, 10, "cpu  10 0 10 10 10 0 0 0 5 0\n", 1LL << 40);
	struct host_counters b =
	    reading(&all, 20, "cpu  40 0 13 57 30 0 0 0 35 0\n", (1LL << 40) + 5000);
	assert_int_equal(figure(a, b, "cpu_percent"), 33);
	assert_int_equal(figure(a, b, "load"), 21);
	assert_int_equal(figure(a, b, "memory_percent"), 37);
	assert_int_equal(figure(a, b, "network_in_bps"), 1000);
	assert_int_equal(figure(a, b, "network_out_bps"), 2000);
}

static void a_reset_or_a_new_card_leaves_a_gap(void **state)
{
	struct host_counters a = reading(&one_card, 10, "", 900);
	assert_int_equal(figure(a, reading(&one_card, 20, "", 1000), "network_in_bps"), 10);
	assert_int_equal(figure(a, reading(&one_card, 20, "", 5), "network_in_bps"), UNKNOWN);
	assert_int_equal(figure(a, reading(&all, 20, "", 1000), "network_in_bps"), UNKNOWN);
}

static void a_cut_line_is_unknown(void **state)
{
	char line[] = "cpu  2 2 2 2 2 2 2 2";
	struct host_counters whole = reading(&all, 20, line, 0);
	for (size_t size = sizeof line - 1; size > 0; size--) {
		line[size - 1] = '\0';
		assert_int_equal(figure(reading(&all, 10, line, 0), whole, "cpu_percent"), UNKNOWN);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(nothing_is_rounded_or_counted_twice),
	                                   cmocka_unit_test(a_reset_or_a_new_card_leaves_a_gap),
	                                   cmocka_unit_test(a_cut_line_is_unknown)};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
