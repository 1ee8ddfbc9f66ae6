/*
 * config_file.c: the syntax of essaim.conf. inih splits sections, keys and values; this file adds
 * indentation, quotes, trailing comments and repeated keys. The keys themselves are in config.c.
 */
#include "node/config.h"

#include <errno.h>
#include <ini.h>
#include <string.h>

#include "node/store/data_folder.h"
#include "proto/text/text_file.h"

#define BLANKS " \t"
#define FILE_SIZE_MAX (1 << 20) /* only keeps a wrong file from filling the memory */

/* inih calls the reader once per line, and the handler while that line is the last one read. */
struct reading {
	struct node_config *config;
	const char *name;
	char *next, *end;
	int line;
	int set_at[CONFIG_KEYS_MAX]; /* the line that last set each key, or 0 */
	bool after_list; /* the last key takes a list, which an indented line may continue */
	int error_line;  /* of our first error, or 0 */
	struct error error;
};

/* ---- lines ---- */

static bool is_comment_or_empty(const char *text)
{
	text += strspn(text, BLANKS);
	return *text == '\0' || *text == '#' || *text == ';';
}

/* "[::1]" is an address. */
static bool is_section(const char *line)
{
	return *line == '[' && line[strcspn(line, ":]")] == ']';
}

static bool is_assignment(const char *line)
{
	const char *after = line + strcspn(line, "=:" BLANKS);
	after += strspn(after, BLANKS);
	return *after == '=' || strncmp(after, ": ", 2) == 0;
}

/* Text pasted from a web page has no-break spaces. Before any quote, they count as blanks. */
static void replace_no_break_spaces(char *line)
{
	for (char *at = line; *at != '\0' && *at != '"' && *at != '\''; at++) {
		if (strncmp(at, "\xc2\xa0", 2) == 0) {
			*at = ' ';
			memmove(at + 1, at + 2, strlen(at + 1));
		}
	}
}

/* Copies the line as inih should see it. Returns NULL, or what is wrong with it. */
static const char *prepare_line(const struct reading *r, const char *line, char *out, int capacity)
{
	const char *text = line + strspn(line, BLANKS);
	if (is_section(text) && !is_comment_or_empty(strchr(text, ']') + 1))
		return "text follows the section name; put it on a line of its own";
	if (is_comment_or_empty(text))
		text = "";
	else if (r->after_list && !is_section(text) && !is_assignment(text))
		text = line; /* inih takes an indented line for another value of the last key */
	if (snprintf(out, (size_t)capacity, "%s\n", text) < capacity)
		return NULL;
	return "the line is too long: the limit is 198 bytes; continue a list on an indented line, "
	       "or put a command into a script";
}

static char *read_line(char *out, int capacity, void *stream)
{
	struct reading *r = stream;
	char *line = r->next;
	if (r->error_line != 0 || line == r->end)
		return NULL;
	char *newline = memchr(line, '\n', (size_t)(r->end - line));
	r->next = newline != NULL ? newline + 1 : r->end;
	r->line++;
	size_t size = text_line_trim(line, (size_t)(r->next - line));
	line[size] = '\0';
	const char *problem = text_line_problem(line, size);
	replace_no_break_spaces(line);
	if (problem == NULL)
		problem = prepare_line(r, line, out, capacity);
	if (problem == NULL)
		return out;
	r->error_line = r->line;
	error_set(&r->error, 0, "%s", problem);
	return NULL;
}

/* ---- values ---- */

/* Copies the value without its quotes and without a comment, which begins after a blank. */
static int bare_value(const char *value, char out[INI_MAX_LINE], struct error *error)
{
	const char *end = value;
	if (*value == '"' || *value == '\'') {
		end = strchr(value + 1, *value);
		if (end == NULL)
			return error_set(error, -EINVAL, "the closing quote is missing");
		if (!is_comment_or_empty(end + 1))
			return error_set(error, -EINVAL, "text follows the closing quote");
		value++;
	} else {
		while (!is_comment_or_empty(end)) {
			end += strspn(end, BLANKS);
			end += strcspn(end, BLANKS);
		}
	}
	snprintf(out, INI_MAX_LINE, "%.*s", (int)(end - value), value);
	return 0;
}

static int set_value(struct reading *r, int key, const char *name, const char *written)
{
	char value[INI_MAX_LINE] = "";
	struct error why;
	int earlier = r->set_at[key];
	r->set_at[key] = r->line;
	r->after_list = node_config_is_list(key);
	if (bare_value(written, value, &why) < 0 ||
	    node_config_set_at(r->config, key, value, earlier != 0, &why) < 0)
		return error_set(&r->error, -EINVAL, "%s: %.250s", name, why.text);
	/* A refusal would stop a daemon that has been running with this file. */
	bool curly_quote = strncmp(value, "\xe2\x80", 2) == 0;
	if ((*value == '~' || curly_quote || strchr(value, '=') != NULL) && !r->after_list &&
	    r->config->warnings != NULL)
		fprintf(r->config->warnings,
		        "%s:%d: warning: the value '%s' of '%s' is taken literally\n", r->name,
		        r->line, value, name);
	if (earlier != 0 && !r->after_list && r->config->warnings != NULL)
		fprintf(r->config->warnings,
		        "%s:%d: warning: '%s' is set again, so line %d has no effect\n", r->name,
		        r->line, name, earlier);
	return 0;
}

static int set_check(struct reading *r, const char *check, const char *name, const char *written)
{
	char value[INI_MAX_LINE] = "";
	struct error why;
	r->after_list = false;
	if (bare_value(written, value, &why) < 0 ||
	    config_check_set(&r->config->checks, check, name, value, &why) < 0)
		return error_set(&r->error, -EINVAL, "%s: %.250s", name, why.text);
	return 0;
}

static int take_key(void *user, const char *section, const char *name, const char *value)
{
	struct reading *r = user;
	const char *check = config_check_name(section);
	int key = check != NULL ? set_check(r, check, name, value)
	                        : node_config_find(section, name, &r->error);
	if (key < 0 || (check == NULL && set_value(r, key, name, value) < 0))
		r->error_line = r->line;
	return r->error_line == 0;
}

/* ---- stores that older releases created ---- */

static int take_literal_data(void *folder, const char *section, const char *name, const char *value)
{
	if (strcmp(section, "node") == 0 && strcmp(name, "data") == 0)
		snprintf(folder, CONFIG_PATH_SIZE, "%s", value);
	return 1;
}

/*
 * Older releases used inih's value as it is, including quotes, a comment or the next indented line.
 * If they created a store under that name, switching folders would lose the node's key and votes.
 */
static void keep_existing_store(const struct reading *r, const char literal[CONFIG_PATH_SIZE])
{
	struct node_config *config = r->config;
	if (literal[0] == '\0' || strcmp(literal, config->data) == 0 ||
	    !data_folder_has(literal, "store.db"))
		return;
	if (config->warnings != NULL)
		fprintf(config->warnings,
		        "%s: warning: using the existing store in '%s', although 'data' means "
		        "'%s'; stop essaimd and rename the folder\n",
		        r->name, literal, config->data);
	memcpy(config->data, literal, CONFIG_PATH_SIZE);
}

/* ---- files ---- */

static int read_text(struct reading *r, struct error *error)
{
	char literal_data[CONFIG_PATH_SIZE] = "";
	ini_parse_string(r->next, take_literal_data, literal_data);
	int bad = ini_parse_stream(read_line, r, take_key, r);
	if (r->error_line != 0 && (bad <= 0 || bad >= r->error_line))
		return error_set(error, -EINVAL, "%s:%d: %s", r->name, r->error_line,
		                 r->error.text);
	if (bad != 0)
		return error_set(error, -EINVAL, "%s:%d: neither '[section]' nor 'key = value'",
		                 r->name, bad);
	keep_existing_store(r, literal_data);
	return 0;
}

int node_config_read_stream(struct node_config *config, FILE *in, const char *name,
                            struct error *error)
{
	static char text[FILE_SIZE_MAX + 1];
	size_t size = fread(text, 1, sizeof text, in);
	if (ferror(in))
		return error_set(error, -EIO, "cannot read '%s': %s", name, strerror(errno));
	if (size > FILE_SIZE_MAX)
		return error_set(error, -EFBIG, "'%s' is larger than 1 MiB", name);
	text[size] = '\0';
	struct reading r = {.config = config, .name = name, .next = text, .end = text + size};
	return read_text(&r, error);
}

int node_config_read(struct node_config *config, const char *path, struct error *error)
{
	if (strcmp(path, "-") == 0)
		return node_config_read_stream(config, stdin, "standard input", error);
	FILE *in = fopen(path, "re");
	if (in == NULL)
		return error_set(error, -errno, "cannot open '%s': %s", path, strerror(errno));
	int status = node_config_read_stream(config, in, path, error);
	fclose(in);
	return status;
}
