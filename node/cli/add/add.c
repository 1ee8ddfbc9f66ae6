#include "node/cli/add/add_inside.h"
#include "node/cli/auth.h"
#include "node/cli/terminal/human.h"
#include "node/commands/json.h"
#include "node/cli/request.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct step {
	const char *title;
	const char *plan; /* for --dry-run */
	int (*run)(struct adding *a, struct failure *f);
};

static const struct step steps[] = {
    {"here", "ask this node for its cluster, its versions and its address", add_here},
    {"connect", "connect to the host's ssh port", add_connect},
    {"host key", "check the host key against --host-key or known keys, or ask", add_host_key},
    {"log in", "with the ssh agent, key files or a password", add_log_in},
    {"look", "check the system, the clock, essaim and any cluster membership", add_look},
    {"install", "copy the package, verify its checksum, apt-get install", add_install},
    {"daemon", "start it if it does not answer, compare the versions and the name", add_daemon},
    {"token", "create a single-use token, valid for ten minutes", add_token},
    {"join", "pass the token on standard input; revoke it if the join fails", add_join},
    {"seen", "wait until this node reaches the new member", add_seen},
};

#define STEPS (sizeof steps / sizeof steps[0])
#define TITLE_WIDTH 10

static volatile sig_atomic_t interrupted;

static void note_signal(int number)
{
	interrupted = number;
}

/* ---- telling ---- */

void add_say(struct adding *a, const char *format, ...)
{
	va_list arguments;
	va_start(arguments, format);
	vsnprintf(a->said, sizeof a->said, format, arguments);
	va_end(arguments);
}

void add_done(struct adding *a, const char *what)
{
	size_t used = strlen(a->done);
	snprintf(a->done + used, sizeof a->done - used, "%s%s", used ? ", " : "", what);
}

void add_progress(const struct adding *a, const char *step, const char *text)
{
	if (!human_listens() || a->in->globals->json)
		return;
	fprintf(stderr, "\r\033[K%-*s ", TITLE_WIDTH, step);
	human_print(stderr, text);
	fflush(stderr);
}

void add_warn(const struct adding *a, const char *format, ...)
{
	char text[320];
	va_list arguments;
	va_start(arguments, format);
	vsnprintf(text, sizeof text, format, arguments);
	va_end(arguments);
	if (a->in->globals->json)
		return;
	fprintf(stderr, "%s%*s ! ", human_listens() ? "\r\033[K" : "", TITLE_WIDTH - 2, "");
	human_print(stderr, text);
	fputc('\n', stderr);
}

static void tell_step(const struct adding *a, const struct step *step)
{
	if (a->in->globals->json)
		return;
	fprintf(stderr, "%s%-*s ", human_listens() ? "\r\033[K" : "", TITLE_WIDTH, step->title);
	human_wrap(stderr, a->said, TITLE_WIDTH + 1, human_width());
	fflush(stderr);
}

/* The failure of a step becomes that of the command. */
static void tell_failure(const struct adding *a, const struct step *step, struct failure *f)
{
	struct failure cause = *f;
	char what[256], why[sizeof f->why];
	snprintf(what, sizeof what, "cannot add '%.200s'", a->target_text);
	snprintf(why, sizeof why, "%.10s: %.200s%s%.350s; %.19s%.160s", step->title, cause.what,
		 *cause.what && *cause.why ? ": " : "", cause.why, *a->done ? "" : "nothing was changed",
		 a->done);
	failure_set(f, cause.code, what, why);
	failure_hint(f, "%s", cause.hint);
	if (human_listens() && !a->in->globals->json)
		fprintf(stderr, "\r\033[K");
}

/* As a failed join there would have shown it. */
static void show_cause(const struct adding *a, struct failure *f)
{
	if (f->report == NULL || a->in->globals->json)
		return;
	printf("Checks run on %s:\n\n", a->target_text);
	show_auth(a->in, f->report);
	putchar('\n');
	fflush(stdout);
	json_decref(f->report);
	f->report = NULL;
}

/* ---- doing ---- */

static int run_steps(struct adding *a, struct failure *f)
{
	for (size_t i = 0; i < STEPS; i++) {
		*a->said = '\0';
		int code = steps[i].run(a, f);
		if (code == CODE_DONE && interrupted && !a->joined)
			code = failure_set(f, CODE_FAILED, "", "interrupted");
		if (code != CODE_DONE) {
			char left_open[256];
			add_revoke(a, left_open, sizeof left_open);
			if (*left_open)
				add_done(a, left_open);
			tell_failure(a, &steps[i], f);
			show_cause(a, f);
			return code;
		}
		tell_step(a, &steps[i]);
	}
	return CODE_DONE;
}

/* NULL without --all-packages. */
static json_t *package_names(const struct adding *a)
{
	json_t *names = a->all_packages ? json_pack("[s]", a->package.name) : NULL;
	for (size_t i = 0; i < a->extra_count; i++)
		json_array_append_new(names, json_string(a->extras[i].name));
	return names;
}

static json_t *result_of(const struct adding *a)
{
	return json_pack("{s:s, s:s, s:O, s:s, s:b, s:s, s:I, s:I, s:o*}", "target", a->target_text, "node",
			 a->name, "address", json_object_get(a->member, "address"), "host_key",
			 a->key.fingerprint, "installed", a->installed, "package", a->there_version,
			 "clock_offset_ms", (json_int_t)a->offset_ms, "clock_bound_ms",
			 (json_int_t)a->bound_ms, "packages", package_names(a));
}

void show_added(const struct invocation *in, const json_t *result)
{
	human_print(stdout, json_text(result, "node"));
	printf(" is a member, at ");
	human_print(stdout, json_text(result, "address"));
	putchar('\n');
}

/* What --dry-run prints instead. */
static void show_plan(const struct adding *a)
{
	json_t *list = json_array();
	if (!a->in->globals->json) {
		printf("%-*s %s\n%-*s %s\n", TITLE_WIDTH, "target", a->target_text, TITLE_WIDTH, "package",
		       a->package.data != NULL ? a->package.version : "none: essaim must be installed already");
		for (size_t i = 0; i < a->extra_count; i++)
			printf("%-*s %s\n", TITLE_WIDTH, i == 0 ? "with" : "", a->extras[i].name);
		putchar('\n');
	}
	for (size_t i = 0; i < STEPS; i++) {
		json_array_append_new(list, json_pack("{s:s, s:s}", "step", steps[i].title, "does",
						      steps[i].plan));
		if (!a->in->globals->json)
			printf("%-*s %s\n", TITLE_WIDTH, steps[i].title, steps[i].plan);
	}
	json_t *plan = json_pack("{s:s, s:o*, s:o*, s:o}", "target", a->target_text, "package",
				 a->package.data ? json_string(a->package.version) : NULL,
				 "packages", package_names(a), "steps", list);
	if (a->in->globals->json)
		json_print(plan);
	json_decref(plan);
}

/* ---- what was typed ---- */

static int usage(struct failure *f, const char *what, const char *why)
{
	failure_set(f, CODE_USAGE, what, why);
	failure_hint(f, "essaim help node add");
	return CODE_USAGE;
}

static int take_all_packages(struct adding *a, struct failure *f)
{
	struct error error;
	if (package_find(&a->package, &error) == 0 && package_find_extras(a->extras, &a->extra_count, &error) == 0)
		return 0;
	failure_set(f, CODE_FAILED, "this node's packages cannot be copied", error.text);
	failure_hint(f, "install the packages on that host with apt, and leave --all-packages out");
	return CODE_FAILED;
}

static int take_package(struct adding *a, struct failure *f)
{
	struct error error;
	const char *path = json_string_value(json_object_get(a->in->args, "package"));
	bool forbidden = json_truth(a->in->args, "no_install");
	if (path != NULL && forbidden)
		return usage(f, "--package and --no-install", "give only one of them");
	a->all_packages = json_truth(a->in->args, "all_packages");
	if (a->all_packages && (path != NULL || forbidden))
		return usage(f, forbidden ? "--all-packages and --no-install" : "--all-packages and --package", "give only one of them");
	if (a->all_packages)
		return take_all_packages(a, f);
	/* What is found rather than named is for a machine that has none: it upgrades nothing. */
	a->package_named = path != NULL;
	if (path == NULL && !forbidden)
		package_find(&a->package, &error); /* or none: that matters only if that machine has none */
	if (path == NULL || package_read(path, &a->package, &error) == 0)
		return 0;
	failure_set(f, CODE_FAILED, "the package cannot be used", error.text);
	failure_hint(f, "dpkg-deb -I FILE   # describes a package");
	return CODE_FAILED;
}

int add_take_target(struct adding *a, const char *text, struct failure *f)
{
	struct error error;
	const json_t *args = a->in->args;
	char user[TARGET_USER_SIZE + 1], with_user[sizeof user + sizeof a->target_text];
	snprintf(with_user, sizeof with_user, "root@%s", text); /* only to find the host in it */
	if (strchr(text, '@') == NULL && target_parse(with_user, &a->target, &error) == 0 &&
	    remote_configured_user(a->target.host, user, sizeof user)) {
		snprintf(with_user, sizeof with_user, "%s@%s", user, text);
		text = with_user;
	}
	if (target_parse(text, &a->target, &error) != 0) {
		char what[160];
		snprintf(what, sizeof what, "'%.120s' is not a valid target", text);
		return usage(f, what, error.text);
	}
	target_format(&a->target, a->target_text, sizeof a->target_text);
	a->given_key = json_string_value(json_object_get(args, "host_key"));
	if (a->given_key != NULL && !fingerprint_valid(a->given_key))
		return usage(f, "option '--host-key'", "must be SHA256: and 43 characters, as ssh-keygen -l prints it");
	a->identity = json_string_value(json_object_get(args, "identity"));
	a->witness = strcmp(json_text(args, "role"), "witness") == 0;
	a->somebody_there = isatty(STDIN_FILENO) && human_listens() && !a->in->globals->json;
	return 0;
}

void add_free(struct adding *a)
{
	remote_close(a->remote);
	package_free(&a->package);
	for (size_t i = 0; i < a->extra_count; i++)
		package_free(&a->extras[i]);
	json_decref(a->addresses);
	json_decref(a->member);
	if (a->token != NULL)
		explicit_bzero(a->token, strlen(a->token));
	free(a->token);
	free(a);
}

int add_perform(struct invocation *in, struct failure *f)
{
	struct sigaction on_signal = {.sa_handler = note_signal};
	struct adding *a = calloc(1, sizeof *a);
	if (a == NULL)
		abort();
	a->in = in;
	a->stop = &interrupted;
	int code = add_take_target(a, json_text(in->args, "target"), f);
	if (code == 0)
		code = take_package(a, f);
	if (code == 0 && json_truth(in->args, "dry_run")) {
		show_plan(a);
	} else if (code == 0) {
		/* An interrupted join is taken back, not left behind with its token. */
		sigaction(SIGINT, &on_signal, NULL);
		sigaction(SIGTERM, &on_signal, NULL);
		code = run_steps(a, f);
		json_t *result = code == CODE_DONE ? result_of(a) : NULL;
		if (result != NULL)
			request_show(in, result);
		json_decref(result);
	}
	add_free(a);
	return code;
}
