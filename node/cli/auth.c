#include "node/cli/auth.h"
#include "node/cli/client.h"
#include "node/cli/terminal/human.h"
#include "node/commands/json.h"
#include "node/cli/prepare.h"
#include "node/cli/request.h"
#include "node/net/host_lookup.h"
#include "proto/text/text.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#define TEXT_COLUMN 19

static bool is_wrong(const json_t *check)
{
	return strcmp(json_text(check, "state"), "wrong") == 0;
}

static bool is_unknown(const json_t *check)
{
	return strcmp(json_text(check, "state"), "unknown") == 0;
}

static bool same_reason(const json_t *a, const json_t *b)
{
	return is_unknown(a) && is_unknown(b) && !*json_text(b, "command") &&
	       strcmp(json_text(a, "what"), json_text(b, "what")) == 0;
}

/* What is unknown for one reason is told once, with the names of all such points. */
static bool told_before(const json_t *checks, size_t at)
{
	for (size_t i = 0; i < at; i++) {
		if (same_reason(json_array_get(checks, i), json_array_get(checks, at)))
			return true;
	}
	return false;
}

static void name_others(const json_t *checks, size_t at, char *out, size_t size)
{
	size_t used = (size_t)snprintf(out, size, "%s", json_text(json_array_get(checks, at), "what"));
	const char *before = "; nor is ";
	for (size_t i = at + 1; i < json_array_size(checks) && used < size; i++) {
		if (!same_reason(json_array_get(checks, at), json_array_get(checks, i)))
			continue;
		used += (size_t)snprintf(out + used, size - used, "%s%s", before,
					 json_text(json_array_get(checks, i), "check"));
		before = ", ";
	}
}

static void show_check(const json_t *check, const char *what)
{
	const char *command = json_text(check, "command");
	printf("%-7s  %-8s  ", json_text(check, "state"), json_text(check, "check"));
	human_wrap(stdout, what, TEXT_COLUMN, human_width());
	if (*command == '\0')
		return;
	printf("%*s", TEXT_COLUMN, "");
	human_print(stdout, command); /* whole, to be pasted */
	putchar('\n');
}

static void show_checks(const json_t *checks)
{
	char what[640];
	for (size_t i = 0; i < json_array_size(checks); i++) {
		if (told_before(checks, i))
			continue;
		name_others(checks, i, what, sizeof what);
		show_check(json_array_get(checks, i), what);
	}
}

void show_auth(const struct invocation *in, const json_t *result)
{
	char what[640];
	size_t i;
	json_t *other;
	show_checks(json_member(result, "checks"));
	putchar('\n');
	human_wrap(stdout, json_text(result, "verdict"), 0, human_width());
	json_array_foreach(json_member(result, "others"), i, other)
	{
		snprintf(what, sizeof what, "%s: %s", json_text(other, "asked"), json_text(other, "verdict"));
		human_wrap(stdout, what, 0, human_width());
	}
}

static bool any_wrong(const json_t *result)
{
	size_t i;
	json_t *check;
	json_array_foreach(json_member(result, "checks"), i, check)
	{
		if (is_wrong(check))
			return true;
	}
	return false;
}

/* ---- several addresses ---- */

/* How much was heard there: who answered most tells most. */
static size_t known_of(const json_t *result)
{
	size_t i, known = 0;
	json_t *check;
	json_array_foreach(json_member(result, "checks"), i, check) known += !is_unknown(check);
	return known;
}

/* The report that tells most, with the others' verdicts in it. Takes all of them. */
static json_t *one_report(json_t *const *results, const json_t *addresses)
{
	json_t *most = NULL, *others = json_array();
	size_t count = json_array_size(addresses);
	for (size_t i = 0; i < count; i++) {
		if (results[i] != NULL && (most == NULL || known_of(results[i]) > known_of(most)))
			most = results[i];
	}
	for (size_t i = 0; i < count; i++) {
		if (results[i] == NULL || results[i] == most)
			continue;
		json_array_append_new(others, json_pack("{s:O, s:O}", "asked", json_array_get(addresses, i), "verdict",
							json_object_get(results[i], "verdict")));
		json_decref(results[i]);
	}
	if (json_array_size(others) > 0)
		json_object_set(most, "others", others);
	json_decref(others);
	return most;
}

/* What stands in the way to each of the addresses, all asked at once. *f: why one of them could not be; NULL: none. */
static json_t *ask_doors(const struct invocation *in, struct failure *f)
{
	static const char *const same[] = {"token", "name", "role"};
	const json_t *addresses = json_member(in->args, "addresses");
	struct exchange list[EXCHANGES_MAX];
	json_t *results[EXCHANGES_MAX];
	size_t count = json_array_size(addresses);
	for (size_t i = 0; i < count; i++) {
		json_t *args = json_object();
		json_object_set(args, "address", json_array_get(addresses, i));
		for (size_t k = 0; k < sizeof same / sizeof same[0]; k++)
			json_object_set(args, same[k], json_object_get(in->args, same[k]));
		list[i] = (struct exchange){.verb = "doctor auth", .args = args, .socket = in->globals->socket,
					    .timeout_ms = in->globals->timeout_ms};
	}
	client_exchange_all(list, count, results, f);
	for (size_t i = 0; i < count; i++)
		json_decref(list[i].args);
	return one_report(results, addresses);
}

/* Appends a numeric address as it was typed, or every address of a host name. */
static int append_addresses(json_t *list, const char *typed, struct error *error)
{
	struct host_addresses found;
	char text[ADDRESS_TEXT_SIZE];
	if (!host_is_name(typed)) {
		json_array_append_new(list, json_string(typed));
		return 0;
	}
	int status = host_lookup(typed, DEFAULT_PORT, &found, error);
	for (uint32_t i = 0; status == 0 && i < found.count; i++) {
		address_format(&found.list[i], text);
		json_array_append_new(list, json_string(text));
	}
	return status;
}

/* The daemon takes numeric addresses only. One member is enough, so one unknown name is a warning. */
static int resolve_addresses(struct invocation *in, struct failure *f)
{
	const json_t *typed = json_member(in->args, "addresses");
	json_t *list = json_array();
	struct error error;
	char why[64];
	int status = 0;
	for (size_t i = 0; i < json_array_size(typed) && status != -EINVAL; i++) {
		status = append_addresses(list, json_string_value(json_array_get(typed, i)), &error);
		if (status == -ENOENT && json_array_size(typed) > 1)
			fprintf(stderr, "essaim: warning: %s\n", error.text);
	}
	json_object_set_new(in->args, "addresses", list);
	if (status == -EINVAL)
		return failure_set(f, CODE_USAGE, "invalid address", error.text);
	if (status < 0 && json_array_size(list) == 0) {
		failure_set(f, CODE_USAGE, "no address to try", error.text);
		failure_hint(f, "the IP address that 'essaim node list' shows on a member");
		return CODE_USAGE;
	}
	if (json_array_size(list) <= EXCHANGES_MAX)
		return CODE_DONE;
	snprintf(why, sizeof why, "at most %d can be given", EXCHANGES_MAX);
	return failure_set(f, CODE_USAGE, "too many addresses", why);
}

/* ---- the two rows ---- */

int auth_perform(struct invocation *in, struct failure *f)
{
	int code = resolve_addresses(in, f);
	if (code == CODE_DONE)
		code = prepare_token(in, f);
	if (code != CODE_DONE)
		return code;
	json_t *result = ask_doors(in, f);
	if (f->code != CODE_DONE) {
		json_decref(result);
		return f->code;
	}
	request_show(in, result);
	if (any_wrong(result))
		code = CODE_FAILED; /* the screen says it all: no further sentence */
	json_decref(result);
	return code;
}

int join_perform(struct invocation *in, struct failure *f)
{
	struct failure ignored;
	int code = resolve_addresses(in, f);
	if (code == CODE_DONE)
		code = prepare_token(in, f);
	if (code == CODE_DONE)
		code = request_run(in, f);
	if (code == CODE_DONE || code == CODE_USAGE || json_member(in->args, "token") == NULL)
		return code;
	if (!in->globals->json && f->cause == CAUSE_HAS_CLUSTER)
		return code; /* The error has the cause and the remedy; the checks would only distract. */
	json_t *result = ask_doors(in, &ignored);
	if (result == NULL)
		return code;
	if (in->globals->json) {
		f->report = result; /* printed with the error */
		return code;
	}
	show_auth(in, result);
	putchar('\n');
	fflush(stdout);
	json_decref(result);
	return code;
}
