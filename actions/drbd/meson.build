actions_sources += files(
  'drbd_events.c',
  'drbd_kernel.c',
  'drbd_pairs.c',
  'drbd_show.c',
  'drbd_verdict.c',
)
