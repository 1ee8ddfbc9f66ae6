node_sources += files(
  'api_connection.c',
  'api_response.c',
  'api_routes.c',
  'command_table.c',
  'control.c',
  'control_access.c',
  'control_client.c',
  'control_frame.c',
  'control_refusal.c',
  'control_request.c',
  'control_verbs.c',
  'key_requests.c',
)
