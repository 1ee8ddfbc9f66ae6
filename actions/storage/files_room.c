/*
 * files_room.c: a folder has too little room: what would make it, as far as its node and the ledger know. Nothing
 * is run for that, and nothing done: the commands are for people.
 */
#include <stdio.h>
#include <string.h>

#include "proto/text/value.h"
#include "proto/records/inventory.h"
#include "actions/storage/volume_steps.h"

/* The volume of LVM that is mounted there: into `path`, with what is free in its group. */
static bool lies_on(CONTEXT, const char *source, char *path, size_t size, uint64_t *free)
{
	char device[3 * VOLUME_NAME_MAX + 16];
	for (uint32_t i = 0; i < LVM_PAGES_MAX; i++) {
		const struct lvm_page *page = lvm_own_page(context, i);
		for (uint32_t k = 0; page != NULL && k < page->volume_count; k++) {
			const struct lvm_volume *v = &page->volumes[k];
			const char *name = v->group < page->group_count ? page->groups[v->group].name : "";
			snprintf(path, size, "/dev/%s/%s", name, v->name);
			volume_mapped(name, v->name, device, sizeof device);
			if (strcmp(path, source) != 0 && strcmp(device, source) != 0)
				continue;
			const struct lvm_group *group = lvm_own_group(context, name);
			*free = group == NULL ? 0 : group->free;
			return group != NULL;
		}
	}
	return false;
}

static void say_source(CONTEXT, const struct dir_seen *dir, uint64_t missing, struct step_why *why)
{
	char path[2 * VOLUME_NAME_MAX + 8], text[sizeof path + DEVICE_PATH_MAX + 128];
	char there[SIZE_SAID];
	uint64_t free = 0;
	if (dir == NULL || dir->source[0] == '\0')
		return;
	if (dir->kind == DIR_NFS)
		snprintf(text, sizeof text, "free some space on the NFS export %s", dir->source);
	else if (!lies_on(context, dir->source, path, sizeof path, &free))
		return;
	else if (free >= missing)
		snprintf(text, sizeof text, "extend the underlying volume: lvextend --resizefs -L +%llub %s", (unsigned long long)missing, path);
	else
		snprintf(text, sizeof text, "it is on %s, whose volume group has only %s free", path, size_say(free, false, there));
	say_more(why->text, sizeof why->text, text);
}

/* The smallest of ours there that would be enough. */
static void say_volume(CONTEXT, const char *storage, uint64_t missing, struct step_why *why)
{
	struct volume_row row, best = {.size = UINT64_MAX};
	char text[NAME_MAX_SIZE + VOLUME_TITLE_MAX + 64];
	for (uint32_t cursor = 0; volume_next(context->view, &cursor, &row);) {
		bool here = row.node == 0 || row.node == context->self;
		if (here && !row.sparse && strcmp(row.storage, storage) == 0 && row.size >= missing && row.size < best.size)
			best = row;
	}
	if (best.size == UINT64_MAX)
		return;
	snprintf(text, sizeof text, "if this volume is not needed: essaim volume remove %s/%s", storage, best.name);
	say_more(why->text, sizeof why->text, text);
}

void files_say_room(CONTEXT, const struct command_result *result, struct step_why *why)
{
	char storage[NAME_MAX_SIZE + 1];
	uint64_t missing = 0;
	const char *at = result->err.size > 0 ? strstr((const char *)result->err.data, "missing ") : NULL;
	at = at == NULL ? "" : at + strlen("missing ");
	decimal_scan(&at, &missing);
	if (missing == 0 || !memo_get(context->memo, "storage", storage, sizeof storage))
		return; /* the disk ran full while it was written to: nobody knows by how much */
	say_source(context, files_folder(context, storage), missing, why);
	say_volume(context, storage, missing, why);
	if (strcmp(context->operation->verb, "create") == 0 && strcmp(context->operation->noun, "vm") != 0 &&
	    !volume_memo_is(context, "sparse", "yes"))
		say_more(why->text, sizeof why->text, "or use --sparse, which allocates space only as data is written");
}
