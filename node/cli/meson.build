cli_sources = files(
  'arguments.c',
  'auth.c',
  'backup.c',
  'bar.c',
  'client.c',
  'commands.c',
  'complete.c',
  'complete_shells.c',
  'console.c',
  'examine.c',
  'fail.c',
  'help.c',
  'host.c',
  'human.c',
  'job.c',
  'json.c',
  'knock.c',
  'main.c',
  'man.c',
  'nearest.c',
  'operation.c',
  'output_file.c',
  'prepare.c',
  'reasons.c',
  'request.c',
  'seize.c',
  'spinner.c',
  'table.c',
  'vm.c',
  'vm_adopt.c',
  'vm_create.c',
)
subdir('show')
subdir('add')

# What of `node add` is pure, for its unit test.
add_words = declare_dependency(sources: files('add/add_words.c'),
  dependencies: proto)
