actions_sources += files(
  'engine.c',
  'engine_audit.c',
  'engine_jobs.c',
  'engine_legs.c',
  'engine_output.c',
  'engine_preflight.c',
  'engine_rows.c',
  'engine_rules.c',
  'engine_watchers.c',
  'engine_workflow.c',
  'far_end.c',
  'preflight.c',
  'workflow.c',
  'verb.c',
)
weakenable_sources += files(
  'engine_executor.c',
  'engine_locks.c',
  'engine_master.c',
  'engine_propose.c',
  'engine_requests.c',
  'engine_steps.c',
)
