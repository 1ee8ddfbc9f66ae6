/*
 * restore_plan.h: plans `backup restore`. verb_restore.c describes what the plan stores.
 */
#ifndef ESSAIM_RESTORE_PLAN_H
#define ESSAIM_RESTORE_PLAN_H

#include "actions/engine/verb.h"

#define OTHER_NAME "restore it under another name with --as"
#define SETTINGS_TEXT_MAX (VM_TAGS_MAX + VM_GROUP_MAX + VM_NODES_MAX * (NAME_MAX_SIZE + 3) + 128)

int restore_plan(const struct plan_context *context, struct operation_plan *out,
                 struct step_why *why);

#endif
