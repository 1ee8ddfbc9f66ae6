/*
 * restore_plan.h: plans `backup restore`. verb_restore.c describes what the plan stores.
 */
#ifndef ESSAIM_RESTORE_PLAN_H
#define ESSAIM_RESTORE_PLAN_H

#include <jansson.h>

#include "actions/engine/verb.h"
#include "actions/storage/disk_list.h"

#define OTHER_NAME "restore it under another name with --as"
#define SETTINGS_TEXT_MAX (VM_TAGS_MAX + VM_GROUP_MAX + VM_NODES_MAX * (NAME_MAX_SIZE + 3) + 128)

int restore_plan(const struct plan_context *context, struct operation_plan *out,
                 struct step_why *why);
/* The disks of the last plan, in the manifest's order. */
const struct disk_list *restore_planned_disks(void);

/* The position of the cloud-init disk among a manifest's disks, or -1. */
int restore_seed_position(const json_t *manifest);

#endif
