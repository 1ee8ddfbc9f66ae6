# The daemon: everything with a descriptor or a clock. One library, so that tests can use its parts.
node_sources = files(
  'body.c',
  'body_clock.c',
  'companion.c',
  'config.c',
  'config_checks.c',
  'config_file.c',
  'config_lists.c',
  'journal.c',
  'loop.c',
  'random_bytes.c',
  'rounds.c',
  'tell_systemd.c',
  'turns.c',
)
embed = find_program('web/embed')
subdir('commands')
subdir('procedures')
subdir('net')
subdir('store')
subdir('control')
subdir('access')
subdir('requests')
subdir('events')
subdir('observe')
subdir('upkeep')
subdir('runner')
subdir('web')

# The web page as it lies here, within the daemon.
http_page = custom_target('http_page', input: 'web/page.html', output: 'http_page.S',
  command: [embed, '@INPUT@', '@OUTPUT@', 'http_page'])
node_dependencies = [libevent, libevent_extra, microhttpd, oath, sqlite, jansson, inih, threads]
node_lib = static_library('essaim-node', node_sources, http_page,
  c_args: strict,
  dependencies: node_dependencies)
node = declare_dependency(link_with: node_lib,
  dependencies: [coupling, actions, gossip, proto, node_dependencies])

essaimd = executable('essaimd', 'main.c',
  c_args: strict,
  dependencies: node,
  install: true, install_dir: get_option('sbindir'))

subdir('hand')

# The command line shares with the daemon the table of commands, the framing of the control socket and proto.
subdir('cli')
essaim = executable('essaim', cli_sources, command_sources, openapi_sources, 'body_clock.c', 'net/host_lookup.c', 'net/net_address.c',
  'requests/backup_lines.c', 'control/control_frame.c',
  c_args: strict,
  dependencies: [jansson, smartcols, libssh, actions, proto],
  install: true)
pveca = executable('pveca', 'cli/pveca/main.c', 'commands/json.c',
  c_args: strict, dependencies: [jansson, proto], install: true)
