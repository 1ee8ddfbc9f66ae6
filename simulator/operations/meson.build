simulator_sources += files(
  'crowd.c',
  'hosts.c',
  'hosts_check.c',
  'hosts_dead.c',
  'hosts_enumerate.c',
  'hosts_ledger.c',
  'hosts_tools.c',
  'hosts_vms.c',
  'hosts_volumes.c',
  'hosts_wire.c',
  'model_list.c',
  'ops.c',
)
