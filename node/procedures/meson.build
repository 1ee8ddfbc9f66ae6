node_sources += files(
  'auto_node.c',
  'cloud_init.c',
  'drbd_recover.c',
  'evacuate.c',
  'move_method.c',
  'procedure.c',
  'vm_adopt.c',
  'vm_create.c',
  'vm_power.c',
  'volume_download.c',
  'volume_upload.c',
  'workflow_start.c',
)
