gossip_sources = files(
  'core.c',
  'effects.c',
  'gossip.c',
  'log.c',
  'quorum.c',
  'rows.c',
  'rules.c',
  'settings.c',
  'tags.c',
)
subdir('membership')
subdir('lease')
subdir('ledger')
subdir('cluster')

# A loop that looks like strlen stays a loop: gossip needs nothing of libc but mem*.
pure = strict + cc.get_supported_arguments('-fno-tree-loop-distribute-patterns')
gossip_lib = static_library('essaim-gossip', gossip_sources,
  c_args: pure)
gossip = declare_dependency(link_with: gossip_lib, dependencies: proto)
# The simulator's own: rules can be switched off one by one (weaken.h). Never linked into a daemon.
gossip_weakened_lib = static_library('essaim-gossip-weakened', gossip_sources,
  c_args: [strict, '-DESSAIM_WEAKEN'])
gossip_weakened = declare_dependency(link_with: gossip_weakened_lib, dependencies: proto)
