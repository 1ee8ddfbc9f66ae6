/*
 * launcher.h: essaim-restic runs one command of restic or of Ceph's client for a helper of the
 * hand. systemd starts it in a unit of its own for each connection to RESTIC_SOCKET, which only
 * root can reach.
 *
 * It takes one request (node/runner/stream_request.h), and answers with restic's exit code:
 *
 *     words        restic's arguments
 *     environment  an object with restic's variables
 *     network      true: run as the user that the unit names. Otherwise as root, without a network.
 *     owner        a word that no other host uses
 *     fuse         an enum fuse_use
 *     idle_ms      kill restic when it has slept this long in total, and answer RESTIC_IDLE.
 *                  The count begins again whenever its ssh makes progress.
 *     program      rbd, rados, ceph or qemu-nbd, which runs instead of restic. The stdin of
 *                  qemu-nbd is the socket on which it listens.
 *     settings     a text that the program can read from SETTINGS_FD
 *     finishes     true: it is never interrupted
 *
 * Another message, or the end of the connection, interrupts restic.
 *
 * `restic unlock` removes a lock that has expired, or that has restic's own host name and a process
 * that it cannot signal. restic therefore gets a host name with the owner and the user ID in it.
 */
#ifndef ESSAIM_HAND_RESTIC_LAUNCHER_H
#define ESSAIM_HAND_RESTIC_LAUNCHER_H

#define RESTIC_PATH "/usr/bin/restic"
#define RESTIC_FOLDER "/run/essaim-restic"
#define RESTIC_SOCKET RESTIC_FOLDER "/socket"
#define RESTIC_IDLE (-1)

#define FUSE_DEVICE_FD 20 /* restic passes it on to fusermount. */
#define SETTINGS_FD 21
#define SETTINGS_FD_TEXT "21"

/* Unless it is FUSE_UNUSED, stdin is /dev/fuse, and an additional first answer confirms its mount.
 */
enum fuse_use {
	FUSE_UNUSED,
	FUSE_SOURCE, /* The helper serves restic's working directory. */
	/*
	 * `restic mount RESTIC_FOLDER` serves it. The first answer is followed by a request whose
	 * streams are the root folder.
	 */
	FUSE_REPOSITORY,
	/*
	 * The helper serves the working directory of essaim-guest-files, which runs instead of
	 * restic: as the user nobody, and without a network or the sockets in /run.
	 */
	FUSE_DISKS,
};

struct confinement {
	const char *user; /* NULL: root */
	const char *owner;
	const char *program; /* the launcher's own path */
	bool network;
	enum fuse_use use;
	int fuse;
};

/*
 * Applies to this process. Returns NULL, or the action that has failed, with errno. `out_root` gets
 * the root folder of FUSE_REPOSITORY.
 */
const char *confine(const struct confinement *wanted, int *out_root);
/* The launcher, if it is run under the name fusermount. Returns an exit code. */
int fusermount_main(void);

#endif
