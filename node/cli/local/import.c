#include "node/cli/local/import.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/cli/client.h"
#include "node/cli/local/import_pipe.h"
#include "node/cli/operation.h"
#include "node/cli/prepare.h"
#include "node/cli/request.h"
#include "node/cli/terminal/human.h"
#include "node/cli/terminal/reasons.h"
#include "node/commands/json.h"

#define HELPER "essaim-copy"

static int refuse(struct failure *f, int code, const char *file, const char *why)
{
	char what[256];
	snprintf(what, sizeof what, "cannot import '%.200s'", file);
	failure_set(f, code, what, why);
	failure_hint(f, "essaim help vm import");
	return code;
}

static void tell_about(const char *file, const char *text)
{
	human_print(stderr, file);
	fprintf(stderr, "%s\n", text);
}

/* ---- which files ---- */

static bool matches(const char *name, const char *const *patterns)
{
	while (*patterns != NULL && fnmatch(*patterns, name, FNM_CASEFOLD | FNM_PERIOD) != 0)
		patterns++;
	return *patterns != NULL;
}

static bool is_folder(const char *path)
{
	struct stat file;
	return stat(path, &file) == 0 && S_ISDIR(file.st_mode);
}

static bool is_pipe(const char *path)
{
	struct stat file;
	return strcmp(path, "-") == 0 || (stat(path, &file) == 0 && S_ISFIFO(file.st_mode));
}

static bool is_guest(const char *name)
{
	static const char *const guests[] = {"[0-9]*.conf", "*.vmx",   "*.ovf",       "*.ova",
	                                     "*.vma",       "*.vma.*", "vzdump-*.t*", NULL};
	static const char *const others[] = {"*.log", "*.notes", "*.protected", "*.tmp", NULL};
	return matches(name, guests) && !matches(name, others);
}

/* The names of one guest's backups differ only in their date: vzdump-qemu-104-DATE.vma */
static bool has_newer_backup(const char *name, struct dirent *const *later, int count)
{
	int size = 0;
	if (sscanf(name, "vzdump-%*[a-z]-%*[0-9]-%n", &size) < 0)
		return false;
	for (int i = 0; size > 0 && i < count; i++) {
		if (strncmp(later[i]->d_name, name, (size_t)size) == 0 &&
		    is_guest(later[i]->d_name))
			return true;
	}
	return false;
}

/* The subfolders are those of /etc/pve. */
static void add_folder(const char *folder, bool top, json_t *files)
{
	static const char *const subfolders[] = {"qemu-server", "lxc", "openvz", NULL};
	struct dirent **entries = NULL;
	int count = scandir(folder, &entries, NULL, versionsort);
	for (int i = 0; i < count; i++) {
		const char *name = entries[i]->d_name;
		json_t *path = json_sprintf("%s%s%s", folder,
		                            strrchr(folder, '/')[1] == '\0' ? "" : "/", name);
		if (path != NULL && top && matches(name, subfolders))
			add_folder(json_string_value(path), false, files);
		else if (is_guest(name) && has_newer_backup(name, entries + i + 1, count - i - 1))
			tell_about(name, " is skipped, because that guest has a newer backup");
		else if (is_guest(name))
			json_array_append(files, path);
		json_decref(path);
		free(entries[i]);
	}
	free(entries);
}

/* A link stays, because the disks are looked for beside it. NULL: it is not UTF-8. */
static json_t *absolute(const char *path)
{
	char folder[PATH_MAX];
	return path[0] == '/' || strcmp(path, "-") == 0 || getcwd(folder, sizeof folder) == NULL
	           ? json_string(path)
	           : json_sprintf("%s/%s", folder, path);
}

static int list_files(json_t *args, json_t *files, struct failure *f)
{
	const json_t *more = json_member(args, "more");
	for (size_t i = 0; i <= json_array_size(more); i++) {
		const char *given = i == 0 ? json_text(args, "file")
		                           : json_string_value(json_array_get(more, i - 1));
		json_t *path = absolute(given);
		size_t before = json_array_size(files);
		if (path != NULL && more != NULL && json_array_size(more) > 0 &&
		    !json_truth(args, "inspect") &&
		    matches(given, (const char *const[]){"*.cfg", NULL})) {
			json_object_set_new(args, "storage_cfg", path);
			continue;
		}
		if (path != NULL && is_folder(given))
			add_folder(json_string_value(path), true, files);
		else
			json_array_append(files, path);
		json_decref(path);
		if (json_array_size(files) == before)
			return refuse(f, CODE_FAILED, given,
			              access(given, R_OK) < 0
			                  ? strerror(errno)
			                  : "it has no NUMBER.conf, VMX, OVF or archive in it; "
			                    "name other files themselves");
	}
	static const char *const paths[] = {"root", "storage_cfg", "old_passwd", "old_group", NULL};
	for (const char *const *key = paths; *key != NULL; key++) {
		if (json_member(args, *key) != NULL)
			json_object_set_new(args, *key, absolute(json_text(args, *key)));
	}
	if (json_array_size(files) == 0)
		return refuse(f, CODE_USAGE, json_text(args, "file"), "no guest is named");
	if (json_array_size(files) > 1 &&
	    (json_member(args, "name") != NULL || json_member(args, "root") != NULL ||
	     json_member(args, "ip") != NULL))
		return refuse(f, CODE_USAGE, json_text(args, "file"),
		              "--name, --root and --ip are for one guest, and there are several");
	return CODE_DONE;
}

/* ---- reading a file here ---- */

/* In a build folder, the helper lies below the client. */
[[noreturn]] static void run_helper(const char *request)
{
	char self[PATH_MAX] = "", path[PATH_MAX + 32];
	if (readlink("/proc/self/exe", self, sizeof self - 1) > 0) {
		*strrchr(self, '/') = '\0';
		snprintf(path, sizeof path, "%s/hand/" HELPER, self);
		execl(path, HELPER, "describe", request, (char *)NULL);
		snprintf(path, sizeof path, "%s/../libexec/essaim/" HELPER, self);
		execl(path, HELPER, "describe", request, (char *)NULL);
	}
	fprintf(stderr, "cannot run " HELPER ": %s\n", strerror(errno));
	_exit(CODE_FAILED);
}

/* NULL: *f says why. */
static json_t *describe(const json_t *args, const char *file, struct failure *f)
{
	char said[1024] = "";
	char *request = json_dumps(args, JSON_COMPACT);
	int out = memfd_create("out", MFD_CLOEXEC), errors = memfd_create("errors", MFD_CLOEXEC),
	    status = -1;
	pid_t child = request == NULL || out < 0 || errors < 0 ? -1 : fork();
	if (child == 0 && dup2(out, STDOUT_FILENO) >= 0 && dup2(errors, STDERR_FILENO) >= 0)
		run_helper(request);
	if (child == 0)
		_exit(CODE_FAILED);
	if (child > 0)
		waitpid(child, &status, 0);
	json_t *guest =
	    status == 0 && lseek(out, 0, SEEK_SET) == 0 ? json_loadfd(out, 0, NULL) : NULL;
	bool explained = guest == NULL && pread(errors, said, sizeof said - 1, 0) > 0;
	said[strcspn(said, "\n")] = '\0';
	if (guest == NULL)
		refuse(f, CODE_FAILED, file, explained ? said : HELPER " has failed");
	close(out);
	close(errors);
	free(request);
	return guest;
}

static int inspect(const struct invocation *in, const char *file, json_t *guests, struct failure *f)
{
	json_t *guest = describe(in->args, file, f);
	if (guest == NULL)
		return CODE_FAILED;
	char *report = strdup(json_text(guest, "report")), *rest = report;
	for (const char *line;
	     !in->globals->json && (line = strsep(&rest, "\n")) != NULL && line[0] != '\0';
	     putchar('\n'))
		human_print(stdout, line);
	free(report);
	json_object_del(guest, "report");
	json_array_append_new(guests, guest);
	return CODE_DONE;
}

/* The daemon refuses what is not confirmed, and names the option for scripts. */
static void let_confirm(const struct invocation *in, const char *file)
{
	struct failure ignored = {0};
	if (!json_truth(in->args, "in_place") || json_truth(in->args, "dry_run") ||
	    json_member(in->args, "confirm") != NULL || in->globals->json || !isatty(STDIN_FILENO))
		return;
	json_t *guest = describe(in->args, file, &ignored);
	if (json_text(guest, "name")[0] != '\0') {
		fputs("Two machines on one disk destroy its data. If Proxmox can no longer start '",
		      stderr);
		human_print(stderr, json_text(guest, "name"));
		fputs("'\non any node, type its name to go on: ", stderr);
		if (prepare_typed(json_text(guest, "name")))
			json_object_set(in->args, "confirm", json_member(guest, "name"));
	}
	json_decref(guest);
}

/* ---- asking before data is left out ---- */

/* -1: nobody can be asked. An archive on standard input leaves the terminal of standard error. */
static int open_terminal(const struct invocation *in, const char *file)
{
	if (in->yes || in->globals->json || in->job != NULL || json_truth(in->args, "dry_run") ||
	    !isatty(STDERR_FILENO))
		return -1;
	if (isatty(STDIN_FILENO))
		return dup(STDIN_FILENO);
	return strcmp(file, "-") == 0 && tcgetpgrp(STDERR_FILENO) == getpgrp()
	           ? open("/dev/tty", O_RDONLY | O_CLOEXEC)
	           : -1;
}

/* Returns whether there is any that the command line has not asked to leave out. */
static bool list_data_left_out(const json_t *guest)
{
	bool any = false;
	const json_t *data = NULL;
	for (size_t i = 0; (data = json_array_get(json_member(guest, "data_left_out"), i)) != NULL;
	     i++) {
		if (json_truth(data, "asked"))
			continue;
		fputs(any ? "  " : "The import leaves out this data:\n  ", stderr);
		human_print(stderr, json_text(data, "device"));
		fputs(", ", stderr);
		tell_about(json_text(data, "source"), "");
		any = true;
	}
	return any;
}

static bool agrees(int terminal)
{
	char line[MAX_CANON] = "";
	fputs("Keep the old server until you have copied it. Import without it? [y/N] ", stderr);
	bool answered = read(terminal, line, sizeof line - 1) > 0;
	line[strcspn(line, " \r\n")] = '\0';
	return answered && matches(line, (const char *const[]){"y", "yes", NULL});
}

/* The guest's host is asked, because the file may be only there. */
static int confirm_data_left_out(const struct invocation *in, const char *file, struct failure *f)
{
	json_t *result = NULL;
	int terminal = open_terminal(in, file);
	if (terminal < 0)
		return CODE_DONE;
	struct exchange x = {.verb = "vm import", .args = json_copy(in->args), .procedure = true};
	json_object_set_new(x.args, "inspect", json_true());
	int code = request_exchange(in, &x, &result, f);
	if (code == CODE_DONE && list_data_left_out(json_member(result, "guest")) &&
	    !agrees(terminal)) {
		code = refuse(f, CODE_FAILED, file, "it was not confirmed; nothing was changed");
		f->cause = CAUSE_NOT_CONFIRMED;
	}
	json_decref(result);
	json_decref(x.args);
	close(terminal);
	return code;
}

/* ---- importing ---- */

static int import_file(struct invocation *in, const char *file, json_t *guests, struct failure *f)
{
	if (json_truth(in->args, "inspect"))
		return inspect(in, file, guests, f);
	int code = confirm_data_left_out(in, file, f);
	if (code != CODE_DONE)
		return code;
	let_confirm(in, file);
	return operation_perform(in, f);
}

static int import_piped(struct invocation *in, const char *file, json_t *guests, struct failure *f)
{
	struct import_pipe line;
	if (json_truth(in->args, "detach") || in->job != NULL)
		return refuse(f, CODE_USAGE, file,
		              "the command must stay to pass on the pipe, so it cannot be detached "
		              "or scheduled");
	int fd = strcmp(file, "-") == 0 ? dup(STDIN_FILENO) : open(file, O_RDONLY | O_CLOEXEC);
	bool opened = fd >= 0 && !isatty(fd) && import_pipe_open(fd, &line);
	int code = opened ? CODE_DONE
	                  : refuse(f, CODE_FAILED, file,
	                           fd >= 0 && isatty(fd) ? "standard input is a terminal"
	                                                 : strerror(errno));
	if (fd >= 0)
		close(fd);
	if (!opened)
		return code;
	json_object_update_new(in->args, json_pack("{s:s, s:b}", "file", line.file, "piped", true));
	code = import_file(in, file, guests, f);
	import_pipe_close(&line);
	return code;
}

static int import_one(const struct invocation *all, json_t *file, json_t *guests, struct failure *f)
{
	struct invocation in = *all;
	const char *path = json_string_value(file);
	in.args = json_copy(all->args);
	json_object_del(in.args, "more");
	json_object_set(in.args, "file", file);
	int code = (is_pipe(path) ? import_piped : import_file)(&in, path, guests, f);
	json_decref(in.args);
	return code;
}

/* A guest that fails does not stop the others. */
static int import_several(const struct invocation *in, const json_t *files, json_t *guests,
                          struct failure *f)
{
	char what[80];
	size_t failed = 0;
	int worst = CODE_DONE;
	for (size_t i = 0; i < json_array_size(files); i++) {
		struct failure one = {0};
		if (json_array_size(files) > 1)
			tell_about(json_string_value(json_array_get(files, i)), ":");
		int code = import_one(in, json_array_get(files, i), guests, &one);
		fflush(stdout);
		if (code == CODE_FAILED)
			snprintf(one.what, sizeof one.what, "cannot import '%.200s'",
			         json_string_value(json_array_get(files, i)));
		if (code != CODE_DONE)
			failure_print(&one, in->globals->json);
		failed += code != CODE_DONE;
		worst = code > worst ? code : worst;
	}
	snprintf(what, sizeof what, "%zu of %zu guests have failed", failed,
	         json_array_size(files));
	return failed == 0 ? CODE_DONE : failure_set(f, worst, what, "the reasons are above");
}

int import_perform(struct invocation *in, struct failure *f)
{
	json_t *files = json_array(), *guests = json_array();
	int code = list_files(in->args, files, f);
	bool several = json_array_size(files) > 1 || is_folder(json_text(in->args, "file"));
	if (json_array_size(files) > 1)
		json_object_set_new(in->args, "several", json_true());
	if (code == CODE_DONE)
		code = several ? import_several(in, files, guests, f)
		               : import_one(in, json_array_get(files, 0), guests, f);
	if (in->globals->json && json_array_size(guests) > 0)
		json_print(several ? guests : json_array_get(guests, 0));
	json_decref(files);
	json_decref(guests);
	return code;
}
