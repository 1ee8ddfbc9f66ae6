gossip_sources += files(
  'consent.c',
  'generation.c',
  'life.c',
  'seize.c',
)
