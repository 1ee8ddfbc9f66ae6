# The hand itself, but for its table and its blows: neither can be changed in the one that is installed.
hand_for_tests = executable('essaim-hand-test', 'test_table.c', 'test_signal.c', 'test_watchdog.c',
  c_args: strict, dependencies: hand)
test('the hand with real children',
  executable('test_hand', 'test_hand.c', 'test_table.c', c_args: strict, dependencies: [node, cmocka]),
  args: [hand_for_tests], suite: 'unit', timeout: 300)
test('the helper for folders on real files',
  executable('test_files', 'test_files.c', c_args: strict, dependencies: [actions, cmocka]),
  args: [essaim_files], suite: 'unit', timeout: 120)
# As the hand that is installed, but for its blows, which can be held back, and its watchdog, which is a file.
hand_held = executable('essaim-hand-held', 'test_signal.c', 'test_watchdog.c',
  c_args: strict, dependencies: hand)
test('what the kernel says of DRBD',
  executable('test_kernel_log', 'test_kernel_log.c', '../../node/hand/kernel_log.c', c_args: strict,
    dependencies: cmocka), suite: 'unit')
# As the one that is installed, but it also starts containers where cgroup v2 has no controllers.
lxc_for_tests = executable('essaim-lxc-test', 'test_lxc_limits.c', c_args: strict, dependencies: lxc)
test('the CPUs of containers',
  executable('test_cpu_sets', 'test_cpu_sets.c', '../../node/hand/lxc/cpu_spread.c', c_args: strict,
    dependencies: [proto, cmocka]), suite: 'unit')
virt_for_tests = []
if libvirt.found()
  # As the one that is installed, but it asks libvirtd's test driver: machines without QEMU.
  virt_for_tests = executable('essaim-virt-test', virt_uri_sources, virt_main,
    c_args: [strict, '-DVIRT_URI="test+unix:///default"'], dependencies: virt)
  test('the helper for virtual machines on the test driver of libvirt',
    executable('test_virt', 'test_virt.c', virt_uri_sources, c_args: [strict, '-DVIRT_URI="test:///default"'],
      dependencies: [virt, cmocka]), suite: 'unit', timeout: 60)
endif
