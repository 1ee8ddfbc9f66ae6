/*
 * fusermount.c: `restic mount` gets its FUSE device from the program fusermount, which needs
 * privileges that restic does not have. So the launcher mounts the device in advance, and answers
 * under that name.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "node/hand/restic/launcher.h"

int fusermount_main(void)
{
	const int device = FUSE_DEVICE_FD;
	const char *connection = getenv("_FUSE_COMMFD");
	union {
		struct cmsghdr head;
		char room[CMSG_SPACE(sizeof device)];
	} control = {.room = ""};
	struct msghdr message = {.msg_iov = &(struct iovec){(char[]){0}, 1},
	                         .msg_iovlen = 1,
	                         .msg_control = &control,
	                         .msg_controllen = sizeof control};
	if (connection == NULL) /* It asks for an unmount, which the end of the namespace does. */
		return 0;
	control.head = (struct cmsghdr){
	    .cmsg_len = CMSG_LEN(sizeof device), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
	memcpy(CMSG_DATA(&control.head), &device, sizeof device);
	return sendmsg((int)strtol(connection, NULL, 10), &message, 0) == 1 ? 0 : 1;
}
