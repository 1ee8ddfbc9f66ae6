/*
 * kept_successor.h: finds the disks that have replaced a migration's kept sources.
 *
 * They may have moved again since. A machine's are those of its present definition, and a volume is
 * followed through renames and later migrations. If the owner is no longer recorded, they are where
 * its last migration put them.
 */
#ifndef ESSAIM_KEPT_SUCCESSOR_H
#define ESSAIM_KEPT_SUCCESSOR_H

#include "actions/storage/disk_kept.h"
#include "proto/records/storage.h"
#include "proto/records/vm.h"

struct kept_successor {
	node_id node;                  /* that can observe them */
	char machine[VM_NAME_MAX + 1]; /* "": no machine is recorded, and `disks` lists them */
	struct vm_uuid uuid;
	struct disk_list disks; /* as its sources */
};

void kept_successor_find(const struct engine_view *view, const struct disk_list *kept,
                         struct kept_successor *out);

/* The host of a local volume, or one that answers and reaches a shared one. */
node_id kept_volume_host(const struct engine_view *view, const struct volume_row *volume,
                         const struct storage_row *storage, node_id preferred);
/* Whether the two checks below apply to a request. */
bool kept_successors_are_checked(const struct engine_view *view, const struct arguments *arguments);
/* Adds the successors that must carry a tag on the list's source host, as its sources. */
void kept_add_tagged_successors(const struct engine_view *view, const struct disk_list *kept,
                                const struct kept_successor *successor, struct disk_list *list);
/* Has a kept disk a successor that is damaged, lacks its tag, or is detached and not found? */
bool kept_misses_successor(const struct plan_context *context, const struct disk_list *kept,
                           const struct kept_successor *successor, struct step_why *why);

/* For an expiry: keep-sources or the record may have changed while the hosts were asked. */
bool kept_is_no_longer_due(const struct plan_context *context, const char *tag,
                           struct step_why *why);

extern const struct verb verb_vm_confirm_workflow; /* confirm_volumes.c */

#endif
