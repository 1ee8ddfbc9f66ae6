#include "actions/programs.h"

/* Apart from what reads it: a test may have a table of programs that misbehave (tests/hand). */

#define MINUTE (60 * SECOND)
#define KILOBYTES(n) ((n) * 1024u)
#define MEGABYTES(n) ((n) * 1024u * 1024u)

/* Debian 12 has /sbin as a link to /usr/sbin, unless it was upgraded from long ago. */
#define SBIN(name) {"/usr/sbin/" name, "/sbin/" name}
#define BIN(name) {"/usr/bin/" name, "/bin/" name}
#define BACKUP_HELPERS {"essaim-virt-backup", "essaim-backup"}

const struct program_row program_table[PROGRAM_COUNT] = {
	[PROGRAM_LVM_REPORT] = {
		.name = "lvm", .paths = SBIN("lvm"), .lvm_lock = true,
		.words = "fullreport lvs vgs pvs lvmconfig version",
		.options = "--reportformat --units --nosuffix --config --options -o* --all -a* --binary "
		           "--noheadings --separator --unquoted --select -S* --readonly --nolocking "
		           "--driverloaded --configreport",
		.deadline = MINUTE, .output_max = MEGABYTES(1), /* 2,000 volumes and more */
	},
	[PROGRAM_LVM_CHANGE] = {
		.name = "lvm", .paths = SBIN("lvm"), .lvm_lock = true, .finish = true,
		.words = "lvcreate lvextend lvrename lvremove lvchange lvconvert vgcreate vgextend vgchange "
		         "pvcreate pvresize",
		.options = "--config --size -L* --extents -l* --name -n* --type --thin -T* --thinpool "
		           "--virtualsize -V* --snapshot -s --poolmetadatasize --chunksize -c* "
		           "--yes -y --wipesignatures -W* --zero -Z* --activate -a* --permission -p* "
		           "--addtag --deltag --setactivationskip -k* --ignoreactivationskip -K "
		           "--autobackup -A* --driverloaded --noudevsync --discards --stripes -i* "
		           "--refresh --merge --monitor --force -f --physicalextentsize --nolocking "
		           "--reportformat --select -S*",
		.deadline = 5 * MINUTE, .output_max = KILOBYTES(64),
	},
	[PROGRAM_DRBD_STATUS] = {
		.name = "drbdadm", .paths = SBIN("drbdadm"),
		.words = "status role cstate dstate dump dump-xml get-gi show-gi sh-resources sh-dev sh-minor "
		         "sh-ll-dev sh-nop",
		.options = "--statistics --verbose -d",
		.deadline = 30 * SECOND, .output_max = MEGABYTES(4),
	},
	[PROGRAM_DRBD_SHOW] = {
		.name = "drbdsetup", .paths = SBIN("drbdsetup"),
		.words = "status show show-gi get-gi role cstate dstate events2",
		.options = "--now --statistics --verbose --timestamps --show-defaults --full",
		.deadline = 30 * SECOND, .output_max = MEGABYTES(4),
	},
	[PROGRAM_DRBD_EVENTS] = {
		.name = "drbdsetup", .paths = SBIN("drbdsetup"), .stream = true,
		.words = "events2", .options = "--statistics --timestamps --full",
	},
	[PROGRAM_KERNEL_LOG] = {
		.name = "kernel-log", .paths = {"essaim-kernel-log"}, .helper = true, .stream = true,
		.options = "",
	},
	[PROGRAM_MOUNTS] = {
		.name = "findmnt", .paths = BIN("findmnt"),
		.options = "--json -J --bytes -b --noheadings -n --output -o* --raw -r --pairs -P --list -l "
		           "--types -t* --source -S* --target -T* --mountpoint -M* --real --kernel",
		.deadline = 10 * SECOND, .output_max = MEGABYTES(1),
	},
	[PROGRAM_SIGNATURES] = {
		.name = "blkid", .paths = SBIN("blkid"),
		.options = "--probe -p --output -o* --match-tag -s* --match-token -t* --info -i",
		.deadline = 30 * SECOND, .output_max = KILOBYTES(256),
	},
	[PROGRAM_EXT_HEADER] = {
		.name = "dumpe2fs", .paths = SBIN("dumpe2fs"), .words = "-h", .options = "-h",
		.deadline = 30 * SECOND, .output_max = KILOBYTES(64),
	},
	[PROGRAM_EXT_MINIMUM] = {
		.name = "resize2fs", .paths = SBIN("resize2fs"), .words = "-P", .options = "-P",
		.deadline = MINUTE, .output_max = KILOBYTES(64),
	},
	[PROGRAM_ZPOOL] = {
		.name = "zpool", .paths = SBIN("zpool"), .words = "list status", .options = "-H -p -P -o* -v -L",
		.deadline = 30 * SECOND, .output_max = MEGABYTES(1),
	},
	/* Not `finish`: each word may be cut off anywhere and begun anew, and a copy can take hours. */
	[PROGRAM_FILE] = {
		.name = "files", .paths = {"essaim-files"}, .helper = true, .options = "",
		.words = "probe mark unmark list state create copy place withdraw drop extend rename remove",
		.deadline = 10 * MINUTE, .output_max = MEGABYTES(1),
	},
	[PROGRAM_POOL] = {
		.name = "copy", .paths = {"essaim-copy"}, .helper = true, .input = true, .options = "", .words = "pool",
		.deadline = 10 * MINUTE, .output_max = MEGABYTES(4),
	},
	[PROGRAM_FILE_LINE] = {
		.name = "files", .paths = {"essaim-files"}, .helper = true, .stream = true, .line = true, .options = "",
		.words = "contents",
	},
	[PROGRAM_HOOK] = {
		.name = "hook", .input = true, .deadline = MINUTE, .output_max = KILOBYTES(64),
	},
	[PROGRAM_VIRT] = {
		.name = "virt", .paths = {"essaim-virt"}, .helper = true, .finish = true, .input = true, .options = "",
		.guest_words = true,
		.deadline = MINUTE, .output_max = KILOBYTES(64),
	},
	[PROGRAM_VIRT_WATCH] = {
		.name = "virt", .paths = {"essaim-virt"}, .helper = true, .stream = true, .guest_words = true, .options = "",
	},
	/* Never --force: without it the device is opened for itself alone. */
	[PROGRAM_WIPE] = {
		.name = "wipefs", .paths = SBIN("wipefs"), .words = "--all", .options = "--all",
		.deadline = MINUTE, .output_max = KILOBYTES(16),
	},
	[PROGRAM_VIRT_LINE] = {
		.name = "virt", .paths = {"essaim-virt"}, .helper = true, .stream = true, .line = true, .options = "",
		.guest_words = true,
	},
	[PROGRAM_VIRT_MIGRATE] = {
		.name = "virt", .paths = {"essaim-virt"}, .helper = true, .channel = true, .guest_words = true, .options = "",
		.deadline = PROGRAM_DEADLINE_MAX, .output_max = MEGABYTES(16),
	},
	[PROGRAM_VIRT_IMPORT] = {
		.name = "virt", .paths = {"essaim-virt"}, .helper = true, .stream = true, .line = true, .options = "",
		.guest_words = true,
	},
	[PROGRAM_VIRT_IMAGE] = {
		.name = "virt", .paths = {"essaim-virt"}, .helper = true, .input = true, .guest_words = true, .options = "",
		.deadline = 10 * MINUTE, .output_max = MEGABYTES(16),
	},
	/* The helper checks its own words. */
	[PROGRAM_DRBD] = {
		.name = "drbd", .paths = {"essaim-drbd"}, .helper = true, .input = true, .finish = true, .options = "",
		.deadline = 2 * MINUTE, .output_max = KILOBYTES(256),
	},
	[PROGRAM_DRBD_LVM] = {
		.name = "drbd", .paths = {"essaim-drbd"}, .helper = true, .input = true, .finish = true, .lvm_lock = true,
		.options = "", .deadline = 5 * MINUTE, .output_max = KILOBYTES(256),
	},
	[PROGRAM_DRBD_LINE] = {
		.name = "drbd", .paths = {"essaim-drbd"}, .helper = true, .stream = true, .line = true, .options = "",
		.words = "inspect",
	},
	[PROGRAM_DRBD_WAIT] = {
		.name = "drbd", .paths = {"essaim-drbd"}, .helper = true, .input = true, .options = "",
		.deadline = 10 * MINUTE, .output_max = MEGABYTES(16),
	},
	[PROGRAM_COPY] = {
		.name = "copy", .paths = {"essaim-copy"}, .helper = true, .input = true, .channel = true, .options = "",
		.words = "pull update send forward fetch feed unpack", .deadline = PROGRAM_DEADLINE_MAX, .output_max = MEGABYTES(16),
	},
	[PROGRAM_IMPORT_LINE] = {
		.name = "copy", .paths = {"essaim-copy"}, .helper = true, .stream = true, .line = true, .options = "",
		.words = "examine",
	},
	[PROGRAM_BACKUP] = {
		.name = "backup", .paths = BACKUP_HELPERS, .helper = true, .input = true, .channel = true, .options = "",
		.words = "open reach list describe browse clean expire remove check verify adopt fill state", .cleanup = 5 * SECOND,
		.deadline = 10 * MINUTE, .output_max = MEGABYTES(16),
	},
	[PROGRAM_BACKUP_SAVE] = {
		.name = "backup", .paths = BACKUP_HELPERS, .helper = true, .input = true, .channel = true, .options = "",
		.words = "save", .cleanup = 5 * SECOND, .finish = true, .deadline = PROGRAM_DEADLINE_MAX, .output_max = MEGABYTES(16),
	},
	[PROGRAM_BACKUP_LVM] = {
		.name = "backup", .paths = BACKUP_HELPERS, .helper = true, .input = true, .options = "", .lvm_lock = true, .finish = true,
		.words = "snapshot drop sweep", .deadline = 5 * MINUTE, .output_max = KILOBYTES(16),
	},
	[PROGRAM_SNAPSHOT] = {
		.name = "backup", .paths = BACKUP_HELPERS, .helper = true, .input = true, .channel = true, .options = "", .urgent = true, .finish = true,
		.words = "take follow", .deadline = 5 * MINUTE, .output_max = MEGABYTES(16),
	},
	[PROGRAM_SNAPSHOT_LVM] = {
		.name = "backup", .paths = BACKUP_HELPERS, .helper = true, .input = true, .channel = true, .options = "", .urgent = true, .lvm_lock = true, .finish = true,
		.words = "take follow", .deadline = 5 * MINUTE, .output_max = MEGABYTES(16),
	},
	[PROGRAM_RESUME] = {
		.name = "backup", .paths = BACKUP_HELPERS, .helper = true, .input = true, .options = "",
		.words = "resume", .deadline = 30 * SECOND, .output_max = KILOBYTES(16),
	},
	[PROGRAM_DISKS] = {
		.name = "copy", .paths = {"essaim-copy"}, .helper = true, .input = true, .options = "",
		.words = "inspect create publish remove release keep restore recover unrecover firmware roll-back delete observe check-tags install unstage", .deadline = 5 * MINUTE, .output_max = KILOBYTES(16),
	},
	[PROGRAM_DISKS_LVM] = {
		.name = "copy", .paths = {"essaim-copy"}, .helper = true, .input = true, .options = "", .lvm_lock = true, .finish = true,
		.words = "inspect create publish remove release keep restore recover unrecover firmware roll-back delete observe check-tags install unstage", .deadline = 5 * MINUTE, .output_max = KILOBYTES(16),
	},
	[PROGRAM_LVM_READ] = {
		.name = "lvm", .paths = {"essaim-lvm"}, .helper = true, .lvm_lock = true,
		.words = "fullreport lvs vgs", .options = "--reportformat --units --nosuffix --configreport -o -S",
		.deadline = MINUTE, .output_max = MEGABYTES(1), /* 2,000 volumes and more */
	},
	[PROGRAM_SHRINK] = {
		.name = "shrink", .paths = {"essaim-lvm"}, .helper = true, .finish = true,
		.words = "shrink-check shrink-file-system", .options = "",
		.deadline = PROGRAM_DEADLINE_MAX, .output_max = KILOBYTES(64),
	},
	[PROGRAM_LVM_WRITE] = {
		.name = "lvm", .paths = {"essaim-lvm"}, .helper = true, .lvm_lock = true, .finish = true,
		.words = "lvcreate lvextend lvrename lvremove lvchange activate shrink-volume",
		.options = "--yes --addtag --setautoactivation --refresh -ay -an -kn -Zn -K -L -S -T -V -l -n -s",
		.deadline = 5 * MINUTE, .output_max = KILOBYTES(64),
	},
};
