/* Findings about DRBD resources, in the format of doctor_codes.h. New ones take the numbers 110 to
 * 129. */
#ifndef ESSAIM_DOCTOR_CODES_DRBD_H
#define ESSAIM_DOCTOR_CODES_DRBD_H

/* clang-format off */
#define DOCTOR_CODES_DRBD(CODE) \
	CODE(80, DRBD_SPLIT_BRAIN, STORAGE, ERROR, "split brain of '{detail}' between {where} and {about}", \
	     "Both sides were written to while disconnected. Discard one of the two versions, or merge them.", \
	     "essaim drbd recover {detail}") \
	CODE(81, DRBD_DIVERGED, STORAGE, ERROR, "'{detail}' has diverged on {where} and {about}, which are disconnected", \
	     "It becomes a split brain as soon as the two connect again, even if nothing was written.", \
	     "essaim drbd recover {detail}") \
	CODE(82, DRBD_STALE, STORAGE, ERROR, "'{detail}' is silently stale on {about}", \
	     "The peer considers this copy up to date, but it is not. A failover would lose recent writes.", \
	     "essaim drbd show {detail}") \
	CODE(83, DRBD_STANDALONE, STORAGE, WARNING, "'{detail}' is disconnected on {about}", \
	     "Writes do not reach the other side. A resource that essaim does not manage needs 'drbdadm connect'.", \
	     "essaim drbd show {detail}") \
	CODE(84, DRBD_AUTHENTICATION, STORAGE, ERROR, "'{detail}' cannot connect between {where} and {about}: their shared secrets differ", \
	     "Writes on one side do not reach the other.", \
	     "drbdadm dump {detail} | grep -A9 net   # on both") \
	CODE(85, DRBD_OPTIONS, STORAGE, ERROR, "the options of '{detail}' differ between {where} and {about}", \
	     "The two hosts will refuse the next connection, if they are not disconnected already.", \
	     "drbdsetup show --show-defaults {detail}   # on both") \
	CODE(86, DRBD_UNRELATED, STORAGE, ERROR, "the copies of '{detail}' on {where} and {about} hold unrelated data", \
	     "They refuse to connect. Only a full synchronization can pair them, and it overwrites one side.", \
	     "essaim drbd show {detail}; drbdadm show-gi {detail}   # on both") \
	CODE(87, DRBD_DIFFERS, STORAGE, WARNING, "{1} KiB of '{detail}' are known to differ between {where} and {about}", \
	     "A verification found them, or they were being written when both disks failed. Either copy may be right, so check both disks first. A repair saves both versions.", \
	     "essaim drbd verify {detail} --repair --keep NODE   # only for a managed resource") \
	CODE(88, DRBD_DEGRADED, STORAGE, ERROR, "the disk of '{detail}' on {about} is not up to date", \
	     "At most one copy is usable.", \
	     "essaim drbd show {detail}; dmesg | grep drbd   # on {about}") \
	CODE(89, DRBD_CONNECTING, STORAGE, WARNING, "'{detail}' has no connection between {where} and {about}", \
	     "Writes on one side do not reach the other until they reconnect.", \
	     "essaim drbd show {detail}; nft list ruleset   # on both") \
	CODE(90, DRBD_DOWN, STORAGE, WARNING, "'{detail}' is not up on {about}", \
	     "At most one copy is usable. A resource that essaim does not manage needs 'drbdadm up'.", \
	     "essaim drbd show {detail}") \
	CODE(91, DRBD_TOOLS, STORAGE, ERROR, "DRBD is running on {about}, but its tools are not installed", \
	     "essaim cannot identify DRBD's backing devices, so it neither monitors nor changes DRBD or LVM on that node.", \
	     "apt install drbd-utils   # on {about}") \
	CODE(92, DRBD_SUSPENDED, STORAGE, ERROR, "I/O on '{detail}' is suspended on {about}", \
	     "Reads and writes hang or fail there. The cause is 'drbdadm suspend-io', fencing, lost quorum or no usable disk.", \
	     "essaim drbd show {detail}") \
	CODE(110, DRBD_FROZEN, STORAGE, ERROR, "I/O on {detail} is frozen on {about}, because no master can record that it continues without its peer", \
	     "It resumes when the other host is back, or when there is a master that knows this copy. Resume it manually only if the other host stays off. A fast guest is paused meanwhile and may have run there, so it needs --force.", \
	     "essaim drbd resume {first}   # on {about}") \
	CODE(111, DRBD_NO_DATA, STORAGE, ERROR, "{detail} has no usable copy within reach of {about}", \
	     "I/O waits until the link or a disk works again. If neither can, or it still waits, stop the machine, and start it on the host that has the data.", \
	     "essaim drbd show {first}") \
	CODE(112, DRBD_DISK_FAILED, STORAGE, ERROR, "the disk under {detail} has failed on {about}", \
	     "essaim attaches it when it works again. Make room in a full pool. To use a new disk, migrate the machine away first.", \
	     "essaim drbd replace {first} --node {about} --with {about}   # only for a new disk") \
	CODE(113, DRBD_DISCONNECTED, STORAGE, WARNING, "an administrator has disconnected {detail}", \
	     "It is not replicated, and its machine cannot fail over.", \
	     "essaim drbd connect {first}") \
	CODE(114, DRBD_ORPHANED, STORAGE, ERROR, "copies of {detail} belong to a node that is not a member", \
	     "A host gets a new ID from a restore, a reset or a reinstallation. If its disks are lost too, use 'essaim drbd replace'.", \
	     "essaim drbd reclaim {first} --node NODE   # for each host that has joined again") \
	CODE(115, DRBD_UNCOMPARED, STORAGE, ERROR, "it is not known which copy of {detail} is current", \
	     "DRBD finds out when both hosts have reclaimed their copies and connect. Choose a copy only if they cannot.", \
	     "essaim drbd use-copy {first} --node {about}") \
	CODE(116, DRBD_CANNOT_START, STORAGE, ERROR, "{about} cannot bring up or connect {detail}", \
	     "essaim tries again every few seconds. The log has the whole message.", \
	     "journalctl -u essaimd --grep DRBD   # on {about}") \
	CODE(117, DRBD_CONFIGURATION, STORAGE, ERROR, "the DRBD configuration on {about} has an error: {detail}", \
	     "Managed resources keep working. Other LVM commands are refused, because they could write underneath DRBD.", \
	     "drbdadm dump   # on {about}") \
	CODE(118, DRBD_MACHINE_WAITS, STORAGE, ERROR, "the machine '{detail}' on {about} hangs, because one of its disks has no usable copy", \
	     "If both disks have failed together, DRBD may accept neither while the machine runs. After the stop, a start is refused for some seconds.", \
	     "essaim vm stop {quoted}; essaim vm start {quoted}   # only if the disks and the link work again") \
	CODE(119, DRBD_STALLED, STORAGE, ERROR, "the replication of {detail} with {about} times out or makes no progress: check the MTU", \
	     "Small packets pass, but data does not. The usual cause is a wrong MTU on the link; others are packet loss and a disk that hangs. The peer is kept out for up to 16 minutes between attempts.", \
	     "essaim drbd connect {first}   # once 'ping -M do -s SIZE' passes with the link's MTU minus 28") \
	CODE(120, DRBD_BAD_SECTOR, STORAGE, ERROR, "sector {1} of {detail} cannot be read on {about}, which has the last good copy", \
	     "Requests for it fail. A resync would fail too, so the other copy is left as it is. Overwrite the sector from the guest, restore a backup, or see 'essaim help drbd use-copy'.", \
	     "essaim drbd connect {first}   # once the sector has been overwritten") \
	CODE(121, DRBD_COPY_MISSING, STORAGE, WARNING, "{detail} has no copy on {about} yet", \
	     "It was created while that host was dead, and its machine cannot fail over. essaim builds the copy when the host is back.", \
	     "essaim drbd replace {first} --node {about} --with {about}   # if it is back, this shows what is in the way") \
	CODE(122, DRBD_OLD_COPY, STORAGE, WARNING, "the replacement of {detail} on {about} is not finished", \
	     "The old copy is kept, and takes space. Until the new one is complete, 'essaim drbd use-copy' can return to it.", \
	     "essaim drbd replace {first} --node {about} --with {about}") \
	CODE(123, DRBD_ADDRESS, STORAGE, ERROR, "{about} does not have its replication address for the storage {first}", \
	     "Either the link has lost its carrier, or the host's address has changed.", \
	     "essaim storage set {detail}   # only if the address has changed; or give another network") \
	CODE(124, DRBD_OVERWRITTEN, STORAGE, WARNING, "a resync has overwritten {1} KiB of {detail} that differed between the copies", \
	     "DRBD may have kept the wrong version. 'essaim drbd undo --keep' brings back either one.", \
	     "essaim drbd verify {first}   # accepts the present data") \
	CODE(125, DRBD_WRITE_FAILED, STORAGE, ERROR, "a write of the machine '{detail}' on {about} has failed, so its disk may refuse all further writes", \
	     "No copy could take the write. QEMU then distrusts the host's cache until it is restarted, even if the disks work again. A reboot inside the guest is not enough.", \
	     "essaim vm stop {quoted}; essaim vm start {quoted}") \
	CODE(126, DRBD_STUCK, STORAGE, ERROR, "DRBD on {about} has not responded to commands for {1ms}", \
	     "No resource can be changed there. Either a disk hangs, or the kernel module is deadlocked. If the disks respond, shut down the guests that still work and reset that host.", \
	     "cat /proc/drbd; ps -eo pid,stat,wchan:20,args | grep -w D; dmesg | tail   # on {about}") \
	CODE(167, DRBD_DISK_HANGS, STORAGE, ERROR, "requests to the disk beneath {detail} do not complete on {about}", \
	     "A guest on that host hangs with it. Repair the disk; a suspended ZFS pool then needs 'zpool clear'. If this finding stays although the disk works, DRBD has lost a request: move the other guests away, and reset that host. If the other copy is UpToDate and not marked as outdated, you can switch the host off instead.", \
	     "essaim drbd show {first}; dmesg | tail   # on {about}")
/* clang-format on */

#endif
