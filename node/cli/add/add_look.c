#include "node/cli/add/add_inside.h"
#include "node/cli/auth.h"
#include "node/cli/terminal/human.h"
#include "node/commands/json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define CLOCK_WARNING_MS 2000 /* as the setting clock-warning stands at first */

#define LOOK ADD_PATHS \
	"printf 'uid=%s\\n' \"$(id -u)\"; " \
	"[ \"$(id -u)\" = 0 ] || printf 'sudo=%s\\n' " \
	"\"$(command -v sudo >/dev/null && { sudo -n id -u 2>&1 | tail -n 1; })\"; " \
	"( . /etc/os-release && printf 'os=%s\\nrelease=%s\\n' \"$ID\" \"$VERSION_ID\" ) 2>/dev/null; " \
	"printf 'architecture=%s\\n' \"$(dpkg --print-architecture 2>/dev/null)\"; " \
	"printf 'package=%s\\n' \"$(dpkg-query -W -f '${Version}' essaim 2>/dev/null)\"; " \
	"dpkg-query -W -f '${Package}=${db:Status-Status}\\n' 'essaim*' 2>/dev/null; " \
	"printf 'daemon=%s\\n' \"$(command -v essaimd)\"; " \
	"printf 'command=%s\\n' \"$(command -v essaim)\""

static int64_t wall_ms(void)
{
	struct timespec now;
	clock_gettime(CLOCK_REALTIME, &now);
	return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* The far clock was read between our two readings, so it is off by what it is off from their middle,
 * give or take half of what lies between. */
static int compare_clocks(struct adding *a, struct failure *f)
{
	int64_t before = wall_ms();
	int code = add_run(a, "date +%s%3N", a->in->globals->timeout_ms, f);
	int64_t after = wall_ms(), there = strtoll(a->output.text, NULL, 10);
	if (code != 0 || a->output.code != 0 || there <= 0)
		return code != 0 ? code : add_ended_badly(a, "its clock cannot be read", add_ssh_words(a), f);
	a->offset_ms = there - (before + after) / 2;
	a->bound_ms = (after - before) / 2 + 1;
	return 0;
}

static void tell_clock(const struct adding *a, char *out, size_t size)
{
	char off[HUMAN_SIZE];
	human_duration(llabs(a->offset_ms), off);
	if (llabs(a->offset_ms) <= a->bound_ms)
		snprintf(out, size, "clock the same within %lld ms", (long long)a->bound_ms);
	else
		snprintf(out, size, "clock %s %s +- %lld ms", off, a->offset_ms > 0 ? "ahead" : "behind",
			 (long long)a->bound_ms);
}

/* An account that is not root's does as well where sudo asks for nothing. */
static int take_root(struct adding *a, struct failure *f)
{
	char uid[16], sudo[100], why[400];
	const char *user = a->target.user;
	line_value(a->output.text, "uid", uid, sizeof uid);
	line_value(a->output.text, "sudo", sudo, sizeof sudo);
	a->by_sudo = strcmp(uid, "0") != 0 && strcmp(sudo, "0") == 0;
	if (a->by_sudo || strcmp(uid, "0") == 0)
		return 0;
	if (*sudo == '\0') {
		snprintf(why, sizeof why, "'%s' is not root there, there is no sudo, and only root may install and join",
			 user);
		add_refuse(f, why, "");
		failure_hint(f, "essaim node add root@%s", a->target.host);
		return CODE_FAILED;
	}
	snprintf(why, sizeof why, "only root may install and join there, and sudo does not make '%s' root without a "
		 "password (%s)", user, sudo);
	add_refuse(f, why, "");
	failure_hint(f, "%s -t \"echo '%s ALL=(ALL) NOPASSWD: ALL' | sudo tee /etc/sudoers.d/essaim-add\"", add_ssh_words(a),
		     user);
	return CODE_FAILED;
}

static int take_look(struct adding *a, char *out_machine, size_t size, struct failure *f)
{
	char os[32], release[32], architecture[32], daemon[128], command[128], why[300];
	const char *text = a->output.text;
	line_value(text, "os", os, sizeof os);
	line_value(text, "release", release, sizeof release);
	line_value(text, "architecture", architecture, sizeof architecture);
	line_value(text, "package", a->there_version, sizeof a->there_version);
	line_value(text, "daemon", daemon, sizeof daemon);
	line_value(text, "command", command, sizeof command);
	a->daemon_there = *daemon != '\0' && *command != '\0';
	snprintf(out_machine, size, "%s %s %s", *os ? os : "an unknown system", release, architecture);
	int code = take_root(a, f);
	if (code == 0)
		code = add_choose_packages(a, f);
	if (code != 0 || a->missing_count == 0)
		return code;
	if (*architecture == '\0')
		return add_refuse(f, "it has no dpkg, so the package cannot be installed there",
			      "install essaim there by hand, then add it with --no-install");
	if (strcmp(a->package.architecture, "all") != 0 &&
	    strcmp(a->package.architecture, architecture) != 0) {
		snprintf(why, sizeof why, "the package is for '%s', and that machine is '%s'",
			 a->package.architecture, architecture);
		return add_refuse(f, why, "--package with a package for that architecture");
	}
	return 0;
}

/* A machine that belongs somewhere already is left alone. */
static int refuse_member(const struct adding *a, const json_t *status, struct failure *f)
{
	const char *standing = json_text(status, "standing"), *cluster = json_text(status, "cluster");
	char why[300];
	if (strcmp(standing, "uninitialised") == 0)
		return 0;
	if (*standing == '\0')
		return add_refuse(f, "the output of 'essaim status' there cannot be parsed", add_ssh_words(a));
	if (strcmp(cluster, a->cluster) == 0 && strcmp(standing, "member") == 0) {
		snprintf(why, sizeof why, "it is a member of this cluster already, as '%.64s'",
			 json_text(status, "node"));
		add_refuse(f, why, "");
		if (a->all_packages && a->missing_count > 0)
			failure_hint(f, "copy the packages that it lacks, such as %s, and install them there with apt", a->missing[0]->name);
		else
			failure_hint(f, "essaim node show %.64s", json_text(status, "node"));
		return CODE_FAILED;
	}
	snprintf(why, sizeof why, "it belongs to %s already: cluster %.32s, as '%.64s' (%.30s)",
		 strcmp(cluster, a->cluster) == 0 ? "this cluster" : "another cluster", cluster,
		 json_text(status, "node"), standing);
	add_refuse(f, why, "");
	bool may_return = strcmp(standing, "copy") == 0 || strcmp(standing, "diverged") == 0;
	failure_hint(f, "%s essaim %s", add_root_words(a), strcmp(standing, "member") == 0
		     ? "leave --yes   # then there: essaim node reset"
		     : may_return ? "status   # names the command that helps" : "node reset --yes");
	return CODE_FAILED;
}

/* Its daemon's status, if it runs; whether it does is not judged here. */
int add_check_standing(struct adding *a, struct failure *f)
{
	int code = add_run(a, ADD_PATHS "essaim --json --timeout 5s status", a->in->globals->timeout_ms, f);
	if (code != 0 || a->output.code != 0)
		return code;
	json_t *status = add_printed_json(a);
	snprintf(a->name, sizeof a->name, "%s", json_text(status, "node"));
	code = refuse_member(a, status, f);
	json_decref(status);
	return code;
}

int add_look(struct adding *a, struct failure *f)
{
	char machine[128], clock[96];
	int code = add_run(a, LOOK, a->in->globals->timeout_ms, f);
	if (code == 0)
		code = take_look(a, machine, sizeof machine, f);
	if (code == 0)
		code = compare_clocks(a, f);
	if (code == 0 && a->daemon_there)
		code = add_check_standing(a, f);
	if (code != 0)
		return code;
	tell_clock(a, clock, sizeof clock);
	add_say(a, "%s; %s; essaim %s", machine, clock,
		!a->daemon_there    ? "is not installed"
		: *a->there_version ? a->there_version
				    : "is installed, but not as a package");
	if (llabs(a->offset_ms) > CLOCK_WARNING_MS + a->bound_ms)
		add_warn(a, "its clock is off; there: apt-get install chrony && chronyc makestep");
	return 0;
}
