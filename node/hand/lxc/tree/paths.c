/*
 * paths.c: reaches a file one folder at a time. Links are followed, and stay within the root.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/lxc/tree/tree.h"
#include "proto/text/value.h"

static char *current; /* the working folder, without a last slash; NULL if it is not known */

char *path_in_root(const char *name)
{
	char *path = NULL;
	if (asprintf(&path, "/%s/", name) < 0)
		abort();
	if (strstr(path, "/../") != NULL) {
		free(path);
		return NULL;
	}
	path_normalize(path);
	return path;
}

void path_forget(void)
{
	free(current);
	current = NULL;
}

static bool descend(const char *folder, bool create)
{
	char *copy = strdup(folder), *rest = copy;
	bool there = copy != NULL && chdir("/") == 0;
	for (const char *name; there && (name = strsep(&rest, "/")) != NULL;)
		there = name[0] == '\0' || chdir(name) == 0 ||
		        (create && errno == ENOENT && mkdir(name, 0755) == 0 && chdir(name) == 0);
	free(copy);
	return there;
}

const char *path_enter(const char *path, bool create)
{
	const char *slash = strrchr(path, '/');
	size_t size = slash == NULL ? 0 : (size_t)(slash - path);
	if (current == NULL || strlen(current) != size || memcmp(current, path, size) != 0) {
		path_forget();
		current = strndup(path, size);
		if (current != NULL && chdir(current) < 0 && !descend(current, create))
			path_forget();
	}
	if (current == NULL || slash == NULL)
		return NULL;
	return slash[1] == '\0' ? "." : slash + 1;
}

bool path_status(const char *path, struct stat *out)
{
	const char *name = path_enter(path, false);
	return name != NULL && lstat(name, out) == 0;
}
