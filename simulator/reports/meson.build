simulator_sources += files(
  'report_html.c',
  'report_junit.c',
  'report_table.c',
  'reports.c',
)
