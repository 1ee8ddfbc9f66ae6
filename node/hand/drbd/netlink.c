/*
 * netlink.c: `drbdsetup suspend-io` for DRBD 8.4, without the milliseconds that a new process
 * takes.
 */
#include <errno.h>
#include <linux/genetlink.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "node/hand/drbd/bad_sector.h"
#include "node/hand/drbd/copies.h"

#define DRBD_ADM_SUSPEND_IO 23 /* include/linux/drbd_genl.h */

struct message {
	struct nlmsghdr head;
	struct genlmsghdr generic;
	uint8_t payload[2048];
};

static void submit(int fd, uint16_t family, uint8_t command, const void *payload, size_t size)
{
	struct message message = {
	    .head = {.nlmsg_len = (uint32_t)(offsetof(struct message, payload) + size),
	             .nlmsg_type = family,
	             .nlmsg_flags = NLM_F_REQUEST},
	    .generic = {.cmd = command, .version = 1},
	};
	memcpy(message.payload, payload, size);
	if (send(fd, &message, message.head.nlmsg_len, 0) < 0)
		fail("cannot send a request to the kernel: %s", strerror(errno));
}

struct netlink netlink_open(void)
{
	static const struct {
		struct nlattr head;
		char name[8];
	} question = {{sizeof(struct nlattr) + sizeof "drbd", CTRL_ATTR_FAMILY_NAME}, "drbd"};
	struct netlink link = {.fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_GENERIC)};
	struct message answer = {0};
	struct nlattr attribute;
	submit(link.fd, GENL_ID_CTRL, CTRL_CMD_GETFAMILY, &question, sizeof question);
	bool found =
	    recv(link.fd, &answer, sizeof answer, 0) > 0 && answer.head.nlmsg_type == GENL_ID_CTRL;
	for (size_t at = 0; found && at + 2 * sizeof attribute <= sizeof answer.payload;
	     at += NLMSG_ALIGN(attribute.nla_len)) {
		memcpy(&attribute, answer.payload + at, sizeof attribute);
		memcpy(&link.family, answer.payload + at + sizeof attribute, sizeof link.family);
		if (attribute.nla_type == CTRL_ATTR_FAMILY_ID)
			return link;
		found = attribute.nla_len != 0;
	}
	fail("the kernel has no netlink interface of DRBD");
}

void netlink_suspend_io(const struct netlink *link, uint32_t minor)
{
	const uint32_t minor_and_flags[2] = {minor, 0};
	submit(link->fd, link->family, DRBD_ADM_SUSPEND_IO, minor_and_flags,
	       sizeof minor_and_flags);
}
