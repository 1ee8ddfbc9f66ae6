node_sources += files(
  'channel_broker.c',
  'curl.c',
  'engine_body.c',
  'engine_runner.c',
  'hand_client.c',
  'hand_message.c',
  'ledger_export.c',
  'step_log.c',
  'stream_request.c',
  'stream_source.c',
)
