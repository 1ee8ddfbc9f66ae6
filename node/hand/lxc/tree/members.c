/*
 * members.c: the list of an archive's members. Each is a struct member_head and its texts.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "node/hand/lxc/tree/tree.h"

#define TEXTS_BYTES_MAX (1 << 20)

int members_create(struct tree *t)
{
	int fd = open("/", O_TMPFILE | O_EXCL | O_RDWR | O_CLOEXEC, 0600);
	t->members = fd < 0 ? NULL : fdopen(fd, "w+");
	return t->members == NULL ? tree_fail(t, "/") : VIRT_DONE;
}

void member_set(struct member *m, unsigned which, const char *text)
{
	m->texts[which] = text;
	m->head.sizes[which] = text == NULL ? 0 : (uint32_t)strlen(text);
}

void members_add(const struct tree *t, const struct member *m)
{
	fwrite(&m->head, sizeof m->head, 1, t->members);
	for (unsigned i = 0; i < MEMBER_TEXTS; i++) {
		if (m->head.sizes[i] > 0)
			fwrite(m->texts[i], m->head.sizes[i], 1, t->members);
	}
}

void members_note(const struct tree *t, enum difference kind, const char *path, const char *detail)
{
	struct member note = {.head.difference = kind};
	member_set(&note, TEXT_PATH, path);
	member_set(&note, TEXT_LINK, detail);
	members_add(t, &note);
}

static bool read_texts(FILE *in, struct member *m)
{
	static char texts[TEXTS_BYTES_MAX];
	size_t used = 0;
	for (unsigned i = 0; i < MEMBER_TEXTS; i++) {
		size_t size = m->head.sizes[i];
		errno = ENAMETOOLONG;
		if (size >= sizeof texts - used || fread(texts + used, 1, size, in) != size)
			return false;
		m->texts[i] = texts + used;
		texts[used + size] = '\0';
		used += size + 1;
	}
	return m->head.difference < DIFFERENCE_KINDS && m->texts[TEXT_PATH][0] == '/';
}

int members_each(const struct tree *t, member_visit *visit)
{
	struct member m;
	int code = VIRT_DONE;
	if (fseek(t->members, 0, SEEK_SET) != 0)
		return tree_fail(t, "/");
	while (code == VIRT_DONE && fread(&m.head, sizeof m.head, 1, t->members) == 1)
		code = read_texts(t->members, &m) ? visit(t, &m) : tree_fail(t, "a file");
	return code == VIRT_DONE && ferror(t->members) ? tree_fail(t, "a file") : code;
}
