node_sources += files(
  'engine_body.c',
  'engine_runner.c',
  'hand_client.c',
  'hand_message.c',
)
