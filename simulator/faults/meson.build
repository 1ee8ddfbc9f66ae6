simulator_sources += files(
  'backups.c',
  'copies.c',
  'faults.c',
  'faults_draw.c',
  'foreign.c',
  'host_changes.c',
  'insiders.c',
  'restores.c',
  'schedule.c',
)
