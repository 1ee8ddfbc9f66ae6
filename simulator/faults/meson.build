simulator_sources += files(
  'copies.c',
  'faults.c',
  'faults_draw.c',
  'foreign.c',
  'insiders.c',
  'schedule.c',
)
