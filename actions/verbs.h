/*
 * verbs.h: every verb that is an operation, in one table; each has a file of its own.
 */
#ifndef ESSAIM_VERBS_H
#define ESSAIM_VERBS_H

#include "actions/engine/verb.h"

extern const struct verb_table verbs;

extern const struct verb verb_hook_run; /* hook_run.c */
extern const struct verb verb_storage_add, verb_storage_set, verb_storage_remove; /* verb_storage.c */
extern const struct verb verb_volume_create, verb_volume_extend, verb_volume_rename, verb_volume_snapshot,
    verb_volume_remove, verb_volume_forget; /* verb_volume.c */
extern const struct verb verb_volume_forget_missing; /* verb_volume_missing.c */
extern const struct verb verb_vm_define, verb_vm_adopt, verb_vm_undefine, verb_vm_shutdown, verb_vm_stop, verb_vm_reboot,
    verb_vm_reset, verb_vm_pause, verb_vm_resume; /* verb_vm.c */
extern const struct verb verb_node_declare_dead, verb_node_back; /* verb_host.c */
extern const struct verb verb_volume_copy, verb_volume_migrate; /* verb_volume_copy.c */
extern const struct verb verb_vm_confirm, verb_volume_confirm; /* verb_confirm.c */
extern const struct verb verb_node_carry; /* rekeyed_rows.c */
extern const struct verb verb_node_evacuate, verb_node_restore; /* verb_evacuate.c */
extern const struct verb verb_vm_start; /* verb_vm_start.c */
extern const struct verb verb_vm_migrate, verb_vm_migrate_live, verb_vm_migrate_container; /* verb_vm_migrate.c */
extern const struct verb verb_vm_revert; /* verb_vm_revert.c */
extern const struct verb verb_vm_may_start; /* verb_vm_permit.c */
extern const struct verb verb_vm_create; /* verb_vm_create.c */
extern const struct verb verb_vm_set, verb_vm_rename, verb_vm_keep, verb_vm_arm; /* verb_vm_row.c */
extern const struct verb verb_vm_reclaim, verb_vm_forget; /* verb_vm_reclaim.c */
extern const struct verb verb_volume_shrink;
extern const struct verb verb_drbd_create, verb_drbd_adopt, verb_drbd_forget, verb_drbd_undo; /* actions/drbd/ */
extern const struct verb verb_drbd_recover, verb_drbd_abandon; /* verb_drbd_recover.c */
extern const struct verb verb_volume_adopt; /* verb_volume_adopt.c */

/* verb_workflows.c */
extern const struct verb verb_evacuate_workflow, verb_restore_workflow, verb_create_workflow, verb_adopt_workflow,
    verb_clone_workflow;
/* The `workflow` of one that removes its new volumes after a failure. */
enum step_verdict workflow_check_removal(const struct step_context *context, const struct engine_request *child, struct step_why *why);

extern const struct verb verb_vm_clone, verb_vm_delete, verb_delete_workflow; /* actions/vm/edit/ */
extern const struct verb verb_confirm_workflow; /* verb_confirm.c */
extern const struct verb verb_vm_migrate_snapshots; /* verb_vm_migrate.c */
extern const struct verb verb_vm_migrate_local, verb_vm_migrate_local_live, verb_vm_migrate_local_container; /* migration_local.c */
extern const struct verb verb_vm_migrate_stranded;
extern const struct verb verb_volume_upload, verb_volume_download, verb_volume_seed; /* verb_volume_fill.c */

#endif
