/*
 * kept_stand_in.h: another host deletes the shared disks of a record whose own host is gone.
 */
#ifndef ESSAIM_KEPT_STAND_IN_H
#define ESSAIM_KEPT_STAND_IN_H

#include "actions/storage/disk_kept.h"

/*
 * It does not expire, because a host has left: either the record is the only list of what that host
 * keeps, or the host was not declared dead and may still run a guest on one of the disks.
 */
bool kept_is_stranded(const struct engine_view *view, const struct disk_list *kept);
/* False if it is stranded, or if its host has left and no other can stand in. */
bool kept_can_expire(const struct engine_view *view, const struct disk_list *kept);
/*
 * A host that reaches all its shared disks, or 0. The record's host must have left, or be dead and
 * have none of its other disks.
 */
node_id kept_stand_in(const struct engine_view *view, const struct disk_list *kept);
/* Makes that host the source, and leaves out what is not shared. */
void kept_hand_over(const struct engine_view *view, node_id host, struct disk_list *kept);
/* Its definition, UEFI variables and TPM state do not count. */
bool kept_has_local_disks(const struct disk_list *kept);

#endif
