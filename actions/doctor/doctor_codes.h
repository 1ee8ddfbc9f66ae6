/*
 * doctor_codes.h: everything the doctor can find, one row each: the stable number (it travels in
 * facts), its name, area, severity, what is shown, why it matters, and the command that mends it.
 *
 * CODE(number, name, area, severity, sentence, why, command)
 *
 * `sentence` and `command` have placeholders {where} (the node that observed it), {about} (the node
 * it is about), {1} {2} {3} and {1ms} {2ms} {3ms} (numbers), {detail}. Numbers are never used
 * again for something else. A row whose severity may differ by degree names the highest.
 */
#ifndef ESSAIM_DOCTOR_CODES_H
#define ESSAIM_DOCTOR_CODES_H

#include "actions/doctor/doctor_codes_drbd.h"
#include "actions/doctor/doctor_codes_guests.h"
#include "actions/doctor/doctor_codes_members.h"
#include "actions/doctor/doctor_codes_scripting.h"
#include "actions/doctor/doctor_codes_backup.h"

/* The advice for remedy_may_be_stranger(). */
#define DOCTOR_IF_STRANGER \
	"If other nodes have had a master for a minute, the network works and 'essaim join ADDRESS' does not help, " \
	"they and this node no longer know each other: " \
	"remove it if they list it, run 'essaim node reset --yes --force' on it and join it again."

#define DOCTOR_CODES(CODE) \
	CODE(1, CLOCK_OFFSET, CLOCK, ERROR, "the clock of {about} is off by {1ms} (measured to +- {2ms})", \
	     "Tokens expire by the wall clock, logs of two nodes cannot be compared, and other "   \
	     "software (tickets, certificates, file servers) refuses nodes whose time is off.",    \
	     "timedatectl set-ntp true; chronyc makestep   # on {about}")                           \
	CODE(2, CLOCK_DISAGREE, CLOCK, ERROR,                                                      \
	     "the clocks of {where} and {about} differ by {1ms}: one of the two is off",            \
	     "If both clocks are synchronized, or neither is, essaim cannot tell which one is right.", \
	     "timedatectl timesync-status || chronyc tracking   # on both")                         \
	CODE(3, NTP_UNSYNCED, CLOCK, WARNING, "the clock of {about} is not synchronized by a time service", \
	     "An unsynchronised clock drifts by seconds a week.",                                  \
	     "apt install chrony   # on {about}")                                                   \
	CODE(4, CLOCK_STEPPED, CLOCK, WARNING, "the clock of {about} was stepped by {1ms}",         \
	     "A clock step puts timestamps out of order. The master's lease is not affected, "     \
	     "but logs and other software are.",                                                   \
	     "journalctl -u chrony -u systemd-timesyncd --since -1h   # on {about}")                \
	CODE(5, LEASE_RATE, CLOCK, ERROR,                                                           \
	     "two clocks of {about} drift apart by {1} ppm, more than the lease tolerates",        \
	     "The lease assumes a limited clock drift. Voters reject a master whose clock exceeds the limit.", \
	     "essaim node show {about}; dmesg | grep -i clocksource   # on {about}")                \
	CODE(10, DNS_SERVER_DEAD, DNS, ERROR, "name server {detail} does not answer {where}",       \
	     "Every look-up waits for the dead server first: ssh, migrations and log-ins pause for seconds.", \
	     "cat /etc/resolv.conf; dig @{detail} . SOA   # on {where}")                            \
	CODE(11, DNS_SLOW, DNS, WARNING, "name server {detail} takes {1ms} to answer {where}",     \
	     "Each look-up takes that long.", "dig @{detail} {about}   # on {where}")               \
	CODE(12, DNS_SLOW_PTR, DNS, WARNING,                                                        \
	     "the reverse look-up of {about}'s address takes {1ms} on {where}",                    \
	     "sshd and other daemons look up the name of each client before they answer.",         \
	     "dig -x {detail}; getent hosts {detail}   # on {where}")                                 \
	CODE(13, NAME_MISMATCH, DNS, ERROR, "on {where} the name {about} resolves to the wrong address {detail}", \
	     "Anything that uses the name (ssh, migration, file shares) reaches another host.",    \
	     "getent ahosts {about}   # on {where}, then fix DNS or /etc/hosts")                   \
	CODE(14, NAME_TWICE, DNS, ERROR, "{about} and {where} have the same host name '{detail}' (uname -n)", \
	     "Tools that identify hosts by name confuse the two.",                                 \
	     "hostnamectl set-hostname {about}   # on {about}")                                    \
	CODE(15, NAME_UNKNOWN, DNS, INFO, "on {where} the name {about} does not resolve",          \
	     "essaim itself uses addresses, but ssh by name and migrations do not work.",          \
	     "getent hosts {about}   # on {where}, then add it to DNS or /etc/hosts")               \
	CODE(16, DNS_REFUSES, DNS, WARNING, "name server {detail} answers {where} with an error ({1})", \
	     "The server is configured, but resolves no names.", "dig @{detail} {about}   # on {where}") \
	CODE(17, RESOLVER_STUCK, DNS, ERROR, "{where} takes {1ms} or more to resolve its own name", \
	     "ssh, libvirt and log-ins use the same resolver and wait just as long.",              \
	     "time getent ahosts \"$(uname -n)\"; cat /etc/nsswitch.conf   # on {where}")           \
	CODE(18, NAME_IGNORED, HOST, INFO, "{about} is called '{detail}' in its configuration", \
	     "A member keeps the name that it joined with. Rename it, or correct 'name' in essaim.conf.", \
	     "essaim node rename {about} {detail}   # or, to keep the name, set name = {about} in essaim.conf") \
	CODE(21, MTU_SMALL, NETWORK, WARNING, "packets of {1} bytes do not get from {where} to {about}", \
	     "Small packets pass and large ones do not: joins and look-ups work, snapshots and bursts hang.", \
	     "ping -M do -c 3 -s 1232 {detail}; ip link   # on {where}")                                  \
	CODE(22, ONE_WAY_LINK, NETWORK, ERROR, "{where} receives packets from {about}, but {about} receives none from {where}", \
	     "A firewall rule or a broken cable in one direction.",                                 \
	     "nft list ruleset   # on both, port 7800 udp and tcp")                                 \
	CODE(23, PATH_DOWN, NETWORK, WARNING, "one path between {where} and {about} is down: {detail}", \
	     "The other path carries all traffic. One more failure disconnects the two nodes.",    \
	     "essaim node show {about}   # on {where}")                                             \
	CODE(24, UNREACHABLE, NETWORK, ERROR, "{about} has been unreachable for {1ms}",            \
	     "It does not answer the nodes that report this. If its daemon runs, 'essaim status' there says why, as after a change of hardware.", \
	     "essaim node show {about}; systemctl status essaimd   # on {about}")                   \
	CODE(25, TCP_BLOCKED, NETWORK, ERROR, "{where} cannot open a TCP connection to {about}",   \
	     "UDP works but TCP does not. Joins, snapshots and large writes need TCP.",            \
	     "nft list ruleset   # port 7800 tcp on {about}")                                       \
	CODE(26, LINK_CUT, NETWORK, ERROR, "{where} cannot reach {about}, which other members can", \
	     "The link between the two is cut. Another member relays essaim's messages if all are upgraded, but not DRBD's or ssh's.", \
	     "ping -c 3 {detail}; nft list ruleset   # on {where}") \
	CODE(27, STREAM_STALLED, NETWORK, ERROR, "TCP connections from {where} to {about} open, but their data does not arrive", \
	     "Usually a tunnel or switch drops large packets silently. Lower the MTU of both hosts to what the path carries.", \
	     "ping -M do -c 3 -s 1452 {detail}; ip link   # on {where}") \
	CODE(28, ADDRESS_CHANGED, NETWORK, ERROR, "{about} no longer listens on {detail}, its address in the ledger", \
	     "The master records the new address automatically. If all members have moved, give them each other's new addresses first.", \
	     "essaim join ADDRESS   # on {about}, with the new address of another member") \
	CODE(30, NO_QUORUM, QUORUM, ERROR, "only {1} of {2} voters are reachable from {where}, {3} are needed",  \
	     "There is no master and nothing can be written until voters come back. " DOCTOR_IF_STRANGER, \
	     "essaim status; essaim cluster show; essaim help master seize")                                       \
	CODE(31, VOTERS_TWO, QUORUM, INFO, "only two voters: if either fails, there is no master", \
	     "Two machines alone cannot tell a dead peer from a cut cable.",                        \
	     "essaim token create --witness   # and join --witness on any small machine")          \
	CODE(32, VOTER_LOST, QUORUM, WARNING, "the voter {about} is unreachable: {1} more may fail", \
	     "A voter that is unreachable for five minutes is replaced if another member is available.", \
	     "essaim node show {about}; essaim node remove {about}   # if it is gone for good")     \
	CODE(33, NO_MASTER, QUORUM, ERROR, "{where} cannot reach a master",                        \
	     "Writes through that node fail. Restored voters do not vote: if a majority needs voters that are gone for good, " \
	     "run 'essaim master seize'. " DOCTOR_IF_STRANGER, "essaim status; essaim cluster show") \
	CODE(34, LEDGER_BEHIND, QUORUM, ERROR, "{about} lags: it lacks entries that were committed over {1ms} ago", \
	     "Its local reads are out of date. As a voter it cannot confirm writes, so the cluster survives one failure less.", \
	     "essaim doctor --node {about}") \
	CODE(35, VOTER_SILENT, QUORUM, ERROR, "the voter {about} is running, but the master gets no vote from it", \
	     "The cluster survives one failure less than the number of reachable voters suggests.", \
	     "essaim status   # on {about}") \
	CODE(40, VERSION_RANGE, VERSION, ERROR, "{about} and {where} have no protocol version in common", \
	     "The two nodes cannot communicate.", "apt install essaim   # on the older of the two") \
	CODE(41, VERSION_MIXED, VERSION, INFO, "{about} runs version {detail}, and {where} runs a different one", \
	     "An upgrade is in progress. New commands become available when all nodes support them.", \
	     "apt install essaim   # on {about}")                                                   \
	CODE(50, DISK_SLOW, DISK, WARNING, "synced writes take {1ms} on {about}",                   \
	     "A voter must sync its disk before it answers. A voter with a slow disk loses its vote.", \
	     "iostat -x 1 5; findmnt -T /var/lib/essaim   # on {about}")                                    \
	CODE(51, DISK_FULL, DISK, ERROR, "the file system of essaim's data on {about} is {1} % full", \
	     "A node that cannot write its data loses its vote.",                                  \
	     "df -h /var/lib/essaim; journalctl --vacuum-size=200M   # on {about}")                 \
	CODE(52, ROOT_FULL, DISK, WARNING, "the root file system of {about} is {1} % full",         \
	     "Many services fail when it is full.", "df -h /; du -xsh /var/*   # on {about}")      \
	CODE(53, STORE_FAILED, DISK, ERROR, "{about} cannot write to its data folder",             \
	     "The node does not vote until its disk works again.",                                 \
	     "dmesg | tail; df -h /var/lib/essaim   # on {about}")                                  \
	CODE(54, LEDGER_FULL, DISK, ERROR, "the ledger's space for keys is {1} % used",            \
	     "When it is full, writes that add data are refused. Administration keeps working.", \
	     "essaim kv list   # then delete keys, or raise ledger_size in [limits] on every node and restart them in turn") \
	CODE(56, LEDGER_SIZES, DISK, INFO, "{about} has a smaller ledger_size than other members", \
	     "The smallest ledger_size is the capacity of the whole cluster.", \
	     "systemctl restart essaimd   # on {about}, after raising ledger_size in [limits]") \
	CODE(60, HOST_LOADED, HOST, WARNING, "the daemon on {about} was delayed by {1ms}",         \
	     "An overloaded host answers probes late and can lose the master's lease.",            \
	     "essaim node show {about}; vmstat 1   # on {about}")                                   \
	CODE(61, FACTS_OLD, HOST, INFO, "{about} has not reported its {detail} status for {1ms}",  \
	     "The monitor for it has failed or hangs. Its earlier values are not shown.", "journalctl -u essaimd   # on {about}") \
	CODE(62, HAND_GONE, HOST, ERROR, "essaim-hand on {about} has been unavailable for {1ms}",  \
	     "No operation can run on that node, and its storage information is out of date.",     \
	     "systemctl status essaim-hand; journalctl -u essaim-hand   # on {about}") \
	CODE(70, LVM_STUCK, STORAGE, ERROR, "LVM on {about} has not responded for {1ms}",          \
	     "A hung device blocks every LVM command on that node. Its volume information is out of date.", \
	     "ps -eo pid,stat,wchan:20,args | grep -w D; dmesg | tail   # on {about}") \
	CODE(71, VG_DUPLICATE_PV, STORAGE, ERROR, "{about} sees one PV on two devices: {detail}", \
	     "LVM may use the wrong device, such as DRBD's backing device or a copy. It refuses changes until one is hidden.", \
	     "pvs -a -o+pv_uuid   # on {about}, then reject one device in global_filter of /etc/lvm/lvm.conf") \
	CODE(72, VG_MISSING_PV, STORAGE, ERROR, "{1} of the devices of volume group '{detail}' are missing on {about}", \
	     "Volumes on them cannot be used, and the group cannot be changed. LVM may still count a device that has returned as missing.", \
	     "pvs; vgextend --restoremissing {detail} DEVICE   # on {about}, once the device is back") \
	CODE(73, THIN_FULL, STORAGE, ERROR, "the thin pool or snapshot '{detail}' on {about} is {1} % full ({2} % of its metadata)", \
	     "A full pool causes I/O errors on all its volumes. A full snapshot is lost.",         \
	     "lvs -a -o+data_percent,metadata_percent; lvextend -l+25%FREE {detail}   # on {about}") \
	CODE(74, STORAGE_MISSING, STORAGE, ERROR, "the storage '{detail}' is declared for {about}, but is missing there", \
	     "Its volumes cannot be used on that node, and none can be moved there.",              \
	     "essaim storage show {detail}") \
	CODE(75, STORAGE_NOT_SAME, STORAGE, ERROR, "the storage '{detail}' on {about} is not the same as on its other nodes", \
	     "It is declared as shared, but a machine that moves to this node would find different data or none.", \
	     "essaim storage show {detail}") \
	CODE(76, STORAGE_NOT_MOUNTED, STORAGE, ERROR, "the storage '{detail}' is not mounted on {about}", \
	     "Its mount point is an empty folder, so new files would be written to the system disk.", \
	     "essaim storage show {detail}; findmnt; mount -a   # on {about}") \
	CODE(77, STORAGE_STALE, STORAGE, ERROR, "the storage '{detail}' does not respond on {about}", \
	     "Its server, network or disk hangs, and so does every process that accesses it.",     \
	     "essaim storage show {detail}; dmesg | tail   # on {about}") \
	CODE(78, STORAGE_FULL, STORAGE, WARNING, "the storage '{detail}' on {about} is full, or nearly so", \
	     "Less than 1 % and less than 1 GiB are free. Writes to sparse files and thin volumes fail when nothing is left.", \
	     "essaim volume list; essaim volume kept   # remove or migrate something") \
	CODE(99, VM_UNPROTECTED, HOST, WARNING, \
	     "the virtual machine '{detail}' on {where} has ha = restart and is not protected: {status}", \
	     "If its host died now, it would not be started elsewhere.", \
	     "essaim vm why {quoted}") \
	CODE(100, VM_DOWN, HOST, ERROR, "the virtual machine '{detail}' should be running, but is not reported as running: {status}", \
	     "It has ha = restart and was not stopped. essaim starts it as soon as it can.", \
	     "essaim vm why {quoted}") \
	DOCTOR_CODES_DRBD(CODE) \
	DOCTOR_CODES_GUESTS(CODE) \
	DOCTOR_CODES_MEMBERS(CODE) \
	DOCTOR_CODES_SCRIPTING(CODE) \
	DOCTOR_CODES_BACKUP(CODE)

enum doctor_code {
#define CODE(number, name, ...) DOCTOR_##name = number,
	DOCTOR_CODES(CODE)
#undef CODE
};

#endif
