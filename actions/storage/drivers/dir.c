/*
 * dir.c: raw files in a folder.
 */
#include <stdio.h>
#include <string.h>

#include "actions/programs.h"
#include "actions/storage/drivers/shared.h"

void folder_subject(const struct storage_row *row, struct dir_seen *out)
{
	out->kind = DIR_FOLDER;
	memcpy(out->path, row->path, sizeof out->path);
}

void folder_probe(const struct storage_row *row, struct command_line *out)
{
	out->program = PROGRAM_FILE;
	command_word(out, "probe");
	command_word(out, "%s", row->path);
}

bool probe_see(const struct dir_seen *probe, const char *noun, struct storage_seen *out)
{
	if (probe == NULL)
		SEEN_AS(out, STORAGE_UNSEEN, "it has not been checked yet");
	else if (probe->state == INVENTORY_SEEN)
		*out = (struct storage_seen){
		    .state = STORAGE_FINE, .size = probe->size, .free = probe->free};
	else if (probe->state == INVENTORY_NONE)
		SEEN_AS(out, STORAGE_MISSING, "there is no %s '%.80s'", noun, probe->path);
	else if (probe->state == INVENTORY_STUCK)
		SEEN_AS(out, STORAGE_STALE, "'%.80s' does not respond", probe->path);
	else if (probe->state == INVENTORY_BLIND)
		SEEN_AS(out, STORAGE_UNSEEN, NOT_MONITORED);
	else
		SEEN_AS(out, STORAGE_UNSEEN, "it could not be checked");
	return probe != NULL && probe->state == INVENTORY_SEEN;
}

static void see_marker(const struct storage_row *row, const struct dir_seen *folder,
                       struct storage_seen *out)
{
	char id[STORAGE_ID_TEXT];
	storage_id_text(&row->id, id);
	if (strcmp(folder->marker, id) == 0)
		return;
	if (folder->marker[0] != '\0')
		SEEN_AS(out, STORAGE_OTHER, "'%.80s' holds the marker of another storage",
		        row->path);
	else if (!folder->mounted)
		SEEN_AS(out, STORAGE_UNMOUNTED,
		        "nothing is mounted on '%.80s', and its marker is missing", row->path);
	else
		SEEN_AS(out, STORAGE_OTHER, "the file system on '%.80s' has no marker", row->path);
}

void folder_see(const struct storage_row *row, const struct storage_evidence *evidence,
                const struct lvm_uuid *reference, struct storage_seen *out)
{
	if (!probe_see(evidence->dir, "folder", out))
		return;
	if (storage_marked(row))
		see_marker(row, evidence->dir, out);
	if (out->state == STORAGE_FINE && !evidence->dir->writable)
		say(out->why, sizeof out->why, "it is not writable");
}

int folder_source_of(const struct storage_row *row, const char *volume, char *out, size_t size)
{
	return snprintf(out, size, "%s/%s.raw", row->path, volume);
}

bool folder_holds(const struct storage_row *row, const char *source)
{
	size_t size = strlen(row->path);
	return strncmp(source, row->path, size) == 0 && source[size] == '/';
}

const struct storage_driver dir_driver = {
    .capabilities = CAPABILITY_VOLUMES | CAPABILITY_SHARED_BLOCKS | CAPABILITY_LOCAL |
                    CAPABILITY_SHARED | CAPABILITY_FILES | CAPABILITY_SNAPSHOTS,
    .steps = "files",
    .disk_kind = DISK_FILE,
    .probe_subject = folder_subject,
    .probe = folder_probe,
    .see = folder_see,
    .source_of = folder_source_of,
    .holds = folder_holds,
};
