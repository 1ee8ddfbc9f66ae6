#include "simulator/operations/model.h"

extern const struct hosts_model copy_model, deletion_model, guest_disks_model;

extern const struct hosts_model drbd_volumes_model;
extern const struct hosts_model drbd_migration_model;

extern const struct hosts_model migration_model, hand_over_model;

extern const struct hosts_model recover_model, stack_model, workflow_model;

const struct hosts_model *const hosts_models[] = {
    &copy_model,    &deletion_model, &drbd_volumes_model, &drbd_migration_model, &migration_model,
    &recover_model, &stack_model,    &workflow_model,     &guest_disks_model,    &hand_over_model,
    NULL,
};
