#include "node/cli/local/extract.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/cli/client.h"
#include "node/cli/local/output_file.h"
#include "node/cli/request.h"
#include "node/cli/terminal/human.h"
#include "node/commands/json.h"
#include "node/requests/backup_files.h"
#include "proto/text/base64.h"
#include "proto/text/shell.h"

struct download {
	FILE *to;
	json_int_t size_bytes;
	int error;
};

static struct output_file file;

/* In a file, zeros become a hole. Their last byte is written, so that the file has its size. */
static bool write_part(FILE *to, const uint8_t *data, size_t size)
{
	if (to != stdout && size > 0 && data[0] == 0 && memcmp(data, data + 1, size - 1) == 0)
		return fseeko(to, (off_t)size - 1, SEEK_CUR) == 0 && fputc(0, to) != EOF;
	return fwrite(data, 1, size, to) == size;
}

static bool take_part(void *context, const json_t *event)
{
	static uint8_t data[EXTRACT_PART_BYTES];
	struct download *d = context;
	const char *text = json_text(json_member(event, "row"), "data");
	size_t size = 0;
	if (!base64_decode(text, strlen(text), data, sizeof data, &size))
		d->error = EPROTO;
	else if (!write_part(d->to, data, size))
		d->error = errno;
	d->size_bytes += (json_int_t)size;
	return d->error == 0;
}

static int cannot_write(struct failure *f, const char *name, const char *why)
{
	char what[256];
	snprintf(what, sizeof what, "cannot write '%.200s'", name);
	failure_set(f, CODE_FAILED, what, why);
	failure_hint(f, "choose another name with --output FILE");
	return CODE_FAILED;
}

/* The name comes from what the user has typed, and never from the guest. */
static void output_name(const json_t *args, bool is_folder, char out[PATH_MAX])
{
	struct stat status;
	const char *output = json_text(args, "output"), *path = json_text(args, "path");
	const char *separators = path[0] != '\0' && path[1] == ':' ? "/\\:" : "/";
	size_t end = strlen(path), start;
	if (output[0] != '\0' && (stat(output, &status) != 0 || !S_ISDIR(status.st_mode))) {
		snprintf(out, PATH_MAX, "%s", output);
		return;
	}
	while (end > 0 && strchr(separators, path[end - 1]) != NULL)
		end--;
	for (start = end; start > 0 && strchr(separators, path[start - 1]) == NULL;)
		start--;
	bool unnamed = strspn(path + start, ".") >= end - start;
	snprintf(out, PATH_MAX, "%s/%.*s%s", output[0] != '\0' ? output : ".",
	         unnamed ? 5 : (int)(end - start), unnamed ? "files" : path + start,
	         is_folder ? ".tar" : "");
}

static bool exists(const char *name)
{
	return lstat(name, &(struct stat){0}) == 0;
}

/* Unless the name is final, it may still get the ending ".tar". */
static const char *open_draft(const char *name, bool is_final)
{
	if (is_final && exists(name))
		return strerror(EEXIST);
	return output_open_new(&file, name);
}

static void name_source(const json_t *args, const json_t *result)
{
	if (strcmp(json_text(args, "path"), json_text(result, "path")) == 0)
		return;
	fputs("essaim: the data is from ", stderr);
	human_print(stderr, json_text(result, "path"));
	fputc('\n', stderr);
}

static void warn_of_flaws(const json_t *result)
{
	const json_t *skipped = json_member(result, "skipped");
	json_int_t unnamed =
	    json_number(result, "skipped_count") - (json_int_t)json_array_size(skipped);
	const char *consistency = json_text(result, "consistency");
	if (strcmp(consistency, "unfrozen") == 0 || strcmp(consistency, "freeze_failed") == 0)
		fputs("essaim: the guest was not frozen, so its files are as after a power cut\n",
		      stderr);
	for (size_t i = 0; i < json_array_size(skipped); i++) {
		fputs("essaim: skipped ", stderr);
		human_print(stderr, json_text(json_array_get(skipped, i), "path"));
		fputs(": ", stderr);
		human_print(stderr, json_text(json_array_get(skipped, i), "why"));
		fputc('\n', stderr);
	}
	if (unnamed > 0)
		fprintf(stderr, "essaim: skipped %lld more\n", unnamed);
}

static int deliver(const struct invocation *in, struct download *d, json_t *result,
                   struct failure *f)
{
	char name[PATH_MAX] = "-";
	if (d->to != stdout)
		output_name(in->args, strcmp(json_text(result, "type"), "folder") == 0, name);
	if (d->error != 0 || (d->to == stdout && fflush(stdout) != 0))
		return cannot_write(f, name, strerror(d->error != 0 ? d->error : errno));
	if (d->size_bytes != json_number(result, "size"))
		return failure_set(f, CODE_FAILED, "'backup extract' failed",
		                   "the data is incomplete");
	const char *why = NULL;
	if (json_truth(in->args, "dry_run"))
		why = d->to != stdout && exists(name) ? strerror(EEXIST) : NULL;
	else if (d->to != stdout)
		why = output_commit_new(&file, name);
	if (why != NULL)
		return cannot_write(f, name, why);
	json_object_set_new(result, "output", json_string(name));
	if (d->to != stdout || json_truth(in->args, "dry_run"))
		request_show(in, result);
	else
		name_source(in->args, result);
	warn_of_flaws(result);
	if (json_number(result, "skipped_count") == 0)
		return CODE_DONE;
	if (in->globals->json) /* The result names them, and is the only object in the output. */
		return CODE_FAILED;
	failure_set(f, CODE_FAILED, "the tar is incomplete", "some files could not be read");
	failure_hint(f, "essaim backup restore %s --id %s --from %s --disk %s",
	             SHELL_WORD(json_text(in->args, "name")), json_text(result, "backup"),
	             SHELL_WORD(json_text(result, "repository")),
	             SHELL_WORD(json_text(result, "disk")));
	return CODE_FAILED;
}

/* The name depends on what the path is, so a dry run finds a clash before a long transfer. */
static int check_name(const struct invocation *in, struct exchange x, struct failure *f)
{
	char as_file[PATH_MAX], as_folder[PATH_MAX];
	output_name(in->args, false, as_file);
	output_name(in->args, true, as_folder);
	if (!exists(as_file) && !exists(as_folder))
		return CODE_DONE;
	json_t *result = NULL;
	x.args = json_copy(x.args);
	json_object_set_new(x.args, "dry_run", json_true());
	int code = request_exchange(in, &x, &result, f);
	const char *name = strcmp(json_text(result, "type"), "folder") == 0 ? as_folder : as_file;
	json_decref(result);
	json_decref(x.args);
	return code == CODE_DONE && exists(name) ? cannot_write(f, name, strerror(EEXIST)) : code;
}

int extract_perform(struct invocation *in, struct failure *f)
{
	char name[PATH_MAX];
	const char *output = json_text(in->args, "output"), *why = NULL;
	struct download d = {.to = stdout};
	if (strcmp(output, "-") == 0 && in->globals->json) {
		failure_set(f, CODE_USAGE, "option '--json'",
		            "with '--output -', standard output has only the data");
		failure_hint(f, "leave out --json, or name a file with --output FILE");
		return CODE_USAGE;
	}
	if (strcmp(output, "-") != 0) {
		output_name(in->args, false, name);
		why = open_draft(name, strcmp(name, output) == 0);
		d.to = file.draft;
	}
	json_t *args = json_copy(in->args), *result = NULL;
	json_object_del(args, "output");
	struct exchange x = {.verb = "backup extract",
	                     .args = args,
	                     .procedure = true,
	                     .on_event = take_part,
	                     .collects = d.to != stdout,
	                     .context = &d};
	int code = why != NULL ? cannot_write(f, name, why) : CODE_DONE;
	if (code == CODE_DONE && d.to != stdout)
		code = check_name(in, x, f);
	if (code == CODE_DONE)
		code = request_exchange(in, &x, &result, f);
	if (code == CODE_DONE)
		code = deliver(in, &d, result, f);
	output_close(&file);
	json_decref(result);
	json_decref(args);
	return code;
}
