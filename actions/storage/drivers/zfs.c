/*
 * zfs.c: a ZFS pool, which is only monitored.
 */
#include <string.h>

#include "actions/programs.h"
#include "actions/storage/drivers/shared.h"

static void probe_subject(const struct storage_row *row, struct dir_seen *out)
{
	out->kind = DIR_ZFS;
	say(out->path, sizeof out->path, "%.*s", (int)strcspn(row->pool, "/"), row->pool);
}

static void probe(const char *subject, struct command_line *out)
{
	out->program = PROGRAM_ZPOOL;
	command_word(out, "list");
	command_word(out, "-H");
	command_word(out, "-p");
	command_word(out, "-o");
	command_word(out, "name,size,free,health,guid");
	command_word(out, "%s", subject);
}

static void see(const struct storage_row *row, const struct storage_evidence *evidence,
                const struct lvm_uuid *reference, struct storage_seen *out)
{
	const struct dir_seen *pool = evidence->dir;
	if (probe_see(pool, "ZFS pool", out) && !pool->mounted)
		SEEN_AS(out, STORAGE_MISSING, "the ZFS pool '%.60s' is %s", pool->path,
		        pool->health);
	else if (out->state == STORAGE_MISSING && strcmp(pool->health, DIR_NO_TOOL) == 0)
		SEEN_AS(out, STORAGE_MISSING,
		        "no zpool command for '%.50s': apt install zfsutils-linux", pool->path);
}

const struct storage_driver zfs_driver = {
    .capabilities = CAPABILITY_LOCAL,
    .probe_subject = probe_subject,
    .probe = probe,
    .see = see,
};
