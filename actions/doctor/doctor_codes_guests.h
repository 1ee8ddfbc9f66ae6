/* Findings about virtual machines, in the format of doctor_codes.h. New ones take the numbers 130
 * to 139. */
#ifndef ESSAIM_DOCTOR_CODES_GUESTS_H
#define ESSAIM_DOCTOR_CODES_GUESTS_H

/* clang-format off */
#define DOCTOR_CODES_GUESTS(CODE) \
	CODE(95, VM_TWICE, HOST, ERROR, "the virtual machine '{detail}' runs on both {where} and {about}", \
	     "Both instances write to the same disks and corrupt them. essaim stops neither, because either may " \
	     "have the newer data.", \
	     "essaim vm show {quoted}; virsh destroy {quoted}   # on one of the two") \
	CODE(96, VM_ELSEWHERE, HOST, ERROR, "the virtual machine '{detail}' runs on {where}, but is placed on {about}", \
	     "It was started outside essaim. The node that it is placed on may start it too, and then both write to the same disks.", \
	     "virsh shutdown {quoted}   # on {where}; then essaim vm start {quoted}") \
	CODE(97, VM_ORPHANED, HOST, WARNING, \
	     "the virtual machine '{detail}' runs on {where}, and the node that it was placed on has left the cluster", \
	     "This happens after 'cluster restore', or when a host was removed and joined again. essaim cannot start or stop " \
	     "the machine until it is adopted again.", \
	     "essaim vm adopt {quoted} --node {where}") \
	CODE(98, VM_EDITED, HOST, WARNING, \
	     "the virtual machine '{detail}' was changed in libvirt on {where}, and the cluster has not recorded that", \
	     "It was renamed, its definition exceeds a limit, or an upgrade is not finished. It cannot be moved, and another " \
	     "host would start the old definition.", \
	     "essaim vm show {quoted}") \
	CODE(168, VM_INTERRUPTED, HOST, WARNING, "the revert, restore or deletion {1} of '{detail}' was interrupted", \
	     "Its disks, or those of a kept state, may have other names. A guest that could start with the wrong data " \
	     "cannot be started or changed until it is repaired.", \
	     "essaim vm revert {quoted} --repair") \
	CODE(135, VM_EMULATED, HOST, INFO, "{where} emulates {1} of its virtual machines without KVM, such as '{detail}'", \
	     "They are many times slower, and some systems do not boot. A machine that was made on a host without KVM stays " \
	     "emulated until it is switched. Turn on virtualization (VT-x or AMD-V) in the host's firmware first.", \
	     "essaim vm set {quoted} --kvm yes   # once 'virt-host-validate qemu' passes on {where}") \
	CODE(136, VLAN_CUT, HOST, WARNING, "the guests on the bridge {detail} of {where} are cut off from their VLAN", \
	     "Its uplink is missing or down, or another link takes the VLAN. The host reconnects the bridge as soon as it can.", \
	     "essaim network list; ip -d link show   # on {where}") \
	CODE(137, CT_READ_ONLY, HOST, WARNING, "the root of the container '{detail}' on {where} is read-only after an error", \
	     "Its storage is full or has failed, or its file system is damaged. Make room or migrate it, then stop and start it. " \
	     "If the error returns, stop it and run e2fsck on its volume, but never on a full storage: that loses files.", \
	     "essaim storage list; dmesg | tail   # on {where}") \
	CODE(139, VM_IO_ERROR, HOST, WARNING, "the virtual machine '{detail}' on {where} is paused by an I/O error", \
	     "Its storage is full or has failed. The guest repeats the failed write when it is resumed. If a local storage " \
	     "is full, 'vm migrate' can move the machine. If Ceph has blocklisted it, stop and start it.", \
	     "essaim storage list; essaim vm resume {quoted}   # once the storage has space")
/* clang-format on */

#endif
