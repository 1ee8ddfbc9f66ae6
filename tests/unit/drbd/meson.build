# Rows in the format of ../meson.build, with their sources given as files('test_NAME.c').
unit_tests += {
  'drbd_degraded': {'sources': files('test_drbd_degraded.c'), 'deps': [actions]},
  'drbd_reconciler': {'sources': files('test_drbd_reconciler.c'), 'deps': [actions]},
}
