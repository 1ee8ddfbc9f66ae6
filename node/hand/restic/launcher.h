/*
 * launcher.h: essaim-restic runs one command of restic for essaim-backup. systemd starts it in a
 * unit of its own for each connection to RESTIC_SOCKET, which only root can reach.
 *
 * It takes one request (node/runner/stream_request.h), and answers with restic's exit code:
 *
 *     words        restic's arguments
 *     environment  an object with restic's variables
 *     network      true: run as the user that the unit names. Otherwise as root, without a network.
 *     owner        a word that no other host uses
 *     mount        true: stdin is /dev/fuse. It is mounted as restic's working directory, and an
 *                  additional first answer of 0 confirms that.
 *     idle_ms      kill restic when it has slept this long in total, and answer RESTIC_IDLE.
 *                  The count begins again whenever its ssh makes progress.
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

struct confinement {
	const char *user; /* NULL: root, without a network */
	const char *owner;
	int fuse; /* to mount on RESTIC_FOLDER, or -1 */
};

/* Applies to this process. Returns NULL, or the action that has failed, with errno. */
const char *confine(const struct confinement *wanted);

#endif
