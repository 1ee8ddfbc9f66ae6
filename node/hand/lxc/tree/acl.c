/*
 * acl.c: POSIX ACLs. Even with --numeric-owner, GNU tar writes the name that an ID has on the host
 * where it runs. Without that host's files, the guest's ID of the same name is a guess.
 *
 * The list of members has them as lines TAG:NAME:PERMISSIONS.
 */
#include <acl/libacl.h>
#include <endian.h>
#include <stdlib.h>
#include <string.h>

#include "node/hand/lxc/tree/tree.h"
#include "proto/text/text.h"

#define NAME_SIZE 300
#define GROUP_SHIFT 3 /* of the group's permissions in a mode */

static const struct {
	const char *attribute;
	int in_archive;
	acl_type_t type;
} kinds[MEMBER_TEXTS] = {
    [TEXT_ACCESS_ACL] = {"system.posix_acl_access", ARCHIVE_ENTRY_ACL_TYPE_ACCESS, ACL_TYPE_ACCESS},
    [TEXT_DEFAULT_ACL] = {"system.posix_acl_default", ARCHIVE_ENTRY_ACL_TYPE_DEFAULT,
                          ACL_TYPE_DEFAULT}};

/* The numbers of the kernel and of libarchive do not overlap. */
static const struct {
	int in_kernel, in_archive;
	char letter;
	bool named;
} tags[] = {{ACL_USER_OBJ, ARCHIVE_ENTRY_ACL_USER_OBJ, 'u', false},
            {ACL_USER, ARCHIVE_ENTRY_ACL_USER, 'u', true},
            {ACL_GROUP_OBJ, ARCHIVE_ENTRY_ACL_GROUP_OBJ, 'g', false},
            {ACL_GROUP, ARCHIVE_ENTRY_ACL_GROUP, 'g', true},
            {ACL_MASK, ARCHIVE_ENTRY_ACL_MASK, 'm', false},
            {ACL_OTHER, ARCHIVE_ENTRY_ACL_OTHER, 'o', false}};

unsigned acl_in_attribute(const char *name)
{
	for (unsigned which = TEXT_ACCESS_ACL; which <= TEXT_DEFAULT_ACL; which++) {
		if (strcmp(name, kinds[which].attribute) == 0)
			return which;
	}
	return 0;
}

/* ---- from the archive ---- */

struct acl_writer {
	FILE *out;
	int mask; /* -1: it has none */
};

static void write_entry(struct acl_writer *w, int tag, int rights, int64_t id, const char *name)
{
	for (size_t i = 0; i < sizeof tags / sizeof tags[0]; i++) {
		if (tag != tags[i].in_kernel && tag != tags[i].in_archive)
			continue;
		fprintf(w->out, "%c:", tags[i].letter);
		if (tags[i].named && id >= 0)
			fprintf(w->out, "%lld", (long long)id);
		else if (tags[i].named)
			fputs(name != NULL && name[0] != '\0' ? name : "?", w->out);
		fprintf(w->out, ":%c%c%c\n", rights & ACL_READ ? 'r' : '-',
		        rights & ACL_WRITE ? 'w' : '-', rights & ACL_EXECUTE ? 'x' : '-');
		w->mask = tags[i].in_kernel == ACL_MASK ? rights & S_IRWXO : w->mask;
	}
}

/* The kernel's form is a version and these entries (linux/posix_acl_xattr.h). */
static void write_attribute(struct acl_writer *w, const uint8_t *value, size_t size)
{
	struct {
		uint16_t tag, rights;
		uint32_t id;
	} entry;
	for (size_t at = sizeof(uint32_t); at + sizeof entry <= size; at += sizeof entry) {
		memcpy(&entry, value + at, sizeof entry);
		write_entry(w, le16toh(entry.tag), le16toh(entry.rights), le32toh(entry.id), NULL);
	}
}

/* The attribute comes first, because it has numbers. */
static bool record(struct archive_entry *entry, unsigned which, struct member *m)
{
	static char *texts[MEMBER_TEXTS];
	size_t size = 0, text_size = 0;
	int type = 0, rights = 0, tag = 0, id = 0;
	const char *name = NULL;
	const uint8_t *value = attribute_find(entry, kinds[which].attribute, &size);
	int count = value != NULL ? 0 : archive_entry_acl_reset(entry, kinds[which].in_archive);
	if (value == NULL && count == 0)
		return true;
	free(texts[which]);
	struct acl_writer w = {open_memstream(&texts[which], &text_size), -1};
	if (w.out == NULL)
		return false;
	if (value != NULL)
		write_attribute(&w, value, size);
	while (count > 0 && archive_entry_acl_next(entry, kinds[which].in_archive, &type, &rights,
	                                           &tag, &id, &name) == ARCHIVE_OK)
		write_entry(&w, tag, rights, id, name);
	if (fclose(w.out) != 0)
		return false;
	member_set(m, which, texts[which]);
	if (which == TEXT_ACCESS_ACL && w.mask >= 0)
		m->head.mode = (m->head.mode & ~(uint32_t)S_IRWXG) | (uint32_t)w.mask
		                                                         << GROUP_SHIFT;
	return true;
}

bool acls_record(struct archive_entry *entry, struct member *m)
{
	return S_ISLNK(m->head.mode) ||
	       (record(entry, TEXT_ACCESS_ACL, m) &&
	        (!S_ISDIR(m->head.mode) || record(entry, TEXT_DEFAULT_ACL, m)));
}

/* ---- names ---- */

struct lookup {
	const struct tree *tree;
	char guessed[NAME_SIZE], unknown[NAME_SIZE]; /* the last of each */
	enum difference doubt;
};

/* libacl writes a blank as \040, and doubles a backslash. */
static void unquote(char *name)
{
	for (const char *at = name; (*name = *at) != '\0'; name++, at++) {
		if (at[0] == '\\' && strspn(at + 1, "01234567") >= 3) {
			*name = (char)strtol((char[]){at[1], at[2], at[3], '\0'}, NULL, 8);
			at += 3;
		} else if (at[0] == '\\' && at[1] == '\\') {
			at++;
		}
	}
}

/* -1: the name is not known. */
static int64_t id_of(struct lookup *l, unsigned kind, char *name)
{
	static json_t *reported;
	const char *title = kind == USERS ? "user" : "group";
	uint64_t number = 0;
	unquote(name);
	const json_t *old = json_object_get(l->tree->old_names[kind], name),
		     *guess = json_object_get(l->tree->guest_names[kind], name);
	if (decimal_parse(name, INT64_MAX, &number))
		return (int64_t)number;
	if (old != NULL)
		return json_integer_value(old);
	if (guess == NULL) {
		say(l->unknown, sizeof l->unknown, "%s:%s", title, name);
		return -1;
	}
	say(l->guessed, sizeof l->guessed, "%s:%.256s=%lld", title, name,
	    json_integer_value(guess));
	reported = reported != NULL ? reported : json_object();
	if (json_object_get(reported, l->guessed) == NULL)
		difference_add(NAME_GUESSED, l->guessed, "");
	json_object_set_new_nocheck(reported, l->guessed, json_true());
	return json_integer_value(guess);
}

/* libacl gets only numbers, because it would look up a name with the guest's libraries. */
static void write_numeric(struct lookup *l, char *lines, FILE *out)
{
	for (char *line; (line = strsep(&lines, "\n")) != NULL;) {
		char *tag = strsep(&line, ":"), *name = strsep(&line, ":");
		if (line == NULL || tag[strspn(tag, "ugmo")] != '\0' ||
		    line[strspn(line, "rwx-")] != '\0')
			continue;
		if (name[0] == '\0') {
			fprintf(out, "%s::%s\n", tag, line);
			continue;
		}
		int64_t id = id_of(l, tag[0] == 'u' ? USERS : GROUPS, name);
		if (id >= 0)
			fprintf(out, "%s:%u:%s\n", tag, guest_id(l->tree, id, &l->doubt), line);
	}
}

/* NULL: it is malformed. */
static acl_t resolve(struct lookup *l, const char *recorded)
{
	char *lines = strdup(recorded), *text = NULL;
	size_t size = 0;
	FILE *out = lines == NULL ? NULL : open_memstream(&text, &size);
	if (out != NULL)
		write_numeric(l, lines, out);
	acl_t acl = out != NULL && fclose(out) == 0 ? acl_from_text(text) : NULL;
	free(text);
	free(lines);
	return acl;
}

/* ---- the new files ---- */

int acl_apply(const struct tree *t, const struct member *m, unsigned which, const char *name)
{
	struct lookup l = {.tree = t};
	const char *path = m->texts[TEXT_PATH];
	if (m->head.sizes[which] == 0)
		return VIRT_DONE;
	acl_t acl = resolve(&l, m->texts[which]);
	int code = acl != NULL && acl_set_file(name, kinds[which].type, acl) == 0
	               ? VIRT_DONE
	               : tree_fail(t, path);
	acl_free(acl);
	if (l.unknown[0] != '\0' && !t->imported)
		return virt_fail(VIRT_REFUSED,
		                 "the ACL of %s names '%s', which the guest does not have", path,
		                 l.unknown);
	if (l.unknown[0] != '\0')
		difference_add(ACL_INCOMPLETE, path, l.unknown);
	if (l.guessed[0] != '\0')
		difference_add(ACL_GUESSED, path, l.guessed);
	if (l.doubt != DIFFERENCE_NONE)
		difference_add(l.doubt, path, "ACL");
	return code;
}

bool acl_matches(const struct tree *t, const struct member *m, unsigned which, const char *name)
{
	if (m->head.sizes[which] == 0)
		return true;
	acl_t wanted = resolve(&(struct lookup){.tree = t}, m->texts[which]),
	      found = acl_get_file(name, kinds[which].type);
	bool same = wanted != NULL && found != NULL && acl_cmp(wanted, found) == 0;
	acl_free(wanted);
	acl_free(found);
	return same;
}
