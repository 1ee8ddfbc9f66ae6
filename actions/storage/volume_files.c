/*
 * volume_files.c: the volumes' steps on the files of a folder, by essaim-files (programs.h has its words), and on
 * the volumes of a pool, by `essaim-copy pool`, which has the same words.
 */
#include <stdio.h>
#include <string.h>

#include "actions/storage/volume_hosts.h"
#include "proto/text/value.h"
#include "proto/records/inventory.h"
#include "actions/programs.h"
#include "actions/storage/storage_seen.h"
#include "actions/storage/volume_steps.h"

/* ---- shared by both kinds ---- */

uint64_t volume_memo_number(CONTEXT, const char *name)
{
	char text[24];
	uint64_t value = 0;
	if (!memo_get(context->memo, name, text, sizeof text))
		return 0;
	const char *at = text;
	return decimal_scan(&at, &value) ? value : 0;
}

bool volume_memo_is(CONTEXT, const char *name, const char *value)
{
	char text[24];
	return memo_get(context->memo, name, text, sizeof text) && strcmp(text, value) == 0;
}

static _Alignas(16) uint8_t scratch[INVENTORY_SCRATCH];
static struct dirs_seen dirs; /* both large, and used for the length of one call */

/* What this node has seen of that folder; NULL: nothing yet. */
const struct dir_seen *files_folder(CONTEXT, const char *storage)
{
	struct arena arena = {scratch, sizeof scratch, 0};
	struct bytes value;
	if (!lvm_own_fact(context, FACT_KEY_DIRS, &value) || !dirs_decode(value, &arena, &dirs))
		return NULL;
	for (uint32_t i = 0; i < dirs.count; i++) {
		if (strcmp(dirs.list[i].storage, storage) == 0)
			return &dirs.list[i];
	}
	return NULL;
}

/* A volume made where nothing is mounted would lie on the system's own disk, and be hidden by the mount. */
static enum step_verdict folder_there(CONTEXT, const struct storage_row *row, struct step_why *why)
{
	struct storage_evidence evidence = {.dir = files_folder(context, row->name)};
	struct storage_seen seen;
	storage_see(row, &evidence, NULL, &seen);
	switch (seen.state) {
	case STORAGE_MISSING:
	case STORAGE_OTHER:
	case STORAGE_UNMOUNTED:
	case STORAGE_STALE:
		return verdict_why(why, STEP_WAIT, "%s", seen.why);
	case STORAGE_UNSEEN: /* the tool will find out */
	case STORAGE_FINE:
	case STORAGE_STANDBY:
	case STORAGE_STATES:
		break;
	}
	return STEP_OK;
}

CHECK(volume_storage)
{
	char storage[NAME_MAX_SIZE + 1];
	struct storage_row row;
	if (!memo_get(context->memo, "storage", storage, sizeof storage) || !storage_find(context->view, storage, &row, NULL))
		return verdict_why(why, STEP_FAILED, "its storage is no longer declared");
	return storage_driver(&row)->probe != NULL ? folder_there(context, &row, why) : volume_stack_ready(context, storage, why);
}

/* Where the last line before *end begins, without the blanks around it. */
static size_t last_line(const char *text, size_t *end)
{
	size_t from;
	while (*end > 0 && (text[*end - 1] == '\n' || text[*end - 1] == ' '))
		(*end)--;
	for (from = *end; from > 0 && text[from - 1] != '\n'; from--)
		;
	while (from < *end && text[from] == ' ')
		from++;
	return from;
}

enum step_verdict volume_failed(const struct command_result *result, struct step_why *why, enum step_verdict verdict)
{
	const char *text = result->err.size > 0 ? (const char *)result->err.data : "";
	size_t end = result->err.size, from = last_line(text, &end);
	if (strncmp(text + from, "Run `", 5) == 0) { /* LVM's advice to read its manual stands below the reason */
		end = from;
		from = last_line(text, &end);
	}
	if (from < end && text[end - 1] == '.')
		end--;
	if (from == end)
		return verdict_why(why, verdict, "the command exited with status %d and no error message", result->code);
	return verdict_cause(why, verdict, cause_of_exit(result->code), "%.*s", (int)(end - from < 400 ? end - from : 400), text + from);
}

/* ---- words ---- */

CHECK(files_only)
{
	return volume_memo_is(context, "kind", "files") || volume_memo_is(context, "kind", POOL_STEPS) ? STEP_OK : STEP_SKIP;
}

/* Tags prove whose a volume of a pool is. */
static void begin_in_pool(CONTEXT, struct command_line *out)
{
	char own[VOLUME_TAG_MAX + 1], recorded[VOLUME_TAG_MAX + 1] = "";
	volume_tag(context->operation, own);
	memo_get(context->memo, "tag", recorded, sizeof recorded);
	out->program = PROGRAM_POOL;
	command_word(out, "pool");
	say(out->input, sizeof out->input, "{\"own\":\"%s\",\"recorded\":\"%s\"}", own, recorded);
	out->input_size = (uint32_t)strlen(out->input);
}

static bool begin(CONTEXT, const char *word, const char *name, struct command_line *out)
{
	char path[DISK_PATH_SIZE] = "", volume[VOLUME_TITLE_MAX + 1] = "";
	bool in_pool = volume_memo_is(context, "kind", POOL_STEPS);
	out->program = PROGRAM_FILE;
	if (in_pool)
		begin_in_pool(context, out);
	memo_get(context->memo, "path", path, sizeof path);
	memo_get(context->memo, name, volume, sizeof volume);
	command_word(out, "%s", word);
	command_word(out, "%s", path);
	command_word(out, "%s", volume);
	return (in_pool || path[0] == '/') && volume[0] != '\0';
}

static bool with_operation(CONTEXT, const char *word, const char *name, struct command_line *out)
{
	bool good = begin(context, word, name, out);
	command_word(out, "%llu", (unsigned long long)context->operation->number);
	return good;
}

static void size_word(CONTEXT, struct command_line *out)
{
	command_word(out, "%llu", (unsigned long long)volume_memo_number(context, "size"));
}

/* A snapshot's steps are about the new name, a new volume's about its own. */
static const char *made(CONTEXT)
{
	char text[VOLUME_TITLE_MAX + 1];
	return memo_get(context->memo, "new", text, sizeof text) ? "new" : "name";
}

JUDGE(files_done)
{
	static const enum refusal_cause causes[] = {[FILE_EXISTS] = CAUSE_EXISTS, [FILE_MISSING] = CAUSE_MISSING,
	                                            [FILE_IN_USE] = CAUSE_IN_USE, [FILE_NO_ROOM] = CAUSE_NO_SPACE};
	if (result->end != COMMAND_EXITED)
		return volume_failed(result, why, STEP_UNCERTAIN);
	if (helper_refused(result->code))
		return volume_failed(result, why, STEP_FAILED);
	switch ((enum file_exit)result->code) {
	case FILE_DONE:
		return STEP_OK;
	case FILE_USAGE:
	case FILE_EXISTS:
	case FILE_MISSING:
	case FILE_IN_USE:
	case FILE_NO_ROOM:
		volume_failed(result, why, STEP_FAILED);
		why->cause = causes[result->code];
		if (result->code == FILE_NO_ROOM)
			files_say_room(context, result, why);
		return STEP_FAILED;
	case FILE_FAILED:
	case FILE_STALE:
		break;
	}
	return volume_failed(result, why, STEP_UNCERTAIN);
}

/* ---- what `state` says ---- */

struct seen {
	bool there, pending;
	uint64_t size, inode, names;
};

static uint64_t field(const char *line, int number)
{
	uint64_t value = 0;
	while (number-- > 0 && (line = strchr(line, ' ')) != NULL)
		line++;
	return line != NULL && decimal_scan(&line, &value) ? value : 0;
}

static bool read_state(const struct command_result *result, struct seen *out)
{
	memset(out, 0, sizeof *out);
	if (result->end != COMMAND_EXITED || result->code != FILE_DONE || result->truncated)
		return false;
	const char *line = result->out.size > 0 ? (const char *)result->out.data : NULL;
	while (line != NULL && *line != '\0') {
		if (strncmp(line, "volume ", 7) == 0) {
			out->there = true;
			out->size = field(line, 1);
			out->inode = field(line, 4);
			out->names = field(line, 5); /* 0: an older hand does not say */
		}
		out->pending = out->pending || strncmp(line, "pending ", 8) == 0;
		line = strchr(line, '\n');
		line = line == NULL ? NULL : line + 1;
	}
	return true;
}

BUILD(files_state)
{
	return with_operation(context, "state", made(context), out);
}

BUILD(files_state_old)
{
	return with_operation(context, "state", "name", out);
}

BUILD(files_look)
{
	return begin(context, "state", "name", out);
}

JUDGE(files_looked)
{
	struct seen seen;
	char text[24];
	if (!read_state(result, &seen))
		return volume_failed(result, why, STEP_FAILED);
	if (!seen.there)
		return verdict_cause(why, STEP_FAILED, CAUSE_MISSING, "the volume is missing: it was removed or renamed outside essaim. " FORGET_ADVICE);
	snprintf(text, sizeof text, "%llu", (unsigned long long)seen.inode);
	memo_set(context->memo, "inode", text);
	return STEP_OK;
}

JUDGE(files_is_missing)
{
	struct seen seen;
	if (!read_state(result, &seen))
		return volume_failed(result, why, STEP_UNCERTAIN);
	return seen.there ? STEP_ABSENT : STEP_THERE;
}

/* ---- making ---- */

BUILD(files_make)
{
	bool good = begin(context, "create", "name", out);
	size_word(context, out);
	command_word(out, "%llu", (unsigned long long)context->operation->number);
	if (volume_memo_is(context, "sparse", "yes"))
		command_word(out, "sparse");
	return good;
}

BUILD(files_copy)
{
	char name[VOLUME_TITLE_MAX + 1] = "";
	bool good = begin(context, "copy", "name", out) && memo_get(context->memo, "new", name, sizeof name);
	command_word(out, "%s", name);
	command_word(out, "%llu", (unsigned long long)context->operation->number);
	return good;
}

JUDGE(files_is_pending)
{
	struct seen seen;
	if (!read_state(result, &seen))
		return volume_failed(result, why, STEP_UNCERTAIN);
	return seen.pending ? STEP_THERE : STEP_ABSENT;
}

BUILD(files_drop)
{
	return with_operation(context, "drop", made(context), out);
}

BUILD(files_place)
{
	return with_operation(context, "place", made(context), out);
}

JUDGE(files_is_placed)
{
	struct seen seen;
	if (!read_state(result, &seen))
		return volume_failed(result, why, STEP_UNCERTAIN);
	return seen.there && !seen.pending ? STEP_THERE : STEP_ABSENT;
}

BUILD(files_withdraw)
{
	return with_operation(context, "withdraw", made(context), out);
}

/* ---- growing ---- */

BUILD(files_grow)
{
	bool good = begin(context, "extend", "name", out);
	size_word(context, out);
	if (volume_memo_is(context, "sparse", "yes"))
		command_word(out, "sparse");
	return good;
}

JUDGE(files_has_size)
{
	struct seen seen;
	if (!read_state(result, &seen))
		return volume_failed(result, why, STEP_UNCERTAIN);
	return seen.there && seen.size >= volume_memo_number(context, "size") ? STEP_THERE : STEP_ABSENT;
}

/*
 * ---- renaming: the file is known again by its inode ----
 *
 * Where a name is given by a link (NFS), a crash may leave both the old and the new one: then it is not done.
 */

static bool rename_words(CONTEXT, const char *from, const char *to, struct command_line *out)
{
	char name[VOLUME_TITLE_MAX + 1] = "";
	bool good = begin(context, "rename", from, out) && memo_get(context->memo, to, name, sizeof name);
	command_word(out, "%s", name);
	return good;
}

BUILD(files_rename)
{
	return rename_words(context, "name", "new", out);
}

BUILD(files_rename_back)
{
	return rename_words(context, "new", "name", out);
}

JUDGE(files_is_renamed)
{
	struct seen seen;
	if (!read_state(result, &seen))
		return volume_failed(result, why, STEP_UNCERTAIN);
	bool same = seen.there && seen.inode == volume_memo_number(context, "inode");
	return same && seen.names <= 1 ? STEP_THERE : STEP_ABSENT;
}

/* ---- removing ---- */

BUILD(files_take)
{
	return with_operation(context, "withdraw", "name", out);
}

JUDGE(files_taken)
{
	enum step_verdict verdict = files_done(context, result, why);
	if (result->end == COMMAND_EXITED && result->code == FILE_MISSING)
		say_more(why->text, sizeof why->text, FORGET_ADVICE);
	return verdict;
}

JUDGE(files_is_taken)
{
	struct seen seen;
	if (!read_state(result, &seen))
		return volume_failed(result, why, STEP_UNCERTAIN);
	return seen.pending && !seen.there ? STEP_THERE : STEP_ABSENT;
}

BUILD(files_give_back)
{
	return with_operation(context, "place", "name", out);
}

BUILD(files_forget)
{
	return with_operation(context, "drop", "name", out);
}

JUDGE(files_is_gone)
{
	struct seen seen;
	if (!read_state(result, &seen))
		return volume_failed(result, why, STEP_UNCERTAIN);
	return seen.pending ? STEP_ABSENT : STEP_THERE;
}
