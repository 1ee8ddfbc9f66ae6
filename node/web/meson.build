node_sources += files(
  'http.c',
  'http_call.c',
  'metrics.c',
  'metrics_page.c',
  'metrics_views.c',
)

web_programs = []
if websockets.found()
  web_programs += executable('essaim-web',
    'server/announce.c',
    'server/assets.c',
    'server/certificate.c',
    'server/compression.c',
    'server/daemon_link.c',
    'server/header_values.c',
    'server/main.c',
    'server/proxy.c',
    'server/request.c',
    'server/request_line.c',
    'server/response.c',
    'server/server.c',
    'server/websocket.c',
    '../commands/json.c', '../control/control_frame.c', '../random_bytes.c',
    c_args: [strict, '-DESSAIM_WEB_ASSETS="@0@"'.format(get_option('prefix') / get_option('datadir') / 'essaim/web')],
    dependencies: [websockets, openssl, dependency('zlib'), libevent, jansson, proto],
    install: true, install_dir: get_option('sbindir'))
endif
subdir('ui')
