#include "node/cli/local/backup.h"
#include "node/cli/local/output_file.h"
#include "node/requests/backup_lines.h"
#include "node/cli/client.h"
#include "node/cli/terminal/human.h"
#include "node/commands/json.h"
#include "node/cli/local/knock.h"
#include "node/cli/prepare.h"
#include "node/cli/request.h"
#include "proto/crypto/seal.h"
#include "proto/text/text_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static int file_failed(struct failure *f, const char *verb, const char *path, const char *why)
{
	char what[256];
	snprintf(what, sizeof what, "cannot %s '%.200s'", verb, path);
	return failure_set(f, CODE_FAILED, what, why);
}

/* ---- backup ---- */

struct writing {
	struct output_file out;
	struct backup_sum sum;
	int error;
};

static int write_line(struct writing *w, const char *line)
{
	if (fputs(line, w->out.draft) < 0 || putc('\n', w->out.draft) == EOF)
		return errno;
	return 0;
}

/* {"row": …}: the first is the head. */
static bool take_line(void *context, const json_t *event)
{
	struct writing *w = context;
	char *line = backup_line(json_member(event, "row"));
	if (line == NULL) {
		w->error = EPROTO;
		return false;
	}
	backup_sum_add(&w->sum, line, strlen(line));
	w->error = write_line(w, line);
	free(line);
	return w->error == 0;
}

/* Writes the last line and delivers the file. Returns NULL, or why that failed. */
static const char *complete(struct writing *w, const json_t *result)
{
	char *foot = backup_line(result);
	int error = foot == NULL ? EPROTO : write_line(w, foot);
	free(foot);
	return error == 0 ? output_commit(&w->out) : strerror(error);
}

static int received(struct writing *w, json_t *result, const char *file, struct failure *f)
{
	char sum[CHECKSUM_TEXT_SIZE];
	backup_sum_format(&w->sum, sum);
	if (w->error == EPROTO || (w->error == 0 && strcmp(sum, json_text(result, "checksum")) != 0))
		return failure_set(f, CODE_FAILED, "no backup was written",
				   "the received data does not match the daemon's checksum");
	const char *why = w->error == 0 ? complete(w, result) : strerror(w->error);
	if (why != NULL)
		return file_failed(f, "write", file, why);
	json_object_set_new(result, "file", json_string(file));
	return CODE_DONE;
}

int backup_perform(struct invocation *in, struct failure *f)
{
	struct writing w = {0};
	const char *file = json_text(in->args, "file");
	json_t *args = json_object(), *result = NULL;
	struct exchange x = {.verb = "cluster backup", .args = args, .on_event = take_line,
			     .collects = true, .context = &w};
	const char *why = seal_start() < 0 ? strerror(EIO) : output_open(&w.out, file);
	int code = why != NULL ? file_failed(f, "write", file, why) : request_exchange(in, &x, &result, f);
	if (code == CODE_DONE)
		code = received(&w, result, file, f);
	if (code == CODE_DONE && w.out.stream != stdout) /* a summary would become part of the backup */
		request_show(in, result);
	output_close(&w.out);
	json_decref(result);
	json_decref(args);
	return code;
}

/* ---- restore ---- */

#define KNOCK_MS 300
#define KNOCKS 8 /* of a large cluster's members so many are tried */

struct reading {
	FILE *in;
	FILE *checked; /* the lines to send: a pipe cannot be read twice */
	uint32_t knocks;
	char alive[NAME_MAX_SIZE + 1]; /* a member of the file where somebody takes connections; "": none */
	char *line; /* BACKUP_LINE_MAX + 1 */
	uint64_t settings, keys, members, engine;
};

/* A line without its end; false at the end. One that is too long comes with one byte too much. */
static bool read_line(struct reading *r, FILE *from, size_t *out_size)
{
	size_t size = 0;
	int c;
	while ((c = getc_unlocked(from)) != EOF && c != '\n' && size <= BACKUP_LINE_MAX)
		r->line[size++] = (char)c;
	*out_size = size > BACKUP_LINE_MAX ? size : text_line_trim(r->line, size);
	return size > 0 || c != EOF;
}

static const char *next_line(void *context, size_t *out_size)
{
	struct reading *r = context;
	return read_line(r, r->checked, out_size) ? r->line : NULL;
}

static void note_member(struct reading *r, const struct backup_row *row)
{
	r->members++;
	if (row->address == NULL || r->alive[0] != '\0' || r->knocks == KNOCKS)
		return;
	r->knocks++;
	if (knock(row->address, KNOCK_MS))
		snprintf(r->alive, sizeof r->alive, "%s", row->key);
}

static void count_row(void *context, const struct backup_row *row)
{
	struct reading *r = context;
	switch (row->table) {
	case BACKUP_SETTING:
		r->settings++;
		break;
	case BACKUP_MEMBER:
		note_member(r, row);
		break;
	case BACKUP_KV:
		r->keys++;
		break;
	case BACKUP_REGISTRY:
		r->engine++;
		break;
	case BACKUP_TABLES:
		break;
	}
}

static int not_a_backup(struct failure *f, const char *file, const char *why)
{
	char what[256];
	snprintf(what, sizeof what, "'%.200s' is not a complete backup; nothing was changed", file);
	return failure_set(f, CODE_FAILED, what, why);
}

static int check_file(struct reading *r, struct backup_check *check, const char *file,
		      struct failure *f)
{
	struct error error;
	size_t size;
	int status = 0;
	while (status == 0 && read_line(r, r->in, &size)) {
		const char *problem = check->state == BACKUP_WANTS_HEAD ? text_line_problem(r->line, size) : NULL;
		if (problem != NULL)
			return not_a_backup(f, file, problem);
		if (size == 0 && check->state == BACKUP_WHOLE)
			continue;
		status = backup_check_line(check, r->line, size, count_row, r, &error);
		fprintf(r->checked, "%.*s\n", (int)size, r->line);
	}
	if (status == 0 && (ferror(r->in) || fflush(r->checked) != 0 || ferror(r->checked)))
		return file_failed(f, "read", file, strerror(errno));
	if (status == 0)
		status = backup_check_end(check, &error);
	rewind(r->checked);
	if (status == 0)
		return CODE_DONE;
	not_a_backup(f, file, error.text);
	failure_hint(f, "another backup; or start a node that still has its data");
	return CODE_FAILED;
}

/* Said before the question, on standard error. */
static void tell(const struct reading *r, const struct backup_head *head, const char *file)
{
	fprintf(stderr, "%s: generation %llu, entry %llu, made %s on ", file,
		(unsigned long long)head->generation.number, (unsigned long long)head->index, head->made);
	human_print(stderr, head->node);
	fprintf(stderr, ": %llu key%s, %llu setting%s",
		(unsigned long long)r->keys, plural((int64_t)r->keys),
		(unsigned long long)r->settings, plural((int64_t)r->settings));
	if (r->engine > 0)
		fprintf(stderr, ", %llu record%s of operations, storages and machines",
			(unsigned long long)r->engine, plural((int64_t)r->engine));
	fprintf(stderr, "; %llu member%s, which must join again.\n", (unsigned long long)r->members,
		plural((int64_t)r->members));
}

/* Two clusters with one past would both take writes, and nobody could join them together again. */
static void warn(const struct reading *r)
{
	if (r->alive[0] == '\0')
		return;
	fputs("warning: connections are accepted at the address of '", stderr);
	human_print(stderr, r->alive);
	fputs("'. If the old cluster is still running, join it instead, or there will be two clusters.\n", stderr);
}

static int send_file(struct invocation *in, struct reading *r, struct failure *f)
{
	json_t *result = NULL, *args = json_copy(in->args);
	json_object_del(args, "file");
	struct exchange x = {.verb = "cluster restore", .args = args, .writes = true,
			     .next_part = next_line, .context = r};
	int code = request_exchange(in, &x, &result, f);
	if (code == CODE_DONE)
		request_show(in, result);
	json_decref(result);
	json_decref(args);
	return code;
}

int restore_perform(struct invocation *in, struct failure *f)
{
	struct backup_check check = {0};
	const char *file = json_text(in->args, "file");
	struct reading r = {.in = strcmp(file, "-") == 0 ? stdin : fopen(file, "re")};
	if (r.in == NULL)
		return file_failed(f, "read", file, strerror(errno));
	r.line = malloc(BACKUP_LINE_MAX + 1);
	r.checked = memory_file();
	bool ready = r.line != NULL && r.checked != NULL && seal_start() >= 0;
	int code = ready ? check_file(&r, &check, file, f) : file_failed(f, "read", file, strerror(errno));
	if (code == CODE_DONE && human_listens())
		tell(&r, &check.head, file);
	if (code == CODE_DONE)
		warn(&r);
	if (code == CODE_DONE)
		code = prepare_confirmed(in, f);
	if (code == CODE_DONE)
		code = send_file(in, &r, f);
	free(r.line);
	if (r.checked != NULL)
		fclose(r.checked);
	fclose(r.in);
	return code;
}
