# Rows in the format of ../meson.build, with their sources given as files('test_NAME.c').
unit_tests += {
  'usage_update': {'sources': files('test_usage_update.c'), 'deps': [node]},
  'turnover': {'sources': files('test_turnover.c'), 'deps': [fixture['band'], gossip]},
  'restored': {'sources': files('test_restored.c'), 'deps': [fixture['band'], gossip]},
}
