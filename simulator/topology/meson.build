simulator_sources += files(
  'advice.c',
  'check.c',
  'failures.c',
  'topology_parse.c',
  'topology_play.c',
  'trials.c',
)
