cli_sources += files(
  'show_cluster.c',
  'show_facts.c',
  'show_host.c',
  'show_kv.c',
  'show_master.c',
  'show_node.c',
  'show_operation.c',
  'show_page.c',
  'show_status.c',
  'show_storage.c',
  'show_token.c',
  'show_vm.c',
)
