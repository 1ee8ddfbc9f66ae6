actions_sources += files(
  'backup_plan.c',
  'backup_steps.c',
  'container_steps.c',
  'coverage.c',
  'last_backup.c',
  'repository.c',
  'restore_plan.c',
  'retention.c',
  'verb_backup.c',
  'verb_maintenance.c',
  'verb_repository.c',
  'verb_restore.c',
)
