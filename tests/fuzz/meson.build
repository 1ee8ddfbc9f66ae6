# Each target is replayed over its corpus in every build, and mutated a little. To run libFuzzer, install clang-22 and
# libclang-rt-22-dev. The check of function types is off because the code that protobuf-c generates casts them.
#   CC=clang-22 meson setup build-fuzz -Db_lundef=false \
#       -Dc_args='-fsanitize=fuzzer-no-link,address,undefined -fno-sanitize=function -fno-sanitize-recover=all'
#   ninja -C build-fuzz tests/fuzz/live_packet && build-fuzz/tests/fuzz/live_packet NEW_FOLDER tests/fuzz/corpus/packet
fuzz_targets = {
  'packet': {'deps': [proto]},
  'frame': {'deps': [proto]},
  'stream': {'deps': [proto]},
  'token': {'deps': [proto]},
  'control': {'deps': [node]},
  'config': {'deps': [node]},
  'inventory': {'deps': [proto]},
  'registry': {'deps': [proto]},
  'repository': {'deps': [actions]},
  'thin_dump': {'deps': [actions, declare_dependency(sources: files('../../node/hand/backup/thin_dump.c'))]},
  'ceph': {'deps': [actions]},
  'dirs': {'deps': [actions]},
  # what real tools printed is where these begin
  'lvm': {'deps': [actions], 'corpus': ['tests/captures/lvm']},
  'drbd': {'deps': [actions], 'corpus': ['tests/captures/drbd']},
  'hand': {'deps': [node]},
  'links': {'deps': [node]},
  'host_counters': {'deps': [node]},
  'vm': {'deps': [actions]},
  'value': {'deps': [proto]},
  'watchdog_state': {'deps': [proto]},
  'host_certificate': {'deps': [proto, declare_dependency(sources: files('../../node/cli/add/host_certificate.c'))]},
  'disk_image': {'deps': [actions]},
  'import_text': {'deps': [import_readers]},
  'import_binary': {'deps': [import_readers]},
  'disk_list': {'deps': [node]},
  'nbd_filter': {'deps': [proto, declare_dependency(sources: files('../../node/hand/copy/nbd_filter.c'))]},
  'api': {'deps': [node]},
  'web': {'deps': [proto, declare_dependency(sources: files('../../node/web/server/header_values.c',
    '../../node/web/server/client_address.c'))]},
  'login': {'deps': [node]},
  'tags': {'deps': [proto]},
  'cloud_init': {'deps': [node]},
  'container': {'deps': [actions, declare_dependency(sources: files('../../node/hand/lxc/definition.c', '../../node/net/exec_stream.c'))]},
  'kv_txn': {'deps': [proto]},
  'drbd_row': {'deps': [actions]},
  'split': {'deps': [hand_common, actions, declare_dependency(sources: files('../../node/hand/drbd/disk_layout.c', '../../node/hand/drbd/disk_changes.c', '../../node/hand/lvm/tools.c'))]},
  'topology': {'deps': [simulator]},
}

foreach name, target : fuzz_targets
  corpus = [meson.current_source_dir() / 'corpus' / name]
  if 'corpus' in target
    corpus = []
    foreach folder : target['corpus']
      corpus += meson.project_source_root() / folder
    endforeach
  endif
  test('fuzz ' + name,
    executable('fuzz_' + name, 'fuzz_' + name + '.c', 'replay.c',
      c_args: strict,
      dependencies: target['deps']),
    args: corpus,
    suite: 'fuzz',
    timeout: 120)
  if cc.get_id() == 'clang'
    executable('live_' + name, 'fuzz_' + name + '.c',
      c_args: strict,
      link_args: '-fsanitize=fuzzer,address,undefined',
      dependencies: target['deps'],
      build_by_default: false)
  endif
endforeach

test('fuzz guest_files', python, args: [files('guest_files.py'), essaim_guest_files],
  env: in_build, suite: 'fuzz', timeout: 600)

executable('make_corpus', 'make_corpus.c', '../unit/fixtures/samples.c',
  c_args: strict,
  dependencies: proto)
