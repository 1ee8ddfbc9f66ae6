#include "node/hand/lxc/tree/id_names.h"

#include <grp.h>
#include <stdio.h>
#include <sys/stat.h>

/* The lines of both files begin with NAME:PASSWORD:ID, so fgetgrent reads either. */
json_t *id_names_read(const char *path)
{
	struct stat file;
	if (stat(path, &file) < 0 || !S_ISREG(file.st_mode) || file.st_size > ID_NAMES_BYTES_MAX)
		return NULL;
	FILE *in = fopen(path, "re");
	if (in == NULL)
		return NULL;
	json_t *names = NULL;
	for (const struct group *line; (line = fgetgrent(in)) != NULL;) {
		names = names != NULL ? names : json_object();
		if (json_object_get(names, line->gr_name) == NULL)
			json_object_set_new_nocheck(names, line->gr_name,
			                            json_integer(line->gr_gid));
	}
	fclose(in);
	return names;
}
