simulator_sources += files(
  'carry.c',
  'choices.c',
  'clock.c',
  'companion.c',
  'disk.c',
  'engines.c',
  'fate.c',
  'machine.c',
  'memory.c',
  'network.c',
  'queue.c',
  'world.c',
)
