# Operations, their verbs and the doctor. No I/O; only coupling/ may include gossip/.
actions_sources = files(
  'hook_run.c',
  'programs.c',
  'programs_table.c',
  'verbs.c',
  'view_names.c',
)
# Files with a rule that the simulator can disable. Only these are compiled twice.
weakenable_sources = []
subdir('engine')
subdir('drbd')
subdir('storage')
subdir('vm')
subdir('import')
subdir('backup')
subdir('doctor')

actions_dependencies = [proto, jansson, expat]
actions_common = static_library('essaim-actions-common', actions_sources, build_by_default: false,
  c_args: [strict, '-DESSAIM_COMMON_OBJECT'], dependencies: actions_dependencies).extract_all_objects(recursive: false)
actions_lib = static_library('essaim-actions', weakenable_sources, objects: actions_common,
  c_args: strict, dependencies: actions_dependencies)
actions = declare_dependency(link_with: actions_lib, dependencies: actions_dependencies)
# The simulator's build, in which rules can be switched off one by one (engine/engine_weaken.h).
actions_weakened_lib = static_library('essaim-actions-weakened', weakenable_sources, objects: actions_common,
  c_args: [strict, '-DESSAIM_WEAKEN'], dependencies: actions_dependencies)
actions_weakened = declare_dependency(link_with: actions_weakened_lib, dependencies: actions_dependencies)

subdir('coupling')
