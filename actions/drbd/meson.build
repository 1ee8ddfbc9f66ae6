actions_sources += files(
  'drbd_call.c',
  'drbd_events.c',
  'drbd_fence.c',
  'drbd_kernel.c',
  'drbd_pairs.c',
  'drbd_rows.c',
  'drbd_show.c',
  'drbd_tasks.c',
  'drbd_verdict.c',
)
