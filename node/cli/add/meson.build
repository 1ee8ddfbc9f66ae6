cli_sources += files(
  'add.c',
  'add_connect.c',
  'add_here.c',
  'add_install.c',
  'add_join.c',
  'add_look.c',
  'add_package.c',
  'add_there.c',
  'add_words.c',
  'remote.c',
  'remote_dial.c',
  'remote_login.c',
)
