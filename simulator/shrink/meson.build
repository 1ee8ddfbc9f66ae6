simulator_sources += files(
  'shrink.c',
  'shrink_choices.c',
  'shrink_luck.c',
  'shrink_parts.c',
  'shrink_tell.c',
  'shrink_time.c',
)
