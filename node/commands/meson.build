# The client and the daemon each compile these.
command_sources = files('commands.c', 'fail.c', 'json.c', 'old_sentences.c', 'parameters.c')
node_sources += command_sources + files('form_fields.c')
openapi_sources = [files('openapi.c'), custom_target('result_schemas', input: 'results.yaml', output: 'result_schemas.S',
  command: [embed, '@INPUT@', '@OUTPUT@', 'result_schemas'])]
