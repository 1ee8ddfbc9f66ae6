/* The daemon's config: one table, errors with their line, printing that reads back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/config.h"

static int read_text(struct node_config *config, const char *text, struct error *error)
{
	FILE *in = fmemopen((void *)(uintptr_t)text, strlen(text), "r");
	assert_non_null(in);
	int status = node_config_read_stream(config, in, "essaim.conf", error);
	fclose(in);
	return status;
}

static void refuses(const char *text, const char *expected)
{
	struct node_config config;
	struct error error = {""};
	node_config_defaults(&config);
	assert_true(read_text(&config, text, &error) < 0);
	if (strncmp(error.text, expected, strlen(expected)) != 0)
		assert_string_equal(error.text, expected);
}

static void a_whole_file_is_read(void **state)
{
	struct node_config config;
	struct error error;
	node_config_defaults(&config);
	assert_int_equal(read_text(&config,
	                           "# a comment\n[node]\nname = web1\nlisten = 192.0.2.1:7801, [2001:db8::1]:7801\n"
	                           "\n[log]\nformat = json\nlevel = warning\n[limits]\nledger_size = 2M\n",
	                           &error), 0);
	assert_string_equal(config.name, "web1");
	assert_int_equal(config.listen.count, 2);
	assert_int_equal(config.listen.list[1].family, 6);
	assert_int_equal(config.format, JOURNAL_JSON);
	assert_int_equal(config.level, LEVEL_warning);
	assert_int_equal(config.ledger_size, 2 << 20);
	assert_string_equal(config.socket, "/run/essaim/essaim.sock");
	assert_int_equal(node_config_check(&config, &error), 0);
	assert_int_equal(config.advertise.list[0].port, 7801);
	assert_int_equal(config.advertise.list[0].family, 4);
}

static void an_unknown_key_is_an_error_with_its_line(void **state)
{
	refuses("[node]\nname = a\nnmae = b\n", "essaim.conf:3: unknown key 'nmae' in section 'node'");
	refuses("[nodes]\nname = a\n", "essaim.conf:2: unknown key 'name' in section 'nodes'");
	refuses("name = a\n", "essaim.conf:1: unknown key 'name' in section ''");
}

static void a_line_that_is_no_setting_is_an_error_with_its_line(void **state)
{
	refuses("[node]\n\nwhat\n", "essaim.conf:3: neither '[section]' nor 'key = value'");
	refuses("[node\nname = a\n", "essaim.conf:1: neither");
}

static void the_first_error_is_reported(void **state)
{
	refuses("[node]\nnonsense\nnmae = b\n", "essaim.conf:2: neither");
	refuses("[node]\nnmae = b\nnonsense\n", "essaim.conf:2: unknown key");
}

static void a_line_that_is_too_long_is_an_error(void **state)
{
	char text[1024] = "[node]\ndata = /";
	memset(text + strlen(text), 'x', 900);
	refuses(text, "essaim.conf:2: the line is too long: the limit is 198 bytes; "
	              "continue a list on an indented line");
}

static void values_are_bounded(void **state)
{
	refuses("[limits]\nmembers_max = 0\n", "essaim.conf:2: members_max: '0' is not between 1 and 4096");
	refuses("[limits]\nmembers_max = 4097\n", "essaim.conf:2: members_max: '4097' is not between");
	refuses("[limits]\nmembers_max = 10x\n", "essaim.conf:2: members_max: '10x' is not a number");
	refuses("[limits]\nmembers_max = -1\n", "essaim.conf:2: members_max: '-1' is not a number");
	refuses("[limits]\nmembers_max = 1K\n", "essaim.conf:2: members_max: '1K' is not a number");
	refuses("[limits]\nledger_size = 99999999999999999999\n", "essaim.conf:2: ledger_size:");
	refuses("[limits]\nledger_size = 4G\n", "essaim.conf:2: ledger_size: '4G' is not between");
	refuses("[log]\nlevel = loud\n",
	        "essaim.conf:2: level: 'loud' is not one of debug|info|notice|warning|error");
	refuses("[log]\nlevel = inf\n", "essaim.conf:2: level: 'inf' is not one of");
	refuses("[node]\nname = Web_1\n", "essaim.conf:2: name:");
	refuses("[node]\nlisten = example.org\n", "essaim.conf:2: listen:");
	refuses("[node]\nsocket = /aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
	        "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\n", "essaim.conf:2: socket:");
}

static void set(struct node_config *config, const char *key, const char *value)
{
	struct error error;
	assert_int_equal(node_config_set(config, "node", key, value, &error), 0);
}

static void fields_are_checked_together(void **state)
{
	struct node_config config;
	struct error error;
	node_config_defaults(&config);
	assert_true(node_config_check(&config, &error) < 0);
	assert_non_null(strstr(error.text, "no name"));
	set(&config, "name", "a");
	assert_true(node_config_check(&config, &error) < 0);
	assert_non_null(strstr(error.text, "no address to listen on"));
	set(&config, "listen", "0.0.0.0:7800");
	assert_true(node_config_check(&config, &error) < 0);
	assert_non_null(strstr(error.text, "advertise"));
	config.advertise.count = 0;
	set(&config, "listen", "127.0.0.1:7800, [::1]:7801");
	assert_true(node_config_check(&config, &error) < 0);
	assert_non_null(strstr(error.text, "same port"));
	set(&config, "listen", "127.0.0.1:7800, [::1]:7800");
	assert_int_equal(node_config_check(&config, &error), 0);
}

static void check_fails(const char *listen, const char *advertise, const char *why)
{
	struct node_config config;
	struct error error;
	node_config_defaults(&config);
	set(&config, "name", "a");
	set(&config, "listen", listen);
	if (advertise != NULL)
		set(&config, "advertise", advertise);
	assert_true(node_config_check(&config, &error) < 0);
	if (strstr(error.text, why) == NULL)
		assert_string_equal(error.text, why);
}

static void addresses_that_do_not_fit_together_are_named(void **state)
{
	check_fails("192.0.2.1:7800, 192.0.2.2:7800, 192.0.2.1:7800", NULL,
	            "listen: '192.0.2.1:7800' is given twice");
	check_fails("192.0.2.1:7800, 192.0.2.2:7801", NULL,
	            "listen: all addresses need the same port, not 7800 and 7801");
	check_fails("0.0.0.0:7800, 192.0.2.1:7800", "192.0.2.1:7800",
	            "listen: '0.0.0.0:7800' is a wildcard address that includes '192.0.2.1:7800'");
	check_fails("192.0.2.1:7800, [::]:7800", NULL, "'[::]:7800' is a wildcard address: set --advertise");
	check_fails("192.0.2.1:7800", "203.0.113.1:7800, 203.0.113.1:7800",
	            "advertise: '203.0.113.1:7800' is given twice");
	check_fails("192.0.2.1:7800", "203.0.113.1:7800, [2001:db8::1]:7800",
	            "advertise: '[2001:db8::1]:7800' is IPv6, but no address of 'listen' is");
}

static void four_addresses_are_read_and_a_fifth_is_refused(void **state)
{
	struct node_config config;
	struct error error;
	node_config_defaults(&config);
	set(&config, "name", "a");
	set(&config, "listen", "192.0.2.1, 192.0.2.2,[2001:db8::1] , [2001:db8::2]");
	assert_int_equal(node_config_check(&config, &error), 0);
	assert_int_equal(config.advertise.count, 4);
	assert_int_equal(config.advertise.list[3].family, 6);
	assert_true(node_config_set(&config, "node", "listen",
	                            "192.0.2.1,192.0.2.2,192.0.2.3,192.0.2.4,192.0.2.5", &error) < 0);
	assert_string_equal(error.text, "more than 4 addresses");
}

/* Behind a translator the port is another as well. */
static void what_is_advertised_may_be_elsewhere(void **state)
{
	struct node_config config;
	struct error error;
	node_config_defaults(&config);
	set(&config, "name", "a");
	set(&config, "listen", "0.0.0.0:7800");
	set(&config, "advertise", "203.0.113.1:17800, 203.0.113.2:17801");
	assert_int_equal(node_config_check(&config, &error), 0);
	assert_int_equal(config.listen.count, 1);
	assert_int_equal(config.advertise.count, 2);
}

static void what_is_printed_reads_back_to_the_same(void **state)
{
	struct node_config config, again;
	struct error error;
	char *text;
	size_t size;
	node_config_defaults(&config);
	set(&config, "name", "web1");
	set(&config, "listen", "0.0.0.0:7801, [::]:7801");
	set(&config, "advertise", "[2001:db8::7]:7801");
	assert_int_equal(node_config_set(&config, "limits", "ledger_size", "1234567", &error), 0);
	assert_int_equal(node_config_set(&config, "log", "level", "debug", &error), 0);
	assert_int_equal(node_config_check(&config, &error), 0);
	FILE *out = open_memstream(&text, &size);
	node_config_print(&config, out);
	fclose(out);
	node_config_defaults(&again);
	assert_int_equal(read_text(&again, text, &error), 0);
	assert_int_equal(node_config_check(&again, &error), 0);
	assert_memory_equal(&again, &config, sizeof config);
	free(text);
}

static void a_missing_file_is_named(void **state)
{
	struct node_config config;
	struct error error;
	assert_true(node_config_read(&config, "/nonexistent/essaim.conf", &error) < 0);
	assert_string_equal(error.text,
	                    "cannot open '/nonexistent/essaim.conf': No such file or directory");
}

static void means_the_same(const char *typed, const char *plain)
{
	struct node_config a, b;
	node_config_defaults(&a);
	node_config_defaults(&b);
	assert_int_equal(read_text(&a, typed, NULL), 0);
	assert_int_equal(read_text(&b, plain, NULL), 0);
	assert_memory_equal(&a, &b, sizeof a);
}

static void nothing_is_dropped_or_glued_to_a_value(void **state)
{
	const char *two = "[node]\nlisten = 10.0.0.1,[fd00::1]\n";
	means_the_same("[node]\nlisten = 10.0.0.1 fd00::1", two);
	means_the_same("[node]\nlisten = 10.0.0.1\nlisten = fd00::1\nlisten = 10.0.0.1\n", two);
	means_the_same("[node]\nlisten = 10.0.0.1,\n  [fd00::1] # second\n", two);
	const char *paths = "[node]\ndata = /srv/e\nsocket = /run/x\n";
	means_the_same("[node]\ndata = /srv/e # big disk\n  socket = /run/x\n", paths);
	means_the_same("\xef\xbb\xbf [Node]\r\n\tData = \"/srv/e\" # x\r\n\tsocket = '/run/x'\r\n", paths);
	means_the_same("[node]\ndata =\xc2\xa0/srv/e\xc2\xa0\nsocket = /run/x\n", paths);
	means_the_same("[http]\nlisten = 127.0.0.2\n", "[http]\nlisten = 127.0.0.2:7801\n");
	means_the_same("[limits]\nledger_size = 32 MiB\nconsole_idle = 1h\n[log]\nlevel = WARN\n[dns]\nobserve = off\n",
	               "[limits]\nledger_size = 32M\nconsole_idle = 3600\n[log]\nlevel = warning\n[dns]\nobserve = no\n");
	refuses("[node]\ndata = /srv\n  /more\n", "essaim.conf:3: neither");
	refuses("[node]\ndata = \"/srv\n", "essaim.conf:2: data: the closing quote");
	refuses("[node]\ndata = \"/srv\"/e\n", "essaim.conf:2: data: text follows");
	refuses("[node] name = a\n", "essaim.conf:1: text follows");
}

static void expect_data(const char *text, const char *data, const char *warning)
{
	char warnings[512] = "";
	struct node_config config;
	node_config_defaults(&config);
	config.warnings = fmemopen(warnings, sizeof warnings, "w");
	assert_int_equal(read_text(&config, text, NULL), 0);
	fclose(config.warnings);
	assert_string_equal(config.data, data);
	assert_true(warning != NULL ? strstr(warnings, warning) != NULL : warnings[0] == '\0');
}

static void a_key_that_is_set_again_gives_a_warning(void **state)
{
	expect_data("[node]\ndata = ~/x\n", "~/x", "taken literally");
	expect_data("[node]\ndata = /a\ndata = /b#c\n", "/b#c", "line 2 has no effect");
}

static void a_store_under_the_old_reading_stays_in_use(void **state)
{
	static const char *const cases[][2] = {{"[node]\ndata = h # big disk\n", "h # big disk"},
	                                       {"[node]\ndata = \"h\"\n", "\"h\""},
	                                       {"[node]\ndata = h\n socket = x\n", "socket = x"}};
	char folder[] = "/tmp/essaim-config-XXXXXX", store[64];
	assert_true(mkdtemp(folder) != NULL && chdir(folder) == 0);
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		assert_int_equal(mkdir(cases[i][1], 0700), 0);
		expect_data(cases[i][0], "h", NULL);
		snprintf(store, sizeof store, "%s/store.db", cases[i][1]);
		FILE *file = fopen(store, "w");
		assert_true(file != NULL && fputs("x", file) >= 0 && fclose(file) == 0);
		expect_data(cases[i][0], cases[i][1], "using the existing store");
		assert_true(unlink(store) == 0 && rmdir(cases[i][1]) == 0);
	}
	assert_true(chdir("/") == 0 && rmdir(folder) == 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_whole_file_is_read),
		cmocka_unit_test(an_unknown_key_is_an_error_with_its_line),
		cmocka_unit_test(a_line_that_is_no_setting_is_an_error_with_its_line),
		cmocka_unit_test(the_first_error_is_reported),
		cmocka_unit_test(a_line_that_is_too_long_is_an_error),
		cmocka_unit_test(values_are_bounded),
		cmocka_unit_test(fields_are_checked_together),
		cmocka_unit_test(addresses_that_do_not_fit_together_are_named),
		cmocka_unit_test(four_addresses_are_read_and_a_fifth_is_refused),
		cmocka_unit_test(what_is_advertised_may_be_elsewhere),
		cmocka_unit_test(what_is_printed_reads_back_to_the_same),
		cmocka_unit_test(a_missing_file_is_named),
		cmocka_unit_test(nothing_is_dropped_or_glued_to_a_value),
		cmocka_unit_test(a_key_that_is_set_again_gives_a_warning),
		cmocka_unit_test(a_store_under_the_old_reading_stays_in_use),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
