actions_sources += files(
  'container_steps.c',
  'last_backup.c',
  'repository.c',
  'restore_plan.c',
  'retention.c',
  'verb_backup.c',
  'verb_repository.c',
  'verb_restore.c',
)
