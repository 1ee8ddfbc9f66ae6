/*
 * pool.c: what ZFS and Ceph have in common. node/hand/volume/pool.h is their side on the host.
 */
#include <string.h>

#include "actions/programs.h"
#include "actions/storage/drivers/shared.h"

void storage_place(const struct storage_row *row, char out[DISK_PATH_SIZE])
{
	say(out, DISK_PATH_SIZE, "%s", row->path);
	if (storage_is_pooled(row) && storage_volume_path(row, "", out, DISK_PATH_SIZE))
		out[strlen(out) - 1] = '\0';
}

void pool_call(const char *word, const struct storage_row *row, struct command_line *out)
{
	char place[DISK_PATH_SIZE];
	storage_place(row, place);
	out->program = PROGRAM_POOL;
	command_word(out, "pool");
	command_word(out, "%s", word);
	command_word(out, "%s", place);
}

void pool_subject(const struct storage_row *row, struct dir_seen *out)
{
	out->kind = DIR_POOL;
	say(out->path, sizeof out->path, "%s", row->pool);
}

void pool_probe(const struct storage_row *row, struct command_line *out)
{
	pool_call("probe", row, out);
}

bool pool_holds(const struct storage_row *row, const char *source)
{
	char prefix[DISK_PATH_SIZE];
	return storage_volume_path(row, "", prefix, sizeof prefix) &&
	       strncmp(source, prefix, strlen(prefix)) == 0 &&
	       strchr(source + strlen(prefix), '/') == NULL;
}
