/*
 * nfs.c: a folder on which the declared export must be mounted.
 */
#include <string.h>

#include "actions/storage/drivers/shared.h"

static void probe_subject(const struct storage_row *row, struct dir_seen *out)
{
	folder_subject(row, out);
	out->kind = DIR_NFS;
}

static void see(const struct storage_row *row, const struct storage_evidence *evidence,
                const struct lvm_uuid *reference, struct storage_seen *out)
{
	const struct dir_seen *folder = evidence->dir;
	if (!probe_see(folder, "folder", out))
		return;
	if (!folder->mounted)
		SEEN_AS(out, STORAGE_UNMOUNTED, "nothing is mounted on '%.80s'", row->path);
	else if (strcmp(folder->source, row->source) != 0)
		SEEN_AS(out, STORAGE_OTHER, "'%.50s' is mounted there, not '%.50s'", folder->source,
		        row->source);
	else
		folder_see(row, evidence, reference, out);
}

const struct storage_driver nfs_driver = {
    .capabilities =
	CAPABILITY_VOLUMES | CAPABILITY_SHARED | CAPABILITY_FILES | CAPABILITY_SNAPSHOTS,
    .source_option = "source",
    .steps = "files",
    .disk_kind = DISK_FILE,
    .probe_subject = probe_subject,
    .probe = folder_probe,
    .see = see,
    .source_of = folder_source_of,
    .holds = folder_holds,
};
