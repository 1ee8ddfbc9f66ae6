node_sources += files(
  'definition_sync.c',
  'drbd_upkeep.c',
  'host_back.c',
  'rekeyed.c',
  'state_volumes.c',
  'vm_alone.c',
  'vm_ask.c',
  'vm_boot.c',
  'vm_guard.c',
  'vm_permit.c',
  'vm_ran.c',
  'vm_restart.c',
)
