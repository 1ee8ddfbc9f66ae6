simulator_sources = files(
  'apart.c',
  'report.c',
  'run.c',
  'sweep.c',
  'tally.c',
  'weakening.c',
)
subdir('world')
subdir('faults')
subdir('workload')
subdir('checks')
subdir('play')
subdir('topology')
subdir('reports')
subdir('shrink')
subdir('swarm')
subdir('operations')

simulator_lib = static_library('essaim-simulator', simulator_sources,
  c_args: strict,
  dependencies: [coupling, gossip_weakened, actions_weakened, proto, jansson])
simulator = declare_dependency(link_with: simulator_lib, dependencies: [coupling, gossip_weakened, actions_weakened, proto, jansson])
stored = '-DWEAKENINGS_STORED="@0@"'.format(meson.project_source_root() / 'tests/sim/weaken.txt')
essaim_sim = executable('essaim-sim', 'main.c', c_args: [strict, stored], dependencies: simulator,
  install: true)
# Must refuse to run: a simulator without assertions proves nothing.
essaim_sim_blind = executable('essaim-sim-blind', 'main.c', c_args: [strict, stored, '-DNDEBUG'],
  dependencies: simulator, build_by_default: false)
