# The readers do no I/O, and are also linked into their tests.
reader_sources = files(
  'configuration.c',
  'containers.c',
  'definition.c',
  'guest.c',
  'host_devices.c',
  'image_header.c',
  'labels.c',
  'ovf.c',
  'proxmox.c',
  'proxmox_devices.c',
  'report.c',
  'verdict.c',
  'vma.c',
  'vmware.c',
  'vmx.c',
  '../../commands/json.c',
)
reader_dependencies = [actions, proto, jansson, expat, nettle]
import_readers = declare_dependency(dependencies: reader_dependencies,
  link_with: static_library('essaim-import', reader_sources, c_args: strict, dependencies: reader_dependencies))
import_sources = files(
  'container_source.c',
  'container_target.c',
  'examine.c',
  'firmware_state.c',
  'images.c',
  'locate.c',
  'manifest.c',
  'options.c',
  'plan.c',
  'source.c',
  'stream.c',
  'unpack.c',
  '../lxc/definition.c',
  '../lxc/tree/id_names.c',
  '../../random_bytes.c',
)
