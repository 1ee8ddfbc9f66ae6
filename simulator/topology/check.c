#include "simulator/topology/check.h"

#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

#include "proto/text/value.h"
#include "simulator/topology/advice.h"

#define FILE_SIZE_MAX (1 << 20)
#define TIMELINE_NODES_MAX 10000 /* rows times nodes; keeps the page at a few megabytes */

struct check {
	const char *name;
	struct topology topology;
	struct scenarios scenarios;
	struct error error;
};

/* ---- input ---- */

static int read_topology(struct check *c, const char *path)
{
	static uint8_t text[FILE_SIZE_MAX + 1];
	FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "r");
	if (file == NULL)
		return error_set(&c->error, -1, "cannot open '%s': %s", path, strerror(errno));
	c->name = file == stdin ? "standard input" : path;
	size_t size = fread(text, 1, sizeof text, file);
	int problem = ferror(file) ? errno : 0;
	if (file != stdin)
		fclose(file);
	if (problem != 0)
		return error_set(&c->error, -1, "cannot read '%s': %s", path, strerror(problem));
	if (size > FILE_SIZE_MAX)
		return error_set(&c->error, -1, "'%s' is larger than 1 MiB", path);
	return topology_parse((struct bytes){text, size}, c->name, &c->topology, &c->error);
}

static int read_kinds(const char *list, uint32_t *out, struct error *error)
{
	*out = list == NULL ? FAILURE_KINDS_ALL : 0;
	for (struct bytes item; list != NULL && list_next(&list, &item);) {
		char word[32];
		uint32_t kind = 0;
		struct error why;
		say(word, sizeof word, "%.*s", (int)item.size, (const char *)item.data);
		if (choice_parse(FAILURE_KIND_NAMES, word, &kind, &why) != 0)
			return error_set(error, -1, "--only: %s", why.text);
		*out |= 1U << kind;
	}
	return *out != 0 ? 0 : error_set(error, -1, "--only needs a kind of failure, such as node");
}

static int list_scenarios(struct check *c, const struct check_options *options)
{
	uint32_t kinds = 0;
	if (options->depth < 1 || options->depth > 2)
		return error_set(&c->error, -1, "--depth must be 1 or 2");
	if (read_kinds(options->only, &kinds, &c->error) != 0)
		return -1;
	if (!scenarios_list(&c->topology, options->sequential ? 2 : (uint32_t)options->depth, kinds,
	                    options->sequential, &c->scenarios))
		return error_set(
		    &c->error, -1,
		    "there are more than %d pairs of failures; use --only node,room, or "
		    "expect fewer pairs",
		    SCENARIOS_MAX);
	for (uint32_t i = 0; i < c->topology.expectation_count; i++) {
		const struct expectation *e = &c->topology.expectations[i];
		uint32_t row = 0;
		while (row < c->scenarios.count && !scenario_matches(&c->scenarios.list[row], e))
			row++;
		if (row == c->scenarios.count)
			return error_set(&c->error, -1,
			                 "%s:%u: '%s' matches no failure of this topology", c->name,
			                 e->line, e->text);
	}
	return 0;
}

/* ---- results ---- */

static json_t *failures_json(const struct scenario *scenario)
{
	json_t *list = json_array();
	for (uint32_t i = 0; i < scenario->count; i++) {
		struct bytes kind = choice_at(FAILURE_KIND_NAMES, scenario->failures[i]->kind);
		json_array_append_new(list, json_pack("{s:s%, s:s}", "kind", kind.data, kind.size,
		                                      "step", scenario->failures[i]->step));
	}
	return list;
}

/* Whatever the file expects, the cluster must work without a failure, and keep its invariants. */
static void judge(const struct check *c, json_t *report)
{
	const struct topology *t = &c->topology;
	json_t *expectations = json_array();
	bool broken[EXPECTATIONS_MAX] = {false};
	for (uint32_t i = 0; i < c->scenarios.count; i++) {
		const struct scenario *scenario = &c->scenarios.list[i];
		json_t *row = json_array_get(json_object_get(report, "rows"), i);
		bool survives = json_is_true(json_object_get(row, "survives"));
		bool required =
		    scenario->count == 0 || strcmp(report_text(row, "cause"), "violation") == 0;
		for (uint32_t k = 0; !survives && k < t->expectation_count; k++) {
			if (scenario_matches(scenario, &t->expectations[k]))
				required = broken[k] = true;
		}
		json_object_set_new(row, "failures", failures_json(scenario));
		json_object_set_new(row, "result",
		                    json_string(survives   ? "ok"
		                                : required ? "failed"
		                                           : "outage"));
	}
	for (uint32_t k = 0; k < t->expectation_count; k++)
		json_array_append_new(expectations,
		                      json_pack("{s:s, s:b}", "survives", t->expectations[k].text,
		                                "holds", !broken[k]));
	json_object_set_new(report, "expectations", expectations);
}

static int write_play(struct check *c, const char *folder, uint32_t index, json_t *row)
{
	char slug[100] = "";
	char path[PATH_MAX];
	size_t size = 0;
	for (const char *at = report_text(row, "name"); *at != '\0' && size + 1 < sizeof slug;
	     at++) {
		if (isalnum((unsigned char)*at))
			slug[size++] = *at;
		else if (size > 0 && slug[size - 1] != '-')
			slug[size++] = '-';
	}
	say(path, sizeof path, "%s/%03u-%s.play", folder, index, slug);
	FILE *file = fopen(path, "w");
	if (file != NULL) {
		fprintf(file, "# %s: %s\n", report_text(row, "name"), report_text(row, "reason"));
		topology_write_play(&c->topology, file);
		fputc('\n', file);
		scenario_write_play(&c->scenarios.list[index], file);
	}
	if (file == NULL || fclose(file) != 0)
		return error_set(&c->error, -1, "cannot write '%s': %s", path, strerror(errno));
	json_object_set_new(row, "play", report_string(path));
	return 0;
}

static int write_plays(struct check *c, const char *folder, const json_t *report)
{
	for (uint32_t i = 0; folder != NULL && i < c->scenarios.count; i++) {
		json_t *row = json_array_get(json_object_get(report, "rows"), i);
		if (!json_is_true(json_object_get(row, "survives")) &&
		    write_play(c, folder, i, row) != 0)
			return -1;
	}
	return 0;
}

static int run_check(struct check *c, const struct check_options *options, bool timelines,
                     json_t *report)
{
	struct trials trials = {.scenarios = c->scenarios.list,
	                        .count = c->scenarios.count,
	                        .jobs = options->jobs,
	                        .timelines =
	                            timelines ? TIMELINE_NODES_MAX / c->topology.cast.count : 0,
	                        .activity = "simulating failures"};
	if (options->plays != NULL && mkdir(options->plays, 0777) != 0 && errno != EEXIST)
		return error_set(&c->error, -1, "cannot create '%s': %s", options->plays,
		                 strerror(errno));
	c->topology.seed = options->seed;
	json_object_set_new(report, "file", report_string(c->name));
	if (json_object_update_new(report, trials_run(&c->topology, &trials, &c->error)) != 0)
		return -1;
	judge(c, report);
	advice_add(report, &c->topology, &trials);
	return write_plays(c, options->plays, report);
}

int check_topology(const char *path, const struct check_options *options,
                   const struct report_options *reports)
{
	struct check c = {0};
	json_t *report = json_pack("{s:s}", "command", "check");
	int code = 2;
	if (read_topology(&c, path) == 0 && list_scenarios(&c, options) == 0 &&
	    reports_check(reports, path) == 0 &&
	    run_check(&c, options, reports->html != NULL, report) == 0 &&
	    reports_write(reports, report) == 0)
		code = report_count(report, "failed") > 0 ? 1 : 0;
	else if (c.error.text[0] != '\0')
		fprintf(stderr, "essaim-sim: %s\n", c.error.text);
	scenarios_finish(&c.scenarios);
	json_decref(report);
	return code;
}
