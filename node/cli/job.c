/*
 * job.c: `job add` and `job set`: the words after "--" are a command line of their own.
 */
#include "node/cli/arguments.h"
#include "node/cli/client.h"
#include "node/commands/json.h"
#include "node/cli/operation.h"
#include "node/cli/request.h"
#include "proto/text/value.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

static bool edits(const struct invocation *in)
{
	return strcmp(in->command->verb, "set") == 0;
}

static int not_understood(const struct invocation *in, struct failure *f, const char *why)
{
	failure_set(f, CODE_USAGE, edits(in) ? "'job set' is not understood" : "'job add' is not understood", why);
	failure_hint(f, "essaim help job %s", in->command->verb);
	return CODE_USAGE;
}

static int cannot_be_job(const struct invocation *in, struct failure *f, const char *noun, const char *verb, const char *reason)
{
	char why[384];
	snprintf(why, sizeof why, "'%.60s %.60s' cannot be a job, because %.200s", noun != NULL ? noun : "",
		 verb != NULL ? verb : "", reason);
	return not_understood(in, f, why);
}

/* The row of the first two words; NULL with *f filled. */
static const struct command_row *resolve(const struct invocation *in, const json_t *words, struct failure *f)
{
	const char *noun = json_string_value(json_array_get(words, 0));
	const char *verb = json_string_value(json_array_get(words, 1));
	const struct command_row *command =
		noun != NULL && verb != NULL ? command_find(noun, verb) : NULL;
	char reason[200];
	if (command_can_be_job(command, NULL, reason, sizeof reason))
		return command;
	cannot_be_job(in, f, noun, verb, reason);
	return NULL;
}

/* The daemon checks this too, but the command must not begin its own work first. */
static int check_arguments(const struct invocation *in, struct failure *f)
{
	char reason[200];
	if (command_can_be_job(in->command, in->args, reason, sizeof reason))
		return CODE_DONE;
	return cannot_be_job(in->job, f, in->command->noun, in->command->verb, reason);
}

static int parse_inner(const struct invocation *in, const json_t *words, struct invocation *out,
		       struct failure *f)
{
	const struct command_row *command = resolve(in, words, f);
	size_t count = json_array_size(words);
	if (command == NULL)
		return CODE_USAGE;
	char **list = calloc(count, sizeof *list);
	for (size_t i = 2; list != NULL && i < count; i++)
		list[i - 2] = (char *)json_string_value(json_array_get(words, i));
	struct words rest = {.count = (int)count - 2, .list = list, .literal = (int)count};
	int code = list == NULL ? not_understood(in, f, "out of memory")
				: arguments_parse(command, &rest, out, f);
	out->command = command;
	free(list);
	return code == CODE_DONE ? check_arguments(out, f) : code;
}

/* The time of day of `t` on `day`. -1 if the change to daylight saving time skips it. */
static time_t on_day(const struct calendar_time *t, struct tm day)
{
	day.tm_hour = t->hour;
	day.tm_min = t->minute;
	day.tm_sec = t->second;
	day.tm_isdst = -1;
	time_t at = t->has_zone ? timegm(&day) - t->offset_seconds : mktime(&day);
	return day.tm_hour == t->hour && day.tm_min == t->minute ? at : -1;
}

/* A time without a date means its next occurrence. */
static time_t first_time(const struct calendar_time *t)
{
	time_t now = time(NULL), in_zone = now + t->offset_seconds;
	struct tm day = {.tm_year = t->year - 1900, .tm_mon = t->month - 1, .tm_mday = t->day};
	if (t->has_date)
		return on_day(t, day);
	if (t->has_zone)
		gmtime_r(&in_zone, &day);
	else
		localtime_r(&now, &day);
	while (on_day(t, day) <= now)
		day.tm_mday++;
	return on_day(t, day);
}

static int take_times(const struct invocation *in, json_t *args, struct failure *f)
{
	const char *at = json_text(in->args, "at");
	struct calendar_time parsed;
	struct error error;
	if (*at && calendar_parse(at, &parsed, &error) < 0)
		return not_understood(in, f, error.text);
	json_int_t first = *at ? (json_int_t)first_time(&parsed) * 1000 : 0, every = json_number(in->args, "every_ms");
	if (*at && first <= 0)
		return not_understood(in, f, parsed.year <= 1970 ? "--at must be after 1970"
							     : "the change to daylight saving time skips the time of --at");
	time_t when = *at ? first / 1000 : time(NULL);
	struct tm local;
	bool has_days = json_member(in->args, "days") != NULL;
	if ((has_days || (*at && edits(in))) && localtime_r(&when, &local) != NULL)
		json_object_set_new(args, "utc_offset_seconds", json_integer(*at && parsed.has_zone ? parsed.offset_seconds : local.tm_gmtoff));
	if (!*at && every == 0 && !edits(in))
		return not_understood(in, f, "give --every DURATION, --at TIME, or both");
	json_object_set_new(args, "first_ms", json_integer(first));
	if (!edits(in) || json_member(in->args, "every_ms") != NULL)
		json_object_set_new(args, "every_ms", json_integer(every));
	return CODE_DONE;
}

/* Takes `args`. */
static int send_job(const struct invocation *job, json_t *args, struct failure *f)
{
	static const char *const passed[] = {"name", "days", "disable", "enable", "dry_run"};
	json_t *result = NULL;
	for (size_t i = 0; i < sizeof passed / sizeof passed[0]; i++)
		json_object_set(args, passed[i], json_member(job->args, passed[i]));
	struct exchange x = {.verb = edits(job) ? "job set" : "job add", .args = args, .writes = true};
	int code = take_times(job, args, f);
	if (code == CODE_DONE)
		code = request_exchange(job, &x, &result, f);
	if (code == CODE_DONE && edits(job) && !job->globals->json)
		puts(json_text(result, "text"));
	else if (code == CODE_DONE)
		request_show(job, result);
	json_decref(result);
	json_decref(args);
	return code;
}

int job_schedule(const struct invocation *in, struct failure *f)
{
	return send_job(in->job, json_pack("{s:s, s:s, s:o}", "noun", in->command->noun, "verb", in->command->verb,
					   "arguments", operation_arguments(in->args)), f);
}

/* The command takes its usual way, so it asks for its confirmation now. operation_perform then schedules it. */
int job_add_perform(struct invocation *in, struct failure *f)
{
	struct invocation inner = {.globals = in->globals, .job = in};
	if (edits(in) && json_array_size(json_member(in->args, "command")) == 0)
		return send_job(in, json_object(), f);
	int code = parse_inner(in, json_member(in->args, "command"), &inner, f);
	if (code == CODE_DONE)
		code = (inner.command->perform != NULL ? inner.command->perform : operation_perform)(&inner, f);
	if (code != CODE_DONE && f->cause == CAUSE_NOT_CONFIRMED) /* The command's own hint would run it now. */
		failure_hint(f, "repeat 'essaim job %s' with --confirm and the name at its end", in->command->verb);
	json_decref(inner.args);
	return code;
}
