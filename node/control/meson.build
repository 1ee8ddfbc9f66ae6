node_sources += files(
  'control.c',
  'control_access.c',
  'control_client.c',
  'control_frame.c',
  'control_request.c',
  'control_verbs.c',
)
