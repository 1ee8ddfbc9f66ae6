simulator_sources += files(
  'swarm.c',
  'swarm_accident.c',
  'swarm_cores.c',
  'swarm_report.c',
  'swarm_timers.c',
  'swarm_world.c',
)
