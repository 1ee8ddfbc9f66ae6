/*
 * selection.c: how backups and their disks are selected, for the verbs and the hosts' helpers.
 */
#include <string.h>

#include "actions/backup/verb_backup.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

bool backup_takes_disk(const struct vm_need *need)
{
	return (vm_need_is_disk(need) || need->kind == NEED_POOL_VOLUME) &&
	       vm_need_at_next_start(need) &&
	       !(need->flags & (NEED_BACKING | NEED_REMOVABLE | NEED_READONLY | NEED_SHAREABLE)) &&
	       strcmp(need->label, "filesystem") != 0 && strcmp(need->label, "memory") != 0;
}

bool backup_list_has(const char *items, const char *item)
{
	for (struct bytes each; items != NULL && list_next(&items, &each);) {
		if (each.size == strlen(item) && memcmp(each.data, item, each.size) == 0)
			return true;
	}
	return false;
}

bool backup_is_id(const char *text)
{
	return strlen(text) == BACKUP_ID_SIZE - 1 &&
	       strspn(text, "0123456789abcdef") == strlen(text);
}
