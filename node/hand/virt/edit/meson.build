# These need no libvirt, so the import can use them too: see guest_xml.h.
guest_xml_sources = files(
  'cpu.c',
  'devices.c',
  'nodes.c',
  'options.c',
  'pci_slots.c',
  'platform.c',
  '../xpath.c',
)
guest_xml_dependencies = [hand_common, actions, proto, jansson, libxml]
guest_xml = declare_dependency(dependencies: guest_xml_dependencies,
  link_with: static_library('essaim-guest-xml', guest_xml_sources, c_args: strict, dependencies: guest_xml_dependencies))
