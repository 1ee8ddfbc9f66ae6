node_sources += files(
  'announcement.c',
  'http.c',
  'http_call.c',
  'metrics.c',
  'metrics_page.c',
  'metrics_views.c',
)

web_programs = []
if wslay.found()
  web_programs += executable('essaim-web',
    'server/announce.c',
    'server/assets.c',
    'server/certificate.c',
    'server/client_address.c',
    'server/compression.c',
    'server/connection.c',
    'server/exchange.c',
    'server/header_values.c',
    'server/link.c',
    'server/listener.c',
    'server/main.c',
    'server/proxy.c',
    'server/request.c',
    'server/response.c',
    'server/self_signed.c',
    'server/websocket.c',
    'server/websocket_handshake.c',
    '../commands/json.c', '../control/control_frame.c', '../control/http_library.c', '../random_bytes.c',
    c_args: [strict, '-DESSAIM_WEB_ASSETS="@0@"'.format(get_option('prefix') / get_option('datadir') / 'essaim/web')],
    dependencies: [microhttpd, wslay, openssl, dependency('zlib'), libevent, dependency('libevent_openssl'),
      jansson, proto],
    install: true, install_dir: get_option('sbindir'))
endif
subdir('ui')
