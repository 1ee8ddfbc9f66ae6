node_sources += files(
  'check_states.c',
  'cluster_events.c',
  'handler_spawn.c',
  'handlers.c',
  'health_checks.c',
  'history.c',
  'kv_watch.c',
  'resource_events.c',
  'scripting_findings.c',
)
