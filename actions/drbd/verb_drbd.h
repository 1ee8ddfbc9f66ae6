/*
 * verb_drbd.h: the verbs for volumes on storages of type drbd, and for the upkeep of resources.
 */
#ifndef ESSAIM_VERB_DRBD_H
#define ESSAIM_VERB_DRBD_H

#include "actions/drbd/drbd_build.h"

extern const struct verb verb_drbd_volume_create, verb_drbd_volume_extend, verb_drbd_volume_rename,
    verb_drbd_volume_remove, verb_drbd_volume_copy, verb_drbd_volume_migrate, verb_drbd_vm_create,
    verb_drbd_verify, verb_drbd_replace, verb_drbd_disconnect, verb_drbd_connect, verb_drbd_reclaim,
    verb_drbd_extend_alone, verb_drbd_replace_each, verb_drbd_replace_one, verb_drbd_verify_saving,
    verb_drbd_undo_repair, verb_drbd_set_network;

/* Whether the argument `volume` names a storage of type drbd. */
bool drbd_volume_applies(const struct plan_context *context);
/* Extends the plain plan of a new volume: the storage's other node becomes the second target. */
int drbd_volume_plan_new(const struct plan_context *context, struct operation_plan *out,
                         struct step_why *why);
bool drbd_volume_reserve(CONTEXT, struct verb_changes *out, struct step_why *why);
/*
 * Extends the plain plan of an existing volume: selects and locks its resource, and makes its hosts
 * the two targets. With `removing`, it need not be ready. A host that is absent or has no copy is
 * skipped, and the other one takes its place.
 */
int drbd_volume_plan(const struct plan_context *context, bool removing, struct operation_plan *out,
                     struct drbd_row *out_row, struct step_why *why);
/* The operation's one resource as it is now. */
bool drbd_volume_resource(CONTEXT, struct drbd_row *out, uint64_t *out_version,
                          struct step_why *why);

#define DRBD_VERB(list)                                                                            \
	.steps = (list), .step_count = sizeof(list) / sizeof((list)[0]), .level = DRBD_LEVEL,      \
	.deadline = DRBD_DEADLINE
#define DRBD_VARIANT(list)                                                                         \
	DRBD_VERB(list), .variant = "drbd", .applies = drbd_volume_applies, .silence = drbd_silence
/* Refuses while a Primary depends on the other host's disk. */
int drbd_require_own_data(const struct engine_view *view, const struct drbd_row *row,
                          struct step_why *why);

#endif
