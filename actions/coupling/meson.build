# What both bodies share: the mind and the operation engine, joined. Its users bring builds of these two.
coupling_sources = files(
  'coupling.c',
  'coupling_carries.c',
  'coupling_effects.c',
  'coupling_proposals.c',
  'coupling_rollback.c',
  'coupling_told.c',
  'coupling_view.c',
  'ha.c',
  'ha_ability.c',
  'ha_boot.c',
  'ha_guard.c',
  'ha_maintenance.c',
  'ha_reconcile.c',
  'ha_status.c',
)
coupling_lib = static_library('essaim-coupling', coupling_sources,
  c_args: strict)
coupling = declare_dependency(link_with: coupling_lib)
