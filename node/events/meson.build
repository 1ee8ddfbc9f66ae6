node_sources += files(
  'cluster_events.c',
  'handler_spawn.c',
  'handlers.c',
  'history.c',
  'kv_watch.c',
)
