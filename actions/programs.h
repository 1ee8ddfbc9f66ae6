/*
 * programs.h: the fixed table of what the hand may run for the daemon, and with which arguments.
 *
 *     engine, observers --{program, arguments}--> hand --program_check--> exec (never a shell)
 *
 * A program is asked for by its number in this table, never by a path. The arguments are what
 * follows the program's name: `{"lvcreate", "-L", "1073741824b", …}` for PROGRAM_LVM_CHANGE.
 *
 * Invariants
 *   1. Both sides check with the same function; the hand's answer is the one that counts, as the
 *      daemon reads the network and may have been taken over.
 *   2. An argument that begins with '-' is let through only if the row names that option. Most tools
 *      here have options that name a file to execute, read as configuration or write to as root
 *      (lvm --config 'global/…_executable=…', drbdadm -c FILE), and take them abbreviated too.
 *   3. lvm's --config may set only how devices are looked for, and how udev and monitoring are met.
 *   4. A helper is a program of ours beside the hand's own: for what no tool does, or for a library
 *      that blocks. Each job has a process of its own.
 */
#ifndef ESSAIM_PROGRAMS_H
#define ESSAIM_PROGRAMS_H

#include "proto/error.h"
#include "proto/words.h"

/* Daemon and hand may be of two releases for a moment: numbers are never reused, only added. */
enum program {
	PROGRAM_NONE,
	PROGRAM_LVM_REPORT,     /* lvm fullreport | lvs | vgs | pvs | version | lvmconfig */
	PROGRAM_LVM_CHANGE,     /* lvm lvcreate | lvextend | lvrename | lvremove | … */
	PROGRAM_DRBD_STATUS,    /* drbdadm status | dump-xml | get-gi | … */
	PROGRAM_DRBD_CHANGE,    /* retired */
	PROGRAM_DRBD_SHOW,      /* drbdsetup status | show | show-gi | events2 --now */
	PROGRAM_DRBD_EVENTS,    /* drbdsetup events2: a stream without end */
	PROGRAM_DRBD_META,      /* retired */
	PROGRAM_KERNEL_LOG,     /* helper: what the kernel says of drbd, a stream without end */
	PROGRAM_DEVICES,        /* retired */
	PROGRAM_MOUNTS,         /* findmnt */
	PROGRAM_SIGNATURES,     /* blkid: what lies on a device */
	PROGRAM_EXT_HEADER,     /* dumpe2fs -h DEVICE */
	PROGRAM_EXT_MINIMUM,    /* resize2fs -P DEVICE: how small it could be; changes nothing */
	PROGRAM_XFS_INFO,       /* retired */
	PROGRAM_ZPOOL,          /* zpool list | status, for an older daemon */
	PROGRAM_ZFS,            /* retired */
	PROGRAM_FILE,           /* helper: a folder's volumes, see below */
	PROGRAM_HOOK,           /* an executable of the administrator: before.d/NAME, after.d/NAME, run.d/NAME */
	PROGRAM_VIRT,           /* helper: one word about one virtual machine, see below */
	PROGRAM_VIRT_WATCH,     /* helper: all of this node's virtual machines, a stream without end */
	PROGRAM_WIPE,           /* wipefs --all DEVICE: not one that is in use */
	PROGRAM_VIRT_LINE,      /* helper: what is asked from afar, by a tunnel (node/net/tunnel.h), see below */
	PROGRAM_VIRT_IMPORT,    /* helper: takes a machine's UEFI variables and TPM state from another host, see below */
	PROGRAM_VIRT_IMAGE,     /* helper: writes a disk image into a new volume (node/hand/virt/setup.h) */
	PROGRAM_LVM_READ,       /* helper: lvm fullreport | lvs | vgs, with DRBD's disks hidden */
	PROGRAM_LVM_WRITE,      /* helper: lvm lvcreate | lvextend | …, likewise */
	PROGRAM_DRBD,           /* helper: changes managed DRBD resources (actions/drbd/drbd_call.h) */
	PROGRAM_DRBD_LVM,       /* its words that run LVM */
	PROGRAM_DRBD_WAIT,      /* its long words, which report progress */
	PROGRAM_SHRINK,         /* helper: checks or shrinks a file system; too slow to hold the LVM lock */
	PROGRAM_COPY,           /* helper: carries disks and sockets between nodes (node/hand/copy/copy.h) */
	PROGRAM_DISKS,          /* helper: creates, renames and removes the files of a copy */
	PROGRAM_DISKS_LVM,      /* the same, if logical volumes are among them */
	PROGRAM_VIRT_MIGRATE,   /* helper: sends a running guest to another node (node/hand/virt/migration/migrate.h) */
	PROGRAM_DRBD_LINE,      /* helper: essaim-drbd inspect, asked by a tunnel; changes nothing */
	PROGRAM_IMPORT_LINE,    /* helper: essaim-copy examine, asked by a tunnel; changes nothing (node/hand/import/import.h) */
	PROGRAM_BACKUP,         /* helper: works on restic repositories (node/hand/backup/backup.h) */
	PROGRAM_BACKUP_SAVE,    /* its word `save`, which releases the guest by itself if the daemon dies */
	PROGRAM_BACKUP_LVM,     /* its words that run LVM */
	PROGRAM_FILE_LINE,      /* helper: essaim-files contents, asked by a tunnel; changes nothing */
	PROGRAM_SNAPSHOT,       /* helper: pauses a guest and takes its snapshot (node/hand/snapshot/snapshot.h) */
	PROGRAM_RESUME,         /* its word `resume`, which the hand runs by itself */
	PROGRAM_POOL,           /* helper: volumes of ZFS and Ceph (node/hand/volume/pool.h) */
	PROGRAM_SNAPSHOT_LVM,   /* PROGRAM_SNAPSHOT for a guest on LVM or DRBD */
	PROGRAM_COUNT
};

/* A line of `essaim-virt watch-state`, before the UUID of a machine. */
#define VM_STATE_UNSAVED "unsaved: "

/*
 * PROGRAM_LVM_READ and PROGRAM_LVM_WRITE (node/hand/lvm/) take lvm's own arguments and end as lvm does, or with
 * LVM_NOT_RUN and a message. `activate GROUP/NAME…` maps the volumes anew from the current metadata.
 * PROGRAM_LVM_REPORT and PROGRAM_LVM_CHANGE run lvm directly, for an older daemon that brings its own filter.
 */
#define LVM_NOT_RUN 100

/* Does this exit status of essaim-lvm or essaim-drbd mean that nothing was changed? */
static inline bool helper_refused(int status)
{
	return status == LVM_NOT_RUN || cause_of_exit(status) != CAUSE_OTHER;
}

/*
 * The words of PROGRAM_FILE (node/hand/files/). FOLDER is absolute and reached without a symbolic link; the
 * volume NAME is the regular file NAME.raw in it. No other file is ever touched, but the marker
 * (".essaim-storage") and what an operation has not finished (".essaim-OPERATION-NAME.raw", or ".part" while it is
 * being written: that is not pending yet). SIZE is in bytes,
 * a multiple of 512; OPERATION is decimal; ID is 32 hexadecimal digits. Each exits with one of enum file_exit,
 * with a sentence on stderr unless it is FILE_DONE; what changed names or bytes is on the disk by then.
 *
 *     probe FOLDER                       lines "KEY VALUE": mounted yes|no (FOLDER itself is a mount point),
 *                                        type (ext4, nfs4 …), source (what is mounted), device MAJOR:MINOR, size,
 *                                        free, writable yes|no WHY (by writing), marker ID|? (absent: none)
 *     mark FOLDER ID                     makes the marker; FILE_EXISTS if it has another id
 *     unmark FOLDER ID                   takes it away; FILE_EXISTS if it has another id; none is fine
 *     list FOLDER                        by name: "volume NAME SIZE ALLOCATED MTIME INODE",
 *                                        "pending NAME OPERATION SIZE ALLOCATED MTIME INODE"; at most 4096, "more N"
 *     state FOLDER NAME [OPERATION]      "volume SIZE ALLOCATED MTIME INODE NAMES" if there is one; with OPERATION
 *                                        also "pending SIZE ALLOCATED MTIME INODE NAMES" if it has left or made one,
 *                                        whole. Both with one INODE, or 2 NAMES: it was cut off while it gave a name
 *                                        where that takes a link (NFS); the same word again ends it;
 *                                        half of one is thrown away, so it is asked when nobody writes any more
 *     create FOLDER NAME SIZE OPERATION [sparse]
 *                                        pending; allocated unless sparse. FILE_EXISTS if NAME is there
 *     copy FOLDER NAME NEW OPERATION     pending NEW: shared blocks where the file system can, else a whole copy,
 *                                        which is FILE_IN_USE if NAME is open
 *     place FOLDER NAME OPERATION        pending -> volume; FILE_EXISTS if there is one, FILE_MISSING: not pending
 *     withdraw FOLDER NAME OPERATION     volume -> pending; FILE_IN_USE
 *     drop FOLDER NAME OPERATION         pending -> gone; none is fine
 *     extend FOLDER NAME SIZE [sparse]   never shrinks; the size that it has already is fine; may be in use
 *     rename FOLDER NAME NEW             FILE_EXISTS, FILE_IN_USE
 *     remove FOLDER NAME                 FILE_IN_USE
 *
 * While create, copy and extend write, lines "progress DONE TOTAL", in bytes, tell how far they are; they say nothing
 * else on stdout. With FILE_NO_ROOM a line "missing BYTES" stands before the sentence on stderr, if that is known.
 *
 * So a volume is made by two steps, and both have a probe that cannot mistake another's work for their own:
 * `create` is done if `state` tells of a pending one (undo: drop), `place` if it tells of a volume and of none
 * that is pending (undo: withdraw, whose effect is that it is pending again). A crash-proof removal is
 * withdraw and drop.
 */
enum file_exit {
	FILE_DONE = 0,
	FILE_FAILED = 1, /* nothing was changed, or it cannot be known: the sentence says what the system said */
	FILE_USAGE = 2,
	FILE_EXISTS = 3,
	FILE_MISSING = 4,
	FILE_IN_USE = 5,
	FILE_NO_ROOM = 6,
	FILE_STALE = 7 /* the file system is gone from below: a dead NFS server, a broken disk */
};

/*
 * The words of PROGRAM_VIRT and PROGRAM_VIRT_WATCH (node/hand/virt/): libvirt of this node, its system's own
 * (qemu:///system). UUID is a machine's; names are never used. Each exits with one of enum virt_exit, with a
 * sentence on stderr unless it is VIRT_DONE; then stdout is one line of JSON (driver.h), the machine as it is
 * now, or {} if there is none.
 *
 *     show UUID            nothing else
 *     describe UUID        as `show`, with everything that the machine needs (proto/records/vm_needs.h); `accept` answers likewise
 *     describe UUID media  the same, and a line MEDIA if it has CD images; `accept` and `admits` compare those that follow the UUID
 *     release UUID DIGEST  as `undefine`, but refused if its definition has another digest
 *     define UUID          its definition is on stdin, and has that uuid; what is there of that uuid is replaced
 *     accept UUID          could that definition, on stdin, be started here? VIRT_REFUSED as of `start`; nothing is changed
 *     define UUID anew     `undefine`, `define` and `describe` in one call
 *     undefine UUID        not while it runs; none is fine
 *     start UUID           one that runs is fine. VIRT_REFUSED if it is paused, or if this host has not what it
 *                          needs (disks, bridges, memory): a line for each that is missing
 *                          This, `accept` and `receives` may end with tag:SOURCE=TAG for each volume on Ceph
 *     shutdown UUID        asks the guest, and does not wait for it
 *     stop UUID            at once, as pulling the plug does
 *     reboot UUID          asks the guest
 *     reset UUID           at once
 *     pause UUID, resume UUID
 *     rename UUID NAME     not while it runs; the name that it has already is fine
 *     manual UUID, automatic UUID
 *                          does libvirt start it by itself when it starts?
 *
 *     grow PATH BYTES      tells each running machine with that disk its new size; stdout has advice for the user
 *     halt                 switches off at once all whose uuids are on stdin, one a line; VIRT_DONE only if all are off then
 *     off                  only looks whether they are
 *
 *     watch                a line for each machine, then "end": at once, and whenever something of it has changed
 *
 * The words of PROGRAM_VIRT_LINE change nothing; its stdin and stdout are a line to whoever asked.
 *
 *     definition UUID      its XML, as it will be at its next start, with its passwords
 *     check UUID           why it could not be started here: "REASON\tCOMMAND" for each; nothing: it could
 *     accepts UUID         the same of a definition that this host's libvirt does not have: it comes first, ended by a NUL
 *     compose NAME MEMORY CPUS DISK ISO BRIDGE
 *                          the XML of a new machine as this host can run it; MEMORY in bytes, ISO and BRIDGE may be ""
 *     serial UUID          '+', then its serial console, until one of both sides ends
 *     vnc UUID             '+', then its screen, in the protocol of VNC
 *     describe UUID        as above
 *     admits UUID          as `accept`, with the definition given as for `accepts`
 *     users PATH NODE      a sentence that names a machine which needs, or may need, that file or device
 *     running all          the uuids of the machines that are not off, one a line
 *     export UUID          '+', then its definition, UEFI variables and TPM state
 *
 * For a container's uuid the hand runs essaim-lxc instead, and guest_words.inc lists the words of both.
 *
 * PROGRAM_VIRT_IMPORT has one word, `import UUID NODE`. The daemon connects its stdin to `export UUID` on that node.
 */
enum virt_exit {
	VIRT_DONE = 0,
	VIRT_FAILED = 1,  /* libvirt said no, or did not say; whether something changed has to be looked at */
	VIRT_USAGE = 2,
	VIRT_MISSING = 3, /* there is no such machine */
	VIRT_REFUSED = 4, /* libvirt refused, and nothing has changed; likewise CAUSE_EXIT (proto/cause.h) */
	VIRT_AWAY = 5     /* libvirt does not answer: nothing was asked of it */
};

#define FILE_VOLUME_SUFFIX ".raw"
#define FILE_MARKER ".essaim-storage"

#define PROGRAM_PATHS_MAX 3
#define PROGRAM_ARGUMENTS_MAX 144    /* after the program's name */
#define PROGRAM_ARGUMENTS_BYTES 16384 /* all of them, with a NUL each */
#define PROGRAM_INPUT_MAX 32768      /* what it may read on stdin */
#define PROGRAM_DEADLINE_MAX (24 * 3600 * SECOND)
#define PROGRAM_OUTPUT_MAX (64u * 1024 * 1024)

struct program_row {
	const char *name;                     /* "lvm": for people, and its argv[0] */
	const char *paths[PROGRAM_PATHS_MAX]; /* the first that exists; none: a hook */
	const char *words;                    /* allowed commands, with a blank between; NULL: none needed */
	const char *options; /* allowed; "--size" exactly or with =VALUE, "-L*" whatever follows the L */
	bool guest_words;    /* its commands are in guest_words.inc, and not in `words` */
	bool helper;         /* paths[0] is a file beside the hand itself */
	bool lvm_lock;       /* one such child at a time */
	bool urgent;         /* it keeps the hand's priority although it has a channel */
	bool finish;         /* cut off, it would leave harm: let it end by itself when the daemon dies */
	bool stream;         /* no deadline, output without end: handed over as it comes */
	bool input;          /* does it get what the daemon gives for stdin? */
	bool line;           /* stdin and stdout are a socket that the daemon gives */
	bool channel;        /* descriptor 3 is a socket on which it gets channels (node/net/channel_message.h) */
	duration deadline;   /* if none is asked for; 0: stream */
	duration cleanup;    /* more time to end after SIGTERM */
	uint32_t output_max; /* of stdout, if none is asked for; stderr always has PROGRAM_ERROR_MAX */
};

#define PROGRAM_ERROR_MAX 16384

extern const struct program_row program_table[PROGRAM_COUNT];

/* NULL: not in the table. */
const struct program_row *program_row(uint32_t program);
const char *program_name(uint32_t program); /* "?" if it is not in the table */

/* A row of guest_words.inc. */
struct guest_word {
	int line;
	const char *name;
	uint64_t programs; /* one bit for each enum program */
	uint32_t arguments;
	bool all_guests;
};

/* The row for that command with so many arguments after it, or NULL. */
const struct guest_word *guest_word_find(const char *name, uint32_t arguments);

/* May it be run with these arguments? If not, a sentence says why. */
bool program_check(uint32_t program, uint32_t count, const char *const *arguments,
                   struct error *error);

/* The parts of it, for tests and for whoever makes arguments. */
bool program_config_allowed(const char *config); /* the value of lvm's --config */
bool program_hook_name(const char *name);        /* letters, digits, - _ and .; not in a sub-folder */
bool program_hook_path(const char *path);        /* before.d/NAME, after.d/NAME or run.d/NAME */
bool program_volume_name(const char *name);      /* letters, digits, - _ . +; not first a . or - */

#endif
