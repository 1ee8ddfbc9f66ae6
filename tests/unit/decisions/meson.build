# Rows in the format of ../meson.build. The world replaces the protocol core, so gossip is not linked with it.
world_fixture = declare_dependency(link_with: static_library('world_fixture',
  'fixtures/world.c', 'fixtures/daemon.c', 'fixtures/invariants.c', 'fixtures/seeds.c',
  c_args: strict, build_by_default: false, dependencies: cmocka))
foreach name : ['access', 'backup', 'confirm', 'copies', 'cost', 'coupling', 'deletion', 'drbd', 'failover', 'guard', 'host', 'maintenance',
  'attachments', 'fast', 'identity', 'kept', 'migration', 'placement', 'proofs', 'protection', 'release', 'restart', 'restore', 'revert_plans',
  'revert_rows', 'revert_steps', 'snapshots', 'stale_reports', 'start', 'stop', 'volume_drbd', 'volume_steps', 'volume_users',
  'volumes']
  unit_tests += {'decide_' + name: {'sources': files('test_decide_' + name + '.c'),
    'deps': [world_fixture, coupling, actions]}}
endforeach
unit_tests += {
  'failover_cost': {'sources': files('test_failover_cost.c'),
    'deps': [world_fixture, coupling, actions, declare_dependency(link_args: '-Wl,--wrap=drbd_row_decode')]},
  'relay_links': {'sources': files('test_relay_links.c'), 'deps': [core_fixture, gossip]},
}
