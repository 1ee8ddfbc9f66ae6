# Every suite is registered here; tools/test says which build each one runs in.
fs = import('fs')
python = find_program('python3')
root = meson.project_source_root()
in_build = environment()
in_build.set('ESSAIM_BUILD', meson.project_build_root())
in_build.set('ASAN_OPTIONS', 'detect_leaks=1:abort_on_error=1')
in_build.set('UBSAN_OPTIONS', 'halt_on_error=1:print_stacktrace=1')

# These run where sanitizers watch; elsewhere they are linked only when somebody asks for them.
unit_built = get_option('b_sanitize') != 'none'
foreach folder : ['unit', 'fuzz', 'hand']
  if fs.exists(folder / 'meson.build')
    subdir(folder)
  endif
endforeach

test('scripted runs with their narration', python, suite: 'plays', env: in_build,
  args: [files('plays/run.py'), essaim_sim], timeout: 900)
test('plays of the last release', python, suite: 'plays', env: in_build,
  args: [files('plays/released.py'), essaim_sim], timeout: 900)

test('random faults in simulated clusters of 2 to 7 nodes', python, suite: 'sweep', env: in_build,
  args: [files('sim/short_sweep.py'), essaim_sim], timeout: 900)

# Long tests come first, so that the last ones end together.
test('stored seeds and a sweep of fresh ones', python, suite: 'sim', env: in_build,
  args: [files('sim/run.py'), essaim_sim], is_parallel: false, timeout: 7200)
test('operations among hosts that fail', python, suite: 'sim', env: in_build,
  args: [files('sim/ops.py'), essaim_sim], timeout: 1800)

# The test of the test: what is planted is found, and a failure is cut down to its cause.
test('every rule that is switched off is noticed', python, suite: 'sim', env: in_build,
  args: [files('sim/weaken.py'), essaim_sim], timeout: 1800)
test('failures shrink, bad input is told', python, suite: 'sim', env: in_build,
  args: [files('sim/shrink.py'), essaim_sim, essaim_sim_blind], timeout: 1800)
test('voter changes under kills, a joiner that ends at each step', python, suite: 'sim', env: in_build,
  args: [files('sim/accidents.py'), essaim_sim], timeout: 1800)
test('highly available guests run somewhere in time', python, suite: 'sim', env: in_build,
  args: [files('sim/failover.py'), essaim_sim], timeout: 1800)
test('checks of topologies, plays with names, and their reports', python, suite: 'sim', env: in_build,
  args: [files('sim/topologies.py'), essaim_sim], timeout: 900)
test('a way back after a restore of any voters', python, suite: 'sim', env: in_build,
  args: [files('sim/way_back.py'), essaim_sim], timeout: 900)
test('placement in topologies', python, suite: 'sim', env: in_build,
  args: [files('sim/placement.py'), essaim_sim], timeout: 900)
test('false verdicts and fail-over times as rates', python, suite: 'sim', env: in_build,
  args: [files('sim/rates.py'), essaim_sim], timeout: 1800)
# Last: it expects progress between two signals, so it must not compete with the net suite for CPU time.
test('a sweep stops with what it has and goes on from there', python, suite: 'sim', env: in_build,
  args: [files('sim/sweep.py'), essaim_sim], is_parallel: false, timeout: 1800)

# Only spin and gcc: nothing of ours is compiled into it. One core, up to 4 GB.
test('models hold, each of their weakenings is violated', python, suite: 'model',
  args: files('model/run.py'), timeout: 7200)

test('new source files pass the linters', python, suite: 'lint',
  args: [files('lint/run.py'), meson.project_build_root()], timeout: 3600)

test('the rooms keep to themselves', python, suite: 'purity',
  args: [files('purity/purity.py'), root, meson.project_build_root()],
  depends: [proto_lib, gossip_lib, actions_lib, coupling_lib])

run_procedure = executable('run-procedure', 'golden/run_procedure.c', c_args: strict, dependencies: node)
test('the command line against committed expectations', python, suite: 'golden', env: in_build,
  args: [files('golden/run.py'), essaim], depends: [essaimd, run_procedure], timeout: 600)


# The daemon itself, but for what tests set: clocks, the release it says it is (net/fixtures/essaimd_clock.c).
essaimd_clock = executable('essaimd-clock', '../node/main.c', 'net/fixtures/essaimd_clock.c', c_args: strict,
  link_args: ['-Wl,--wrap=gossip_init', '-Wl,--wrap=host_observe'], dependencies: node)

# Real daemons in network namespaces; needs root for those.
test('daemons on a private network', python, suite: 'net', env: in_build,
  args: files('net/run.py'), depends: [essaimd, essaimd_clock, essaim, essaim_hand, essaim_files, essaim_lvm, essaim_kernel_log, essaim_virt, virt_for_tests, lxc_for_tests, hand_held, hand_for_tests],
  is_parallel: false, timeout: 4800)

test('no code matches our own sentences', python, suite: 'purity', args: [files('purity/sentences.py'), root])
test('the walk covers the command table, and its scripts shrink', python, suite: 'purity', args: files('walk/selftest.py'))
foreach name, words : {'a short random walk': [files('walk/run.py'), '--commands=150', '--containers=80', '--seed=1', '--shrink=0'],
                       'the scripts of the faults that walks have found': files('walk/replay_fixed.py')}
  test(name, python, suite: 'walk', env: in_build, args: words,
    depends: [essaimd, essaim, essaim_virt, hand_held], is_parallel: false, timeout: 1800)
endforeach

# Builds the sources again, as a package of Debian's.
test('the packages build, are clean and work', python, suite: 'package',
  args: files('package/run.py'), is_parallel: false, timeout: 4800)

# Machines of QEMU with real LVM and DRBD. By itself the smoke; `tools/test --lab` runs every scenario.
lab_agent = executable('lab-agent', 'lab/agent.c', c_args: strict, link_args: '-static',
  override_options: ['b_sanitize=none', 'b_lto=false'])
lab_vlan = executable('lab-vlan', 'lab/build_vlan.c', driver_sources, c_args: strict, dependencies: [hand_common, actions, proto])
test('real storage in emulated machines', python, suite: 'lab', env: in_build,
  args: files('lab/run.py'), depends: [essaimd, essaim, essaim_hand, essaim_files, essaim_lvm, essaim_kernel_log, lab_agent, lab_vlan], is_parallel: false, timeout: 2700)

put_client = executable('put_client', 'bench/put_client.c')
alias_target('test-programs', essaimd_clock, virt_for_tests, lxc_for_tests, hand_held, hand_for_tests, lab_agent, lab_vlan, put_client, run_procedure)
foreach name : ['failover', 'handover', 'death', 'puts', 'footprint', 'idle', 'simulator', 'swarm', 'bootstrap', 'watch',
  'check', 'storm', 'loss', 'scale200', 'facts', 'inventory', 'volumes', 'vms', 'abuse']
  benchmark(name, python, env: in_build, args: [files('bench/run.py'), name],
    depends: [essaimd, essaimd_clock, essaim, essaim_sim, put_client], timeout: 7200, verbose: true)
endforeach
