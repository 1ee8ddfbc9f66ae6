node_sources += files(
  'http.c',
  'http_call.c',
  'metrics.c',
  'metrics_page.c',
  'metrics_views.c',
)
subdir('ui')
