#include "node/cli/examine.h"

#include <stdio.h>
#include <string.h>

#include "node/cli/client.h"
#include "actions/doctor/doctor_table.h"
#include "node/cli/terminal/human.h"
#include "node/commands/finding_code.h"
#include "node/commands/json.h"
#include "node/cli/terminal/nearest.h"
#include "node/cli/request.h"
#include "node/cli/show/show.h"

#define CODES_MAX 128

/* ---- codes ---- */

static int unknown_code(const char *code, struct failure *f)
{
	const char *names[CODES_MAX];
	size_t count = 0;
	char why[160];
	for (uint32_t i = 0; code_at(i) != NULL && count < CODES_MAX; i++)
		names[count++] = code_at(i)->name;
	const char *near = nearest(code, names, count);
	snprintf(why, sizeof why, "'%.40s' is not the code of a finding%s%s%s", code,
		 near != NULL ? "; did you mean " : "", near != NULL ? near : "",
		 near != NULL ? "?" : "");
	failure_set(f, CODE_USAGE, "unknown code", why);
	failure_hint(f, "essaim doctor explain");
	return CODE_USAGE;
}

static int check_ignored(const json_t *ignored, struct failure *f)
{
	size_t i;
	json_t *code;
	json_array_foreach(ignored, i, code)
	{
		if (code_named(json_string_value(code)) == NULL)
			return unknown_code(json_string_value(code), f);
	}
	return CODE_DONE;
}

static int check_area(const char *area, struct failure *f)
{
	enum doctor_area found;
	char why[200];
	if (*area == '\0' || area_parse(area, &found))
		return CODE_DONE;
	size_t used = (size_t)snprintf(why, sizeof why, "'%.40s' is not one of", area);
	for (int i = 0; i < AREA_COUNT && used < sizeof why; i++)
		used += (size_t)snprintf(why + used, sizeof why - used, "%s %s", i == 0 ? "" : ",",
					 area_name((enum doctor_area)i));
	failure_set(f, CODE_USAGE, "unknown area", why);
	failure_hint(f, "essaim help doctor");
	return CODE_USAGE;
}

/* ---- explain ---- */

static void show_code(const struct code_info *c)
{
	show_field("code", "%s", c->name);
	show_field("area", "%s", area_name(c->area));
	show_field("severity", "up to %s", severity_name(c->severity));
	show_field("says", "%s", c->sentence);
	show_field("matters", "%s", c->why);
	show_field("mend", "%s", c->command);
}

static void explain_all(bool json)
{
	json_t *list = json_array();
	int width = 0;
	for (uint32_t i = 0; code_at(i) != NULL; i++)
		width = (int)strlen(code_at(i)->name) > width ? (int)strlen(code_at(i)->name) : width;
	for (uint32_t i = 0; code_at(i) != NULL; i++) {
		json_array_append_new(list, finding_code_json(code_at(i)));
		if (!json)
			printf("%-*s  %-7s  %s\n", width, code_at(i)->name, area_name(code_at(i)->area),
			       severity_name(code_at(i)->severity));
	}
	if (json)
		json_print(list);
	json_decref(list);
}

int doctor_explain(struct invocation *in, struct failure *f)
{
	const char *code = json_text(in->args, "code");
	if (*code == '\0') {
		explain_all(in->globals->json);
		return CODE_DONE;
	}
	const struct code_info *found = code_named(code);
	if (found == NULL)
		return unknown_code(code, f);
	if (in->globals->json) {
		json_t *json = finding_code_json(found);
		json_print(json);
		json_decref(json);
	} else {
		show_code(found);
	}
	return CODE_DONE;
}

/* ---- findings ---- */

#define INDENT 4

/* A paragraph below the finding's first line. */
static void show_below(const char *text)
{
	printf("%*s", INDENT, "");
	human_wrap(stdout, text, INDENT, human_width());
}

/* Why it matters is said with the first of a kind. */
static void show_finding(const json_t *f, bool first)
{
	char seen[256], text[1024];
	show_names(json_member(f, "where"), "?", seen, sizeof seen);
	snprintf(text, sizeof text, "%s %s: %s", json_text(f, "severity"), json_text(f, "code"),
		 json_text(f, "what"));
	human_wrap(stdout, text, INDENT, human_width());
	if (first)
		show_below(json_text(f, "why"));
	snprintf(text, sizeof text, "(seen by %s since %s)", seen, json_text(f, "since"));
	show_below(text);
	printf("%*s", INDENT, "");
	human_print(stdout, json_text(f, "command")); /* whole, to be pasted */
	printf("\n");
}

#define ALIKE_SHOWN 3 /* of many findings of one kind */
#define ALIKE_NAMED 8

/* How many of one kind follow, from `i` on. */
static size_t count_alike(const json_t *list, size_t i)
{
	const char *code = json_text(json_array_get(list, i), "code");
	size_t end = i;
	while (end < json_array_size(list) && strcmp(json_text(json_array_get(list, end), "code"), code) == 0)
		end++;
	return end - i;
}

/* The rest of a kind: a thousand hosts without a time service are one thing to do, not a thousand pages. */
static void show_alike(const json_t *list, size_t i, size_t count)
{
	char names[ALIKE_NAMED * 64] = "", text[sizeof names + 200];
	json_t *named = json_array();
	for (size_t k = 0; k < count && k < ALIKE_NAMED; k++)
		json_array_append(named, json_member(json_array_get(list, i + k), "about"));
	show_names(named, "", names, sizeof names);
	json_decref(named);
	snprintf(text, sizeof text, "%s: %zu more of this kind, about %s%s; for one node: essaim doctor --node NAME",
		 json_text(json_array_get(list, i), "code"), count, names, count > ALIKE_NAMED ? " …" : "");
	printf("\n");
	human_wrap(stdout, text, INDENT, human_width());
}

void show_findings(const struct invocation *in, const json_t *result)
{
	char silent[256];
	const json_t *list = json_member(result, "findings");
	for (size_t i = 0, alike; i < json_array_size(list); i += alike) {
		alike = count_alike(list, i);
		size_t shown = alike > ALIKE_SHOWN + 1 ? ALIKE_SHOWN : alike;
		for (size_t k = 0; k < shown; k++) {
			if (i + k > 0)
				printf("\n");
			show_finding(json_array_get(list, i + k), k == 0);
		}
		if (shown < alike)
			show_alike(list, i + shown, alike - shown);
	}
	const char *standing = json_text(result, "standing");
	if (!strcmp(standing, "outdated") || !strcmp(standing, "copy") || !strcmp(standing, "diverged"))
		show_notice("this node is idle (%s), and cannot examine the cluster: essaim status", standing);
	else if (json_array_size(list) == 0)
		printf("Nothing is wrong on the %lld nodes that answer.\n",
		       (long long)json_number(result, "asked"));
	show_names(json_member(result, "silent"), "", silent, sizeof silent);
	if (*silent != '\0')
		show_notice("no report from %s", silent);
}

static bool has_error(const json_t *result)
{
	size_t i;
	json_t *finding;
	json_array_foreach(json_member(result, "findings"), i, finding)
	{
		if (strcmp(json_text(finding, "severity"), severity_name(SEVERITY_ERROR)) == 0)
			return true;
	}
	return false;
}

int doctor_perform(struct invocation *in, struct failure *f)
{
	json_t *result;
	struct exchange x = {.verb = "doctor examine", .args = in->args};
	int code = check_area(json_text(in->args, "area"), f);
	if (code == CODE_DONE)
		code = check_ignored(json_member(in->args, "ignore"), f);
	if (code != CODE_DONE)
		return code;
	code = request_exchange(in, &x, &result, f);
	if (result == NULL)
		return code;
	request_show(in, result);
	if (code == CODE_DONE && has_error(result))
		code = CODE_FAILED; /* the findings say it all: no further sentence */
	json_decref(result);
	return code;
}
