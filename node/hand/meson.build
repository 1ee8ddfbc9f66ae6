# The root process: little of its own, and of the others only the table and the words of its link.
hand_sources = files('group.c', 'hand.c', 'job.c', 'main.c', 'pause_guard.c', 'spawn.c', 'watchdog.c', 'watchdog_state.c',
  'common/pause_mark.c', '../runner/hand_message.c')
libexec = get_option('prefix') / 'libexec' / 'essaim'
hand = declare_dependency(dependencies: [actions, proto],
  link_whole: static_library('essaim-hand', hand_sources, c_args: strict, dependencies: [actions, proto]))
essaim_hand = executable('essaim-hand', 'group_signal.c', 'watchdog_device.c',
  c_args: strict, dependencies: hand,
  install: true, install_dir: libexec)
# Its helpers: programs of their own, one process a job.
hand_common = declare_dependency(link_with: static_library('essaim-hand-common', 'common/child.c', 'common/zvol_link.c',
  'ceph/access.c', 'ceph/client.c', '../runner/stream_request.c', c_args: strict, dependencies: [actions, proto, jansson]))
files_sources = files(
  'files/contents.c',
  'files/folder.c',
  'files/in_use.c',
  'files/list.c',
  'files/main.c',
  'files/marker.c',
  'files/probe.c',
  'files/room.c',
  'files/volume.c',
)
essaim_files = executable('essaim-files', files_sources,
  c_args: strict, dependencies: [actions, proto, jansson],
  install: true, install_dir: libexec)
lvm_sources = files(
  'lvm/drbd_devices.c',
  'lvm/main.c',
  'lvm/settings.c',
  'lvm/shrink.c',
  'lvm/tools.c',
)
essaim_lvm = executable('essaim-lvm', lvm_sources,
  c_args: strict, dependencies: [hand_common, actions, proto], install: true, install_dir: libexec)
drbd_sources = files(
  'drbd/adjust.c',
  'drbd/backing.c',
  'drbd/backing_lvm.c',
  'drbd/backing_zvol.c',
  'drbd/bad_request.c', 'drbd/bad_sector.c',
  'drbd/bad_sector_peer.c',
  'drbd/connection.c',
  'drbd/guest_freezer.c',
  'drbd/io_errors.c',
  'drbd/bitmap_end.c',
  'drbd/block_io.c',
  'drbd/build.c',
  'drbd/clone.c',
  'drbd/device_users.c',
  'drbd/disk_changes.c',
  'drbd/disk_layout.c',
  'drbd/fast_guest.c',
  'drbd/fence.c',
  'drbd/main.c',
  'drbd/mapper.c',
  'drbd/metadata.c',
  'drbd/netlink.c',
  'drbd/notes.c',
  'drbd/reading.c',
  'drbd/recover_copies.c',
  'drbd/recover_inspect.c',
  'drbd/recover_link.c',
  'drbd/recover_record.c',
  'drbd/recover_users.c',
  'drbd/recover_words.c',
  'drbd/resource.c',
  'drbd/roles.c',
  'drbd/run.c',
  'drbd/saved_blocks.c',
  'drbd/stack.c',
  'drbd/state.c',
  'drbd/survey.c',
  'drbd/thin.c',
  'drbd/undo_lvm.c',
  'drbd/undo_zvol.c',
  'drbd/upkeep.c',
  'drbd/wait.c',
)
essaim_drbd = executable('essaim-drbd', drbd_sources, 'lvm/tools.c', '../control/control_frame.c',
  c_args: strict, dependencies: [hand_common, actions, proto, jansson], install: true, install_dir: libexec)
channel_sources = files('copy/channel.c', 'copy/forward.c', 'copy/nbd_filter.c', '../net/channel_message.c')
copy_sources = files(
  'copy/changes.c',
  'copy/channel.c',
  'copy/feed.c',
  'copy/firmware.c',
  'copy/forward.c',
  'copy/holders.c',
  'copy/image.c',
  'copy/main.c',
  'copy/nbd_filter.c',
  'copy/pull.c',
  'copy/secondary.c',
  'copy/seed.c',
  'copy/send.c',
  'copy/sources.c',
  'copy/space.c',
  'copy/stamp.c',
  'copy/system.c',
  'copy/targets.c',
  'copy/verify.c',
  'volume/device.c',
  'volume/file.c',
  'volume/logical.c',
  'volume/pool.c',
  'volume/pool_words.c',
  'volume/rbd.c',
  'volume/zfs_command.c',
  'volume/zfs_pool.c',
  'volume/zvol.c',
  'volume/zvol_backing.c',
)
subdir('virt/edit')
subdir('import')
essaim_copy = executable('essaim-copy', copy_sources, import_sources, '../net/channel_message.c',
  c_args: strict, dependencies: [import_readers, hand_common, actions, proto, jansson, libarchive, libnbd, xxhash, threads],
  install: true, install_dir: libexec)
essaim_kernel_log = executable('essaim-kernel-log', 'kernel_log.c', 'kernel_log_main.c',
  c_args: strict, install: true, install_dir: libexec)
# Both drivers of guests have these.
driver_sources = files('network/vlan_build.c', '../net/host_links.c', 'virt/host.c', 'virt/inactive_volume.c', 'virt/inspect.c')
device_sources = files('devices/check.c', 'devices/device.c', 'devices/folder.c', 'devices/list.c', 'devices/sysfs.c')
devices = declare_dependency(dependencies: [libmount, libudev],
  link_with: static_library('essaim-devices', device_sources, c_args: strict, dependencies: [hand_common, actions, proto, jansson, libmount, libudev]))
permit_sources = files('virt/guard/permit.c', '../control/control_frame.c')
lxc_sources = files(
  'copy/stamp.c',
  'lxc/all_guests.c',
  'lxc/block_trace.c',
  'lxc/config.c',
  'lxc/container.c',
  'lxc/cpu_sets.c',
  'lxc/cpu_spread.c',
  'lxc/definition.c',
  'lxc/edit.c',
  'lxc/guest_setup.c',
  'lxc/host_mounts.c',
  'lxc/hotplug.c',
  'lxc/main.c',
  'lxc/moves.c',
  'lxc/old_root.c',
  'lxc/rbd_device.c',
  'lxc/run_state.c',
  'lxc/service.c',
  'lxc/session.c',
  'lxc/supervisor.c',
  'lxc/system.c',
  'lxc/template.c',
  'lxc/tracker.c',
  'lxc/tree/acl.c',
  'lxc/tree/attributes.c',
  'lxc/tree/compare.c',
  'lxc/tree/differences.c',
  'lxc/tree/extract.c',
  'lxc/tree/input.c',
  'lxc/tree/id_names.c',
  'lxc/tree/link_table.c',
  'lxc/tree/members.c',
  'lxc/tree/paths.c',
  'lxc/usage.c',
  'lxc/volume.c',
  'lxc/watch.c',
  'lxc/words.c',
  '../net/exec_stream.c',
  '../random_bytes.c',
)
lxc_dependencies = [devices, hand_common, actions, proto, jansson, libacl, libarchive, xxhash, zstd, threads]
lxc = declare_dependency(dependencies: lxc_dependencies,
  link_whole: static_library('essaim-lxc', lxc_sources, driver_sources, permit_sources,
    c_args: strict, dependencies: lxc_dependencies))
essaim_lxc = executable('essaim-lxc', 'lxc/limits.c',
  c_args: strict, dependencies: lxc, install: true, install_dir: libexec)
# Only where libvirt's headers are: without it `vm` verbs say that it is not installed.
virt_sources = files(
  'virt/addresses.c',
  'virt/block_resize.c',
  'virt/cd_drives.c',
  'virt/ceph_secrets.c',
  'virt/compose.c',
  'virt/describe.c',
  'virt/domain.c',
  'virt/edit/clone.c',
  'virt/edit/edit.c',
  'virt/edit/hardware.c',
  'virt/edit/hotplug.c',
  'virt/edit/mirror.c',
  'virt/edit/settings.c',
  'virt/edit/passthrough.c',
  'virt/edit/snapshots.c',
  'virt/line.c',
  'virt/migration/migrate.c',
  'virt/migration/migrate_check.c',
  'virt/migration/migrate_media.c',
  'virt/migration/migrate_platform.c',
  'virt/migration/migrate_record.c',
  'virt/migration/migrate_running.c',
  'virt/migration/migrate_pause.c',
  'virt/migration/migrate_transfer.c',
  'virt/notes.c',
  'virt/power.c',
  'virt/qemu_files.c',
  'virt/qemu_process.c',
  'virt/question.c',
  'virt/ready.c',
  'virt/screens.c',
  'virt/state/state.c',
  'virt/state/state_mirror.c',
  'virt/state/state_pool.c',
  'virt/state/state_slots.c',
  'virt/stop_cause.c',
  'virt/usage.c',
  'virt/watch.c',
  'virt/words.c',
  'virt/write_image.c',
)
virt_sources += channel_sources + driver_sources
# The files that use VIRT_URI or VIRT_NOTES. The tests compile them again with other values.
virt_uri_sources = files('virt/guard/halt.c', 'virt/survey.c')
virt_main = files('virt/main.c')
backup_sources = files(
  'backup/browse.c',
  'backup/catalog.c',
  'backup/checksum.c',
  'backup/child.c',
  'backup/container.c',
  'backup/describe.c',
  'backup/disk_map.c',
  'backup/fuse_server.c',
  'backup/main.c',
  'backup/marks.c',
  'backup/repository_access.c',
  'backup/restic.c',
  'backup/restore.c',
  'backup/save.c',
  'backup/saved_disk.c',
  'backup/thin.c',
  'backup/thin_dump.c',
  'backup/upkeep.c',
  'common/pause_mark.c',
  'snapshot/container.c',
  'snapshot/pause.c',
  'snapshot/peer.c',
  'snapshot/replicas.c',
  'snapshot/take.c',
  'copy/firmware.c',
  'copy/holders.c',
  'copy/image.c',
  'copy/secondary.c',
  'copy/space.c',
  'copy/stamp.c',
  'copy/system.c',
  'copy/targets.c',
  'copy/verify.c',
  'volume/device.c',
  'volume/file.c',
  'volume/logical.c',
  'volume/pool.c',
  'volume/rbd.c',
  'volume/zfs_command.c',
  'volume/zfs_pool.c',
  'volume/zvol.c',
  'lxc/definition.c',
  '../random_bytes.c',
)
backup_dependencies = [hand_common, actions, proto, fuse, jansson, libarchive, libnbd, xxhash, threads]
backup = declare_dependency(dependencies: backup_dependencies,
  link_whole: static_library('essaim-backup', backup_sources,
    implicit_include_directories: false, # Our spawn.h would hide the system's.
    c_args: strict, dependencies: backup_dependencies))
essaim_backup = [executable('essaim-backup', 'backup/no_libvirt.c', driver_sources, channel_sources,
  c_args: strict, dependencies: backup, install: true, install_dir: libexec)]
essaim_backup += executable('essaim-restic', 'restic/confine.c', 'restic/fusermount.c', 'restic/main.c',
  c_args: strict, dependencies: [hand_common, jansson], install: true, install_dir: libexec)
essaim_guest_files = executable('essaim-guest-files', 'guest_files/ext4.c', 'guest_files/extract.c', 'guest_files/layout.c',
  'guest_files/main.c', 'guest_files/ntfs.c', 'guest_files/paths.c',
  c_args: strict, dependencies: [hand_common, actions, proto, jansson, libarchive, file_system_libraries],
  install: true, install_dir: libexec)
essaim_backup += essaim_guest_files
essaim_virt = []
if libvirt.found()
  virt_dependencies = [devices, hand_common, actions, proto, libvirt, guest_xml, xxhash, threads]
  virt = declare_dependency(dependencies: virt_dependencies,
    link_whole: static_library('essaim-virt', virt_sources, permit_sources,
      c_args: [strict, '-DESSAIM_COMMON_OBJECT'], dependencies: virt_dependencies))
  essaim_virt = executable('essaim-virt', virt_uri_sources, virt_main,
    c_args: strict, dependencies: virt,
    install: true, install_dir: libexec)
  essaim_backup += executable('essaim-virt-backup', 'backup/guest.c', 'backup/machine.c', 'snapshot/machine.c',
    'backup/machine_restore.c', 'backup/bitmap.c', 'backup/incremental.c', 'backup/piece_files.c', virt_uri_sources,
    c_args: strict, dependencies: [virt, backup, libvirt_qemu],
    install: true, install_dir: libexec)
  # libvirt's hook, which asks the daemon and never libvirt.
  essaim_virt_hook = executable('essaim-virt-hook', 'virt/guard/hook.c', permit_sources,
    c_args: strict, dependencies: [actions, proto, jansson],
    install: true, install_dir: libexec)
  install_data('../../etc/libvirt-hook', rename: 'essaim', install_mode: 'rwxr-xr-x',
    install_dir: get_option('sysconfdir') / 'libvirt' / 'hooks' / 'qemu.d')
endif
