# Rows in the format of ../meson.build, with their sources given as files('test_NAME.c').
unit_tests += {
  'changes': {'sources': files('test_changes.c', '../../../node/hand/copy/changes.c'), 'deps': [actions, proto]},
  'nbd_filter': {'sources': files('test_nbd_filter.c', '../../../node/hand/copy/nbd_filter.c'), 'deps': [proto]},
}
