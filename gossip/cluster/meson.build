gossip_sources += files(
  'consent.c',
  'copy_check.c',
  'generation.c',
  'life.c',
  'seize.c',
)
