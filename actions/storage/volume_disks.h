/*
 * volume_disks.h: what the volume commands ask about virtual machines (actions/vm/volume_disks.c).
 */
#ifndef ESSAIM_VOLUME_DISKS_H
#define ESSAIM_VOLUME_DISKS_H

#include "actions/storage/disk_list.h"
#include "actions/storage/volume_plan.h"

/* The hosts where a machine with this volume runs, then those where one is defined. Returns how
 * many. */
uint32_t volume_machine_hosts(const struct engine_view *view, const struct volume_place *place,
                              node_id *out, uint32_t max);

/* Takes the lock that a machine takes for this volume, under `name`, as its disk. False: no room.
 */
bool volume_lock_disk(const struct volume_place *place, const char *name, struct lock_list *locks);
/* -EINVAL if a machine has its UEFI variables in the volume: their size is fixed. */
int volume_may_grow(const struct engine_view *view, const struct volume_place *place,
                    struct step_why *why);
/* -EBUSY if a machine that has the volume may be running or paused. */
int volume_closed(const struct plan_context *context, const struct volume_place *place,
                  struct step_why *why);

struct vm_uuid;
/* May a machine other than `owner` need that disk of `node`? It need not be a volume. `out` says
 * which. */
bool disk_used_by_another(const struct plan_context *context, const struct disk_end *disk,
                          const struct engine_member *node, const struct vm_uuid *owner,
                          struct step_why *out);
/* The same as a refusal: 0 or -EBUSY. `owner` is a UUID or NULL. */
int disk_unused(const struct plan_context *context, const char *path, const char *storage,
                node_id node, const char *owner, struct step_why *why);

/* Does its host have something at its path? False outside of a dry run (actions/vm/vm_preflight.c).
 */
bool volume_found_in_dry_run(const struct plan_context *context, const struct volume_place *place);

/* -EBUSY if a container's folder would contain that storage (actions/vm/attachments/). */
int attachments_refuse_storage(const struct engine_view *view, const struct storage_row *storage,
                               struct step_why *why);

#endif
