#include "actions/backup/repository.h"

#include <errno.h>
#include <string.h>

#include "actions/storage/open_backups.h"
#include "proto/text/text.h"

#define ROW_TEXT_MAX 4096

const char *backup_text(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));
	return text == NULL ? "" : text;
}

static bool read_line(const json_t *object, const char *key, char *out, size_t size)
{
	const char *text = backup_text(object, key);
	for (const char *at = text; *at != '\0'; at++) {
		if ((unsigned char)*at < ' ')
			return false;
	}
	say(out, size, "%s", text);
	return strlen(text) < size;
}

static bool begins(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Is there a ':' in the user part of "SCHEME:[//]USER@HOST"? */
static bool has_password(const char *location)
{
	const char *user = strstr(location, "://");
	user = user != NULL ? user + 3 : strchr(location, ':') + 1;
	size_t size = strcspn(user, "@/");
	return user[size] == '@' && memchr(user, ':', size) != NULL;
}

static const char *check_location(const struct repository *r)
{
	bool s3 = begins(r->location, "s3:");
	if (!s3 && !repository_is_folder(r) && !begins(r->location, "sftp:"))
		return "a location is an absolute path, sftp:USER@HOST:PATH or "
		       "s3:https://HOST/BUCKET";
	if (!repository_is_folder(r) && has_password(r->location))
		return "the location is shown in listings, so it must not contain a password";
	/* restic passes the host to ssh as an argument. */
	if (begins(r->location, "sftp:") && (r->location[5 + strspn(r->location + 5, "/")] == '-' ||
	                                     strstr(r->location, "@-") != NULL))
		return "the name of a user or host cannot begin with '-'";
	if (s3 != (r->s3_key[0] != '\0') || s3 != (r->s3_password[0] != '\0'))
		return "an S3 location needs --s3-key and --s3-password-file, and others take "
		       "neither";
	return NULL;
}

const char *repository_read(const json_t *object, struct repository *out)
{
	if (!read_line(object, "name", out->name, sizeof out->name) || out->name[0] == '\0')
		return "its name is empty or too long";
	if (!read_line(object, "location", out->location, sizeof out->location))
		return "a location is one line of at most 512 bytes";
	if (!read_line(object, "password", out->password, sizeof out->password) ||
	    !read_line(object, "s3_key", out->s3_key, sizeof out->s3_key) ||
	    !read_line(object, "s3_password", out->s3_password, sizeof out->s3_password) ||
	    out->password[0] == '\0')
		return "a password or key is one line of 1 to 256 bytes";
	out->damaged = (uint64_t)json_integer_value(json_object_get(object, "damaged"));
	return check_location(out);
}

const char *repository_decode(struct bytes text, struct repository *out)
{
	json_t *object =
	    text.size == 0 ? NULL : json_loadb((const char *)text.data, text.size, 0, NULL);
	const char *wrong = repository_read(object, out);
	json_decref(object);
	return wrong;
}

json_t *repository_json(const struct repository *repository)
{
	return json_pack("{s:s, s:s, s:s, s:s, s:s, s:I}", "name", repository->name, "location",
	                 repository->location, "password", repository->password, "s3_key",
	                 repository->s3_key, "s3_password", repository->s3_password, "damaged",
	                 (json_int_t)repository->damaged);
}

bool repository_is_folder(const struct repository *repository)
{
	return repository->location[0] == '/';
}

bool repository_next(const struct engine_view *view, uint32_t *cursor, struct repository *out)
{
	struct registry_row row;
	while (view->next_row(view->context, REGISTRY_REPOSITORY, cursor, &row)) {
		if (repository_decode(row.bytes, out) == NULL)
			return true;
	}
	return false;
}

int repository_find(const struct engine_view *view, const char *name, struct repository *out,
                    struct step_why *why)
{
	struct repository each;
	uint32_t count = 0;
	for (uint32_t cursor = 0; repository_next(view, &cursor, &each);) {
		if (name != NULL && strcmp(each.name, name) != 0)
			continue;
		*out = each;
		count++;
	}
	if (count == 1)
		return 0;
	if (name != NULL)
		verdict_why(why, STEP_FAILED,
		            "no repository is called '%.64s': essaim repository list", name);
	else if (count == 0)
		verdict_why(why, STEP_FAILED, "there is no repository: essaim help repository add");
	else
		verdict_why(why, STEP_FAILED,
		            "there are several repositories, so name one; backup run takes --to, "
		            "and backup remove --from: essaim repository list");
	return -ENOENT;
}

bool repository_lock(const char *name, struct operation_plan *out)
{
	char lock[NAME_MAX_SIZE + 16];
	say(lock, sizeof lock, "repository %s", name);
	return locks_add(&out->locks, true, lock);
}

bool backup_row_change(struct verb_changes *out, enum registry_kind kind, const char *name,
                       json_t *value)
{
	char text[ROW_TEXT_MAX];
	bool deleted = value == NULL;
	size_t size = deleted ? 0 : json_dumpb(value, text, sizeof text, JSON_COMPACT);
	json_decref(value);
	if (size > sizeof text || out->count == VERB_CHANGES_MAX)
		return false;
	struct registry_row row = {.kind = kind, .name = changes_keep(out, text_bytes(name))};
	if (!deleted)
		row.bytes = changes_keep(out, (struct bytes){(const uint8_t *)text, size});
	if (row.name.data == NULL || (!deleted && row.bytes.data == NULL))
		return false;
	out->list[out->count++] = (struct registry_change){row, deleted, REGISTRY_ANY};
	return true;
}

const char *repository_next_folder(const struct engine_view *view, uint32_t *cursor,
                                   const char **out_name)
{
	static struct repository repository;
	*out_name = repository.name;
	while (repository_next(view, cursor, &repository)) {
		if (repository_is_folder(&repository))
			return repository.location;
	}
	return NULL;
}
