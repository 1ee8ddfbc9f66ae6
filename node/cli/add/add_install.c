#include "node/cli/add/add_inside.h"
#include "node/cli/terminal/human.h"
#include "node/commands/json.h"
#include "node/cli/terminal/spinner.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COPY_LIMIT_MS 300000    /* a few MB over a slow line */
#define INSTALL_LIMIT_MS 600000 /* apt-get fetches what the package needs, and may wait for a lock */
#define INSTALL_ALL_LIMIT_MS 3600000 /* libvirt and QEMU bring several hundred packages */

static void choose_unless_installed(struct adding *a, const struct package *package)
{
	char state[32];
	line_value(a->output.text, package->name, state, sizeof state);
	if (strcmp(state, "installed") != 0)
		a->missing[a->missing_count++] = package;
}

int add_choose_packages(struct adding *a, struct failure *f)
{
	bool other = strcmp(a->package.version, a->there_version) != 0;
	if (!a->all_packages) {
		if (a->package.data != NULL && (!a->daemon_there || (a->package_named && other)))
			a->missing[a->missing_count++] = &a->package;
		return 0;
	}
	if (a->daemon_there && other) {
		char why[300];
		snprintf(why, sizeof why, "it has essaim %s, this node's packages need %s, and --all-packages replaces nothing",
			 *a->there_version ? a->there_version : "without a package", a->package.version);
		return add_refuse(f, why, "install the same version there, or leave --all-packages out");
	}
	choose_unless_installed(a, &a->package);
	for (size_t i = 0; i < a->extra_count; i++)
		choose_unless_installed(a, &a->extras[i]);
	return 0;
}

struct copying {
	const struct adding *a;
	size_t size;
	int64_t begun_ms, told_ms;
};

static void tell_copied(void *context, size_t sent)
{
	struct copying *c = context;
	int64_t now = monotonic_ms(), spent = now - c->begun_ms;
	char done[HUMAN_SIZE], whole[HUMAN_SIZE], rate[HUMAN_SIZE], text[128];
	if (now - c->told_ms < SPINNER_TICK_MS && sent < c->size)
		return;
	c->told_ms = now;
	human_size((int64_t)sent, done);
	human_size((int64_t)c->size, whole);
	human_size((int64_t)sent * 1000 / (spent > 0 ? spent : 1), rate);
	snprintf(text, sizeof text, "%s of %s, %zu %%, %s/s", done, whole,
		 sent * 100 / (c->size > 0 ? c->size : 1), rate);
	add_progress(c->a, "install", text);
}

/* Only what we asked mktemp for comes back to be a word of a command. */
static bool folder_valid(const char *folder)
{
	return *folder == '/' && folder[strspn(folder, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
					       "0123456789./_-")] == '\0' && strstr(folder, "..") == NULL;
}

/* Copies a package and has its sum checked. `quoted_folder` is empty for the first, which creates the folder. */
static int copy(struct adding *a, const struct package *package, char *quoted_folder, size_t size, struct failure *f)
{
	char script[1024], folder[200];
	struct error error;
	struct copying copying = {.a = a, .size = package->size, .begun_ms = monotonic_ms()};
	struct remote_task task = {.script = script, .by_sudo = a->by_sudo, .input = package->data,
				   .input_size = package->size, .limit_ms = COPY_LIMIT_MS,
				   .stop = a->stop, .progress = tell_copied, .context = &copying};
	snprintf(script, sizeof script, ADD_PATHS "umask 022; d=%s && chmod 755 \"$d\" || exit 8; "
		 "trap 'rm -rf \"$d\"; exit 8' HUP INT TERM; f=\"$d/%s.deb\"; "
		 "cat > \"$f\" && echo '%s ' \"$f\" | sha256sum -c --status - && "
		 "printf 'folder=%%s\\n' \"$d\" || { rm -rf \"$d\"; echo 'the copy differs' >&2; exit 9; }",
		 *quoted_folder ? quoted_folder : "$(mktemp -d)", package->name, package->sum);
	if (remote_run(a->remote, &task, &a->output, &error) != 0)
		return add_refuse(f, error.text, add_ssh_words(a));
	if (a->output.code != 0)
		return add_ended_badly(a, "the package was not copied completely", "df -h /tmp   # there", f);
	line_value(a->output.text, "folder", folder, sizeof folder);
	if (!folder_valid(folder))
		return failure_set(f, CODE_FAILED, "the package was copied", "but the host reported an unsafe name for "
				   "its temporary folder");
	*quoted_folder = '\0';
	quote_append(quoted_folder, size, folder);
	return 0;
}

static int install(struct adding *a, const char *folder, struct failure *f)
{
	char script[1024];
	/* Old lists name dependencies that the mirror has dropped. If the update fails, they may still do. */
	const char *update = a->all_packages ? "apt-get -q update </dev/null >/dev/null 2>&1; " : "";
	snprintf(script, sizeof script, ADD_PATHS "d=%s; %sDEBIAN_FRONTEND=noninteractive apt-get -q -y "
		 "-o DPkg::Lock::Timeout=60 --no-remove install \"$d\"/*.deb </dev/null; code=$?; rm -rf \"$d\"; "
		 "exit $code", folder, update);
	add_progress(a, "install", "running apt-get install");
	int code = add_run(a, script, a->all_packages ? INSTALL_ALL_LIMIT_MS : INSTALL_LIMIT_MS, f);
	if (code != 0) {
		add_done(a, "apt-get was started there, and may have installed the package");
		return code;
	}
	if (a->output.code != 0) {
		add_done(a, "apt-get was tried there");
		return add_ended_badly(a, "apt-get failed to install the package", "apt-get -f install   # there", f);
	}
	a->installed = true;
	add_done(a, "the package is installed there");
	return 0;
}

static int must_not_miss(struct failure *f)
{
	return add_refuse(f, "essaim is not installed there, and there is no package to install: --package was not given, "
		      "and the local essaim is not an unmodified Debian package",
		      "essaim node add ... --package essaim_VERSION_ARCHITECTURE.deb");
}

int add_install(struct adding *a, struct failure *f)
{
	char folder[256] = "", names[128] = "", size[HUMAN_SIZE];
	if (a->missing_count == 0 && !a->daemon_there)
		return json_truth(a->in->args, "no_install")
			   ? add_refuse(f, "essaim is not installed there, and --no-install was given",
				    "leave --no-install out, or install it there by hand")
			   : must_not_miss(f);
	if (a->missing_count == 0) {
		add_say(a, "nothing to do");
		return 0;
	}
	int code = 0;
	size_t bytes = 0;
	for (size_t i = 0; code == 0 && i < a->missing_count; i++) {
		size_t used = strlen(names);
		snprintf(names + used, sizeof names - used, "%s%s", used ? ", " : "", a->missing[i]->name);
		bytes += a->missing[i]->size;
		code = copy(a, a->missing[i], folder, sizeof folder, f);
	}
	if (code == 0)
		code = install(a, folder, f);
	if (code != 0)
		return code;
	snprintf(a->there_version, sizeof a->there_version, "%s", a->package.version);
	human_size((int64_t)bytes, size);
	add_say(a, "%s %s, %s, checksum verified", names, a->package.version, size);
	return 0;
}
